import { expect, test } from 'vitest';
import { mentioning } from '../dev/testing/error-with.ts';
import { parseHistory } from '../history/read.ts';
import { findNonLinearizableList } from './linearizable-lists.ts';

/** Parses lines such as `0 invoke [[:r :x nil]]`. */
const history = (...lines: readonly string[]) =>
  parseHistory(
    lines
      .map((line) => {
        const [, process, type, value] = /^(\d) (\w+) (.*)$/.exec(line)!;
        return `{:process ${process} :type :${type} :f :txn :value ${value}}`;
      })
      .join('\n'),
  );

const append = (key: string) => [`1 invoke [[:append ${key} 1]]`, `1 ok [[:append ${key} 1]]`];

test('a transaction may read linearizable lists at different points in time', () => {
  const seen = [
    '0 invoke [[:r :x nil] [:r :y nil]]',
    ...append(':x'),
    ...append(':y'),
    '0 ok [[:r :x []] [:r :y [1]]]',
  ];
  expect(findNonLinearizableList(history(...seen), undefined)).toBeUndefined();
});

test('a stale read of one list is reported with indexes in the whole history', () => {
  const stale = [
    ...append(':y'),
    ...append(':x'),
    '0 invoke [[:r :y nil] [:r :x nil]]',
    '0 ok [[:r :y [1]] [:r :x []]]',
  ];
  const verdict = findNonLinearizableList(history(...stale), undefined);
  expect(verdict?.reason).toEqual(mentioning(':x', 'not linearizable'));
  expect(Object.values(verdict!.evidence)[0]![0]!.ops.toSorted()).toEqual([2, 4]);
});
