import { describe, expect, test } from 'vitest';
import { useCluster } from '../../nodejs/testing/cluster.ts';

const { inCluster } = useCluster();

const there = [{ from: 'n1', to: 'n2' }];
const back = [{ from: 'n2', to: 'n1' }];

/** Logs and echoes each line. */
function server() {
  require('node:net')
    .createServer((socket) => {
      const lines = require('node:readline').createInterface(socket);
      lines.on('line', (line) => console.log(line.trim()) ?? socket.write(`${line.trim()}\n`));
      lines.on('error', ({ code }) => console.log(code));
      socket.on('end', () => console.log('end'));
    })
    .listen(80);
}

/** Connects after 100 ms, sends each of the times when it has come, and logs the echoes. */
function client(timesMs, { bytes = 0, keepAliveMs = 0 } = {}) {
  const at = (ms, work) => setTimeout(work, ms - (Date.now() - Date.UTC(2026, 0, 1)));
  at(100, () => {
    const socket = require('node:net').connect(80, 'n2');
    if (keepAliveMs > 0) socket.setKeepAlive(true, keepAliveMs);
    require('node:readline')
      .createInterface(socket)
      .on('line', console.log)
      .on('error', ({ code }) => console.log(code));
    socket.on('end', () => console.log('end'));
    for (const ms of timesMs) at(ms, () => socket.write(`${`${ms}`.padEnd(bytes)}\n`));
  });
}

/** Runs the client on n1 and the server on n2, with actions at the given times. Returns their lines with rounded times. */
async function talk(timesMs, actions, options = {}) {
  const { n1, n2 } = await inCluster(async (cluster) => {
    cluster.n2.start(server);
    cluster.n1.start(client, timesMs, options);
    for (const [ms, act] of Object.entries(actions)) await cluster.until(Number(ms)).then(() => act(cluster));
    await cluster.until(2_000_000);
  });
  const timed = ({ lines, timesMs }) => lines.map((line, i) => `${line} at ${100 * Math.floor(timesMs[i] / 100)}`);
  return { client: timed(n1), server: timed(n2) };
}

const heal = ({ links }) => links.partition([]);
const cut = ({ links }) => links.partition([...there, ...back]);

