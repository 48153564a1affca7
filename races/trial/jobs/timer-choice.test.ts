import { expect, test } from 'vitest';
import { TimerChoice } from './timer-choice.ts';

const timer = (dueS, lengthS) => ({ id: 'app1 7', dueMs: 1000 * dueS, lengthMs: 1000 * lengthS });

const isChosen = (choice, each, stepsLeft = 0) =>
  choice.choose([each], { startMs: 0, endMs: 1_800_000, stepsLeft }).length === 1;

test.each([
  ['a nightly timer', true, timer(1020, 86_400), 1],
  ['a poll', false, timer(20, 20), 0],
  ["a frequent timer's first run in a step", true, timer(300, 300), 0],
  ['its second run', false, timer(600, 300), 0],
  ['its first run in the step before', false, timer(300, 300), 1],
])('%s gets a stop: %s', (_, expected, each, stepsLeft) => {
  expect(isChosen(new TimerChoice(65_000), each, stepsLeft)).toBe(expected);
});

test('the short wait of a scheduler that has woken late gets a stop, unless its stops bring no work', () => {
  const choice = new TimerChoice(65_000);
  const short = timer(1, 1);
  isChosen(choice, timer(300, 300));
  for (const hasWorked of [false, true, false]) choice.noteStop(short, hasWorked);
  expect(isChosen(choice, short)).toBe(true);
  choice.noteStop(short, false);
  expect(isChosen(choice, short)).toBe(false);
});
