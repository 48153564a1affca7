import { expect, test } from 'vitest';
import { SeedProgress } from './seed-progress.ts';

test('reports the verdicts so far every 15 s, and on request', () => {
  const messages = [];
  let nowMs = 0;
  const progress = new SeedProgress(
    true,
    100,
    (message) => messages.push(message),
    () => nowMs,
  );
  for (const valid of [true, 'unknown', true, false]) {
    nowMs += 6000;
    progress.record(valid);
  }
  progress.report();
  expect(messages).toEqual([
    'the run with the stored seed is valid; tried 3 of 100 other seeds: 2 valid, 1 unknown',
    'the run with the stored seed is valid; tried 4 of 100 other seeds: 2 valid, 1 unknown, 1 invalid',
  ]);
});
