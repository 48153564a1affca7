/**
 * Tests existing clusters through the CLI. The cluster is three in-process servers, and faults are flag files that the
 * servers check on each request.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { expectExit, withEnoughTime } from '../../../cli/testing/enough-time.ts';
import { type Ended, ftest, temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../cli/testing/here.ts';
import { mentioning } from '../../../dev/testing/error-with.ts';

const cwd = temporaryFolder();
const state = join(cwd, 'state');
const environment = { XDG_STATE_HOME: state };
const flags = join(cwd, 'flags');
const records = join(state, 'ftest/clusters');
const written = new Map<string, string>();
let servers: readonly Server[] = [];

beforeAll(async () => {
  mkdirSync(flags);
  servers = ['n1', 'n2', 'n3'].map((id) =>
    createServer(async (request, response) => {
      if (existsSync(join(flags, `down-${id}`))) return request.socket.destroy();
      const { f, key, value } = JSON.parse((await request.toArray()).join(''));
      if (f === 'remove') for (const each of written.keys()) if (each.startsWith(key)) written.delete(each);
      if (f === 'write') written.set(key, value);
      return response.end(JSON.stringify(written.get(key) ?? null));
    }),
  );
  await Promise.all(servers.map((server) => new Promise<void>((done) => server.listen(0, '127.0.0.1', done))));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  writeFileSync(join(cwd, 'ftest.config.ts'), configWith(ports));
});
afterAll(() => {
  for (const server of servers) server.close();
});

const configWith = (ports: readonly number[]): string => `
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { defineCluster, defineConfig, type Endpoint, type FaultControl, type SystemClient } from 'ftest';

const ask = async (node: Endpoint, body: object, signal: AbortSignal) =>
  (await fetch('http://' + node.address, { method: 'POST', body: JSON.stringify(body), signal })).json();

// Flag paths are relative to the run's working folder.
const flag = (name: string): FaultControl<Endpoint> => ({
  inject({ node }) {
    writeFileSync('flags/' + name + '-' + node, '');
    if (existsSync('doom')) process.kill(process.pid, 'SIGKILL');
  },
  undo: ({ node }) => rmSync('flags/' + name + '-' + node, { force: true }),
  isActive: ({ node }) => existsSync('flags/' + name + '-' + node),
});

const cluster = defineCluster({
  name: 'here',
  defaultWorkload: 'register',
  disposable: true,
  settled: async () => true,
  nodes: ${JSON.stringify(ports.map((port) => `127.0.0.1:${port}`))},
  faults: { kill: flag('down'), remove: flag('removed'), pause: { ...flag('paused'), inject() {} } },
  clients: {
    register: ({ endpoint, prefix }) => ({
      async invoke({ f, key, value }, signal) {
        if (f === 'cas') return { type: 'fail', error: 'not-supported' };
        return { type: 'ok', value: await ask(endpoint, { f, key: prefix + key, value }, signal) };
      },
      close() {},
    }),
  },
  removeData: (prefix, [node], signal) => ask(node!, { f: 'remove', key: prefix }, signal),
});

const blocking: typeof cluster.clients.register = (setting) => {
  const { invoke, close } = cluster.clients.register!(setting);
  return {
    invoke(op, signal) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
      return invoke(op, signal);
    },
    close,
  };
};
const careless = { ...cluster.clients.register!({ endpoint: cluster.nodes[0]!, prefix: '', process: 0, options: {} }) };
export default defineConfig({
  targets: [
    cluster,
    {
      ...cluster,
      name: 'anywhere',
      clientsSpeakTo: 'cluster',
      // Fails over to a node that is up.
      clients: {
        register: ({ endpoints, ...setting }) => {
          const invoke: SystemClient['invoke'] = (op, signal) => {
            const endpoint = endpoints.find(({ node }) => !existsSync('flags/down-' + node))!;
            return cluster.clients.register!({ ...setting, endpoints, endpoint }).invoke(op, signal);
          };
          return { invoke, close: () => void setting.prefix };
        },
      },
    },
    { ...cluster, name: 'precious', disposable: false },
    { ...cluster, name: 'careless', clients: { register: () => careless } },
    { ...cluster, name: 'blocking', clients: { register: blocking } },
    { ...cluster, name: 'stuck', faults: { kill: { ...flag('stuck'), undo() { throw new Error('no way back'); } } } },
  ],
});
`;

const line = (...args: readonly string[]) => ['here', '--time-limit', '1', '--no-report', '--json', ...args];
const run = (...args: readonly string[]) => ftestHere(args, { cwd, environment });
const runLongEnough = (args: readonly string[], isEnough?: (ended: Ended) => boolean) =>
  withEnoughTime(args, (each) => run(...each), isEnough);
const left = (): readonly string[] => (existsSync(records) ? readdirSync(records) : []);

test('runs a test with faults and leaves the cluster clean', async () => {
  const ended = await runLongEnough(line('--nemesis', 'kill,membership', '--time-limit', '2', '--seed', '1'));
  expectExit(ended, 0);
  const results = JSON.parse(ended.stdout);
  expect([results.valid, results.runtime]).toEqual([true, 'external']);
  expect(results.faults).toEqual({ kill: expect.any(Number), remove: expect.any(Number) });
  const logs = join(cwd, results.store, 'nodes');
  const logged = readdirSync(logs).map((name) => readFileSync(join(logs, name), 'utf8'));
  expect(logged.join('')).toMatch(/ undoing (?:kill|remove) of n\d \(127\.0\.0\.1:\d+\)/);
  expect([readdirSync(flags), [...written.keys()], left()]).toEqual([[], [], []]);
});

test('clients that route their own requests keep working while their assigned node is down', async () => {
  const args = line('--nemesis', 'kill', '--seed', '1');
  const wasRefused = ({ stdout }: Ended): boolean =>
    readFileSync(join(cwd, JSON.parse(stdout).store, 'history.jsonl'), 'utf8').includes('connection-refused');
  expect(wasRefused(await runLongEnough(args, wasRefused))).toBe(true);
  const routed = await runLongEnough(args.with(0, 'anywhere'));
  expect(JSON.parse(routed.stdout).faults.kill).toBeGreaterThan(0);
  expect(wasRefused(routed)).toBe(false);
});

test('a fault that never takes effect makes the verdict unknown', async () => {
  const wasTried = ({ stdout }: Ended): boolean => stdout.includes('pause of n');
  const { code, stdout } = await runLongEnough(line('--nemesis', 'pause'), wasTried);
  expect(code).toBe(2);
  expect(JSON.parse(stdout).checkers.faults.reason).toEqual(mentioning('pause of n', '127.0.0.1:', '5 s'));
});

describe('rejects', () => {
  test.each([
    [
      'a cluster that is not disposable',
      'precious --nemesis kill',
      ['kill', '127.0.0.1:', 'ftest-<run>-', 'disposable: true'],
    ],
    ['a fault that the cluster does not define', 'here --nemesis partition', ['here', 'partition', 'faults']],
    ['a different node count', 'here --nodes 5', ['here', '3 nodes', 5]],
    ['a different runtime', 'here --runtime docker', ['here', 'docker']],
    ['the external runtime for a state machine', 'raft --runtime external', ['raft', 'external']],
    ['clients that ignore the key prefix', 'careless --time-limit 1', ['clients.register', 'careless', 'prefix']],
  ])('%s', async (_, args, values) => {
    expect(await run(...args.split(' '), '--quiet')).toMatchObject({ code: 254, stderr: mentioning(...values) });
    expect([readdirSync(flags), [...written.keys()]]).toEqual([[], []]);
  });
});

test('warns about a client that blocks the event loop', async () => {
  const args = ['blocking', '--time-limit', '1', '--rate', '3', '--no-report', '--json'];
  expect(JSON.parse((await run(...args)).stdout).warnings).toContainEqual(mentioning('event loop', 'stalled'));
});

/**
 * Starts a run that dies of SIGKILL after a write and while a node is down, and returns its id. The run kills itself,
 * because a signal from here could arrive after the node has restarted.
 */
