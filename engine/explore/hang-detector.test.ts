import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StallDetector } from './hang-detector.ts';

let cpuMs = 0;
beforeEach(() => {
  vi.useFakeTimers();
  vi.spyOn(process, 'cpuUsage').mockImplementation(() => ({ user: 1000 * cpuMs, system: 0 }));
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

test.each([
  ['reports a stall if one thread computes past the limit', 10_000, 10_000, true],
  ['keeps waiting if other processes occupy the CPU', 600_000, 9000, false],
  ['keeps waiting if many threads compute briefly', 2000, 64_000, false],
])('%s', (_, wallMs, workedMs, isStalled) => {
  const onStall = vi.fn();
  const detector = new StallDetector(onStall);
  detector.expectWithin(10_000);
  cpuMs += workedMs;
  vi.advanceTimersByTime(wallMs);
  expect(onStall.mock.calls.length > 0).toBe(isStalled);
});

test('progress resets the limit', () => {
  const onStall = vi.fn();
  const detector = new StallDetector(onStall);
  for (let i = 0; i < 3; i++) {
    detector.expectWithin(10_000);
    cpuMs += 9000;
    vi.advanceTimersByTime(9000);
  }
  expect(onStall.mock.calls.length > 0).toBe(false);
});
