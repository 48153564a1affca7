/** Cross-checks the simulated databases and the checkers: no false positives, and every allowed anomaly is found. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { friendlyModel, prohibitedAnomalies } from '../checkers/transactional/consistency-models.ts';
import type { TransactionalVerdict } from '../checkers/transactional/evidence.ts';
import { checkListAppend } from '../checkers/transactional/list-append.ts';
import { checkRwRegister, type RwRegisterOptions } from '../checkers/transactional/rw-register.ts';
import {
  isSerializable,
  isSnapshotIsolated,
  type SmallTransaction,
} from '../checkers/transactional/testing/brute-force.ts';
import { sampled, numRuns as usualRuns } from '../dev/testing/cases.ts';
import { validateCompletions, validatePairing } from '../history/completions.ts';
import type { History } from '../history/history.ts';
import type { Value } from '../history/value.ts';
import { type DatabaseOptions, databaseHistories, type IsolationLevel, isolationLevels } from './database-histories.ts';
import { mutated } from './mutated.ts';
import { textOf } from './readable.ts';
import type { TransactionWorkload } from './transactions.ts';

/** Runs per combination of level, workload, and setting. There are hundreds of combinations. */
const numRuns = Math.ceil(usualRuns / 100);

type Check = (history: History, model: string) => TransactionalVerdict;

const budget = 1_000_000;

const appends: Check = (history, model) => checkListAppend(history, { consistencyModels: [model], budget });

const registers =
  (options: RwRegisterOptions = {}): Check =>
  (history, model) =>
    checkRwRegister(history, { ...options, consistencyModels: [model], budget });

const workloads: readonly { workload: TransactionWorkload; check: Check }[] = [
  { workload: 'list-append', check: appends },
  { workload: 'rw-register', check: registers() },
];

/** Levels at which each process observes the versions of a key in order. */
const withSequentialKeys: readonly IsolationLevel[] = [
  'strong-session-snapshot-isolation',
  'strong-snapshot-isolation',
  'strong-session-serializable',
  'strict-serializable',
];

const withLinearizableKeys: readonly IsolationLevel[] = ['strong-snapshot-isolation', 'strict-serializable'];

const anomaliesOf = ({ anomalies, otherAnomalies }: TransactionalVerdict): string[] => [
  ...anomalies,
  ...otherAnomalies,
];

/** Checks the history at its own level, and also at the strongest models so that every anomaly is searched for. */
function expectNoFalsePositive(history: History, level: IsolationLevel, check: Check): void {
  for (const input of ['strict-serializable', 'strong-session-serializable', level]) {
    const verdict = check(history, input);
    const wrong = anomaliesOf(verdict).filter((anomaly) => prohibitedAnomalies(level).includes(anomaly));
    expect(wrong, verdict.reason).toEqual([]);
    expect([...verdict.not, ...verdict.alsoNot]).not.toContain(friendlyModel(level));
    expect(verdict.undecided).toEqual([]);
    if (input === level) expect(verdict.valid).not.toBe(false);
  }
}

const settings: readonly Partial<DatabaseOptions>[] = [
  {},
  { outOfTime: 'none' },
  { outOfTime: 'stale-reads' },
  { transactionsMax: 30, clients: 8, keyCount: 5, keyDistribution: 'exponential', writesPerKeyMax: 4 },
  { keyCount: 1, lengthMax: 6, readPercent: 30, crashPercent: 30, abortPercent: 25 },
  { keyCount: 2, lengthMin: 2, lengthMax: 2, crashPercent: 0, abortPercent: 0, clients: 3 },
];

