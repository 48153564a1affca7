import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { orUndefined } from './or-undefined.ts';

test.each([
  () => JSON.parse('{'),
  () => readFileSync('no such file'),
  () => new TextDecoder('utf8', { fatal: true }).decode(Uint8Array.of(0xff)),
])('ignores bad input: %s', (work) => {
  expect(orUndefined(work)).toBeUndefined();
});

test('ignores a programming error only on request', () => {
  const work = () => [][0].name;
  expect(() => orUndefined(work)).toThrow(TypeError);
  expect(orUndefined(work, 'any')).toBeUndefined();
});
