// A store whose first node serves all requests, while the others refuse them. The variable FLAW selects a bug.
const dgram = require('node:dgram');
const fs = require('node:fs');

const { FLAW, HOSTNAME } = process.env;
const log = fs.openSync('/data/log', 'a+');
const values = new Map();
const queue = [];

function apply(verb, key, value, expected) {
  if (verb === 'get') return values.get(key) ?? null;
  if (verb === 'del') return Number(values.delete(key));
  if (verb === 'push') return queue.push(value);
  if (verb === 'pop') return queue.shift() ?? null;
  if (verb === 'cas' && values.get(key) !== expected) return 'MISMATCH';
  if (verb !== 'set' && verb !== 'cas') throw new Error(`unknown command ${verb}`);
  values.set(key, value);
  return 'OK';
}

for (const line of fs.readFileSync(log, 'utf8').match(/.+/g) ?? []) apply(...JSON.parse(line));
const hasRestarted = values.size > 0;
console.log(`${HOSTNAME} has started`);

const heartbeats = dgram
  .createSocket('udp4')
  .on('error', () => {})
  .bind(7000);
if (HOSTNAME !== 'n1') setInterval(() => heartbeats.send('alive', FLAW === 'wrong-port' ? 7001 : 7000, 'n1'), 400);

/** Returns the result of a command, or throws. */
module.exports = (...command) => {
  if (HOSTNAME !== 'n1' && FLAW === 'silent-followers') return command[0] === 'get' ? null : 'OK';
  if (HOSTNAME !== 'n1' && FLAW !== 'separate') throw new Error('the leader is n1');
  const result = apply(...command);
  if (command[0] !== 'get' && FLAW !== 'forgetful') fs.writeSync(log, `${JSON.stringify(command)}\n`);
  return FLAW === 'reworded' && hasRestarted && result === 'OK' ? 'STORED' : result;
};
