import { describe, expect, test } from 'vitest';
import { seeds } from '../../dev/testing/cases.ts';
import { isConvicted, outcomesWith, sizes } from '../machines/testing/schedules.ts';
import { Cluster } from './testing/cluster.ts';

describe('kills at any moment, with messages that keep to the timeouts', () => {
  const outcomesOf = outcomesWith(
    seeds(80),
    (nodes, seed) => new Cluster({ nodes, config: seed % 2 === 0 ? {} : { checkpointRecords: 8 } }),
  );

  test.each(sizes)('%i nodes keep every invariant, tell clients the truth, and agree in the end', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('all that can happen to the protocol has happened', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ marks }) => marks))].sort()).toEqual([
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

describe('a schedule finds what is wrong', () => {
  test.each(['no-precommit', 'recovers-by-abort', 'wait-not-durable', 'precommit-aborts', 'commits-from-wait'])(
    '%s',
    (bug) => {
      expect(isConvicted(() => new Cluster({ bug }), 400)).toBe(true);
    },
  );
});
