import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { isNetworkError, isUnexpectedError } from './errors.ts';

/** Jest's sandbox has its own class Error. */
const errorInSandbox = (fields: object): Error => Object.assign(runInNewContext('new Error("failed")'), fields);

test.each([
  ['pg', { severity: 'FATAL', code: '57P01' }, { severity: 'ERROR', code: '23505' }],
  [
    "MariaDB's connector",
    { sqlMessage: 'socket has unexpectedly been closed', errno: 45009, sqlState: '08S01' },
    { sqlMessage: 'Duplicate entry', errno: 1062, sqlState: '23000' },
  ],
])('an error of %s is not a failed expectation, even in a sandbox', (_, lostConnection, duplicate) => {
  expect(isNetworkError(errorInSandbox(lostConnection))).toBe(true);
  expect(isUnexpectedError(errorInSandbox(duplicate))).toBe(true);
});
