import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { bugs } from './bugs.ts';
import { Cluster } from './testing/cluster.ts';

const configs = [{}, { blockSize: 2 }, { blockSize: 1, editsPerCheckpoint: 3 }, { blockSize: 4, replication: 2 }];

describe('with delayed, lost, and duplicated messages, and crashes', () => {
  const outcomesOf = outcomesWith(
    seeds(10),
    (nodes, seed) => new Cluster({ nodes, config: configs[seed % configs.length] }),
  );

  test.each(sizes)('%i nodes keep every invariant and give consistent replies', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('every coverage point is reached', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'append-found',
      'block-recovered',
      'checkpoint',
      'lease-lapsed',
      'pipeline-stalled',
      're-replicated',
      'unavailable',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(20 * outcomes.length);
  });
});

describe('a random schedule finds the bug', () => {
  test.each(bugs.map(({ name }) => name))('%s', (bug) => {
    expect(findsViolation(() => new Cluster({ bug, nodes: 3, config: { blockSize: 2 } }), 400)).toBe(true);
  });
});