describe('TCP', () => {
  test('a partition holds up data until the first retransmission after it has healed', async () => {
    const { client } = await talk([200, 1000, 1100, 9000], { 500: cut, 3000: heal });
    // The retransmissions come 200, 600, 1400, and 3000 ms after the first attempt.
    expect(client).toEqual(['200 at 200', '1000 at 4000', '1100 at 4000', '9000 at 9000']);
  });

  test('a lasting partition ends in a timeout', async () => {
    expect((await talk([1000], { 500: cut })).client).toEqual([expect.stringMatching(/^ETIMEDOUT at [89]\d{5}$/)]);
  });

  test('a connection is opened after a short partition, and times out in a long one', async () => {
    expect((await talk([200], { 0: cut, 2000: heal })).client).toEqual(['200 at 3100']);
    expect((await talk([], { 0: cut })).client).toEqual([expect.stringMatching(/^ETIMEDOUT/)]);
  });

  test('in a one-way partition, a request arrives once and its response waits', async () => {
    expect(await talk([1000], { 500: ({ links }) => links.partition(back), 2000: heal })).toEqual({
      server: ['1000 at 1000'],
      client: ['1000 at 2400'],
    });
  });

  test('loss delays data, but neither drops nor reorders it', async () => {
    const timesMs = Array.from({ length: 20 }, (_, i) => 1000 * (i + 1));
    const { client } = await talk([...timesMs, 500_000], {
      500: ({ links }) => links.lose(there, 50),
      30000: ({ links }) => links.restorePackets(),
    });
    expect(client.map((line) => Number.parseInt(line, 10))).toEqual([...timesMs, 500_000]);
    expect(timesMs.filter((ms) => !client.includes(`${ms} at ${ms}`)).length).toBeGreaterThan(4);
    expect(client.at(-1)).toBe('500000 at 500000');
  });

  test('a delay applies to its direction', async () => {
    const seen = await talk([1000, 3000], {
      500: ({ links }) => links.delay(back, { timeMs: 300, jitterMs: 0 }),
      2000: ({ links }) => links.restore(),
    });
    expect(seen).toEqual({ server: ['1000 at 1000', '3000 at 3000'], client: ['1000 at 1300', '3000 at 3000'] });
  });

  test('a rate limit slows large writes', async () => {
    const actions = { 500: ({ links }) => links.limit(there, 800_000), 4000: ({ links }) => links.restorePackets() };
    expect((await talk([1000, 5000], actions, { bytes: 200_000 })).client).toEqual(['1000 at 3000', '5000 at 5000']);
  });

  test('the backlog of a rate limit ends with it', async () => {
    const actions = { 500: ({ links }) => links.limit(there, 8000), 2100: ({ links }) => links.restorePackets() };
    expect((await talk([1000], actions, { bytes: 200_000 })).client).toEqual(['1000 at 2200']);
  });

  test.for([
    { fault: { f: 'lose-response', silenceMs: 700 }, handled: ['1000 at 1000'], resetAt: 1700 },
    { fault: { f: 'reset-connection' }, handled: [], resetAt: 500 },
  ])('$fault.f resets both ends, and is undone', async ({ fault, handled, resetAt }) => {
    let hits = {};
    const seen = await talk([1000], {
      500: ({ links }) => links.disrupt({ ...fault, links: there, percent: 100 }),
      2000: async ({ links, n1 }) => {
        hits = await links.restore();
        n1.start(client, [3000]);
      },
    });
    const rest = [`ECONNRESET at ${resetAt}`, '3000 at 3000'];
    expect(seen).toEqual({ client: rest, server: [...handled, ...rest] });
    expect(hits).toEqual({ [fault.f]: 1 });
  });

  test('a paused server reads everything once it resumes', async () => {
    const actions = { 80: ({ n2 }) => n2.program.pause(), 5000: ({ n2 }) => n2.program.resume() };
    expect((await talk([200, 300], actions)).client).toEqual(['200 at 5000', '300 at 5000']);
  });

  test('a kill closes a connection, or resets it if data is unread', async () => {
    const kill = ({ n2 }) => n2.kill();
    expect((await talk([], { 500: kill })).client).toEqual(['end at 500']);
    expect((await talk([400], { 300: ({ n2 }) => n2.program.pause(), 500: kill })).client).toEqual([
      'ECONNRESET at 500',
    ]);
    expect((await talk([], { 80: kill })).client).toEqual(['ECONNREFUSED at 100']);
  });

  test('a power loss is silent until a write or a keep-alive probe reaches the rebooted machine', async () => {
    const actions = { 500: ({ n2 }) => n2.losePower() };
    expect((await talk([], actions)).client).toEqual([]);
    expect((await talk([600], actions)).client).toEqual(['ECONNRESET at 2000']);
    expect((await talk([], actions, { keepAliveMs: 5000 })).client).toEqual(['ECONNRESET at 5100']);
  });

  test('a power loss ends a handshake, and a write that waits for the reader', async () => {
    const losePower = ({ n2 }) => n2.losePower();
    const inHandshake = { 0: ({ links }) => links.partition(back), 500: losePower, 600: heal };
    expect((await talk([], inHandshake)).client).toEqual([expect.stringMatching(/^ECONNREFUSED/)]);
    const inWrite = { 300: ({ n2 }) => n2.program.pause(), 500: losePower };
    expect((await talk([400], inWrite, { bytes: 2_000_000 })).client).toEqual([expect.stringMatching(/^ECONNRESET/)]);
  });

  test('a handshake times out if all answers are lost', async () => {
    const { client } = await talk([], { 0: ({ links }) => links.lose(back, 100) });
    expect(client).toEqual([expect.stringMatching(/^ETIMEDOUT/)]);
  });

  test('a reset does not overtake the data that was sent before it', async () => {
    const { client } = await talk([1000, 1200], {
      500: ({ links }) => links.delay(back, { timeMs: 500, jitterMs: 0 }),
      1100: ({ links, n2 }) => links.restore().then(() => n2.kill()),
    });
    expect(client[0]).toBe('1000 at 1500');
  });
});

