import fc from 'fast-check';
import { expect, test } from 'vitest';
import { deltaDebugging, minimize } from './delta-debugging.ts';

const items = Array.from({ length: 40 }, (_, i) => i);

test('keeps exactly the necessary items', () => {
  fc.assert(
    fc.property(fc.subarray(items, { minLength: 1 }), (necessary) => {
      expect(minimize(items, (rest) => necessary.every((item) => rest.includes(item)))).toEqual(necessary);
    }),
  );
});

test('removes an item that becomes unnecessary after a later one is gone', () => {
  const fails = (rest) => rest.includes(1) && (rest.includes(0) || !rest.includes(2));
  expect(minimize([0, 1, 2, 3], fails)).toEqual([1]);
});

test('the width does not change the result', () => {
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 400 }), fc.integer({ min: 2, max: 9 }), (least, width) => {
      const fails = (rest) => rest.reduce((sum, item) => sum + item, 0) >= least;
      const search = deltaDebugging(items, width);
      let step = search.next();
      while (!step.done) step = search.next(step.value.lists.findIndex(fails));
      expect(step.value).toEqual(minimize(items, fails));
    }),
  );
});
