import { expect, test } from 'vitest';
import { padded } from './padding.ts';

test('padded values have the requested size, and parse to the original', () => {
  const text = padded('[1,2]', { 'value-size': '5000' });
  expect([text.length, JSON.parse(text)]).toEqual([5000, [1, 2]]);
  expect(padded('[1,2]', { 'value-size': '5000' })).toBe(text);
  expect([padded('[1,2]', { 'value-size': '3' }), padded('[1,2]', {})]).toEqual(['[1,2]', '[1,2]']);
});
