/** Tests the antietcd clients against one local, unclustered server. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { reachAmong } from '../../../harness/systems/reach.ts';
import type { Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import { freePorts } from '../../../runtime/real/loopback/free-ports.ts';
import { clientPort } from '../etcd/gateway.ts';
import { antietcd } from './system.ts';

const never = new AbortController().signal;
const host = '127.0.0.1';
const options = { stale_read: '0' };
const folder = mkdtempSync(join(tmpdir(), 'ftest-antietcd-'));
const opened: SystemClient[] = [];
let program: ChildProcess;
let endpoint: Endpoint;

beforeAll(async () => {
  const [port] = (await freePorts(1)) as [number];
  endpoint = { node: 'n1', host, ports: { [clientPort]: port }, address: `${host}:${port}` };
  const { entrypoint, command } = antietcd.plan({
    ...{ id: 'n1', address: host, ports: {}, folder, options },
    members: [{ id: 'n1', address: host, ports: {} }],
  });
  const here = (word: string): string => word.replace(String(clientPort), String(port)).replace(/^\/data\b/, folder);
  const isOfCluster = (word: string | undefined): boolean => /^--(node_id|cluster)/.test(word ?? '');
  const alone = command!.filter((word, i) => !isOfCluster(word) && !isOfCluster(command![i - 1]));
  const [node, ...words] = [...entrypoint!, ...alone.map(here)];
  program = spawn(node!, words, { stdio: 'ignore' });
  await antietcd.setUp!([endpoint], options);
}, 60_000);
afterAll(async () => {
  for (const client of opened) client.close();
  if (program.kill('SIGKILL')) await once(program, 'exit');
  rmSync(folder, { recursive: true });
});

const open = (service: ServiceName) => {
  const endpoints = [endpoint];
  const setting = { endpoint, endpoints, reach: reachAmong(endpoints), options, process: opened.length, prefix: '' };
  const client = antietcd.clients[service]!(setting);
  opened.push(client);
  return (f: string, value: unknown = null) => client.invoke({ f, key: 'x', value }, never);
};

test('cas succeeds only if the register holds the expected value', async () => {
  const invoke = open('register');
  expect(await invoke('read')).toEqual({ type: 'ok', value: null });
  expect(await invoke('write', 1)).toMatchObject({ type: 'ok' });
  expect(await invoke('cas', [2, 3])).toMatchObject({ type: 'fail', error: 'precondition-failed' });
  expect(await invoke('cas', [1, 3])).toMatchObject({ type: 'ok' });
  expect(await invoke('read')).toEqual({ type: 'ok', value: 3 });
});

test('transactions see appends by other clients', async () => {
  const [one, two] = [open('txn'), open('txn')];
  await one('txn', [['append', 1, 'a']]);
  const microOps = (found: unknown) => [
    ['append', 1, 'b'],
    ['r', 1, found],
  ];
  expect(await two('txn', microOps(null))).toEqual({ type: 'ok', value: microOps(['a', 'b']) });
});

test('a lock has one holder, and any connection can release it for that holder', async () => {
  const [one, two] = [open('lock'), open('lock')];
  const refused = { type: 'fail', error: 'precondition-failed' };
  expect(await one('acquire', { client: 'a' })).toMatchObject({ type: 'ok', value: { client: 'a' } });
  expect(await two('acquire', { client: 'b' })).toEqual(refused);
  expect(await two('release', { client: 'b' })).toEqual(refused);
  expect(await two('release', { client: 'a' })).toEqual({ type: 'ok' });
  expect(await two('acquire', { client: 'b' })).toMatchObject({ type: 'ok' });
});

test('antietcd guarantees fresh reads with stale_read=0, as its README states', () => {
  const guarantees = (stale: string) => antietcd.guaranteesWith!({ stale_read: stale }, 'register');
  expect(isKnownLimitation(guarantees('0'), 'linearizable', ['partition', 'kill', 'pause'])).toBe(false);
  expect(isKnownLimitation(guarantees('1'), 'linearizable', [])).toBe(true);
});