describe('UDP', () => {
  function receiver() {
    const socket = require('node:dgram').createSocket('udp4').bind(53);
    socket.on('message', (bytes) => console.log(Number.parseInt(bytes, 10)));
  }

  /** Sends the current second every 50 ms. */
  function sender() {
    const socket = require('node:dgram').createSocket('udp4');
    setInterval(() => socket.send(`${new Date().getUTCSeconds()}`.padEnd(1000), 53, 'n2'), 50);
  }

  const lateBy = (ms) => (lags) => lags.length === 20 && Math.max(...lags) > ms;

  test.for([
    ['partition', ({ links }) => links.partition(there), heal, (lags) => lags.length <= 1],
    ['partition of the way back', ({ links }) => links.partition(back), heal, (lags) => lags.length === 20],
    [
      'loss',
      ({ links }) => links.lose(there, 50),
      ({ links }) => links.restorePackets(),
      ({ length }) => length > 2 && length < 18,
    ],
    [
      'delay',
      ({ links }) => links.delay(there, { timeMs: 700, jitterMs: 0 }),
      ({ links }) => links.restore(),
      lateBy(1600),
    ],
    ['rate', ({ links }) => links.limit(there, 80_000), ({ links }) => links.restorePackets(), lateBy(1900)],
    ['pause', ({ n2 }) => n2.program.pause(), ({ n2 }) => n2.program.resume(), (lags) => Math.min(...lags) === 1000],
  ])('%s in the second second', async ([, inject, undo, isAffected]) => {
    const { n2 } = await inCluster(async (cluster) => {
      cluster.n2.start(receiver);
      cluster.n1.start(sender);
      await cluster.until(1000).then(() => inject(cluster));
      await cluster.until(2000).then(() => undo(cluster));
      await cluster.until(4000);
    });
    const lagsIn = (second) => n2.timesMs.filter((_, i) => n2.lines[i] === `${second}`).map((ms) => ms - 1000 * second);
    expect(lagsIn(1)).toSatisfy(isAffected);
    expect(lagsIn(3).length).toBeGreaterThanOrEqual(19);
  });

  test('a multicast reaches only the members of its group', async () => {
    function member(group) {
      const socket = require('node:dgram').createSocket('udp4');
      socket.bind(53, () => socket.addMembership(group)).on('message', (_, { address }) => console.log(address));
      if (group === '239.0.0.2') setTimeout(() => socket.send('', 53, '239.0.0.1'), 100);
    }
    const { n1, n2 } = await inCluster(({ n1, n2, until }) => {
      n1.start(member, '239.0.0.1');
      n2.start(member, '239.0.0.2');
      return until(1000);
    });
    expect([n1.lines, n2.lines]).toEqual([['10.0.0.2'], []]);
  });
});

test('DNS knows the nodes', async () => {
  const { n1 } = await inCluster(({ n1 }) =>
    n1.run(async () => {
      const dns = require('node:dns/promises');
      const missing = await dns.lookup('missing.invalid').catch(({ code }) => code);
      console.log(...(await dns.resolve4('n2')), ...(await dns.reverse('10.0.0.2')), missing);
    }),
  );
  expect(n1.lines).toEqual(['10.0.0.2 n2 ENOTFOUND']);
});

describe('delay-connection', () => {
  const slow =
    (fields) =>
    ({ links }) =>
      links.simulate({
        f: 'delay-connection',
        links: there,
        timeMs: 1000,
        gapMs: 0,
        percent: 0,
        seed: 1,
        ...fields,
      });

  test('delays a connection in either direction, in order, until it is undone', async () => {
    const actions = { 500: slow({ links: back }), 2500: ({ links }) => links.restore() };
    const { client } = await talk([200, 1000, 2000, 2100, 3000], actions);
    expect(client).toEqual(['200 at 200', '1000 at 2000', '2000 at 2500', '2100 at 2500', '3000 at 3000']);
  });

  test('waits for a connection if none exists', async () => {
    expect((await talk([200], { 0: slow() })).server).toEqual(['200 at 1200']);
  });

  test.each([1, 2, 3])('chooses a busy connection, which the others overtake, with seed %i', async (seed) => {
    const actions = { 0: ({ n1 }) => n1.start(client, [300, 3100]), 2500: slow({ seed }) };
    expect((await talk([2000, 3000], actions)).server.slice(2)).toEqual(['3100 at 3100', '3000 at 4000']);
  });

  test.each([600, 4000])('begun at %i ms of a pause, spreads the backlog after its end', async (atMs) => {
    const pause = { 500: ({ n2 }) => n2.program.pause(), 5000: ({ n2 }) => n2.program.resume() };
    const { server } = await talk([200, 1000, 1100], { ...pause, [atMs]: slow({ timeMs: 999.5, gapMs: 1 }) });
    expect(server).toEqual(['200 at 200', '1000 at 5900', '1100 at 6000']);
  });
});
