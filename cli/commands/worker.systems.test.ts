/** Tests runs and searches through a queue. Tests that need redis-server are skipped if it is not installed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { closedPort } from '../../dev/testing/closed-port.ts';
import { blockOf, refusalOf, withPaths } from '../../engine/queue/block.ts';
import { connectRedis, queueName } from '../../engine/queue/redis.ts';
import { createRegistry } from '../../engine/registry.ts';
import { findProgram } from '../../runtime/installed.ts';
import { environmentOf, ftest, program, temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';

const cwd = temporaryFolder();

describe.skipIf(findProgram('redis-server') === undefined)('with a queue', () => {
  let port = 0;
  let queue = '';
  const children: ChildProcess[] = [];
  const start = (path: string, args: readonly string[]): ChildProcess => {
    const child = spawn(path, args, { cwd, env: environmentOf({}), stdio: ['ignore', 'ignore', 'pipe'] });
    children.push(child);
    return child;
  };
  const startRedis = (): ChildProcess =>
    start('redis-server', ['--port', String(port), '--bind', '127.0.0.1', '--save', '', '--appendonly', 'no']);
  /** Resolves when the worker is ready. */
  async function startWorker(): Promise<ChildProcess> {
    await vi.waitFor(() => connectRedis(queue).then(({ redis }) => redis.quit()), 120_000);
    const child = start(process.execPath, [fileURLToPath(program), 'worker', queue, '--workers', '1']);
    await once(child.stderr!, 'data');
    return child;
  }

  let redis: ChildProcess;
  let worker: ChildProcess;
  beforeAll(async () => {
    port = await closedPort();
    queue = `redis://127.0.0.1:${port}`;
    redis = startRedis();
    worker = await startWorker();
  });
  afterAll(() => {
    for (const child of children) child.kill('SIGKILL');
  });

  const buggy = ['raft', '--bug', 'reads-from-followers', '--nemesis', 'partition', '--nodes', '3', '--no-report'];
  const told = (stdout: string) => JSON.parse(stdout.replace(/"wallMs":\d+|"store":"[^"]*"/g, '"store":""'));

  async function untilBlockCompletes(): Promise<void> {
    const { redis: connection } = await connectRedis(queue);
    const eventFields = async () => (await connection.xrange(`bull:${queueName}:events`, '-', '+')).flat(2);
    await expect.poll(eventFields, { interval: 10 }).toContain('completed');
    connection.disconnect();
  }

  test('--runs gives the same result as on one machine, even if a worker is killed and Redis loses its data', async () => {
    const line = [...buggy, '--time-limit', '1', '--seed', '1', '--runs', '85', '--keep-going', '--json', '--quiet'];
    const here = await ftestHere(line, { cwd, oneCore: true });
    const running = ftest([...line, '--queue', queue], { cwd, oneCore: true });
    await untilBlockCompletes();
    worker.kill('SIGKILL');
    redis.kill('SIGKILL');
    await once(redis, 'close');
    redis = startRedis();
    worker = await startWorker();
    // This Redis is empty, so the block must have been sent again.
    await untilBlockCompletes();
    const there = await running;
    expect(there.code, there.stderr).toBe(1);
    expect(told(there.stdout)).toEqual(told(here.stdout));
  });

  test('explore gives the same findings as on one machine', async () => {
    const fixed = ['--workload', 'register', '--time-limit', '1', '--nemesis', 'partition'];
    const line = ['explore', ...buggy, ...fixed, '--seed', '1', '--rounds', '1', '--breadth', '1', '--json', '--quiet'];
    const here = await ftestHere(line, { cwd, oneCore: true });
    const there = await ftestHere([...line, '--queue', queue], { cwd, oneCore: true });
    expect(there.code, there.stderr).toBe(1);
    const found = ({ stdout }: { readonly stdout: string }) => {
      const { findings, progress } = told(stdout);
      return {
        progress,
        findings: findings.map(({ violation, reproduce }: object & Record<string, unknown>) => [violation, reproduce]),
      };
    };
    expect(found(there)).toEqual(found(here));
  });

  test('a search through the queue continues the corpus of one on this machine', async () => {
    const fixed = ['--workload', 'register', '--time-limit', '1', '--nemesis', 'partition', '--nodes', '3'];
    const line = ['explore', 'raft', ...fixed, '--rounds', '1', '--breadth', '1', '--continue', '--json', '--quiet'];
    const here = told((await ftestHere(line, { cwd, oneCore: true })).stdout);
    const there = told((await ftestHere([...line, '--queue', queue], { cwd, oneCore: true })).stdout);
    const earlierRuns = here.progress.shortRuns + here.progress.longRuns;
    expect(earlierRuns).toBeGreaterThan(0);
    expect(there.corpus).toMatchObject({ earlierSearches: 1, earlierRuns, isStored: true });
  });

  test('Ctrl-C does not wait for remote workers', async () => {
    let hasStopped = false;
    const line = [
      'raft',
      '--seed',
      '1',
      '--time-limit',
      '1',
      '--runs',
      '25000',
      '--json',
      '--no-report',
      '--queue',
      queue,
    ];
    const { code, stdout } = await ftest(line, {
      cwd,
      oneCore: true,
      onStderr: (text, kill) => {
        if (hasStopped || !/runs? done/.test(text)) return;
        hasStopped = true;
        kill('SIGINT');
      },
    });
    expect([code, JSON.parse(stdout)]).toMatchObject([2, { interrupted: true, failed: 0 }]);
  });

  test('a worker exits cleanly on Ctrl-C', async () => {
    worker.kill('SIGINT');
    expect(await once(worker, 'close')).toEqual([0, null]);
  });
});

