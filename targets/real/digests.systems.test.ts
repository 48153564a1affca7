/** Tests which replicas the digests of ZooKeeper and NATS compare, against servers with fixed answers. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { withDigests } from '../../checkers/properties/convergence.ts';
import { nats } from './nats/system.ts';
import { zookeeper } from './zookeeper/system.ts';

/** Returns the number of replicas that were compared, or `diverged`. Each replica is a function from a request to its answer. */
async function compare(system, replicas) {
  const endpoints = replicas.map(async (answer, i) => {
    const server = createServer((socket) => {
      socket.on('error', () => {}).once('data', (request) => socket.end(answer(String(request))));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const ports = Object.fromEntries(system.clientPorts.map((port) => [port, server.address().port]));
    return { node: `n${i + 1}`, host: '127.0.0.1', ports };
  });
  const digests = await system.digests(await Promise.all(endpoints), new AbortController().signal);
  const { valid, comparedDigests } = withDigests(undefined, digests);
  return valid ? comparedDigests : 'diverged';
}

const server =
  ({ mode = 'follower', zxid = '100000090', count = 9, hash = '100000080: 5\n' }) =>
  (command) =>
    command === 'hash' ? hash : `Zxid: 0x${zxid}\nMode: ${mode}\nNode count: ${count}\n`;
const leader = { mode: 'leader' };
const newLeader = { ...leader, zxid: '200000000' };
const behind = { zxid: '10000008f', count: 8 };

test.each([
  ['a server without checksums', [leader, {}, { hash: '' }], 3],
  ['a missing znode', [leader, {}, { count: 8 }], 'diverged'],
  ['another checksum', [leader, {}, { hash: '100000080: 6\n' }], 'diverged'],
  ['a lagging follower', [leader, {}, behind], 0],
  ['a new leader with a further znode', [{ ...newLeader, count: 10 }, {}, {}], 'diverged'],
  ['the only follower of a new leader', [newLeader, behind], 0],
  ['an election', [{ mode: 'looking' }, {}, { count: 8 }], 0],
])('zookeeper with %s', async (_, servers, expected) => {
  expect(await compare(zookeeper, servers.map(server))).toBe(expected);
});

const replica =
  ({ cluster = { leader: 'n1' }, ...changes }) =>
  () => {
    const state = { last_seq: 9, messages: 4, bytes: 80, last_ts: '2026-01-01T00:00:01Z', ...changes };
    const body = JSON.stringify({ account_details: [{ stream_detail: [{ name: 'ftest', cluster, state }] }] });
    return `HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
  };

test.each([
  ['a missing message', [{}, {}, { messages: 3 }], 'diverged'],
  ['another last message', [{}, {}, { last_ts: '2026-01-01T00:00:02Z' }], 'diverged'],
  ['replicas that catch up', [{}, { last_seq: 5 }, { last_seq: 5, messages: 1 }], 0],
  ['a replica that is starting', [{}, {}, { cluster: {}, messages: 9 }], 2],
])('nats with %s', async (_, replicas, expected) => {
  expect(await compare(nats, replicas.map(replica))).toBe(expected);
});
