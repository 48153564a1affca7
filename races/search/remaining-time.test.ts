import { expect, test } from 'vitest';
import { remainingMsOf } from './remaining-time.ts';

const pace = {
  elapsedMs: 60,
  planningMs: 20,
  limitMs: 1000,
  pairsPlanned: 2,
  pairsUnplanned: 3,
  ordersDone: 4,
  ordersLeft: 2,
};

test.each([
  [{}, 140],
  [{ limitMs: 100 }, 40],
  [{ limitMs: 50 }, 0],
  [{ ordersDone: 0 }, undefined],
])('the remaining time with %o is %s', (fields, ms) => {
  expect(remainingMsOf({ ...pace, ...fields })).toBe(ms);
});
