import { expect, test } from 'vitest';
import { columnsOf, extentsOf } from './columns.ts';

const columns = (lanes, bands = []) => columnsOf(extentsOf({ steps: lanes.map((lane) => ({ lane })), bands }));

test('a few lanes get a column each, in their own order', () => {
  expect(columns([1, 1, 0, 2])).toEqual([[0], [1], [2]]);
});

test('many lanes share columns unless their steps or transactions overlap', () => {
  expect(columns([0, 1, 2, 1, 2, 3])).toEqual([[0, 1, 3], [2]]);
  expect(columns([0, 1, 2, 3], [{ lane: 0, from: 0, to: 2 }])).toEqual([
    [0, 3],
    [1, 2],
  ]);
});
