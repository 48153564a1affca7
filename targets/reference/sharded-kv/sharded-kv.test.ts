/** Step-by-step tests of cases that a simpler sharded store would get wrong. */
import { describe, expect, test } from 'vitest';
import { Cluster } from './testing/cluster.ts';

const both = [
  ['append', 0, 7],
  ['append', 1, 7],
] as const;

const readBoth = [
  ['r', 0, null],
  ['r', 1, null],
] as const;

/**
 * Starts a transaction from n1 while n2 leads all groups. Group 1 prepares, and the request to group 2 stays in flight.
 */
function prepared(options = {}): { readonly cluster: Cluster; readonly id: number } {
  const cluster = new Cluster(options);
  cluster.elect('n2');
  const id = cluster.txn('c1', 'n1', both);
  cluster.settleExcept((message) => message.includes('"type":"forward","group":2'));
  return { cluster, id };
}

function results(cluster: Cluster, node: string, steps: Parameters<Cluster['txn']>[2]): unknown {
  const id = cluster.txn('c9', node, steps);
  cluster.settle();
  return cluster.results('c9', id);
}

/** Fires the scan timer twice, because a transaction counts as abandoned only on the second scan. */
function look(cluster: Cluster, node: string): void {
  for (let i = 0; i < 2; i++) {
    cluster.fire(node, 'look');
    cluster.settle();
  }
}

describe('cross-group transactions', () => {
  test('a transaction whose node crashes before the commit is aborted and releases its locks', () => {
    const { cluster } = prepared();
    cluster.network.length = 0;
    cluster.crash('n1');
    expect(cluster.state('n2').inDoubt).toBe(1);
    look(cluster, 'n2');
    expect(cluster.state('n2').inDoubt).toBe(0);
    expect(results(cluster, 'n2', readBoth)).toEqual([null, null]);
  });

  test('a transaction whose node crashes after the commit is applied in every group', () => {
    const { cluster, id } = prepared();
    cluster.settleExcept((message) => message.includes('"type":"conclude"'));
    cluster.network.length = 0;
    cluster.crash('n1');
    expect(cluster.results('c1', id)).toEqual([7, 7]);
    look(cluster, 'n2');
    expect(results(cluster, 'n3', readBoth)).toEqual([[7], [7]]);
  });

  test('a transaction that the coordinator has aborted is retried, not committed, when its last part arrives late', () => {
    const { cluster, id } = prepared();
    const late = cluster.network.splice(0);
    look(cluster, 'n2');
    cluster.network.push(...late);
    cluster.settle();
    expect(cluster.coveragePoints.get('aborted-by-others')).toBe(1);
    expect(cluster.results('c1', id)).toBeUndefined();
    cluster.beat();
    expect([cluster.results('c1', id), results(cluster, 'n2', readBoth)]).toEqual([
      [7, 7],
      [[7], [7]],
    ]);
  });

  describe('a restarted node resolves its earlier transactions without waiting for a scan', () => {
    test('in one batch, whether they are prepared, queued, or partly committed', () => {
      const { cluster, id } = prepared();
      for (const client of ['c2', 'c3', 'c4']) cluster.txn(client, 'n1', both);
      const isOfGroup = (group: number) => (message: string) => message.includes(`"type":"forward","group":${group}`);
      cluster.settleExcept(isOfGroup(2));
      // The first transaction's part reaches group 2 and commits it. Group 1 is not notified.
      cluster.deliver(cluster.network.findIndex(({ body }) => isOfGroup(2)(JSON.stringify(body))));
      cluster.settleExcept((message) => message.includes('"type":"conclude"'));
      cluster.network.length = 0;
      expect(cluster.results('c1', id)).toEqual([7, 7]);
      const { prepared: locks, queue } = cluster.state('n2').stateOf(1);
      expect([locks.size, queue.length]).toEqual([1, 3]);
      cluster.crash('n1');
      cluster.start('n1');
      cluster.beat();
      for (const group of [1, 2]) {
        const { prepared: left, queue: waiting, committed } = cluster.state('n2').stateOf(group);
        expect([left.size, waiting.length, committed.size]).toEqual([0, 0, 0]);
      }
      expect(results(cluster, 'n3', readBoth)).toEqual([[7], [7]]);
    });

    test('and a part that arrives afterwards is not executed', () => {
      const { cluster } = prepared();
      const late = cluster.network.splice(0);
      cluster.crash('n1');
      cluster.start('n1');
      cluster.beat();
      cluster.network.push(...late);
      cluster.settle();
      expect(results(cluster, 'n2', readBoth)).toEqual([null, null]);
      expect(cluster.state('n2').stateOf(2).aborted.size).toBe(0);
    });
  });

  test("votes and locks survive in the group's log and snapshots", () => {
    const { cluster } = prepared({ config: { snapshotThreshold: 2, snapshotTail: 0 } });
    cluster.network.length = 0;
    cluster.crash('n1');
    cluster.elect('n3');
    const id = cluster.txn('c2', 'n3', [['r', 0, null]]);
    cluster.settle();
    expect([cluster.state('n3').inDoubt, cluster.results('c2', id)]).toEqual([1, undefined]);
    cluster.crash('n2');
    cluster.start('n2');
    expect([cluster.raft('n2', 1).snapshotIndex > 0, cluster.state('n2').inDoubt]).toEqual([true, 1]);
  });

  test('waiting transactions get a lock in arrival order', () => {
    const { cluster } = prepared();
    const late = cluster.network.splice(0);
    const ids = [1, 2, 3].map((value) => {
      const id = cluster.txn(`c${value + 1}`, 'n2', [['append', 0, value]]);
      cluster.settle();
      return id;
    });
    expect(ids.map((id, i) => cluster.results(`c${i + 2}`, id))).toEqual([undefined, undefined, undefined]);
    cluster.network.push(...late);
    cluster.settle();
    expect(ids.map((id, i) => cluster.results(`c${i + 2}`, id))).toEqual([[1], [2], [3]]);
    expect(results(cluster, 'n2', [['r', 0, null]])).toEqual([[7, 1, 2, 3]]);
  });
});

