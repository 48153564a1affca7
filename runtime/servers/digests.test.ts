import { expect, test } from 'vitest';
import { collectDigests } from './digests.ts';

test.each([
  [['aa', 'ab'], 'aa'],
  [['ab', 'ab', 'bb'], 'bb'],
  [['ab', 'ab', 'ac', 'aa'], 'ac'],
])('the rounds %j give %s', async (rounds, expected) => {
  const ask = async () => [...rounds.shift()!].map((digest, i) => ({ node: `n${i}`, position: '1', digest }));
  expect((await collectDigests(ask, 0)).map(({ digest }) => digest).join('')).toBe(expected);
});
