/** Tests the Redis clients against a local master, replica, and Sentinel on loopback addresses. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { reachAmong } from '../../../harness/systems/reach.ts';
import type { Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import { freePorts } from '../../../runtime/real/loopback/free-ports.ts';
import { groupName, redisPort, sentinelPort } from './client.ts';
import { runCommand } from './connection.ts';
import { redis } from './system.ts';

const isInstalled = spawnSync('redis-server', ['--version']).status === 0;
if (!isInstalled) console.log('skipped the tests of redis: it is not installed here (apt-get install redis-server)');

const never = new AbortController().signal;
const hosts = ['127.0.0.2', '127.0.0.3'] as const;

describe.skipIf(!isInstalled)('redis clients', () => {
  let folder: string;
  const programs: ChildProcess[] = [];
  let endpoints: readonly Endpoint[] = [];
  let client: SystemClient;

  function start(name: string, lines: readonly string[], ...args: readonly string[]): void {
    const file = join(folder, name);
    writeFileSync(file, ['protected-mode no', `dir ${folder}`, 'save ""', ...lines].join('\n'));
    programs.push(spawn('redis-server', [file, ...args], { stdio: 'ignore' }));
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-redis-'));
    const [port, ofSentinel] = (await freePorts(2)) as [number, number];
    start('master', [`bind ${hosts[0]}`, `port ${port}`]);
    start('replica', [`bind ${hosts[1]}`, `port ${port}`, `replicaof ${hosts[0]} ${port}`]);
    const watched = `sentinel monitor ${groupName} ${hosts[0]} ${port} 1`;
    start('sentinel', [`bind ${hosts.join(' ')}`, `port ${ofSentinel}`, watched], '--sentinel');
    endpoints = hosts.map((host, i) => ({
      node: `n${i + 1}`,
      host,
      ports: { [redisPort]: port, [sentinelPort]: ofSentinel, [port]: port },
      address: `${host}:${port}`,
      inside: host,
    }));
    while (!(await redis.settled!(endpoints, never, {}).catch(() => false))) await sleep(50);
  });
  afterAll(async () => {
    client?.close();
    const ended = programs.map((program) => once(program, 'exit'));
    for (const program of programs) program.kill('SIGKILL');
    await Promise.all(ended);
    rmSync(folder, { recursive: true });
  });

  const open = (service: string, node: number): SystemClient => {
    client?.close();
    const setting = { endpoint: endpoints[node]!, endpoints, reach: reachAmong(endpoints), options: {}, prefix: '' };
    client = redis.clients[service]!({ ...setting, process: 0 });
    return client;
  };
  const invoke = (f: string, value: unknown = null) => client.invoke({ f, key: 'x', value }, never);

  test('find the master from a replica’s node and implement registers', async () => {
    open('register', 1);
    expect(await invoke('read')).toEqual({ type: 'ok', value: null });
    expect(await invoke('write', 1)).toEqual({ type: 'ok' });
    expect(await invoke('cas', [2, 3])).toEqual({ type: 'fail', error: 'precondition-failed' });
    expect(await invoke('cas', [1, 3])).toEqual({ type: 'ok' });
    expect(await invoke('read')).toEqual({ type: 'ok', value: 3 });
    const roles = await Promise.all(endpoints.map((endpoint) => redis.status!(endpoint, never)));
    expect(roles.map(({ role, primary }) => [role, primary])).toEqual([
      ['master', true],
      ['replica', false],
    ]);
  });

  test('implement counters, queues, and transactions', async () => {
    open('counter', 0);
    for (const delta of [2, 3]) await invoke('add', delta);
    expect((await invoke('read')).value).toBe(5);
    for (const service of ['queue', 'work-queue']) {
      open(service, 0);
      for (const element of [1, 2]) await invoke('enqueue', element);
      for (const value of [1, 2, null]) expect(await invoke('dequeue')).toEqual({ type: 'ok', value });
    }
    open('txn', 0);
    const { value } = await invoke('txn', [['append', 1, 7], ['w', 2, 8], ...[1, 2, 3].map((key) => ['r', key, null])]);
    expect(value.map(([, , result]) => result)).toEqual([7, 8, [7], 8, null]);
  });

  test('report equal digests until a replica changes by itself', async () => {
    const countDigests = async () => {
      for (;;) {
        const [one, other] = await redis.digests(endpoints, never);
        if (other !== undefined && one.position === other.position) return new Set([one.digest, other.digest]).size;
        await sleep(20);
      }
    };
    expect(await countDigests()).toBe(1);
    const replica = { host: hosts[1], port: endpoints[1].ports[redisPort] };
    await runCommand(replica, 'CONFIG', 'SET', 'replica-read-only', 'no');
    await runCommand(replica, 'HSET', 'registers', '2', '9');
    expect(await countDigests()).toBe(2);
  });

  test('implement sets, and fail writes to a demoted master', async () => {
    open('set', 0);
    for (const element of [1, 2]) expect(await invoke('add', element)).toEqual({ type: 'ok' });
    expect((await invoke('read')).value).toEqual(expect.arrayContaining([1, 2]));
    const { host, ports } = endpoints[0]!;
    const place = { host, port: ports[redisPort]! };
    await runCommand(place, 'REPLICAOF', hosts[1], String(place.port));
    expect(await invoke('add', 3)).toMatchObject({ type: 'fail' });
    expect(await redis.settled!(endpoints, never, {})).toBe(false);
    await runCommand(place, 'REPLICAOF', 'NO', 'ONE');
  });
});

test('losing acknowledged writes in a failover is a known limitation of redis', () => {
  expect(isKnownLimitation(redis.guarantees, 'set', ['partition'])).toBe(true);
  expect(isKnownLimitation(redis.guarantees, 'set', [])).toBe(false);
});
