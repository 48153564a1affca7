import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { once } from '../../../dev/testing/once.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import type { CommitConfig } from './config.ts';
import { Cluster } from './testing/cluster.ts';
import { finalValues, isStrictlySerializable, runTransactions, type Transaction } from './testing/transactions.ts';

describe('random schedules with delayed, lost, and duplicated messages and crashes', () => {
  const outcomesOf = outcomesWith(
    seeds(14),
    (nodes, seed) => new Cluster({ nodes, config: seed % 2 === 0 ? {} : { checkpointRecords: 8 } }),
  );

  test.each(sizes)('%i nodes preserve the invariants, reply correctly, and converge', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('the schedules reach the expected coverage points', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'abort-presumed',
      'checkpoint-taken',
      'commit-repeated',
      'commit-resumed',
      'coordinator-timed-out',
      'decision-inquired',
      'participant-timed-out',
      'prepared-restored',
      'read-only-vote',
      'voted-no',
      'waited-for-lock',
      'wounded',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(10 * outcomes.length);
  });
});

describe('random schedules detect each bug', () => {
  test.each([
    'unilateral-abort',
    'unilateral-commit',
    'prepare-not-durable',
    'decision-not-logged',
    'commit-before-all-votes',
    'early-lock-release',
    'forgets-prepared-on-restart',
    'lost-decision-presumed-commit',
    'ends-before-acknowledged',
    'votes-yes-when-unknown',
    'no-read-locks',
  ])('%s', (bug) => {
    expect(findsViolation(() => new Cluster({ bug }), 400)).toBe(true);
  });
});

describe('multi-step transactions on shared keys', () => {
  function runOne(seed: number, nodes: number, config: Partial<CommitConfig>, bug?: string) {
    const cluster = new Cluster({ nodes, config, ...(bug === undefined ? {} : { bug }) });
    const transactions = runTransactions(cluster, seed);
    return { cluster, transactions, isSerializable: isStrictlySerializable(transactions, finalValues(cluster)) };
  }

  const sizes = [1, 2, 3, 4];
  const outcomesOf = once((nodes: number) =>
    seeds(50).map((seed) => {
      const { cluster, transactions, isSerializable } = runOne(seed, nodes, { checkpointRecords: 4 + (seed % 40) });
      const long = transactions.filter(({ steps, results }) => results !== null && steps.length > 1);
      return {
        seed,
        broken: [...cluster.broken],
        isSerializable,
        succeeded: long.length,
        coveragePoints: cluster.coveragePoints,
      };
    }),
  );

  test.each(sizes)('%i nodes are strictly serializable', (nodes) => {
    for (const { seed, broken, isSerializable } of outcomesOf(nodes)) {
      expect([seed, broken, isSerializable]).toEqual([seed, [], true]);
    }
  });

  test('many transactions commit, and the schedules reach the important coverage points', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect(outcomes.reduce((sum, { succeeded }) => sum + succeeded, 0)).toBeGreaterThan(100);
    for (const mark of ['wounded', 'read-only-vote', 'commit-resumed', 'prepared-restored', 'checkpoint-taken']) {
      const times = outcomes.reduce((sum, { coveragePoints }) => sum + (coveragePoints.get(mark) ?? 0), 0);
      expect(times, mark).toBeGreaterThan(10);
    }
  });

  test.each(['early-lock-release', 'no-read-locks', 'votes-yes-when-unknown'])('detects %s', (bug) => {
    const seeds = Array.from({ length: 600 }, (_, i) => i + 1);
    expect(seeds.some((seed) => !runOne(seed, 3, {}, bug).isSerializable)).toBe(true);
  });
});

test('isStrictlySerializable accepts and rejects the expected histories', () => {
  const done = (invoked: number, completed: number, steps: Transaction['steps'], results: Transaction['results']) => ({
    steps,
    invoked,
    completed,
    results,
    isFailed: false,
  });
  const append = done(1, 2, [['append', 1, 7]], [7]);
  const stale = done(3, 4, [['r', 1, null]], [null]);
  const overlapping = done(1, 4, [['r', 1, null]], [null]);
  const held = [null, [7], null];
  const nothing = [null, null, null];
  expect(isStrictlySerializable([append, overlapping], held)).toBe(true);
  expect(isStrictlySerializable([append, stale], held)).toBe(false);
  expect(isStrictlySerializable([append], nothing)).toBe(false);
  const unanswered = { ...append, completed: Number.POSITIVE_INFINITY, results: null };
  expect(isStrictlySerializable([unanswered, stale], held)).toBe(true);
  expect(isStrictlySerializable([unanswered], nothing)).toBe(true);
});
