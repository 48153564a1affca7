/** Tests the error formats of several etcd versions against a stub server. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { clientPort, EtcdFailure, Gateway } from './gateway.ts';

let [status, answer] = [500, ''];
const server = createServer((_, response) => response.writeHead(status).end(answer));
let gateway: Gateway;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  gateway = new Gateway({ node: 'n1', host: '127.0.0.1', ports: { [clientPort]: port } });
});

afterAll(() => {
  gateway.close();
  server.close();
});

test.each<[string, object | null, message: string, isDefinite: boolean]>([
  ['3.4', { error: 'etcdserver: too many requests', code: 8 }, 'etcdserver: too many requests', true],
  ['3.4', { error: 'etcdserver: request timed out', code: 14 }, 'etcdserver: request timed out', false],
  ['3.5', { error: 'raft proposal dropped', message: 'raft proposal dropped', code: 2 }, 'raft proposal dropped', true],
  ['3.6', { code: 8, message: 'etcdserver: too many requests', details: [] }, 'etcdserver: too many requests', true],
  ['3.6', { code: 14, message: 'etcdserver: request timed out', details: [] }, 'etcdserver: request timed out', false],
  ['3.6', { code: 3, message: 'etcdserver: key is not provided' }, 'etcdserver: key is not provided', true],
  ['something else', {}, 'HTTP 500', false],
  ['something else', null, 'HTTP 500', false],
])('classifies an error from %s: %j', async (_, refusal, message, isDefinite) => {
  [status, answer] = [500, JSON.stringify(refusal)];
  const failure: unknown = await gateway.call('kv/put', {}).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(EtcdFailure);
  expect(failure).toMatchObject({ message, isDefinite });
});

test('an error with status 200 is an indeterminate failure, not an empty result', async () => {
  [status, answer] = [200, '{"error":"timeout"}'];
  await expect(gateway.call('kv/range', {})).rejects.toMatchObject({ message: 'timeout', isDefinite: false });
});
