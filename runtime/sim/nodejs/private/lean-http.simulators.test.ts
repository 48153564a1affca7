/** Compares the lean client with Node's. The server and the callers must see the same things at the same simulated times. */
import { describe, expect, test } from 'vitest';
import { randomStream } from '../../../../harness/support/random.ts';
import { HttpClient } from '../../../../harness/systems/http-client.ts';
import { useCluster } from '../testing/cluster.ts';

const { inCluster } = useCluster();

const ok = 'HTTP/1.1 200 OK\r\n';
const chunked = `${ok}Transfer-Encoding: chunked\r\n\r\n`;

/** The server's steps for each path: bytes in Latin-1, pauses in milliseconds, and ways to end the connection. */
const replies = {
  plain: [`${ok}Content-Length: 7\r\n\r\n{"a":1}`],
  slow: [30, `${ok}Content-Length: 2\r\n\r\n`, 5, 'o', 5, 'k'],
  lines: [chunked, '4\r\na\nb\xc3\r\n', 3, '3\r\n\xa9\nc\r\n', 3, '0\r\n\r\n'],
  long: [`${ok}Content-Length: 200000\r\n\r\n${'x'.repeat(200_000)}`],
  empty: ['HTTP/1.1 204 No Content\r\n\r\n'],
  unchanged: ['HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n'],
  continues: ['HTTP/1.1 100 Continue\r\n\r\n', 1, 'HTTP/1.1 500 Oops\r\nContent-Length: 2\r\n\r\nno'],
  closes: [`${ok}Connection: close\r\nContent-Length: 1\r\n\r\n1`, 2, 'end'],
  expires: [`${ok}Keep-Alive: timeout=5\r\nContent-Length: 1\r\n\r\n1`, 20, 'end'],
  old: ['HTTP/1.0 200 OK\r\n\r\nuntil the end', 'end'],
  'hangs-up': ['end'],
  resets: [1, 'resetAndDestroy'],
  'breaks-off': [`${ok}Content-Length: 9\r\n\r\n123`, 1, 'end'],
  'resets-later': [chunked, '2\r\na\n\r\n', 2, 'resetAndDestroy'],
  garbage: ['-ERR unknown command\r\n'],
  'bad-chunk': [chunked, 1, 'zz\r\n'],
  silent: [],
};

function serve(replies) {
  const log = (socket, text) => console.log(socket.number, JSON.stringify(text));
  let count = 0;
  const onConnection = (socket) => {
    socket.number = ++count;
    log(socket, socket.remotePort);
    socket.on('end', () => log(socket, 'end')).on('error', ({ code }) => log(socket, code));
    let head = '';
    socket.setEncoding('latin1').on('data', async (text) => {
      log(socket, text.slice(0, 300));
      head += text;
      const [, method, name] = /([A-Z]+) \/(\S+) HTTP[\s\S]*\r\n\r\n/.exec(head) ?? [];
      if (name === undefined) return;
      head = '';
      for (const step of method === 'HEAD' ? ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n'] : replies[name]) {
        if (typeof step === 'number') await new Promise((resolve) => setTimeout(resolve, step));
        else if (step in socket) socket[step]();
        else socket.write(step, 'latin1');
      }
    });
  };
  require('node:net').createServer(onConnection).listen(8000);
}

const requests = [
  { method: 'GET' },
  { method: 'GET', replyLengthMax: 5 },
  { method: 'HEAD' },
  { method: 'POST' },
  { method: 'DELETE', body: '' },
  { method: 'PUT', body: 'é', headers: { 'Content-Type': 'text/plain', TOKEN: 'other', host: 'example.org' } },
];

/** Makes one random request, which may be aborted. Returns all that the caller can observe. */
async function call(http, random, world) {
  const controller = new AbortController();
  const abortsAfterMs = random.pick([0, 0.1, 2, 100, 100, 100, 100]);
  if (abortsAfterMs === 0) controller.abort();
  else world.harness.after(abortsAfterMs * 1e6, () => controller.abort());
  const lines = [];
  const onLine = random.pick([undefined, (line) => lines.push([line, world.now]), (line) => JSON.parse(line)]);
  const request = { ...random.pick(requests), path: `/${random.pick(Object.keys(replies))}` };
  const outcome = await http
    .exchange(request, controller.signal, onLine)
    .catch(({ name, message, sent, unsentFor, cause }) => [name, message, sent, Boolean(unsentFor), cause?.code]);
  return JSON.stringify([world.now, request, lines, outcome]).slice(0, 400);
}

/** Three callers share a client, which is closed twice, while the server starts late and is killed once. */
async function observe(seed, hasLeanHttp) {
  const outcomes = [];
  const { n1 } = await inCluster(async ({ n1, until }) => {
    const { world, address } = n1.machine;
    world.hasLeanHttp = hasLeanHttp;
    n1.start(serve, replies);
    const http = new HttpClient({ host: address, ports: { 8000: 8000 } }, 8000, { token: 'first' });
    const callers = [1, 2, 3].map(async (number) => {
      const random = randomStream(seed, `caller ${number}`);
      while (world.now < 800e6) {
        outcomes.push(await call(http, random, world));
        if (random.chance(1, 2)) await until(world.now / 1e6 + random.below(20));
      }
    });
    for (const [ms, act] of [
      [300, () => http.close()],
      [500, () => n1.kill()],
      [510, () => n1.start(serve, replies)],
      [700, () => http.close()],
    ]) {
      await until(ms);
      act();
    }
    await Promise.all(callers);
  }, seed);
  return { outcomes, received: n1.lines.map((line, i) => `${n1.timesMs[i]} ${line}`) };
}

describe('the lean client', () => {
  // With the seed 70, a request gets a connection that the server has just closed.
  test.for([1, 2, 3, 4, 5, 6, 7, 70])("behaves as Node's does with the seed %i", async (seed) => {
    const ofNode = await observe(seed, false);
    expect(ofNode.outcomes.length).toBeGreaterThan(50);
    expect(await observe(seed, true)).toEqual(ofNode);
  });

  test('leaves an invalid request to Node, which rejects it', async () => {
    const codes = [];
    await inCluster(async ({ n1: { machine } }) => {
      machine.world.hasLeanHttp = true;
      const http = new HttpClient({ host: machine.address, ports: { 80: 80 } });
      for (const request of [{ path: '/a b' }, { path: '/', headers: { name: 'two\r\nlines' } }])
        await http.exchange({ method: 'GET', ...request }).catch(({ code }) => codes.push(code));
    });
    expect(codes).toEqual(['ERR_UNESCAPED_CHARACTERS', 'ERR_INVALID_CHAR']);
  });
});
