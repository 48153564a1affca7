import { describe, expect, test } from 'vitest';
import { nodeSupportOf } from '../nodejs/node-support.ts';
import { changeClockRate } from '../nodejs/private/timers.ts';
import { useCluster } from '../nodejs/testing/cluster.ts';

const { inCluster } = useCluster();

describe('faults of a process', () => {
  /** Logs the wall clock's milliseconds since the simulation began. */
  function ticker(periodMs) {
    setInterval(() => console.log(Date.now() - Date.UTC(2026, 0, 1)), periodMs);
  }

  async function ticksWith(periodMs, inject, undo) {
    const { n1 } = await inCluster(async ({ n1, until }) => {
      n1.start(ticker, periodMs);
      await until(1000).then(() => inject(n1));
      await until(2000).then(() => undo(n1));
      await until(3000);
    });
    const ticksIn = (second) =>
      n1.timesMs.flatMap((ms, i) => (Math.floor(ms / 1000) === second ? [{ ms, wallMs: Number(n1.lines[i]) }] : []));
    return { during: ticksIn(1), after: ticksIn(2) };
  }

  const aheadMs = ({ ms, wallMs }) => Math.round((wallMs - ms) / 10) * 10 + 0;
  const reset = ({ machine }) => machine.clock.reset(machine.world.now);

  test('a pause stops timers, and an interval does not catch up', async () => {
    const { during, after } = await ticksWith(
      100,
      ({ program }) => program.pause(),
      ({ program }) => program.resume(),
    );
    expect([during.length, after.length, after[0].ms]).toEqual([0, 10, 2000]);
  });

  test('a kill stops timers', async () => {
    const { during, after } = await ticksWith(
      100,
      (node) => node.kill(),
      (node) => node.start(ticker, 100),
    );
    expect([during.length, after.length]).toEqual([0, 9]);
  });

  test('a bump moves the wall clock, but not the timers', async () => {
    const { during, after } = await ticksWith(100, ({ machine }) => machine.clock.bump(60_000), reset);
    expect([during.map(aheadMs), after.map(aheadMs)]).toEqual([Array(10).fill(60_000), Array(10).fill(0)]);
  });

  test('a strobe moves the wall clock back and forth', async () => {
    const strobe = ({ machine }) => machine.clock.strobe(5000, 200, 9000, machine.world.now);
    const { during, after } = await ticksWith(100, strobe, reset);
    expect([new Set(during.map(aheadMs)), new Set(after.map(aheadMs))]).toEqual([new Set([0, 5000]), new Set([0])]);
  });

  test('a drift speeds up timers', async () => {
    const { during, after } = await ticksWith(
      10,
      ({ machine }) => machine.clock.drift(500_000, machine.world.now),
      reset,
    );
    expect([during.length, after.length].map((count) => Math.round(count / 10))).toEqual([15, 10]);
  });

  test('timers keep their order when the clock returns to its normal rate', async () => {
    const { n1 } = await inCluster(async ({ n1, until }) => {
      n1.machine.clock.drift(-500_000, 0);
      const exited = n1.run(() => {
        setTimeout(console.log, 1000, 'first');
        setTimeout(setTimeout, 200, console.log, 1000, 'second');
      });
      await until(200).then(() => changeClockRate(n1.machine, () => reset(n1)));
      await exited;
    });
    expect(n1.lines).toEqual(['first', 'second']);
    expect(n1.timesMs[0]).toBeLessThan(1200);
  });

  test('a slow machine handles events in only a part of its time', async () => {
    const speed = (speedPercent) => (node) => Object.assign(node.machine, { speedPercent });
    const { during, after } = await ticksWith(10, speed(20), speed(100));
    expect([during.length, after.length].map((count) => Math.round(count / 10))).toEqual([2, 10]);
  });
});

test('an immediate does not overtake those of a polling loop', async () => {
  const { n1 } = await inCluster(({ n1 }) =>
    n1.run(() => {
      let made = 0;
      const ran = [];
      const later = (work, number = made++) => setImmediate(() => work(ran.push(number)));
      const report = () => console.log(ran.every((number, i) => number === i));
      const poll = () => (made < 1100 ? later(poll) : report(clearInterval(timer)));
      const timer = setInterval(() => later(() => {}), 3);
      poll();
    }),
  );
  expect(n1.lines).toEqual(['true']);
});

test('the processes of a machine have different ids, and can signal each other', async () => {
  function signal() {
    process.on('SIGHUP', () => console.log(process.pid));
    setTimeout(() => process.kill(process.pid === 101 ? 102 : 101, 'SIGHUP'), 100);
    setTimeout(() => {}, 200);
  }
  const { n1 } = await inCluster(({ n1 }) => Promise.all([n1.run(signal), n1.run(signal)]));
  expect(n1.lines.toSorted()).toEqual(['101', '102']);
});

