import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { Cluster } from './testing/cluster.ts';

describe('random schedules with delayed, lost, and duplicated messages and crashes', () => {
  const outcomesOf = outcomesWith(seeds(27), (nodes) => new Cluster({ nodes }));

  test.each(sizes)('%i nodes preserve the invariants, reply correctly, and converge', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('the schedules reach the expected coverage points', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'accept-repeated',
      'acceptor-restored',
      'learned-by-proposing',
      'nothing-chosen',
      'preempted',
      'prepare-repeated',
      'unavailable',
      'value-adopted',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(10 * outcomes.length);
  });
});

describe('random schedules detect each bug', () => {
  test.each([
    'forgets-promise',
    'forgets-acceptance',
    'forgets-ballot',
    'replies-before-sync',
    'ignores-accepted-value',
    'highest-by-arrival',
    'accepts-below-promise',
    'reused-ballot',
    'minority-quorum',
    'skips-phase-1',
    'learns-from-one',
    'learns-from-report',
    'learns-alone',
  ])('%s', (bug) => {
    expect(findsViolation(() => new Cluster({ bug }), 2000)).toBe(true);
  });
});
