/** Compares the transactional checkers with each model's definition. On small histories they are sound and complete. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { checkListAppend } from './list-append.ts';
import { checkRwRegister } from './rw-register.ts';
import { definedModels, satisfies } from './testing/definitions.ts';
import { historyOfReference, referenceTransactions } from './testing/reference-transactions.ts';

/** Each case is checked against every model. Larger cases are slow to enumerate, so there are fewer of them. */
const sizes = [
  { transactionsMin: 1, transactionsMax: 5, runs: Math.ceil(numRuns / 10) },
  { transactionsMin: 6, transactionsMax: 8, runs: Math.floor(numRuns / 100) },
];

describe.each([
  ['list-append', true],
  ['rw-register', false],
])('%s agrees with the definition of each model', (_, lists) => {
  const check = lists ? checkListAppend : checkRwRegister;

  test.each(sizes)('$transactionsMin to $transactionsMax transactions', ({ runs, ...size }) => {
    fc.assert(
      fc.property(referenceTransactions({ lists, ...size }), (transactions) => {
        const history = historyOfReference(transactions, lists);
        for (const model of definedModels) {
          const verdict = check(history, { consistencyModels: [model] });
          // A history without dependencies is reported as unknown.
          expect(verdict.valid !== false, model).toBe(satisfies(transactions, model));
          if (verdict.valid === true) expect(verdict.proof, model).toBe('order');
        }
      }),
      { numRuns: runs },
    );
  });
});

test('the weak levels, which are decided before any cycle search, agree with their definitions and with that search', () => {
  const levels = ['monotonic-atomic-view', 'read-atomic'].flatMap((model) => [model, `strong-session-${model}`]);
  const seen = new Set();
  fc.assert(
    fc.property(referenceTransactions({ lists: false, transactionsMin: 2, transactionsMax: 5 }), (transactions) => {
      const history = historyOfReference(transactions, false);
      for (const model of [...levels, 'causal-cerone', 'strong-session-causal']) {
        const { valid } = checkRwRegister(history, { consistencyModels: [model] });
        expect(valid !== false, model).toBe(satisfies(transactions, model));
        // The shortcut applies only to a single model.
        expect(checkRwRegister(history, { consistencyModels: [model, model] }).valid, model).toBe(valid);
        seen.add(valid);
      }
    }),
  );
  expect([...seen]).toEqual(expect.arrayContaining([true, false]));
});

describe('rw-register never gives a wrong verdict', () => {
  test.each([
    ['if values are written more than once', { repeats: true }],
    ['if the initial value is also written', { repeats: true, first: 2 }],
    ['if registers have a non-nil initial value', { first: 99 }],
  ])('%s', (_, shape) => {
    const { first = null } = shape;
    fc.assert(
      fc.property(referenceTransactions({ lists: false, transactionsMax: 5, ...shape }), (transactions) => {
        const history = historyOfReference(transactions, false);
        for (const model of definedModels) {
          const { valid } = checkRwRegister(history, { consistencyModels: [model], initial: first });
          if (valid !== 'unknown') expect(valid, model).toBe(satisfies(transactions, model, first));
        }
      }),
      { numRuns: Math.ceil(numRuns / 10) },
    );
  });
});
