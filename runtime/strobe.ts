/** A wall clock that jumps back and forth. All fields use the same time unit. */
export interface Strobe {
  readonly delta: number;
  readonly period: number;
  readonly duration: number;
}

/** Returns the clock's offset at `elapsed`: `delta` in the first period and every second one after it, otherwise 0. */
export const strobeOffset = ({ delta, period, duration }: Strobe, elapsed: number): number =>
  elapsed < duration && Math.floor(elapsed / period) % 2 === 0 ? delta : 0;
