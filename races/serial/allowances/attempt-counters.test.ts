import { expect, test } from 'vitest';
import { attemptCountersOf } from './attempt-counters.ts';

const nowMs = 1_800_000_000_000;
const key = (before, after) => ({ before: before && { value: before }, after: { value: after }, expires: true });
const row = (before, after) => ({ before, after });

test.each([
  ['an expiring key that rises by one', 'ok', [key('1', '2')], ['t']],
  ['one that rises by more', 'ok', [key('5', '9')], []],
  ['one that falls, as a stock does', 'ok', [key('100', '99')], []],
  ['one that falls even in a refused request', 'refused', [key('100', '99')], ['t']],
  ['JSON with a count and a time', 'ok', [key(undefined, `{"n":1,"since":${nowMs}}`)], ['t']],
  ['a hash with both', 'ok', [key(undefined, { n: '1' }), key(undefined, { since: String(nowMs) })], ['t']],
  ['a hash with only a count, such as a cart', 'ok', [key(undefined, { count: '1' })], []],
  ['JSON with further data', 'ok', [key(undefined, `{"hits":1,"item":"hat","since":${nowMs}}`)], []],
  ['a column that rises', 'ok', [row({ attempts: 1 }, { attempts: 2 })], []],
  ['one that rises in a refused request', 'refused', [row({ n: 1 }, { n: 2 })], ['t.n']],
  ["a limiter's table", 'ok', [row(undefined, { key: 'ann', points: 5, expire: nowMs })], ['t']],
  ['a table with further columns', 'ok', [row(undefined, { key: 'ann', points: 5, expire: nowMs, shop: 1 })], []],
])('%s', (_, kind, rows, expected) => {
  const changes = rows.map((each) => ({ table: 't', ...each }));
  const context = { startMs: nowMs, endMs: nowMs };
  expect(attemptCountersOf([{ changes, reply: { kind }, context }])).toEqual(expected);
});
