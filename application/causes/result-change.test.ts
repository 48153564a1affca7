import { expect, test } from 'vitest';
import { changeBetween } from './result-change.ts';

const read = (column, value, atMs) => ({
  atMs,
  response: '',
  rows: { columns: [column], values: [[value]], count: 1 },
});

test.each([
  ['2031-03-01 09:00:00.12+00', '2031-03-01 09:00:05.13+00', true],
  ['2031-03-01 09:00:00+00', '2031-03-01 09:30:00+00', false],
  ['NULL', '2031-03-01 09:30:00+00', false],
  ['1750000000', '1750000005', true],
  ['1750000000', '1750001000', false],
])('after a delay of five seconds, a change from %s to %s follows the clock: %s', (before, after, followsClock) => {
  expect(changeBetween(read('a', before, 0), read('a', after, 5000))).toMatchObject({ columns: ['a'], followsClock });
});

test('notices the change of a credential, without showing it', () => {
  expect(changeBetween(read('token', 'old', 0), read('token', 'new', 1)).text).toBe('token=***');
});
