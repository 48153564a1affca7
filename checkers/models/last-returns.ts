/**
 * Tracks the last observation of each value. A crashed op stops mattering once its effect can no longer be observed.
 */
import { ALWAYS } from './automaton.ts';
import type { Calls } from './calls.ts';

/** The position reported for a value that no call observes. */
export const NEVER_OBSERVED = -1;

/** Returns the event position of each call's return, or ALWAYS for a crashed call. */
export function returnsOf(calls: Calls): Int32Array {
  const returns = new Int32Array(calls.length).fill(ALWAYS);
  calls.events.forEach((event, position) => {
    if ((event & 1) === 1) returns[event >>> 1] = position;
  });
  return returns;
}

/** The position of the last return that observes each of a fixed number of items. */
export class LastReturns {
  private readonly last: Int32Array;

  constructor(things: number) {
    this.last = new Int32Array(things).fill(NEVER_OBSERVED);
  }

  observe(thing: number, returnedAt: number): void {
    if (this.last[thing]! < returnedAt) this.last[thing] = returnedAt;
  }

  /** Returns an event position, ALWAYS, or NEVER_OBSERVED. */
  of(thing: number): number {
    return this.last[thing]!;
  }
}
