import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { StillFailing } from './errors.ts';
import { wholeMessageOf } from './whole-message.ts';

const thrownBy = (check) =>
  Promise.resolve()
    .then(check)
    .catch((error) => error);

const actual = { balance: 10, password: 'swordfish-99' };

test.for([
  ['node:assert', () => assert.deepEqual(actual, { ...actual, balance: 20 })],
  ['Vitest', () => expect(actual).toEqual({ ...actual, balance: 20 })],
])('a failure of %s has a diff without credentials, even after retries', async ([, check]) => {
  const error = await thrownBy(check);
  const message = wholeMessageOf(new StillFailing(`${error.message.trim()} (still failing)`, error));
  expect(message).toMatch(/^\+ +balance: 10,\n- +balance: 20,\n.*\n.*\}\n\(still failing\)$/m);
  expect(message).not.toContain('swordfish');
});

test('a value that a matcher accepts is not marked as different', async () => {
  const error = await thrownBy(() => expect({ id: 1, n: 2 }).toEqual({ id: expect.any(Number), n: 3 }));
  expect(wholeMessageOf(error).split('\n').slice(1)).toEqual(['actual: { id: 1, n: 2 }']);
});
