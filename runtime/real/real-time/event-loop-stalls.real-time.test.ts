import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { EventLoopWatch } from './event-loop-stalls.ts';

let now = 0;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  vi.spyOn(performance, 'now').mockImplementation(() => now);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** Simulates the next tick of the watcher after `ms`. */
function goOnAfter(ms: number): void {
  now += ms;
  vi.advanceTimersByTime(50);
}

test('reports the total and the longest stall', () => {
  const watch = new EventLoopWatch();
  for (const ms of [50, 60, 1050, 50, 450, 240, 50]) goOnAfter(ms);
  expect(watch.end()).toEqual([expect.stringMatching(/1\.4 s.*1\.0 s/)]);
});

test('ignores short stalls, and rare ones in a long run', () => {
  const watch = new EventLoopWatch();
  for (let i = 0; i < 400; i++) goOnAfter(i % 100 === 50 ? 260 : 60);
  expect(watch.end()).toEqual([]);
});
