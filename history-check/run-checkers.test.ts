import { describe, expect, test } from 'vitest';
import type { Verdict } from '../checkers/checker.ts';
import { errorWith, mentioning } from '../dev/testing/error-with.ts';
import { inTimeOrder } from '../history/by-time.ts';
import type { History } from '../history/history.ts';
import { parseHistory } from '../history/read.ts';
import type { HistoryChecker, SearchLimits } from './history-checker.ts';
import { checkInOrder, runCheckers } from './run-checkers.ts';
import { createChecker } from './workloads.ts';

const checkHistory = (lines, checker: HistoryChecker, effort: SearchLimits, file: string) =>
  runCheckers(checkInOrder(lines, checker), effort, file);

const effort: SearchLimits = {
  observeFailedCas: false,
  linearization: false,
  onProgress() {},
  isOverdue: () => false,
};

/** Two processes that both complete an op and invoke the next at time 5. */
const tied = inTimeOrder(
  parseHistory(
    [
      [0, 'invoke', 1],
      [0, 'ok', 5],
      [0, 'invoke', 5],
      [0, 'ok', 9],
      [1, 'invoke', 1],
      [1, 'ok', 5],
      [1, 'invoke', 5],
      [1, 'ok', 9],
    ]
      .map(([process, type, time]) => `{:process ${process} :type :${type} :f :write :value 1 :time ${time}}`)
      .join('\n'),
  ),
);

const ofRegister = createChecker('register', ['linearizable'], { objects: {}, transactions: {} });

const judgeBy = (check: (history: History) => Verdict, realTime = true): HistoryChecker => ({
  ...ofRegister,
  realTime,
  check,
});

describe('with tied timestamps', () => {
  const verdictOf = async (strict: Verdict['valid'], relaxed: Verdict['valid'], realTime = true) => {
    const valids = [strict, relaxed];
    const { verdict } = await checkHistory(
      tied,
      judgeBy(() => ({ valid: valids.shift()! }), realTime),
      effort,
      'h',
    );
    return verdict;
  };

  test('a history that is valid in the strict order is valid', async () => {
    expect((await verdictOf(true, false)).valid).toBe(true);
  });

  test('a history that is invalid in the relaxed order is invalid', async () => {
    expect((await verdictOf(false, false)).valid).toBe(false);
  });

  test.each([true, 'unknown'] as const)(
    'otherwise the verdict is unknown and names the lines (relaxed: %s)',
    async (relaxed) => {
      expect(await verdictOf(false, relaxed)).toMatchObject({
        valid: 'unknown',
        reason: mentioning('lines 2 and 6'),
      });
    },
  );

  test('a model that ignores real time is unaffected', async () => {
    expect((await verdictOf(false, true, false)).valid).toBe(false);
  });
});

describe('a checker', () => {
  const lines = { history: parseHistory('{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read}') };

  test('that throws gives an unknown verdict', async () => {
    const failing = judgeBy(() => {
      throw new Error('no idea');
    });
    const { verdict } = await checkHistory(lines, failing, effort, 'h');
    expect(verdict).toEqual({ valid: 'unknown', reason: mentioning('checker failed', 'no idea') });
  });

  test('may be asynchronous', async () => {
    const slow: HistoryChecker = { ...ofRegister, check: async () => ({ valid: true }) };
    expect((await checkHistory(lines, slow, effort, 'h')).verdict.valid).toBe(true);
  });
});

test('an op that the model does not support is rejected with its line number', async () => {
  const lines = { history: parseHistory('\n\n{:process 0 :type :invoke :f :pop}') };
  await expect(checkHistory(lines, ofRegister, effort, 'h')).rejects.toThrow(
    errorWith('invalid-history', 'h:3:', 'pop', 'register', 'read, write, cas'),
  );
});