describe.each<{ workload: TransactionWorkload; by: string; check: Check; levels: readonly IsolationLevel[] }>([
  { workload: 'list-append', by: 'default', check: appends, levels: isolationLevels },
  { workload: 'rw-register', by: 'default', check: registers(), levels: isolationLevels },
  { workload: 'rw-register', by: 'no inference', check: registers({ inference: false }), levels: isolationLevels },
  {
    workload: 'rw-register',
    by: 'writes that follow reads',
    check: registers({ writesFollowReads: true }),
    levels: isolationLevels,
  },
  {
    workload: 'rw-register',
    by: 'sequential keys',
    check: registers({ sequentialKeys: true }),
    levels: withSequentialKeys,
  },
  {
    workload: 'rw-register',
    by: 'linearizable keys',
    check: registers({ linearizableKeys: true, sequentialKeys: true, writesFollowReads: true }),
    levels: withLinearizableKeys,
  },
])('$workload with $by: no false positives', ({ workload, check, levels }) => {
  // The quick suite tests every other level.
  test.each(sampled(levels, levels.length / 2))('at %s or any weaker level', (level) => {
    for (const setting of settings) {
      fc.assert(
        fc.property(databaseHistories({ ...setting, level, workload }), (history) => {
          expectNoFalsePositive(history, level, check);
        }),
        { numRuns },
      );
    }
  });
});

describe.each(workloads)('$workload: a level without a real-time guarantee', ({ workload, check }) => {
  test.each(['read-uncommitted', 'read-committed', 'snapshot-isolation', 'serializable'] as const)(
    '%s satisfies its strong variant if outOfTime is none',
    (level) => {
      const strong = level === 'serializable' ? 'strict-serializable' : (`strong-${level}` as const);
      fc.assert(
        fc.property(databaseHistories({ level, workload, outOfTime: 'none' }), (history) => {
          expectNoFalsePositive(history, strong, check);
        }),
        { numRuns },
      );
    },
  );
});

/** Anomalies that must appear in some history of `level` when it is checked against the model `asked`. */
const expectedAnomalies: readonly [level: IsolationLevel, input: string, anomalies: readonly string[]][] = [
  [
    'read-uncommitted',
    'serializable',
    [
      'G1a',
      'G1b',
      'G1c',
      'G-single-item',
      'G-nonadjacent-item',
      'G2-item',
      'internal',
      'lost-update',
      'incompatible-order',
    ],
  ],
  ['read-uncommitted', 'strict-serializable', ['G0-realtime', 'G1c-realtime']],
  ['read-uncommitted', 'strong-session-serializable', ['G0-process', 'G1c-process']],
  ['strong-session-read-uncommitted', 'strict-serializable', ['G0-realtime', 'G1c']],
  ['strong-read-uncommitted', 'strict-serializable', ['G1a', 'G1b', 'G1c', 'lost-update', 'G-single-item-realtime']],
  ['read-committed', 'serializable', ['G-single-item', 'G-nonadjacent-item', 'G2-item', 'internal', 'lost-update']],
  ['read-committed', 'strict-serializable', ['G0-realtime', 'G1c-realtime', 'G-single-item-realtime']],
  ['strong-session-read-committed', 'strict-serializable', ['G0-realtime', 'G1c-realtime', 'lost-update']],
  ['strong-read-committed', 'strict-serializable', ['G-single-item', 'lost-update', 'G-single-item-realtime']],
  ['snapshot-isolation', 'serializable', ['G2-item']],
  [
    'snapshot-isolation',
    'strict-serializable',
    ['G0-realtime', 'G1c-realtime', 'G-single-item-realtime', 'G-nonadjacent-item-realtime', 'G2-item-realtime'],
  ],
  [
    'snapshot-isolation',
    'strong-session-serializable',
    ['G0-process', 'G1c-process', 'G-single-item-process', 'G2-item-process'],
  ],
  ['strong-session-snapshot-isolation', 'strict-serializable', ['G2-item', 'G-single-item-realtime']],
  ['strong-snapshot-isolation', 'strict-serializable', ['G2-item', 'G2-item-realtime']],
  [
    'serializable',
    'strict-serializable',
    ['G0-realtime', 'G1c-realtime', 'G-single-item-realtime', 'G-nonadjacent-item-realtime', 'G2-item-realtime'],
  ],
  [
    'serializable',
    'strong-session-serializable',
    ['G0-process', 'G1c-process', 'G-single-item-process', 'G-nonadjacent-item-process', 'G2-item-process'],
  ],
  ['strong-session-serializable', 'strict-serializable', ['G0-realtime', 'G1c-realtime', 'G-single-item-realtime']],
];

