import type { Incarnation } from './incarnation.ts';

/** The wall clock starts in the past, because OpenSSL checks certificates against the real time. */
export const startMs = Date.UTC(2026, 0, 1);

/** Returns the difference between the wall time since the Unix epoch and the monotonic clock. */
export const wallOffsetUs = ({ machine, now }: Incarnation): number =>
  1000 * startMs + Math.round(machine.clock.wallOffsetNs(now) / 1000);
