import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { Cluster } from './testing/cluster.ts';

const small = { snapshotThreshold: 8, snapshotTail: 2, maxPValuesPerMessage: 3 };
const configs = [
  {},
  small,
  { ...small, sessionsMax: 2 },
  { snapshotThreshold: 3, snapshotTail: 1, maxPValuesPerMessage: 2 },
];

describe('random schedules with delayed, lost, and duplicated messages and crashes', () => {
  const outcomesOf = outcomesWith(
    seeds(27),
    (nodes, seed) => new Cluster({ nodes, service: 'txn', config: configs[seed % configs.length] ?? {} }),
  );

  test.each(sizes)('%i nodes preserve the invariants, reply correctly, and converge', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('the schedules reach the expected coverage points', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'ballot-confirmed',
      'command-deduplicated',
      'gap-filled',
      'leader-elected',
      'preempted',
      'prepare-ignored',
      'prepare-repeated',
      'request-retried',
      'slots-resent',
      'snapshot-installed',
      'snapshot-taken',
      'stepped-down',
      'unavailable',
      'value-adopted',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(20 * outcomes.length);
  });
});

describe('random schedules detect each bug', () => {
  test.each([
    'forgets-promise',
    'ignores-accepted-value',
    'accepts-below-promise',
    'minority-quorum',
    'learns-from-one',
    'gap-skipped',
    'quorum-read-without-confirm',
  ])('%s', (bug) => {
    expect(findsViolation(() => new Cluster({ service: 'txn', bug, config: small }), 400)).toBe(true);
  });
});
