import { expect, test } from 'vitest';
import { TestSelection } from './test-selection.ts';

test('is complete once the process of each wanted test has gone on to another', () => {
  let isComplete = false;
  const selection = new TestSelection(['a', 'b'], () => (isComplete = true));
  const requests = [
    [1, 'a'],
    [2, 'b'],
    [1, 'c'],
    [2, 'b'],
  ];
  expect(requests.map((each) => selection.admits(...each))).toEqual([true, true, false, true]);
  expect(isComplete).toBe(false);
  selection.admits(2, 'd');
  expect(isComplete).toBe(true);
});
