import { expect, test } from 'vitest';
import { collectDigests } from './digests.ts';

test.each([
  [['aa', 'ab'], 'aa'],
  [['ab', 'ab', 'bb'], 'bb'],
  [['ab', 'ab', 'ac', 'aa'], 'ac'],
])('the rounds %j give %s', async (rounds, expected) => {
  const ask = async () => [...rounds.shift()!].map((digest, i) => ({ node: `n${i}`, position: '1', digest }));
  expect((await collectDigests({ request: ask }, 0)).digests.map(({ digest }) => digest).join('')).toBe(expected);
});

test.each([
  ['12 12 12', true, true],
  ['12 12 12', false, false],
  ['12 12 22', true, false],
  ['12 23 34', true, false],
  ['12 23 23', true, true],
])('the positions %s, if settled is %s, count as apart: %s', async (text, isSettled, expected) => {
  const rounds = text.split(' ');
  const request = async () =>
    [...rounds.shift()].map((latestPosition, i) => ({ node: `n${i}`, position: '1', digest: 'a', latestPosition }));
  const { hasSettledApart = false } = await collectDigests({ request, hasSettled: async () => isSettled }, 0);
  expect(hasSettledApart).toBe(expected);
});
