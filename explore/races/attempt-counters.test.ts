import { expect, test } from 'vitest';
import { attemptCountersOf } from './attempt-counters.ts';

test.each([
  ['cache hits:ann', 1, 2, true],
  ['cache rlflx:ann', 5, 9, true],
  ['cache quota:ann', 100, 99, true],
  ['cache token_bucket:ann', 10, 9.25, true],
  ['cache quota:ann', 100, 95, false],
  ['cache stock:limited-sneaker', 100, 99, false],
  ['cache credit_limit:ann', 100, 99, false],
  ['cache stock:bucket-hat', 100, 99, false],
])('an expiring key %s that goes from %d to %d counts attempts: %s', (table, before, after, counts) => {
  const changes = [{ table, before: { value: String(before) }, after: { value: String(after) }, expires: true }];
  const request = { changes, reply: { kind: 'ok' }, context: { startMs: 1e12, endMs: 1e12 } };
  expect(attemptCountersOf([request])).toEqual(counts ? [table] : []);
});
