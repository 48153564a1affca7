import { expect, test } from 'vitest';
import { checkEveryMs, cpuMsOf, currentThreadId, stepTimer } from './hang-watch.ts';

test.for([
  ['a whole core', checkEveryMs, 10 * checkEveryMs],
  ['a quarter of a core', checkEveryMs / 4, 2.5 * checkEveryMs],
  ['several cores, by other threads', 4 * checkEveryMs, 10 * checkEveryMs],
  ['nothing, because it is blocked', 0, checkEveryMs / 2],
])('a step that gets %s is charged accordingly', ([, usedMs, expectedMs]) => {
  const timer = stepTimer(0);
  const times = Array.from({ length: 11 }, (_, i) => timer(1, i * usedMs));
  expect(times.at(-1)).toBe(expectedMs);
  expect(timer(2, 11 * usedMs)).toBe(0);
});

test('the time before the first step does not count', () => {
  const timer = stepTimer(7);
  expect([timer(7, 500), timer(7, 1000)]).toEqual([0, 0]);
});

test('a thread has used no more CPU time than its process', () => {
  const threadMs = cpuMsOf(currentThreadId());
  expect(threadMs).toBeGreaterThan(0);
  expect(threadMs).toBeLessThanOrEqual(cpuMsOf(0) + 20);
});
