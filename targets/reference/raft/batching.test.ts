/** Tests the batching of client requests (Ongaro 2014, §10.2.2). */
import { expect, test } from 'vitest';
import type { RaftConfig } from './config.ts';
import { Cluster } from './testing/cluster.ts';

const write = (value: number) => ({ type: 'write', key: 'x', value }) as const;
const read = { type: 'read', key: 'x' } as const;

/** Returns a cluster whose leader, n1, has just served a write without waiting for a timer. */
function busyCluster(config: Partial<RaftConfig> = {}): Cluster {
  const cluster = new Cluster({ config: { batchMs: 25, ...config } });
  cluster.elect('n1');
  const id = cluster.request('c1', 'n1', write(1));
  cluster.settle();
  expect(cluster.reply('c1', id)).toMatchObject({ type: 'write_ok' });
  return cluster;
}

test('commands and reads that arrive within the interval share one message per follower', () => {
  const cluster = busyCluster();
  cluster.bump('n1', 10);
  cluster.request('c2', 'n1', write(2));
  cluster.request('c3', 'n1', read);
  cluster.request('c4', 'n1', write(3));
  expect(cluster.network).toEqual([]);
  expect(cluster.node('n1').timers.get('batch')).toMatchObject({ minMs: 15, maxMs: 15 });
  cluster.fire('n1', 'batch');
  expect(cluster.network.map(({ dest }) => dest)).toEqual(['n2', 'n3']);
  cluster.settle();
  expect(cluster.replies).toHaveLength(4);
});

test.each([25, -1000])('a request is sent immediately if the clock has moved by %i ms', (ms) => {
  const cluster = busyCluster();
  cluster.bump('n1', ms);
  cluster.request('c2', 'n1', read);
  cluster.settle();
  expect(cluster.replies).toHaveLength(2);
});

test('a full batch is sent immediately', () => {
  const cluster = busyCluster({ maxEntriesPerMessage: 2 });
  cluster.request('c2', 'n1', write(2));
  cluster.request('c3', 'n1', write(3));
  cluster.settle();
  expect(cluster.replies).toHaveLength(3);
});

test('a deposed leader does not send its batch', () => {
  const cluster = busyCluster();
  cluster.request('c2', 'n1', write(2));
  cluster.request('c3', 'n1', read);
  cluster.elect('n2', ['n1']);
  cluster.fire('n1', 'check-quorum');
  cluster.fire('n1', 'check-quorum');
  cluster.network.length = 0;
  cluster.fire('n1', 'batch');
  expect(cluster.network).toEqual([]);
});
