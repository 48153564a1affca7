import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { Cluster } from './testing/cluster.ts';

/** Low limits, so that rare events happen early. */
const small = { snapshotThreshold: 8, snapshotTail: 2, maxEntriesPerMessage: 3, moveEveryMs: 30 };
const configs = [{}, small, { ...small, shards: 2, groups: 2 }];

describe('with delayed, lost, and duplicated messages, and crashes', () => {
  const outcomesOf = outcomesWith(
    seeds(9),
    (nodes, seed) => new Cluster({ nodes, config: configs[seed % configs.length] ?? {} }),
  );

  test.each(sizes)('%i nodes keep every invariant, give consistent replies, and converge', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('every coverage point is reached', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'aborted-by-others',
      'backed-up',
      'command-deduplicated',
      'commit-repeated',
      'election-won',
      'former-life-ended',
      'in-doubt',
      'log-truncated',
      'pre-vote-refused',
      'read-index',
      'request-retried',
      'shard-elsewhere',
      'shard-locked',
      'shard-moved',
      'snapshot-installed',
      'snapshot-taken',
      'split-vote',
      'stepped-down-check-quorum',
      'unavailable',
      'waited-for-lock',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(10 * outcomes.length);
  });
});

describe('a random schedule finds the bug', () => {
  test.each(['no-owner-check', 'moves-locked-shard', 'decision-not-in-log', 'aborts-in-doubt'])('%s', (bug) => {
    expect(findsViolation(() => new Cluster({ bug, config: small }), 400)).toBe(true);
  });
});