/** Yields 400 histories. Half have few keys and high contention, which makes rare anomalies common. */
function* manyHistories(options: DatabaseOptions): Generator<History, void, void> {
  for (let seed = 1; seed <= 8; seed++) {
    for (const setting of [{}, { keyCount: 2, lengthMin: 2, abortPercent: 0, crashPercent: 0, transactionsMax: 16 }]) {
      yield* fc.sample(databaseHistories({ ...setting, ...options }), { numRuns: 25, seed });
    }
  }
}

/** A register's version order is inferred only from reads, so a cycle of writes is classified as a cycle with reads. */
const shownByLists = new Set(['G0-process', 'G0-realtime', 'incompatible-order']);

describe.each(workloads)('$workload: anomalies', ({ workload, check }) => {
  test.each(expectedAnomalies)('%s exhibits the expected anomalies when checked as %s', (level, input, anomalies) => {
    const missing = new Set(anomalies.filter((anomaly) => workload === 'list-append' || !shownByLists.has(anomaly)));
    for (const history of manyHistories({ level, workload })) {
      for (const anomaly of anomaliesOf(check(history, input))) missing.delete(anomaly);
      if (missing.size === 0) break;
    }
    expect([...missing]).toEqual([]);
  });

  test('stale reads cause only anti-dependency cycles that rely on process or real-time order', () => {
    const histories = [...manyHistories({ level: 'serializable', workload, outOfTime: 'stale-reads' })];
    const anomalies = [...new Set(histories.flatMap((history) => anomaliesOf(check(history, 'strict-serializable'))))];
    expect(anomalies).toContain('G-single-item-realtime');
    expect(anomalies.filter((anomaly) => !/^G.*-item-(process|realtime)$/.test(anomaly))).toEqual([
      'empty-transaction-graph',
    ]);
  });
});

describe('against a brute-force search', () => {
  test.each([
    ['serializable', 'none'],
    ['strong-session-serializable', 'process'],
    ['strict-serializable', 'realtime'],
  ] as const)('%s histories have a valid serial order', (level, kept) => {
    const small = databaseHistories({ level, workload: 'list-append', transactionsMax: 5, clients: 3 });
    fc.assert(
      fc.property(small, (history) => {
        expect(isSerializable(transactionsIn(history), kept)).toBe(true);
      }),
      { numRuns: numRuns * 10 },
    );
  });

  test('snapshot-isolation histories are snapshot isolated, and some are not serializable', () => {
    let unserializable = 0;
    fc.assert(
      fc.property(databaseHistories({ ...contended, level: 'snapshot-isolation' }), (history) => {
        expect(isSnapshotIsolated(transactionsIn(history))).toBe(true);
        if (!isSerializable(transactionsIn(history), 'none')) unserializable++;
      }),
      { numRuns: numRuns * 30, seed: 1 },
    );
    expect(unserializable).toBeGreaterThan(0);
  });

  test.each([
    ['serializable', 'none'],
    ['strong-session-serializable', 'process'],
    ['strict-serializable', 'realtime'],
  ] as const)('the checker agrees on whether mutated histories are %s', (level, kept) => {
    let wrong = 0;
    const small = databaseHistories({ level, workload: 'list-append', transactionsMax: 5, clients: 3, keyCount: 2 });
    fc.assert(
      fc.property(mutated(small), (history) => {
        validatePairing(history);
        const explained = isSerializable(transactionsIn(history), kept);
        if (!explained) wrong++;
        expect(appends(history, level).valid !== false).toBe(explained);
      }),
      { numRuns: numRuns * 10 },
    );
    expect(wrong).toBeGreaterThan(numRuns / 2);
  });

  test('some read-committed histories violate snapshot isolation', () => {
    const histories = fc.sample(databaseHistories({ ...contended, level: 'read-committed' }), {
      numRuns: 200,
      seed: 1,
    });
    expect(histories.some((history) => !isSnapshotIsolated(transactionsIn(history)))).toBe(true);
  });
});

const contended = { workload: 'list-append', transactionsMax: 4, clients: 3, keyCount: 2 } as const;

