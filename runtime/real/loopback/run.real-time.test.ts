/** Tests third-party systems as plain processes, which need neither root nor Linux. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { errorWith } from '../../../dev/testing/error-with.ts';
import { expectValid, reasonsOf } from '../../../dev/testing/verdicts.ts';
import { findProgram } from '../../installed.ts';
import { runUntil } from '../../testing/run-until.ts';
import { sharedNetworkRegister } from '../../testing/shared-network-register.ts';
import { processRuntime } from '../process/runtime.ts';
import { freePorts } from './free-ports.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-loopback-'));
beforeAll(() => void vi.stubEnv('TMPDIR', folder));
afterAll(() => {
  vi.unstubAllEnvs();
  expect(readdirSync(folder)).toEqual([]);
  rmSync(folder, { recursive: true });
});

const run = (system, options) =>
  runUntil(system, {
    runtime: () => processRuntime(() => []),
    spec: { runtime: 'process', ...options.spec },
    ...options,
  });

test('a register is linearizable and recovers under partitions, packet faults, kills, pauses, and slowdowns', async () => {
  const nemesis = ['partition', 'packet', 'kill', 'pause', 'slow'];
  const { valid, checkers, nodeChanges } = await run(sharedNetworkRegister(), {
    spec: { runtime: 'process', nemesis },
    until: (seen) => seen.served && seen.faults('partition', 'delay', 'kill', 'pause', 'slow'),
  });
  expectValid({ valid, checkers });
  expect(new Set(nodeChanges.map(({ role }) => role))).toEqual(new Set(['up', 'down', 'paused']));
});

test.each([
  ['n2>n1', true],
  // Only n2 calls n1.
  ['n1>n2', 'unknown'],
])('lost responses on %s give the verdict %s', async (link, expected) => {
  const schedule = { file: 'faults.yaml', faults: [`at 0 s lose-response ${link} 100 %`], options: [] };
  const isHit = ({ node, type }) => node === 'n2' && type === 'info';
  const { valid, checkers } = await run(sharedNetworkRegister(), {
    spec: { runtime: 'process', schedule },
    until: (seen) => seen.served && (expected !== true || seen.ops.some(isHit)),
  });
  expect([valid, checkers.faults.valid], reasonsOf({ checkers })).toEqual([expected, expected]);
});

test("a crash is a violation that includes the end of the node's log", async () => {
  // The nodes crash only once the load has begun, because an earlier exit is a failure to start.
  const doom = join(folder, 'doom');
  onTestFinished(() => rmSync(doom, { force: true }));
  const before = `setInterval(() => {
    if (!require('node:fs').existsSync(${JSON.stringify(doom)})) return;
    console.error('enough');
    process.exit(3);
  }, 50);`;
  const { checkers } = await run(
    { ...sharedNetworkRegister(before), recoveryMs: 1000 },
    {
      until({ ops }) {
        writeFileSync(doom, '');
        return ops.some(({ node, error }) => node === 'n1' && error === 'connection-refused');
      },
    },
  );
  expect(checkers.nodes).toMatchObject({ valid: false });
  expect(checkers.nodes.exits).toContainEqual(expect.objectContaining({ node: 'n1', code: 3, log: ['enough'] }));
});

test('a node that cannot start reports the reason', async () => {
  await expect(run(sharedNetworkRegister('', { command: ['ftest-none'] }), {})).rejects.toThrow(
    /^n\d .*code 127.*\n.*ftest-none/,
  );
  await expect(run(sharedNetworkRegister('', { user: 'nobody' }), {})).rejects.toThrow(
    errorWith('unsupported', 'user'),
  );
});

test('a node with a fixed port needs that port to be free, and writes in a copy of its working folder', async () => {
  const [port] = await freePorts(1);
  const workingFolder = mkdtempSync(join(folder, 'project-'));
  onTestFinished(() => rmSync(workingFolder, { recursive: true }));
  const environment = { FOLDER: '.', PORTS: String(port) };
  const base = sharedNetworkRegister('', { environment, workingFolder, keepsAllFiles: true });
  const register = ({ endpoint }) => base.clients.register({ endpoint: { ...endpoint, ports: { 80: port } } });
  const system = { ...base, sizes: [1], fixedPorts: true, clientPorts: [port], peerPorts: [], clients: { register } };
  const options = { spec: { runtime: 'process', nodes: 1 }, until: (seen) => seen.served };

  const other = createServer().listen(port, '127.0.0.1');
  await once(other, 'listening');
  await expect(run(system, options).finally(() => other.close())).rejects.toThrow(`needs the port ${port}`);
  expectValid(await run(system, options));
  expect(readdirSync(workingFolder)).toEqual([]);
  expect((await processRuntime(() => [])).refuses('partition', { ...system, kind: 'server' })).toMatch('--runtime sim');
});

test.skipIf(findProgram('setsid') === undefined)(
  'a detached server that faults cannot reach ends the run',
  async () => {
    // The detached server exits when its folder is removed.
    const system = sharedNetworkRegister(
      `setInterval(() => require('node:fs').existsSync(process.env.FOLDER) || process.exit(), 50);`,
    );
    const kept = 'PATH="$PATH" FOLDER="$FOLDER" PORTS="$PORTS" KEEPER="$KEEPER"';
    const script = `(setsid env -i ${kept} node -e "$0" > /dev/null 2>&1 &); sleep 1000`;
    const plan = (placement) => {
      const inForeground = system.plan(placement);
      return { ...inForeground, command: ['sh', '-c', script, inForeground.command.at(-1)] };
    };
    const spec = { runtime: 'process', nemesis: ['pause'] };
    await expect(run({ ...system, plan }, { spec, until: (seen) => seen.faults('pause') })).rejects.toThrow(
      /detached.*n\d.*127\.0\.0\.1:\d+/,
    );
  },
);
