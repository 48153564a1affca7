import { expect, test } from 'vitest';
import { withEncodings } from './encoded-values.ts';

const mask = withEncodings((text) => text.replaceAll('made-up', '***'));

test.each(['GET /keys/', 'key_', 'id-'])('hexadecimal text is masked after %s', (prefix) => {
  expect(mask(prefix + Buffer.from('made-up').toString('hex'))).toBe(`${prefix}***`);
});

test('a log line may have a word of many megabytes', () => {
  expect(mask(`${'z'.repeat(9e6)} a+b`)).toHaveLength(9e6 + 4);
});
