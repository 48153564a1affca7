/** Tests the Consul clients against a local server on loopback. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { reachAmong } from '../../../harness/systems/reach.ts';
import type { Endpoint, Placement } from '../../../harness/systems/server-definition.ts';
import { Agent, httpPort, Refusal } from './agent.ts';
import { consul } from './system.ts';

const isInstalled = spawnSync('consul', ['version']).status === 0;
if (!isInstalled) console.log('skipped the tests of consul: no consul is on the path (conda-forge has it)');

describe.skipIf(!isInstalled)('consul clients', () => {
  let folder: string;
  // A unique loopback address, so that Consul's default ports are free.
  const host = `127.2.${(process.pid >> 8) & 255}.${process.pid & 255}`;
  const endpoint: Endpoint = { node: 'n1', host, ports: { [httpPort]: httpPort }, address: `${host}:${httpPort}` };
  let server: ChildProcess;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-consul-'));
    const placement = { id: 'n1', address: host, members: [{ id: 'n1', address: host }], options: {} };
    const { command = [] } = consul.plan(placement as unknown as Placement);
    server = spawn('consul', [...command, `-data-dir=${folder}`, `-client=${host}`], { stdio: 'ignore' });
    await consul.setUp!([endpoint], {});
  });
  afterAll(async () => {
    const ended = once(server, 'exit');
    server.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true });
  });

  const never = new AbortController().signal;
  async function invoke(service: 'register' | 'set' | 'lock', f: string, value: unknown = null, options = {}) {
    const endpoints = [endpoint];
    const setting = { endpoint, endpoints, reach: reachAmong(endpoints), options, prefix: '', process: 0 };
    const client = consul.clients[service]!(setting);
    try {
      return await client.invoke({ f, key: 'x/"y"', value }, never);
    } finally {
      client.close();
    }
  }

  test('implement registers in every read mode', async () => {
    expect(await invoke('register', 'read')).toEqual({ type: 'ok', value: null });
    expect(await invoke('register', 'cas', [null, 1])).toMatchObject({ type: 'fail' });
    expect(await invoke('register', 'write', 1)).toEqual({ type: 'ok' });
    expect(await invoke('register', 'cas', [2, 3])).toEqual({ type: 'fail', error: 'precondition-failed' });
    expect(await invoke('register', 'cas', [1, 3])).toEqual({ type: 'ok' });
    for (const reads of ['consistent', 'default', 'stale']) {
      expect(await invoke('register', 'read', null, { reads })).toEqual({ type: 'ok', value: 3 });
    }
  });

  test('implement sets', async () => {
    expect(await invoke('set', 'read')).toEqual({ type: 'ok', value: [] });
    for (const element of [1, 'a/b']) expect(await invoke('set', 'add', element)).toEqual({ type: 'ok' });
    expect((await invoke('set', 'read')).value).toEqual(expect.arrayContaining([1, 'a/b']));
  });

  test('hold a lock exclusively with increasing tokens, and release it for a closed client', async () => {
    const [one, other] = [{ client: 1 }, { client: 2 }];
    expect(await invoke('lock', 'acquire', one)).toEqual({ type: 'ok', value: { client: 1, token: 1 } });
    expect(await invoke('lock', 'acquire', other)).toEqual({ type: 'fail', error: 'precondition-failed' });
    expect(await invoke('lock', 'release', other)).toMatchObject({ type: 'fail' });
    expect(await invoke('lock', 'release', one)).toEqual({ type: 'ok' });
    expect(await invoke('lock', 'acquire', other, { NodeChecks: 'serfHealth' })).toMatchObject({ value: { token: 2 } });
    const agent = new Agent(endpoint);
    const sessions = await agent.get<readonly { NodeChecks: unknown }[]>('session/list');
    expect(sessions?.map(({ NodeChecks }) => NodeChecks)).toEqual([['serfHealth']]);
    agent.close();
  });

  test('definitely fail to acquire a lock with a session that does not exist', async () => {
    const agent = new Agent(endpoint);
    const late = agent.put('kv/late?acquire=00000000-0000-0000-0000-000000000000', 1);
    await expect(late).rejects.toMatchObject({ isDefinite: true });
    agent.close();
  });
});

test('only errors raised before a request reaches the log are definite', () => {
  const isCertain = (text: string): boolean => new Refusal(text).isDefinite;
  expect(isCertain('No cluster leader')).toBe(true);
  expect(isCertain('rpc error making call: node is not the leader')).toBe(true);
  expect(isCertain('rpc error making call: leadership lost while committing log')).toBe(false);
  expect(isCertain('rpc error making call: EOF')).toBe(false);
});

test('consul guarantees fresh reads in consistent mode, and locks without health checks', () => {
  const isLimit = (options: Record<string, string>, property: string, ...faults: string[]): boolean =>
    isKnownLimitation(
      consul.guaranteesWith!(options, property === 'lock-ownership' ? 'lock' : 'register'),
      property,
      faults,
    );
  expect(isLimit({}, 'linearizable', 'partition', 'pause')).toBe(false);
  expect(isLimit({ reads: 'default' }, 'linearizable')).toBe(false);
  expect(isLimit({ reads: 'default' }, 'linearizable', 'pause')).toBe(true);
  expect(isLimit({ reads: 'stale' }, 'linearizable')).toBe(true);
  expect(isLimit({ reads: 'stale' }, 'lock-ownership', 'partition')).toBe(false);
  expect(isLimit({ NodeChecks: 'serfHealth' }, 'lock-ownership', 'partition')).toBe(true);
});
