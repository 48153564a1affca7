import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { portsOfOtherProcesses, readLsof } from './connections.ts';
import { freePorts } from './free-ports.ts';
import { LoopbackNetwork } from './network.ts';

const ending = [];
afterEach(() => {
  for (const end of ending.splice(0)) end();
});

/** Sets up a network of two nodes in this process. n2 records what it receives and echoes it in upper case. */
async function twoNodes({ processes = {}, fail = () => {} } = {}) {
  const [one, two] = await freePorts(2);
  const heard = [];
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (data) => {
      heard.push(String(data));
      socket.write(String(data).toUpperCase());
    });
  }).listen(two, '127.0.0.1');
  await once(server, 'listening');
  const network = await new LoopbackNetwork({
    listening: new Map([
      ['n1', { 80: one }],
      ['n2', { 80: two }],
    ]),
    processesOf: async (id) => processes[id] ?? [],
    fail,
  }).open();
  ending.push(
    () => network.close(),
    () => server.close(),
  );
  return { network, heard, two, port: network.portsFor('n1', 'n2')[80] };
}

/** Opens a connection as n1 and collects the replies. */
function caller(port) {
  const socket = connect({ host: '127.0.0.1', port });
  const answers = [];
  socket.on('error', () => {});
  socket.on('data', (data) => answers.push(String(data)));
  ending.push(() => socket.destroy());
  return { socket, answers };
}

/** Resolves when a socket closes, with or without an error. */
const closed = (socket) => new Promise((resolve) => socket.on('close', resolve));

const cutBack = [{ from: 'n2', to: 'n1' }];
const cutThere = [{ from: 'n1', to: 'n2' }];

test('a one-way partition holds data in that direction until the heal', async () => {
  const { network, heard, port } = await twoNodes();
  const { socket, answers } = caller(port);
  socket.write('a');
  await expect.poll(() => answers).toEqual(['A']);
  await network.partition(cutBack);
  socket.write('b');
  await expect.poll(() => heard).toEqual(['a', 'b']);
  await sleep(50);
  expect(answers).toEqual(['A']);
  await network.partition(cutThere);
  await expect.poll(() => answers).toEqual(['A', 'B']);
  socket.write('c');
  await sleep(50);
  expect(heard).toEqual(['a', 'b']);
  await network.partition([]);
  await expect.poll(() => answers).toEqual(['A', 'B', 'C']);
});

test('a connection is established after the heal, unless the caller has given up', async () => {
  const { network, heard, port } = await twoNodes();
  await network.partition(cutBack);
  const [impatient, patient] = [caller(port), caller(port)];
  impatient.socket.write('x');
  impatient.socket.end();
  patient.socket.write('y');
  await sleep(50);
  expect(heard).toEqual([]);
  await network.partition([]);
  await expect.poll(() => patient.answers).toEqual(['Y']);
  expect(heard).toEqual(['y']);
});

test('a connection closes if nothing listens on the port or if one side ends it', async () => {
  const { network, port } = await twoNodes();
  const { socket } = caller(network.portsFor('n2', 'n1')[80]);
  await closed(socket);
  const other = caller(port);
  other.socket.write('a');
  await expect.poll(() => other.answers).toEqual(['A']);
  other.socket.end();
  await closed(other.socket);
});

test('a node that bypasses its proxy ports ends the run', async () => {
  const processes = {};
  const { network, two } = await twoNodes({ processes });
  const program = `require('node:net').connect(${two}, '127.0.0.1', () => console.log('connected'))`;
  const node = spawn(process.execPath, ['-e', program], { detached: true });
  ending.push(() => node.kill('SIGKILL'));
  await once(node.stdout, 'data');
  processes.n2 = [node.pid];
  await network.partition(cutThere);
  delete processes.n2;
  processes.n1 = [node.pid];
  await expect(network.partition(cutThere)).rejects.toThrow(new RegExp(`^n1 .*127.0.0.1:${two}\\b`));
});

test('finds the ports on which other processes listen', async () => {
  const { two } = await twoNodes();
  expect(await portsOfOtherProcesses([process.pid], [two])).toEqual([]);
  expect(await portsOfOtherProcesses([], [two])).toEqual([two]);
  expect(await portsOfOtherProcesses([], await freePorts(1))).toEqual([]);
});

test('parses connections from the output of lsof', () => {
  const output = 'p70\nf4\nn127.0.0.1:9999->127.0.0.1:36614\np75\nf3\nn[::1]:36614->[::1]:9999\np76\nf5\nn*:80\n';
  expect(readLsof(output)).toEqual([
    { pid: 70, port: 36614 },
    { pid: 75, port: 9999 },
    { pid: 76, port: 80 },
  ]);
});

const errorOf = async (socket) => (await once(socket, 'error'))[0].code;
const until = (condition) => vi.waitUntil(condition, { timeout: 30_000, interval: 5 });

async function expectServed(port) {
  const { socket } = caller(port);
  socket.write('again');
  expect(String(await once(socket, 'data'))).toBe('AGAIN');
}

test('a delay slows a round trip', async () => {
  const { network, port } = await twoNodes();
  await network.delay(cutBack, { timeMs: 100, jitterMs: 0 });
  const began = performance.now();
  await expectServed(port);
  expect(performance.now() - began).toBeGreaterThan(99);
});

test.each([
  ['a delay', (network) => network.delay(cutBack, { timeMs: 600_000, jitterMs: 0 })],
  ['packet loss', (network) => network.lose(cutBack, 100)],
])('%s holds data back until it is undone, even across a partition', async (_, inject) => {
  const { network, heard, port } = await twoNodes();
  await inject(network);
  const { socket, answers } = caller(port);
  socket.write('a');
  await until(() => heard.length > 0);
  await network.partition(cutBack);
  await network.partition([]);
  expect(answers).toEqual([]);
  await network.restorePackets();
  await network.restore();
  await until(() => answers.length > 0);
  expect(answers).toEqual(['A']);
  await expectServed(port);
});

test.each([0, 600_000])('a request arrives but its response is lost, with %i ms of silence', async (silenceMs) => {
  const { network, heard, port } = await twoNodes();
  await network.disrupt({ f: 'lose-response', links: cutThere, percent: 100, silenceMs });
  const { socket, answers } = caller(port);
  const error = errorOf(socket);
  socket.write('a');
  await until(() => heard.length > 0);
  // The probes are round trips, which the fault must spare.
  await network.apply();
  if (silenceMs === 0) await error;
  else expect(socket.destroyed).toBe(false);
  expect(await network.restore()).toEqual({ 'lose-response': 1 });
  expect([await error, heard, answers]).toEqual(['ECONNRESET', ['a'], []]);
  await expectServed(port);
});

test('a reset hits open connections and later requests, which do not arrive', async () => {
  const { network, heard, port } = await twoNodes();
  const open = caller(port).socket;
  open.write('a');
  await once(open, 'data');
  const error = errorOf(open);
  await network.disrupt({ f: 'reset-connection', links: cutThere, percent: 100 });
  const later = caller(port).socket;
  later.write('b');
  expect([await errorOf(later), await error]).toEqual(['ECONNRESET', 'ECONNRESET']);
  expect(await network.restore()).toEqual({ 'reset-connection': 2 });
  await expectServed(port);
  expect(heard).toEqual(['a', 'again']);
});

test('connection faults spare the connections that the other end opened', async () => {
  const { network, port } = await twoNodes();
  await network.disrupt({ f: 'reset-connection', links: cutBack, percent: 100 });
  await expectServed(port);
  expect(await network.restore()).toEqual({ 'reset-connection': 0 });
});
