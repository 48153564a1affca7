import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { bugs } from './bugs.ts';
import { Cluster } from './testing/cluster.ts';

const configs = [{}, { pairsPerPart: 1 }, { partitions: 3 }, { masterFailure: 'aborts' }] as const;

describe('with delayed, lost, and duplicated messages, and crashes', () => {
  const outcomesOf = outcomesWith(
    seeds(8),
    (nodes, seed) => new Cluster({ nodes, config: configs[seed % configs.length] ?? {} }),
  );

  test.each(sizes)('%i nodes finish every job with the sequential result', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('every coverage point is reached', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'backup-begun',
      'copy-ignored',
      'input-lost',
      'recovered',
      'unavailable',
      'worker-failed',
    ]);
  });

  test.each(bugs.map(({ name }) => name))('%s is found', (bug) => {
    expect(findsViolation(() => new Cluster({ nodes: 4, bug }), 200)).toBe(true);
  });
});
