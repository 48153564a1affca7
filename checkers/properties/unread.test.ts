import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { History } from '../../history/history.ts';
import { checkRecovery } from './recovery.ts';

const phase = (value) => [{ process: 'nemesis', type: 'info', f: 'phase', value }];
const call = (f, key, type, error?) => [
  { process: 0, type: 'invoke', f, key, value: null },
  { process: 0, type, f, key, value: null, error },
];

function verdictOf(...finalReads) {
  const before = [call('write', 1, 'ok'), phase('recovery'), call('write', 2, 'ok'), phase('final-reads')];
  const ops = [...before, ...finalReads].flat().map((op, index) => ({ ...op, index, time: index }));
  return checkRecovery(History.from(ops), { concurrency: 1 });
}

test('recovery is unknown if all final reads of a key fail', () => {
  expect(verdictOf(call('read', 1, 'fail', 'no-block'), call('read', 2, 'ok'))).toMatchObject({
    valid: 'unknown',
    reason: mentioning('no final read', 'key 1', '"no-block"'),
  });
});

test.each([
  ['one reader of it succeeds', [call('read', 1, 'ok'), call('read', 1, 'fail', 'timeout')]],
  ['nothing was written to it', [call('read', 3, 'fail', 'not-found')]],
  ['the store has no reads', [call('read', 1, 'fail', 'not-supported')]],
])('recovery is valid if %s', (_, reads) => {
  expect(verdictOf(...reads).valid).toBe(true);
});