describe('shard migration', () => {
  const groupOf = (cluster: Cluster, shard: number): readonly number[] =>
    [1, 2, 3].filter((group) => cluster.state('n1').stateOf(group).shards.has(shard));

  function withKey(): Cluster {
    const cluster = new Cluster();
    cluster.elect('n1');
    results(cluster, 'n1', [['append', 0, 1]]);
    return cluster;
  }

  test("moves a shard's data, which stays readable and writable", () => {
    const cluster = withKey();
    expect(groupOf(cluster, 0)).toEqual([1]);
    for (let i = 0; i < 2; i++) cluster.balance();
    expect(groupOf(cluster, 0)).toEqual([2]);
    expect(results(cluster, 'n3', [['append', 0, 2]])).toEqual([2]);
    expect(results(cluster, 'n2', [['r', 0, null]])).toEqual([[1, 2]]);
  });

  test('is resumed by a new leader of the configuration service', () => {
    const cluster = withKey();
    cluster.balance();
    cluster.fire('n1', 'balance');
    cluster.settleExcept((message) => message.includes('"type":"install"'));
    cluster.network.length = 0;
    cluster.crash('n1');
    expect(results(cluster, 'n2', [['r', 0, null]])).toBeUndefined();
    cluster.elect('n2');
    cluster.start('n1');
    cluster.balance();
    expect(groupOf(cluster, 0)).toEqual([2]);
    expect(results(cluster, 'n3', [['r', 0, null]])).toEqual([[1]]);
  });

  test('stops when there are no writes, so that the cluster becomes idle', () => {
    const cluster = withKey();
    for (let i = 0; i < 2; i++) cluster.balance();
    const { progress } = cluster.state('n1');
    for (let i = 0; i < 4; i++) cluster.balance();
    expect(cluster.state('n1').progress).toBe(progress);
  });
});