test('a worker rejects other versions, unknown targets, and real-time runs', () => {
  const registry = createRegistry();
  const spec = { target: 'raft', runtime: 'sim', options: {} } as never;
  const block = blockOf('runs', [spec]);
  expect(refusalOf(block, registry, {})).toBeUndefined();
  expect(refusalOf({ ...block, ftest: '0.0.1' }, registry, {})).toContain('0.0.1');
  const other = { target: 'mine', runtime: 'sim', options: {}, config: join(cwd, 'ftest.config.ts') } as never;
  const own = blockOf('runs', [other]);
  expect(JSON.stringify(own)).not.toContain(cwd);
  expect(refusalOf(own, registry, {})).toContain('--config');
  expect(refusalOf(own, registry, { config: 'ftest.config.ts' })).toContain('target mine');
  const processes = blockOf('runs', [{ target: 'raft', runtime: 'process', options: {} } as never]);
  expect(refusalOf(processes, registry, { config: 'ftest.config.ts' })).toContain('simulator');
});

test('a worker accepts real runs only in its own runtime, and never with a command or a path', () => {
  const refusal = (options, runtime?: string) => {
    const spec = { target: 'etcd', runtime: 'namespace', options };
    return refusalOf(blockOf('jobs', [{ spec, runs: 1, before: 0 } as never]), createRegistry(), {}, runtime);
  };
  expect(refusal({ kill: 'all,fsync:1', 'target-option': 'lease=2s' }, 'namespace')).toBeUndefined();
  for (const runtime of [undefined, 'docker']) expect(refusal({}, runtime)).toContain('--runtime namespace');
  for (const name of ['client', 'compose', 'image', 'dockerfile', 'upgrade-to']) {
    expect(refusal({ [name]: 'x' }, 'namespace')).toContain(`--${name}`);
  }
});

test('the path of an installation never crosses the queue', () => {
  const registry = createRegistry();
  const spec = { target: 'antietcd', runtime: 'sim', options: { 'program-dir': '/coordinator' } };
  const block = blockOf('runs', [spec as never]);
  const paths = { programDir: '/worker' };
  expect(JSON.stringify(block)).not.toContain('/coordinator');
  expect(refusalOf(block, registry, {})).toContain('--program-dir');
  expect(refusalOf(block, registry, paths)).toBeUndefined();
  expect(withPaths(block.requests[0], block, paths).options).toEqual({ 'program-dir': '/worker' });
  for (const options of [spec.options, { 'upgrade-to': 'program-dir=/coordinator' }])
    expect(refusalOf({ ...block, requests: [{ ...spec, options }] }, registry, paths)).toContain('path');
});

test.each([
  ['redis://127.0.0.1:PORT', 255, 'ECONNREFUSED'],
  ['redis://me:secret@127.0.0.1:PORT', 255, 'ECONNREFUSED'],
  ['localhost', 254, 'URL'],
])('reports the unusable queue %s without leaking its password', async (url, code, message) => {
  const queue = url.replace('PORT', String(await closedPort()));
  for (const line of [
    ['worker', queue],
    ['echo', '--runs', '2', '--queue', queue],
  ]) {
    const ended = await ftestHere(line, { cwd });
    expect(ended.code, ended.stderr).toBe(code);
    expect(ended.stderr).toContain(message);
    expect(ended.stderr).not.toContain('secret');
  }
});