/** Converts a history to the input format of the brute-force search. */
const transactionsIn = (history: History): SmallTransaction[] =>
  [...history.clientInvocations()].map((invoked): SmallTransaction => {
    const completed = history.completionOf(invoked);
    const type = completed < 0 ? 'info' : history.type(completed);
    const fate = type === 'ok' || type === 'fail' ? type : 'info';
    const microOps = history.value(fate === 'ok' ? completed : invoked) as readonly (readonly [
      string,
      string,
      Value,
    ])[];
    return {
      fate,
      process: history.processes[invoked]!,
      invoked,
      completed: completed < 0 ? history.length : completed,
      microOps: microOps.map(([f, key, value]) =>
        f === 'append' ? { key, element: value as number } : { key, found: (value ?? []) as readonly number[] },
      ),
    };
  });

describe('generated histories', () => {
  test('are well-formed and have matching completions', () => {
    for (const { workload } of workloads) {
      for (const level of isolationLevels) {
        fc.assert(
          fc.property(databaseHistories({ level, workload, crashPercent: 30 }), (history) => {
            validatePairing(history);
            validateCompletions(history);
          }),
          { numRuns: numRuns * 2 },
        );
      }
    }
  });

  test('include aborts, ops without a completion, and crashed ops that do and do not take effect', () => {
    const histories = manyHistories({ level: 'strict-serializable', workload: 'list-append', crashPercent: 30 });
    let [open, failed, seen, lateTicks] = [0, 0, 0, 0];
    for (const history of histories) {
      const read = new Set<string>();
      for (let i = history.length - 1; i >= 0; i--) {
        const type = history.type(i);
        if (type === 'fail') failed++;
        if (type === 'invoke' && history.completionOf(i) < 0) open++;
        for (const [f, key, value] of history.value(i) as readonly (readonly [string, string, Value])[]) {
          if (type === 'ok' && f === 'r')
            for (const element of value as readonly Value[]) read.add(`${key} ${element}`);
          if (type === 'info' && f === 'append' && read.has(`${key} ${value}`)) lateTicks++;
          if (type === 'info' && f === 'append' && !read.has(`${key} ${value}`)) seen++;
        }
      }
    }
    for (const count of [open, failed, seen, lateTicks]) expect(count).toBeGreaterThan(20);
  });
});

/** Returns fast-check's shrunk counterexample and its message. Fails if the property holds. */
function shrunk(
  histories: fc.Arbitrary<History>,
  holds: (history: History) => boolean,
): { history: History; message: string } {
  const result = fc.check(fc.property(histories, holds), { numRuns: 2000, seed: 5 });
  expect(result.failed).toBe(true);
  return { history: result.counterexample![0], message: fc.defaultReportMessage(result)! };
}

const isNot = (model: string, check: Check) => (history: History) => check(history, model).valid !== false;

describe.each(sampled(workloads, 1))('$workload: a failing property shrinks', ({ workload, check }) => {
  test('to a write skew of two short transactions', () => {
    const histories = databaseHistories({ level: 'snapshot-isolation', workload });
    const { history, message } = shrunk(histories, isNot('serializable', check));
    const transactions = transactionsIn(history);
    expect(transactions.length).toBeLessThanOrEqual(4);
    expect(transactions.every(({ fate }) => fate === 'ok')).toBe(true);
    expect(transactions.flatMap(({ microOps }) => microOps).length).toBeLessThanOrEqual(6);
    expect(message).toContain(textOf(history));
  });

  test('to a single stale read', () => {
    const histories = databaseHistories({ level: 'serializable', workload, outOfTime: 'stale-reads' });
    const { history } = shrunk(histories, isNot('strict-serializable', check));
    expect(transactionsIn(history).flatMap(({ microOps }) => microOps).length).toBeLessThanOrEqual(3);
  });

  test('to a dirty read of an aborted transaction', () => {
    const histories = databaseHistories({ level: 'read-uncommitted', workload, transactionsMax: 12 });
    const { history } = shrunk(histories, (each) => !anomaliesOf(check(each, 'read-committed')).includes('G1a'));
    const fates = transactionsIn(history).map(({ fate }) => fate);
    expect(fates.length).toBeLessThanOrEqual(4);
    expect(fates.filter((fate) => fate === 'fail')).toHaveLength(1);
  });
});
