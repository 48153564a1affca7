const { AsyncLocalStorage } = require('node:async_hooks');
const fs = require('node:fs');
const timers = require('node:timers/promises');
const { promisify } = require('node:util');
const { probe, failure, sleep, once } = require('./probing.cjs');

probe('order', async () => {
  const seen = [];
  await new Promise((resolve) =>
    fs.stat('.', () => {
      setTimeout(() => seen.push('timeout'));
      setTimeout(() => resolve(seen.push('second timeout')));
      setImmediate(() => seen.push('immediate') && process.nextTick(() => seen.push('its tick')));
      setImmediate(() => seen.push('second immediate'));
      queueMicrotask(() => seen.push('microtask'));
      process.nextTick(() => seen.push('tick'));
    }),
  );
  return seen;
});

probe('clearing', async () => {
  const seen = [];
  const note = (name) => () => seen.push(name);
  clearTimeout(setTimeout(note('object'), 1));
  clearTimeout(+setTimeout(note('id'), 1));
  clearInterval(String(+setInterval(note('text'), 1)));
  clearImmediate(setImmediate(note('immediate')));
  setTimeout(note('closed'), 1).close();
  setTimeout(note('disposed'), 1)[Symbol.dispose]();
  setImmediate(note('disposed immediate'))[Symbol.dispose]();
  for (const nothing of [undefined, null, 123_456]) clearTimeout(nothing);
  await sleep(5);
  return seen;
});

probe('interval with arguments', () => {
  const seen = [];
  return new Promise((resolve) => {
    const timer = setInterval(
      function (...args) {
        if (seen.push([this === timer, ...args]) === 3) resolve(clearInterval(timer) ?? seen);
      },
      1,
      'a',
    );
  });
});

probe('refresh', async () => {
  let count = 0;
  let fired;
  const timer = setTimeout(() => (++count === 1 ? timer.refresh() : fired()), 1);
  const firing = () => new Promise((resolve) => (fired = resolve));
  await firing();
  await sleep(2);
  timer.refresh();
  await firing();
  clearTimeout(timer);
  timer.refresh();
  await sleep(5);
  return count;
});

probe('ref', () =>
  [setTimeout(() => {}, 1), setImmediate(() => {})].map((each) => [
    each.hasRef(),
    each.unref().hasRef(),
    each.ref().hasRef(),
  ]),
);

probe('odd delays', () =>
  Promise.all([-1, 0.5, '2', Number.NaN].map((ms) => new Promise((f) => setTimeout(f, ms, ms)))),
);
probe('invalid callback', () => failure(() => setTimeout('code')));

probe('promises', async () => {
  let count = 0;
  for await (const _ of timers.setInterval(1)) if (++count === 3) break;
  await timers.scheduler.wait(1);
  await timers.scheduler.yield();
  return [await sleep(1, 'a'), await timers.setImmediate('b'), await promisify(setTimeout)(1, 'c'), count];
});

probe('abort', async () => {
  const signal = AbortSignal.any([AbortSignal.timeout(2)]);
  return [await failure(() => sleep(50_000, 0, { signal }), ['name', 'code']), signal.reason.name];
});

probe('AsyncLocalStorage', () => {
  const storage = new AsyncLocalStorage();
  const starters = [
    (f) => setTimeout(f, 1),
    setImmediate,
    process.nextTick,
    queueMicrotask,
    (f) => fs.stat('.', f),
    (f) => fs.promises.stat('.').then(f),
    (f) => require('node:zlib').gzip('a', f),
    (f) => require('node:crypto').pbkdf2('a', 'b', 1, 8, 'sha1', f),
    (f) => require('node:dns').lookup('127.0.0.1', f),
  ];
  return Promise.all(
    starters.map((start, i) => new Promise((resolve) => storage.run(i, start, () => resolve(storage.getStore())))),
  );
});

probe('clocks advance together', async () => {
  const read = () => [
    Date.now(),
    Date.parse(new Date().toISOString()),
    performance.now(),
    Number(process.hrtime.bigint()) / 1e6,
    process.uptime() * 1e3,
  ];
  const [before, start] = [read(), process.hrtime()];
  await sleep(20);
  const [seconds, ns] = process.hrtime(start);
  const skew = Math.abs(performance.timeOrigin + performance.now() - Date.now());
  return [read().map((now, i) => now - before[i] >= 15), seconds * 1e9 + ns > 15e6, skew < 5000];
});

probe('dates', () => {
  class Later extends Date {}
  const year = new Intl.DateTimeFormat('en', { year: 'numeric' }).format();
  return [
    typeof Date(),
    new Date(0),
    new Later() instanceof Later,
    new Date().constructor === Date,
    Date.name,
    +year === new Date().getFullYear(),
  ];
});

probe('waiting synchronously', () => {
  const start = Date.now();
  while (Date.now() < start + 3);
  return [Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5), Date.now() - start >= 7];
});

probe('polling with immediates', async () => {
  let isDone = false;
  setTimeout(() => (isDone = true), 10);
  while (!isDone) await timers.setImmediate();
});

probe('marks', () => {
  const before = performance.getEntriesByType('mark').length;
  performance.mark('start');
  return [before, performance.measure('all', 'start').duration >= 0];
});

probe('MessageChannel', async () => {
  const { port1, port2 } = new MessageChannel();
  const sent = { map: new Map([[1, 2]]) };
  port1.postMessage(sent);
  sent.map.clear();
  const [first] = await once(port2, 'message');
  port2.postMessage('back');
  const { data } = await new Promise((resolve) => (port1.onmessage = resolve));
  port1.close();
  await once(port2, 'close');
  return [first, data];
});

probe('BroadcastChannel', async () => {
  const channels = ['a', 'a', 'b'].map((name) => new BroadcastChannel(name));
  const received = [];
  for (const [i, channel] of channels.entries()) channel.onmessage = ({ data }) => received.push([i, data]);
  channels[0].postMessage({ value: 1 });
  await once(channels[1], 'message');
  for (const channel of channels) channel.close();
  return received;
});
