import { expect, onTestFinished, test, vi } from 'vitest';
import { Throttle } from './throttle.ts';

test('stops and continues alternate even if a timer is late', () => {
  vi.useFakeTimers();
  const punctual = setTimeout;
  vi.stubGlobal('setTimeout', (work, ms, ...args) => punctual(work, ms + 2, ...args));
  onTestFinished(() => void vi.unstubAllGlobals().useRealTimers());
  const signals = [];
  new Throttle(() => ({ signal: (name) => signals.push(name) })).set(1);
  vi.advanceTimersByTime(350);
  expect(signals).toEqual(['SIGSTOP', 'SIGCONT', 'SIGSTOP', 'SIGCONT', 'SIGSTOP']);
});
