import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { RaftDescription } from '../raft/raft.ts';
import { CommitTrace } from '../two-phase-commit/commit-trace.ts';
import { invariants } from './invariants.ts';
import type { ShardedDescription } from './sharded-kv.ts';
import { Cluster } from './testing/cluster.ts';

const nodeIds = ['n1', 'n2', 'n3'];

class FakeNode {
  readonly groups = [0, 1, 2].map(() => ({ primary: false, term: 1 }) as RaftDescription);
  changed: readonly number[] = [];
  readonly trace = new CommitTrace();
  lead(group: number, term: number): void {
    Object.assign(this.groups[group]!, { primary: true, term });
    this.changed = [group];
  }
}

class Watch {
  readonly nodes = nodeIds.map(() => new FakeNode());
  readonly #monitor;

  constructor(invariant: string) {
    this.#monitor = invariants.find(({ name }) => name === invariant)!.monitor(nodeIds);
  }

  step(node: number, change: (node: FakeNode) => void): string | undefined {
    change(this.nodes[node]!);
    return this.#monitor.observe(node, this.nodes as unknown as readonly ShardedDescription[]);
  }
}

test('election-safety is checked separately for each group', () => {
  const watch = new Watch('election-safety');
  expect(watch.step(0, (node) => node.lead(1, 2))).toBeUndefined();
  expect(watch.step(1, (node) => node.lead(2, 2))).toBeUndefined();
  expect(watch.step(2, (node) => node.lead(1, 2))).toEqual(mentioning('group 1', 'n1', 'n3', 'term 2'));
});

test('detects a transaction that is both committed and aborted, on one node or on two', () => {
  for (const [invariant, other] of [
    ['atomicity', 1],
    ['stability', 0],
  ] as const) {
    const watch = new Watch(invariant);
    expect(watch.step(0, ({ trace }) => trace.add('t', 'followed', 'commit'))).toBeUndefined();
    expect(watch.step(other, ({ trace }) => trace.add('t', 'followed', 'abort'))).toEqual(mentioning('n1', 'abort'));
  }
});

test('detects a participant that aborts while in doubt', () => {
  const cluster = new Cluster({ bug: 'aborts-in-doubt' });
  cluster.elect('n2');
  cluster.txn('c1', 'n1', [
    ['append', 0, 1],
    ['append', 1, 1],
  ]);
  // Group 2 has committed, but group 1, which is prepared, is not notified.
  cluster.settleExcept((message) => message.includes('"type":"conclude"'));
  cluster.network.length = 0;
  for (let i = 0; i < 2; i++) {
    cluster.fire('n2', 'look');
    cluster.settleExcept((message) => message.includes('"decision":"commit"'));
  }
  expect([...cluster.broken.keys()]).toEqual(['stability']);
});
