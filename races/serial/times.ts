/** Compares the times that follow the clock by their distance from it. */

import type { RunContext } from './outcome.ts';

const [secondMs, minuteMs] = [1000, 60_000];

/** The least and the greatest distance that a time may have had from the clock when it was computed. */
export type Offset = readonly [minMs: number, maxMs: number];

/** A time this shortly before the test may have been written during the boot. */
const bootMsMax = 2 * minuteMs;

/** Two runs may differ by this much in the time since an earlier request of the test. */
const driftMsMax = 10_000;

/** The application may have read the clock at any point of the requests, and may have rounded it. */
export function offsetOf(timeMs: number, { startMs, sentMs = startMs, endMs }: RunContext): Offset {
  const roundingMs = timeMs % minuteMs === 0 ? minuteMs : secondMs;
  const maxMs = timeMs - Math.max(startMs, sentMs - driftMsMax) + roundingMs;
  return [timeMs - endMs - roundingMs, timeMs + roundingMs > startMs - bootMsMax ? Math.max(0, maxMs) : maxMs];
}

/** Numbers the offsets, by their lower bounds, so that those that overlap get the same number. */
export function groupsOf(offsets: readonly Offset[]): ReadonlyMap<number, number> {
  const groups = new Map<number, number>();
  let [group, reachedMs] = [0, -Infinity];
  for (const [minMs, maxMs] of offsets.toSorted(([a], [b]) => a - b)) {
    if (minMs > reachedMs) group++;
    reachedMs = Math.max(reachedMs, maxMs);
    groups.set(minMs, group);
  }
  return groups;
}
