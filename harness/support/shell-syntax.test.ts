import { describe, expect, test } from 'vitest';
import { interpretedPartOf, openQuoteOf, splitWords, statementsIn, unquoted } from './shell-syntax.ts';

describe('splitting a command into words', () => {
  test.each([
    ['a  b\tc', ['a', 'b', 'c']],
    [`a 'b c' "d e"f`, ['a', 'b c', 'd ef']],
    [`'' ""`, ['', '']],
    [String.raw`a\ b "c\"d\e" 'f\g'`, ['a b', String.raw`c"d\e`, String.raw`f\g`]],
    ['', []],
    ['a; b && $C', ['a;', 'b', '&&', '$C']],
  ])('%s', (line, words) => {
    expect(splitWords(line)).toEqual(words);
  });
});

test.each([
  [`a "it's`, '"'],
  [`a "b" 'c "`, "'"],
  [String.raw`a \" "b\"" '\'`, undefined],
])('the open quote of %s is %s', (text, quote) => {
  expect(openQuoteOf(text)).toBe(quote);
  if (quote !== undefined) expect(() => splitWords(text)).toThrow(`unclosed ${quote}`);
});

test('only unescaped text outside single quotes is expanded or interpreted', () => {
  const word = String.raw`$A'$A'"$A;\$A"\$A`;
  expect(unquoted(word, (text) => text.replace('$A', '1'))).toBe('1$A1;$A$A');
  expect(interpretedPartOf(word)).toBe('$A$A');
});

test.each([
  ['script', 'a $(b; c) "d;" # e\nf <<END\ng\nEND', [['a', '$(b; c)', '"d;"'], ['f']]],
  ['script', 'a>log 2>&1&b <input', [['a'], ['b']]],
  ['script', `a "${'b\n'.repeat(2000)}"`, [['a', `"${'b\n'.repeat(2000)}"`]]],
  ['readme', 'curl h/<id>?a&b > log &', [['curl', 'h/<id>?a&b']]],
  ['readme', "it's ready\nb", [["it's ready"], ['b']]],
])('splits a %s into statements (%#)', (dialect, text, statements) => {
  expect(statementsIn(text, dialect).map(({ words }) => words)).toEqual(statements);
});
