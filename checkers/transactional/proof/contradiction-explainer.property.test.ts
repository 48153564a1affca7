/** Checks that every sentence of an explanation is true of the transactions that it names. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { numRuns } from '../../../dev/testing/cases.ts';
import { formatValue } from '../../../history/value.ts';
import { checkListAppend } from '../list-append.ts';
import { checkRwRegister } from '../rw-register.ts';
import { historyOfReference, referenceTransactions } from '../testing/reference-transactions.ts';

const accessPattern = /T(\d+) (read|wrote|appended) (\[[^\]]*\]|[^ ]+) (?:from|to) key "(\w)"/g;
const models = ['serializable', 'snapshot-isolation', 'causal-cerone', 'read-atomic'];

test.each([
  ['list-append', true],
  ['rw-register', false],
])('explanations for %s mention only reads and writes that happened', (_, lists) => {
  const check = lists ? checkListAppend : checkRwRegister;
  let told = 0;
  const explainStep = (transactions) => {
    const history = historyOfReference(transactions, lists);
    const accessesOf = (line) =>
      transactions
        .find(({ invoked }) => invoked === line)
        .microOps.map(({ key, written, found }) =>
          written === undefined ? `read ${formatValue(found)} ${key}` : `wrote ${written} ${key}`,
        );
    for (const model of models) {
      const { evidence } = check(history, { consistencyModels: [model] });
      for (const { ops, story } of Object.values(evidence).flat()) {
        for (const [sentence, name, verb, value, key] of story.join('\n').matchAll(accessPattern)) {
          expect(accessesOf(ops[name - 1]), sentence).toContain(`${verb.replace('appended', 'wrote')} ${value} ${key}`);
          told++;
        }
      }
    }
  };
  fc.assert(fc.property(referenceTransactions({ lists, transactionsMin: 3, transactionsMax: 5 }), explainStep), {
    numRuns: Math.ceil(numRuns / 6),
  });
  expect(told).toBeGreaterThan(numRuns / 60);
});

test("explains how one transaction's read orders the writes of two others", () => {
  const at = (process, microOps) => ({ fate: 'ok', process, invoked: process, completed: 4 + process, microOps });
  const transactions = [
    at(0, [{ key: 'y', written: 2 }]),
    at(1, [
      { key: 'y', written: 5 },
      { key: 'x', found: null },
    ]),
    at(2, [
      { key: 'y', found: 2 },
      { key: 'x', written: 5 },
    ]),
    at(3, [
      { key: 'x', found: 5 },
      { key: 'y', found: 5 },
    ]),
  ];
  const { evidence } = checkRwRegister(historyOfReference(transactions, false), {
    consistencyModels: ['serializable'],
  });
  expect(Object.values(evidence).flat()[0].story).toMatchSnapshot();
});
