/** Step-by-step tests of membership changes (Ongaro 2014, chapter 4). */
import { expect, test } from 'vitest';
import type { RaftBody } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

function change(
  cluster: Cluster,
  leader: string,
  what: 'add' | 'remove',
  server: string,
  cut?: readonly string[],
): void {
  cluster.receive({ src: 'operator', dest: leader, body: { type: `${what}-server`, server } });
  cluster.settle(cut);
}

function write(cluster: Cluster, node: string, value: number, cut?: readonly string[]): unknown {
  const id = cluster.request('c1', node, { type: 'write', key: 'x', value } as RaftBody);
  cluster.settle(cut);
  return cluster.reply('c1', id)?.type;
}

const membersOf = (cluster: Cluster): string[] => cluster.nodeIds.map((id) => cluster.raft(id).members.join());

function ledBy(leader: string, nodes: number): Cluster {
  const cluster = new Cluster({ nodes });
  cluster.elect(leader);
  return cluster;
}

test('a quorum is a majority of the current members', () => {
  const cluster = ledBy('n1', 5);
  expect(write(cluster, 'n1', 1, ['n3', 'n4', 'n5'])).toBeUndefined();
  cluster.heartbeat('n1');
  for (const server of ['n4', 'n5']) change(cluster, 'n1', 'remove', server);
  expect(membersOf(cluster).slice(0, 3)).toEqual(['n1,n2,n3', 'n1,n2,n3', 'n1,n2,n3']);
  expect(write(cluster, 'n1', 2, ['n3', 'n4', 'n5'])).toBe('write_ok');
  expect(write(cluster, 'n1', 3, ['n2', 'n3'])).toBeUndefined();
});

test('a removed server gets no more entries and does not disrupt the leader', () => {
  const cluster = ledBy('n1', 3);
  change(cluster, 'n1', 'remove', 'n3');
  const { lastIndex } = cluster.raft('n3');
  write(cluster, 'n1', 1);
  for (let i = 0; i < 3; i++) {
    cluster.timeout('n3');
    cluster.settle();
  }
  expect([cluster.raft('n3').lastIndex, cluster.raft('n3').role]).toEqual([lastIndex, 'pre-candidate']);
  expect([cluster.raft('n1').role, cluster.raft('n1').term]).toEqual(['leader', 1]);
});

test('a new server catches up before it becomes a voter', () => {
  const cluster = ledBy('n1', 3);
  change(cluster, 'n1', 'remove', 'n3');
  // More entries than fit in one message.
  for (let value = 0; value < 70; value++) write(cluster, 'n1', value);
  change(cluster, 'n1', 'add', 'n3');
  expect(cluster.raft('n1').members).toEqual(['n1', 'n2']);
  expect(cluster.raft('n3').lastIndex).toBe(cluster.raft('n1').lastIndex);
  change(cluster, 'n1', 'add', 'n3');
  expect(membersOf(cluster)).toEqual(['n1,n2,n3', 'n1,n2,n3', 'n1,n2,n3']);
});

test('a leader that removes itself leads until the change commits, without counting itself', () => {
  const cluster = ledBy('n1', 3);
  change(cluster, 'n1', 'remove', 'n1', ['n2']);
  expect([cluster.raft('n1').role, cluster.raft('n1').members]).toEqual(['leader', ['n2', 'n3']]);
  cluster.heartbeat('n1');
  expect(cluster.raft('n1').role).toBe('follower');
  cluster.timeout('n1');
  expect(cluster.raft('n1').role).toBe('follower');
  cluster.elect('n2', ['n1']);
  expect(write(cluster, 'n2', 1, ['n1'])).toBe('write_ok');
});

test('a change waits until the previous change and an entry of the current term are committed', () => {
  const cluster = ledBy('n1', 5);
  change(cluster, 'n1', 'remove', 'n5', ['n2', 'n3', 'n4']);
  change(cluster, 'n1', 'remove', 'n4', ['n2', 'n3', 'n4']);
  expect(cluster.raft('n1').members).toEqual(['n1', 'n2', 'n3', 'n4']);

  const fresh = new Cluster({ nodes: 3 });
  fresh.timeout('n2');
  for (const id of fresh.nodeIds) if (id !== 'n2') fresh.fire(id, 'election');
  while (fresh.raft('n2').role !== 'leader') {
    for (const id of fresh.nodeIds) fresh.sync(id);
    if (fresh.network.length > 0) fresh.deliver(0);
    else fresh.timeout('n2');
  }
  fresh.receive({ src: 'operator', dest: 'n2', body: { type: 'remove-server', server: 'n1' } });
  expect(fresh.raft('n2').members).toHaveLength(3);
});

test('an overwritten change is rolled back', () => {
  const cluster = ledBy('n1', 3);
  change(cluster, 'n1', 'remove', 'n3', ['n2', 'n3']);
  expect(cluster.raft('n1').members).toEqual(['n1', 'n2']);
  cluster.elect('n2', ['n1']);
  write(cluster, 'n2', 1, ['n1']);
  cluster.heartbeat('n2');
  expect(membersOf(cluster)).toEqual(['n1,n2,n3', 'n1,n2,n3', 'n1,n2,n3']);
});

test('membership survives a crash, in the log and in a snapshot', () => {
  const cluster = new Cluster({ nodes: 3, config: { snapshotThreshold: 4, snapshotTail: 0 } });
  cluster.elect('n1');
  change(cluster, 'n1', 'remove', 'n3');
  const restart = (): readonly string[] => {
    cluster.crash('n2');
    cluster.start('n2');
    return cluster.raft('n2').members;
  };
  expect([restart(), cluster.raft('n2').snapshotIndex]).toEqual([['n1', 'n2'], 0]);
  for (let value = 0; value < 6; value++) write(cluster, 'n1', value);
  expect([restart(), cluster.raft('n2').snapshotIndex > 2]).toEqual([['n1', 'n2'], true]);
  change(cluster, 'n1', 'add', 'n3');
  change(cluster, 'n1', 'add', 'n3');
  expect(cluster.raft('n3').members).toEqual(['n1', 'n2', 'n3']);
});

test('the state digest includes the membership', () => {
  const without = (server: string): Cluster => {
    const cluster = ledBy('n1', 3);
    change(cluster, 'n1', 'remove', server);
    cluster.heartbeat('n1');
    return cluster;
  };
  const cluster = without('n3');
  expect(cluster.raft('n2').digest).toBe(cluster.raft('n1').digest);
  expect(without('n2').raft('n1').digest).not.toBe(cluster.raft('n1').digest);
});
