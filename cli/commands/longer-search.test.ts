import { expect, test } from 'vitest';
import { longerSearchOf } from './longer-search.ts';

test.each([
  ['explore raft --seed 1 --nodes 3 --rounds=2', 500, 'explore raft --nodes 3 --for 10m'],
  ['explore --for=5m raft', 300_000, 'explore raft --for 50m'],
  ['explore --bin node --for 9h -- a.js --seed 1', 32_400_000, 'explore --bin node --for 1440m -- a.js --seed 1'],
])('lengthens %s', (line, searchedMs, expected) => {
  expect(longerSearchOf(line.split(' '), searchedMs)).toBe(`ftest ${expected}`);
});
