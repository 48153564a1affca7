import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { Cluster } from './testing/cluster.ts';

describe('random crashes, with message delays within the timeouts', () => {
  const outcomesOf = outcomesWith(
    seeds(27),
    (nodes, seed) => new Cluster({ nodes, config: seed % 2 === 0 ? {} : { checkpointRecords: 8 } }),
  );

  test.each(sizes)('%i nodes preserve the invariants, reply correctly, and converge', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('the schedules reach the expected coverage points', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'aborted-before-vote',
      'acknowledgement-missing',
      'checkpoint-taken',
      'decided-after-total-failure',
      'recovering',
      'terminated-by-commit',
      'took-over',
      'vote-missing',
      'voted-no',
      'voted-no-on-request',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(10 * outcomes.length);
  });
});

describe('random schedules detect each bug', () => {
  test.each(['no-precommit', 'recovers-by-abort', 'wait-not-durable', 'precommit-aborts', 'commits-from-wait'])(
    '%s',
    (bug) => {
      expect(findsViolation(() => new Cluster({ bug }), 400)).toBe(true);
    },
  );
});
