import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { invariants } from './invariants.ts';

test('as-on-one-machine detects output that differs from sequential execution', () => {
  const monitor = invariants.find(({ name }) => name === 'as-on-one-machine')!.monitor(['n1', 'n2']);
  const of = { function: 'word-count', splits: [['a'], ['b', 'a']] };
  const observe = (output) =>
    monitor.observe(0, [{ committed: { job: 'x', partition: 0, partitions: 1, output, of } }, {}]);
  expect(monitor.observe(1, [undefined, {}])).toBeUndefined();
  expect(
    observe([
      ['a', 2],
      ['b', 1],
    ]),
  ).toBeUndefined();
  expect(observe([['a', 2]])).toEqual(mentioning('partition 0', 'job x', '[["a",2]]', '[["a",2],["b",1]]'));
});
