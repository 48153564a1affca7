import { describe, expect, test } from 'vitest';
import { sampled, seeds } from '../../../dev/testing/cases.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { bugs } from './bugs.ts';
import { Cluster } from './testing/cluster.ts';

/** Small quorums and few replicas quickly expose data that only one node has. */
const configOf = (seed) => [{}, { readQuorum: 1 }, { readQuorum: 1, writeQuorum: 1 }, { replicas: 2 }][seed % 4];

describe('with delayed, lost, and duplicated messages, and crashes', () => {
  const outcomesOf = outcomesWith(seeds(14), (nodes, seed) => new Cluster({ nodes, config: configOf(seed) }));

  test.each(sizes)('%i nodes keep every invariant, lose no write, and converge', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('every coverage point is reached', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'forwarded',
      'given-up',
      'handed-off',
      'node-joined',
      'node-left',
      'read-repaired',
      'restored',
      'siblings',
      'stood-in',
      'trees-differed',
      'unavailable',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(10 * outcomes.length);
  });
});

describe('a random schedule finds the bug', () => {
  test.each(sampled(bugs, 4).map(({ name }) => name))('%s', (bug) => {
    expect(findsViolation(() => new Cluster({ nodes: 4, bug }), 1000)).toBe(true);
  });
});
