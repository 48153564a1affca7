import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { databasePorts } from '../../../harness/systems/databases.ts';
import { redisKind } from './redis.ts';

test.each([
  ['redis_version:7.0.15', 'Redis 7.0.15'],
  ['redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:8.1.1', 'Valkey 8.1.1'],
])('a server that reports %j is recorded as %s', async (fields, version) => {
  const reply = `+PONG\r\n$99\r\n# Server\r\n${fields}\r\nos:Linux\r\n`;
  const server = createServer((socket) => socket.on('error', () => {}).end(reply)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const endpoint = { host: '127.0.0.1', ports: { [databasePorts.redis]: server.address().port } };
  expect(await redisKind.version(endpoint, new AbortController().signal)).toBe(version);
});
