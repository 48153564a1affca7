import { expect, test } from 'vitest';
import { encodeOp } from '../../history/jsonl.ts';
import { registerCredentials } from '../secrets/known-credentials.ts';
import { maskOfRun } from '../secrets/secrets.ts';
import { isStoredAs, maskedResults, withErrorMasked } from './run-secrets.ts';

const secret = "Qx7/ä<up>'91";

test.each([
  Buffer.from(secret).toString('base64url'),
  Buffer.from(`ann:${secret}`).toString('base64'),
  Buffer.from(secret).toString('hex'),
  'Qx7/%c3%a4%3cup%3e%2791',
  String.raw`Qx7\/\u00e4\u003cup\u003e\'91`,
  'Qx7&#x2F;ä&lt;up&gt;&#39;91',
])('masks the spelling %s, and nothing beside it', (spelling) => {
  expect(maskOfRun([secret])(`a%20b+c ${spelling} aGVsbG8gd29ybGQ=`)).toBe('a%20b+c *** aGVsbG8gd29ybGQ=');
});

test('names and short values stay', () => {
  const results = { headline: { checker: 'scenario', nodes: ['server1'], line: 'read 1234' } };
  expect(maskedResults(results, maskOfRun(['scenario', 'server', '1234']))).toEqual(results);
});

test("an op's error is masked, but its value is not, and the stored line matches only that op", () => {
  registerCredentials([secret]);
  const op = { index: 1, time: 5, process: 0, type: 'fail', f: 'write', value: secret, error: `bad ${secret} here` };
  const line = encodeOp(withErrorMasked(op));
  expect(JSON.parse(line)).toEqual({ ...op, error: 'bad *** here' });
  expect(isStoredAs(op, line)).toBe(true);
  for (const change of [{ time: 6 }, { error: `bad ${secret} there` }, { node: 'n1' }])
    expect(isStoredAs({ ...op, ...change }, line)).toBe(false);
});
