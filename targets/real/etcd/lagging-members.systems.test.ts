import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { addMember, removeMember } from './members.ts';

const node = { host: '127.0.0.3' };
const entry = { ID: '3', peerURLs: ['http://127.0.0.3:2380'] };
const { signal } = new AbortController();

/** Starts two members that apply the committed list only for a linearizable read. */
async function laggingCluster(stale, committed) {
  const cluster = { committed, applied: [stale, stale], endpoints: [] };
  for (const index of [0, 1]) {
    const server = createServer(({ url }, response) => {
      if (url.endsWith('/range')) cluster.applied[index] = cluster.committed;
      if (url.endsWith('/add')) cluster.committed = [{ ...entry, ID: '4' }];
      if (url.endsWith('/remove')) cluster.committed = [];
      response.end(JSON.stringify({ members: cluster.applied[index] }));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    cluster.endpoints.push({ host: '127.0.0.1', ports: { 2379: server.address().port } });
  }
  return cluster;
}

test('a node is added although a lagging member still lists it, and all members know it before it starts', async () => {
  const cluster = await laggingCluster([entry], []);
  await addMember(node, cluster.endpoints, signal);
  expect(cluster.applied).toMatchObject([[{ ID: '4' }], [{ ID: '4' }]]);
});

test('a node is removed although a lagging member does not list it yet', async () => {
  const cluster = await laggingCluster([], [entry]);
  await removeMember(node, cluster.endpoints, signal);
  expect(cluster.committed).toEqual([]);
});