test('a file handle finishes its writes before it closes', async () => {
  const { n1 } = await inCluster(({ n1 }) =>
    n1.run(async () => {
      const handle = await require('node:fs/promises').open('file', 'w');
      await Promise.all([handle.writeFile('text'), handle.close()]);
      console.log(require('node:fs').readFileSync('file', 'utf8'));
    }),
  );
  expect(n1.lines).toEqual(['text']);
});

describe('isolation', () => {
  test('no state passes to another node, a later incarnation, or the host', async () => {
    function count() {
      const key = Symbol.for('count');
      const holders = [
        module.exports,
        globalThis,
        process,
        process.env,
        require('node:os'),
        require('node:fs'),
        require('node:http').globalAgent,
      ];
      for (const holder of holders) holder.count = Number(holder.count ?? 0) + 1;
      globalThis[key] = (globalThis[key] ?? 0) + 1;
      new Function('implicitCount = typeof implicitCount === "undefined" ? 1 : implicitCount + 1')();
      setTimeout(
        () => console.log([...holders.map((each) => each.count), globalThis[key], implicitCount].join('')),
        100,
      );
    }
    const { n1, n2 } = await inCluster(({ n1, n2 }) =>
      Promise.all([n2.run(count), n1.run(count).then(() => n1.run(count))]),
    );
    expect([...n1.lines, ...n2.lines]).toEqual(Array(3).fill('111111111'));
    expect([globalThis.count, globalThis.implicitCount, process.env.count]).toEqual([undefined, undefined, undefined]);
  });

  test.for(['fetch', 'http'])('each incarnation has its own pool for %s', async (api) => {
    function server() {
      require('node:http')
        .createServer(({ socket }, response) => response.end(`${socket.remoteAddress} ${socket.remotePort}`))
        .listen(80);
    }
    async function client(api) {
      const get = () => new Promise((resolve) => require('node:http').get('http://n2', resolve));
      for (let i = 0; i < 2; i++) {
        await new Promise((resolve) => setTimeout(resolve, 100));
        console.log(
          await require('node:stream/consumers').text(api === 'http' ? await get() : (await fetch('http://n2')).body),
        );
      }
    }
    const { n1, n2 } = await inCluster(async ({ n1, n2 }) => {
      n2.start(server);
      for (const node of [n1, n2, n1]) await node.run(client, api);
    });
    expect(n1.lines).toEqual(['10.0.0.1 32768', '10.0.0.1 32768', '10.0.0.1 32769', '10.0.0.1 32769']);
    expect(n2.lines).toEqual(['10.0.0.2 32768', '10.0.0.2 32768']);
  });

  test('hooks and subscribers see only their own process', async () => {
    function observe(name) {
      const channel = require('node:diagnostics_channel').channel('shared');
      channel.subscribe(console.log);
      require('node:async_hooks')
        .createHook({ init: (_, type) => /^n\d$/.test(type) && console.log(type) })
        .enable();
      setTimeout(() => channel.publish(name, new (require('node:async_hooks').AsyncResource)(name)), 100);
    }
    const { n1, n2 } = await inCluster(({ n1, n2 }) => Promise.all([n1.run(observe, 'n1'), n2.run(observe, 'n2')]));
    expect([n1.lines, n2.lines]).toEqual([
      ['n1', 'n1 shared'],
      ['n2', 'n2 shared'],
    ]);
  });

  test('a program that catches the effect of process.exit can do nothing more', async () => {
    const { n1 } = await inCluster(async ({ n1 }) => {
      await n1.run(async () => {
        await (async () => process.exit())().catch(() => {});
        console.log('still here');
        require('node:fs').writeFileSync('late', '');
      });
      await n1.run(() => console.log(require('node:fs').readdirSync('.')));
    });
    expect(n1.lines).toEqual(['[]']);
  });
});

test('the seed decides random numbers and the order of I/O completions', async () => {
  async function race() {
    const { promisify } = require('node:util');
    const requests = [
      require('node:fs/promises').stat('.'),
      promisify(require('node:zlib').gzip)(''),
      require('node:dns/promises')
        .lookup('n2')
        .then(() => require('node:dns/promises').lookup('n1')),
    ];
    console.log(await Promise.race(requests.map((request, i) => request.then(() => i))));
    console.log(Math.random(), crypto.randomUUID());
  }
  const linesOf = async (seed) => (await inCluster(({ n1 }) => n1.run(race), seed)).n1.lines;
  const runs = await Promise.all(Array.from({ length: 30 }, (_, seed) => linesOf(seed)));
  expect(new Set(runs.map(([winner]) => winner))).toEqual(new Set(['0', '1', '2']));
  expect(new Set(runs.map(([, random]) => random)).size).toBe(30);
  expect(await linesOf(7)).toEqual(runs[7]);
});

test.for([
  ['18.20.0', 'unsupported'],
  ['23.1.0', 'unsupported'],
  ['26.0.0', 'supported'],
  ['27.0.0', 'untested'],
])('Node %s is %s', ([version, status]) => {
  expect(nodeSupportOf(version).status).toBe(status);
});
