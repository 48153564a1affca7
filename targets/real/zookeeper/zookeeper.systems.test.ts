/** Tests the ZooKeeper clients against one local server. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { reachAmong } from '../../../harness/systems/reach.ts';
import type { Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import { freePorts } from '../../../runtime/real/loopback/free-ports.ts';
import { stopProcess } from '../../../runtime/testing/stop-process.ts';
import { clientPort } from './client.ts';
import { zookeeper } from './system.ts';

const options = { reads: 'sync' };
const host = '127.0.0.1';
const { image, entrypoint, files } = zookeeper.plan({
  id: 'n1',
  address: host,
  members: [{ id: 'n1', address: host }],
  options,
});
const isInstalled = image !== undefined && 'files' in image;
if (!isInstalled) console.log('skipped the tests of zookeeper: it is not installed here (apt-get install zookeeper)');

const never = new AbortController().signal;

describe.skipIf(!isInstalled)('zookeeper clients', () => {
  let folder: string;
  const opened: SystemClient[] = [];
  let program: ChildProcess;
  let endpoint: Endpoint;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-zookeeper-'));
    const [port] = (await freePorts(1)) as [number];
    endpoint = { node: 'n1', host, ports: { [clientPort]: port }, address: `${host}:${port}` };
    const here = (text: string): string =>
      text.replaceAll(/\/(data|conf)\b/g, `${folder}/$1`).replace(`clientPort=${clientPort}`, `clientPort=${port}`);
    for (const [path, text] of Object.entries(files!)) {
      mkdirSync(dirname(here(path)), { recursive: true });
      writeFileSync(here(path), here(text as string));
    }
    const [shell, ...words] = entrypoint!.map(here);
    program = spawn(shell!, words, { stdio: 'ignore' });
    while (!(await zookeeper.ready!(endpoint, AbortSignal.timeout(1000)).catch(() => false))) await sleep(50);
  });
  afterAll(async () => {
    for (const client of opened) client.close();
    if (program.kill('SIGKILL')) await once(program, 'exit');
    rmSync(folder, { recursive: true });
  });

  const open = (service: ServiceName) => {
    const endpoints = [endpoint];
    const setting = { endpoint, endpoints, reach: reachAmong(endpoints), options, process: opened.length, prefix: '' };
    const client = zookeeper.clients[service]!(setting);
    opened.push(client);
    return (f: string, value: unknown = null, key: unknown = 'a/b') => client.invoke({ f, key, value }, never);
  };
  const refused = { type: 'fail', error: 'precondition-failed' };

  test('implement read, write, and cas on registers', async () => {
    const invoke = open('register');
    expect(await invoke('read')).toEqual({ type: 'ok', value: null });
    expect(await invoke('cas', [null, 1])).toEqual(refused);
    expect(await invoke('write', 1)).toEqual({ type: 'ok' });
    expect(await invoke('write', 2)).toEqual({ type: 'ok' });
    expect(await invoke('cas', [1, 3])).toEqual(refused);
    expect(await invoke('cas', [2, 'ü'])).toEqual({ type: 'ok' });
    expect(await invoke('read')).toEqual({ type: 'ok', value: 'ü' });
    expect(await invoke('read', null, 'other')).toEqual({ type: 'ok', value: null });
  });

  test('let exactly one of several concurrent cas ops succeed', async () => {
    const clients = Array.from({ length: 8 }, () => open('register'));
    await clients[0]!('write', 0, 'contended');
    const outcomes = await Promise.all(clients.map((invoke, i) => invoke('cas', [0, i + 1], 'contended')));
    const winners = outcomes.flatMap(({ type }, i) => (type === 'ok' ? [i + 1] : []));
    expect(winners).toHaveLength(1);
    expect(await clients[0]!('read', null, 'contended')).toEqual({ type: 'ok', value: winners[0] });
  });

  test('store each set element once', async () => {
    const invoke = open('set');
    expect(await invoke('read')).toEqual({ type: 'ok', value: [] });
    for (const element of [1, 'a/b', 1]) expect(await invoke('add', element)).toEqual({ type: 'ok' });
    expect((await invoke('read')).value).toEqual(expect.arrayContaining([1, 'a/b']));
    expect((await invoke('read')).value).toHaveLength(2);
  });

  test('hold a lock exclusively with increasing tokens, and release it on behalf of its holder', async () => {
    const [one, two] = [open('lock'), open('lock')];
    const tokens: number[] = [];
    for (const client of ['a', 'b']) {
      expect(await one('release', { client })).toEqual(refused);
      const { type, value } = await one('acquire', { client });
      expect(type).toBe('ok');
      tokens.push((value as { readonly token: number }).token);
      expect(await two('acquire', { client: 'c' })).toEqual(refused);
      expect(await two('release', { client: 'c' })).toEqual(refused);
      expect(await two('release', { client })).toEqual({ type: 'ok' });
    }
    expect(tokens[1]).toBeGreaterThan(tokens[0]!);
  });

  test('apply exactly the transactions that they acknowledge', async () => {
    const clients = Array.from({ length: 6 }, () => open('txn'));
    const outcomes = await Promise.all(
      clients.map((invoke, i) =>
        invoke('txn', [
          ['r', 0, null],
          ['append', 1, i],
        ]),
      ),
    );
    const {
      value: [[, , list]],
    } = await clients[0]('txn', [['r', 1, null]]);
    expect(list.toSorted()).toEqual(outcomes.flatMap(({ type }, i) => (type === 'ok' ? [i] : [])));
  });

  test('keep an ephemeral znode until any client ends its session', async () => {
    const [one, two] = [open('lease'), open('lease')];
    const { value: held } = await one('grant', { lease: 7, ttlMs: 3_600_000 });
    expect(held.ttlMs).toBe(3_600_000);
    expect(await two('renew', held)).toEqual({ type: 'ok' });
    expect(await two('list')).toEqual({ type: 'ok', value: [7] });
    expect(await two('revoke', held)).toEqual({ type: 'ok' });
    expect(await one('list')).toEqual({ type: 'ok', value: [] });
    expect(await one('renew', held)).toMatchObject({ type: 'fail' });
  });

  test('run the operations of a single server', async () => {
    await open('register')('write', 1);
    for (const { run, nodesMin } of zookeeper.operations) if (!nodesMin) await run(endpoint, never, [endpoint]);
  });

  test('treat an unanswered op as indeterminate and an unsent op as failed', async () => {
    const invoke = open('register');
    await invoke('write', 1);
    await stopProcess(program.pid!);
    const write = invoke('write', 2);
    await sleep(50);
    program.kill('SIGKILL');
    await expect(write).rejects.toThrow();
    expect(await invoke('write', 3)).toMatchObject({ type: 'fail' });
  });
});

test('zookeeper guarantees fresh reads only with sync, and not under partitions', () => {
  const guarantees = (reads: string) => zookeeper.guaranteesWith!({ reads }, 'register');
  expect(isKnownLimitation(guarantees('plain'), 'linearizable', [])).toBe(true);
  expect(isKnownLimitation(guarantees('sync'), 'linearizable', ['kill'])).toBe(false);
  expect(isKnownLimitation(guarantees('sync'), 'linearizable', ['partition'])).toBe(true);
  expect(isKnownLimitation(guarantees('plain'), 'causal', ['partition'])).toBe(false);
});
