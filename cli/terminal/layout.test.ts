import { describe, expect, test } from 'vitest';
import { wrap } from '../../history/display.ts';
import { table } from './layout.ts';

describe('a table', () => {
  const rows = [
    ['a', 'some words that do not fit'],
    ['long', 'few'],
  ];

  test('uses the natural column widths if they fit', () => {
    expect(table(rows, 80).split('\n')).toEqual(['a     some words that do not fit', 'long  few']);
  });

  test('wraps its widest columns between words', () => {
    expect(table(rows, 26).split('\n')).toEqual(['a     some words that do', '      not fit', 'long  few']);
    expect(table([['one two three', 'four five six']], 14).split('\n')).toEqual([
      'one     four',
      'two     five',
      'three   six',
    ]);
  });

  test('never breaks a word, however narrow the terminal', () => {
    expect(table([['unbreakable', 'words']], 5)).toBe('unbreakable  words');
    expect(wrap('unbreakable words', 5)).toEqual(['unbreakable', 'words']);
  });
});
