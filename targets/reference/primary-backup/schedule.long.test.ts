import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { Cluster } from './testing/cluster.ts';

const small = { snapshotThreshold: 8, snapshotTail: 2, maxEntriesPerMessage: 3 };
const configs = [
  {},
  small,
  { ...small, sessionsMax: 2 },
  { snapshotThreshold: 3, snapshotTail: 1, maxEntriesPerMessage: 2 },
];

describe('random schedules with delayed, lost, and duplicated messages and crashes', () => {
  const outcomesOf = outcomesWith(
    seeds(10),
    (nodes, seed) => new Cluster({ nodes, service: 'txn', config: configs[seed % configs.length] ?? {} }),
  );

  test.each(sizes)('%i nodes preserve the invariants, reply correctly, and converge', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('the schedules reach the expected coverage points', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'backed-up',
      'backups-changed',
      'command-deduplicated',
      'log-truncated',
      'not-in-view',
      'request-retried',
      'snapshot-taken',
      'state-transferred',
      'stepped-down',
      'took-over',
      'unavailable',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(20 * outcomes.length);
  });
});
