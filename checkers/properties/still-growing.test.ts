import { expect, test } from 'vitest';
import { parseHistory } from '../../history/read.ts';
import { checkSet } from './set.ts';

const op = (f, value, result = value) => [
  { process: 0, type: 'invoke', f, value },
  { process: 0, type: 'ok', f, value: result },
];
const phase = (value) => ({ process: 'nemesis', type: 'info', f: 'phase', value });

test.each([
  ['1; 1 2; 1 2 3', 'unknown'],
  ['1; 1 2; 1 2', false],
  ['1 2; 2; 2 3', false],
  ['1; 1 2 9', false],
])('after adds of 1 to 4, the rounds %s until the deadline are %s', (rounds, valid) => {
  const lines = [
    ...[1, 2, 3, 4].flatMap((value) => op('add', value)),
    phase('final-reads'),
    ...rounds.split('; ').flatMap((round) => op('read', null, round.split(' ').map(Number))),
    phase('not-converged'),
  ];
  expect(checkSet(parseHistory(lines.map((line) => JSON.stringify(line)).join('\n'))).valid).toBe(valid);
});
