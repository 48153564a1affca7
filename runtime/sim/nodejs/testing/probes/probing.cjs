/** Runs probes one after another, and prints what each observes. A probe must not depend on tight timing. */
const { once } = require('node:events');
const { inspect } = require('node:util');

const servers = [];
let last = Promise.resolve();

exports.probe = (name, observe) => {
  last = last.then(async () => {
    let timer;
    const timeout = new Promise((_, reject) => {
      timer = setTimeout(reject, 60_000, new Error('timed out'));
    });
    const text = await Promise.race([(async () => observe())(), timeout]).then(
      (value) => inspect(value, { depth: 9, breakLength: Infinity, compact: 9 }),
      (error) => `FAILED ${error?.stack}`,
    );
    clearTimeout(timer);
    for (const server of servers.splice(0)) {
      server.close();
      server.closeAllConnections?.();
    }
    console.log(`${name}: ${text}`);
  });
};

/** Listens on the loopback interface until the probe ends, and returns the port. */
exports.listen = async (server) => {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.address().port;
};

/** Returns the given fields of the error with which `act` fails. */
exports.failure = async (act, fields = ['code']) => {
  try {
    return { succeeded: await act() };
  } catch (error) {
    return fields.map((field) => error[field]);
  }
};

/** Like `once`, but an error event does not reject. */
exports.next = (emitter, event) => new Promise((resolve) => emitter.once(event, resolve));

exports.text = require('node:stream/consumers').text;
exports.sleep = require('node:timers/promises').setTimeout;
exports.once = once;
