import { expect, test } from 'vitest';
import { ExperimentProgress } from './experiment-progress.ts';

test('reports each new activity at once, and a long one every 15 s', () => {
  const messages = [];
  let nowMs = 0;
  const progress = new ExperimentProgress(
    (message) => messages.push(message),
    () => nowMs,
  );
  for (const activity of 'aaaaabb') {
    progress.beginRun(activity);
    nowMs += 6000;
  }
  expect(messages).toEqual([
    'looking for the cause: a; Ctrl-C stops this',
    'looking for the cause: a; 3 runs so far',
    'looking for the cause: b; 5 runs so far',
  ]);
});