async function killedWhileDown(): Promise<string> {
  const doom = join(cwd, 'doom');
  const timer = setInterval(() => written.size > 0 && writeFileSync(doom, ''), 5);
  const args = ['here', '--nemesis', 'kill', '--nemesis-interval', '0.2', '--store', 'killed'];
  const { signal } = await ftest(args, { cwd, environment });
  clearInterval(timer);
  rmSync(doom, { force: true });
  expect(signal).toBe('SIGKILL');
  return left()[0]?.replace('.json', '') as string;
}

test('ftest clean undoes the faults of a killed run, even from another folder', async () => {
  const name = await killedWhileDown();
  expect(readdirSync(flags)).not.toEqual([]);
  expect(written.size).toBeGreaterThan(0);
  // Hide Docker, because an unresponsive daemon would make the command fail.
  const withoutDocker = { ...environment, PATH: '', DOCKER_HOST: undefined };
  const { code, stdout } = await ftestHere(['clean', '--run', name, '--json'], {
    cwd: '/',
    environment: withoutDocker,
  });
  expect([code, JSON.parse(stdout).clusters]).toEqual([0, 1]);
  expect([readdirSync(flags), [...written.keys()], left()]).toEqual([[], [], []]);
});

test('the next run undoes the faults of a killed run', async () => {
  await killedWhileDown();
  const { code, stderr } = await run(...line());
  expect(stderr).toMatch(/undoing .* here: kill n\d.* ftest-[0-9a-f]{8}-\n/);
  // On a busy machine, a one-second run can be unknown.
  expect([0, 2], stderr).toContain(code);
  expect([readdirSync(flags), [...written.keys()], left()]).toEqual([[], [], []]);
});

test('a fault that cannot be undone exits with 255 and stays on record', async () => {
  const { code, stderr } = await runLongEnough(['stuck', '--nemesis', 'kill', '--time-limit', '1', '--quiet']);
  const words = /kill of n\d \(127\.0\.0\.1:\d+\).*no way back/;
  expect([code, stderr]).toEqual([255, expect.stringMatching(words)]);
  const name = left()[0]?.replace('.json', '') as string;
  const cleaned = await run('clean', '--run', name);
  expect([cleaned.code, cleaned.stderr]).toEqual([255, expect.stringMatching(words)]);
  expect(cleaned.stderr).toContain(join(records, `${name}.json`));
});
