import { expect, test } from 'vitest';
import { parseJson } from './exact-json.ts';

test.each([
  ['9007199254740993', '9007199254740993'],
  ['-1.000000000000000001', '-1.000000000000000001'],
  ['12345678.123456789010', '12345678.12345678901'],
  ['1.500000000000000000', 1.5],
  ['0.000000000000000000', 0],
  ['0.30000000000000004', 0.30000000000000004],
  ['0.000000000000000001', 1e-18],
  ['1E+20', '100000000000000000000'],
  ['20e399', '2e400'],
  ['1e-400', '1e-400'],
  ['"\\" 1.000000000000000001 \\\\"', '" 1.000000000000000001 \\'],
])('%s keeps its value', (text, value) => {
  expect(parseJson(text)).toBe(value);
  expect(parseJson(`{"a": [${text}, ${text}]}`)).toEqual({ a: [value, value] });
});

test('quoting a number does not repair malformed JSON', () => {
  expect(() => parseJson('{12345678901234567890: 1}')).toThrow(SyntaxError);
});
