import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { invariants } from './invariants.ts';

const nodeIds = ['n1', 'n2', 'n3'];
const isr = nodeIds;

const record = (sequence, epoch = 1, producer = 'p') => ({ epoch, producer, sequence, key: 'a', value: sequence });

class Watch {
  #monitor;
  #nodes = nodeIds.map(() => undefined);

  constructor(invariant) {
    this.#monitor = invariants.find(({ name }) => name === invariant).monitor(nodeIds);
  }

  /** Sets a node's log and high watermark, and returns the violation, if any. */
  has(node, records, { committed = 0, epoch = 1, leads = false, version = 1, isr: inSync = isr, elr = [] } = {}) {
    const replica = this.#nodes[node]?.replicas[0] ?? { partition: 0, at: (offset) => replica.records[offset] };
    Object.assign(replica, { records, highWatermark: committed, leaderEpoch: epoch });
    const partitions = [{ isr: inSync, elr }];
    const metadata = { version, partitions, partition: () => partitions[0] };
    this.#nodes[node] = { replicas: [replica], leads: () => leads, metadata };
    return this.#monitor.observe(node, this.#nodes);
  }

  dies(node) {
    this.#nodes[node] = undefined;
  }
}

describe('each invariant detects a violation', () => {
  test('log-matching, even across a restart', () => {
    const watch = new Watch('log-matching');
    expect(watch.has(0, [record(0), record(1)], { committed: 2 })).toBeUndefined();
    expect(watch.has(1, [record(0), record(7)], { committed: 1 })).toBeUndefined();
    watch.dies(0);
    expect(watch.has(0, [record(0), record(1)], { committed: 2 })).toBeUndefined();
    expect(watch.has(1, [record(0), record(7)], { committed: 2 })).toEqual(
      mentioning('n2', 'offset 1', 'partition 0', 'record 7', 'record 1'),
    );
  });

  test('leader-completeness, for a leader elected after or before the commit', () => {
    const lacks = mentioning('n2', 'epoch 2', 'offset 1', 'partition 0', 'record 1', 'epoch 1');
    const elected = new Watch('leader-completeness');
    expect(elected.has(0, [record(0), record(1)], { committed: 2, leads: true })).toBeUndefined();
    expect(elected.has(1, [record(0)], { epoch: 2 })).toBeUndefined();
    expect(elected.has(1, [record(0)], { epoch: 2, leads: true })).toEqual(lacks);

    const late = new Watch('leader-completeness');
    expect(late.has(0, [record(0), record(1)], { committed: 1, leads: true })).toBeUndefined();
    expect(late.has(1, [record(0)], { epoch: 2, leads: true })).toBeUndefined();
    expect(late.has(0, [record(0), record(1)], { committed: 2, leads: true })).toEqual(lacks);
  });

  test('leader-completeness allows a stale leader to lack records of later epochs', () => {
    const watch = new Watch('leader-completeness');
    expect(watch.has(0, [record(0), record(1)], { committed: 2, epoch: 3, leads: true })).toBeUndefined();
    expect(watch.has(1, [record(0)], { epoch: 2, leads: true })).toBeUndefined();
  });

  test('candidate-completeness, on a commit and on a change of the ISR or ELR', () => {
    const lacks = mentioning('n3', 'offset 0', 'partition 0', 'record 0', 'epoch 1');
    const committed = new Watch('candidate-completeness');
    expect(committed.has(2, [])).toBeUndefined();
    expect(committed.has(0, [record(0)], { committed: 1, leads: true })).toEqual(lacks);

    const decided = new Watch('candidate-completeness');
    expect(decided.has(2, [], { isr: ['n1'] })).toBeUndefined();
    expect(decided.has(0, [record(0)], { committed: 1, leads: true, isr: ['n1'] })).toBeUndefined();
    expect(decided.has(0, [record(0)], { committed: 1, version: 2, isr: ['n1'], elr: ['n3'] })).toEqual(lacks);
  });

  test('exactly-once', () => {
    const doubled = new Watch('exactly-once');
    const other = record(0, 1, 'q');
    expect(doubled.has(0, [record(0), other, record(1)], { committed: 3 })).toBeUndefined();
    expect(doubled.has(0, [record(0), other, record(1), record(1, 2)], { committed: 4 })).toEqual(
      mentioning('offset 3', 'partition 0', 'record 1', 'producer p', 'record 2'),
    );
    expect(new Watch('exactly-once').has(0, [record(1)], { committed: 1 })).toEqual(
      mentioning('offset 0', 'partition 0', 'record 1', 'producer p', 'record 0'),
    );
  });
});
