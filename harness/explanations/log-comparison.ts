import type { NodeEvent } from '../recording/node-event.ts';

/** The difference between the logs of a failing run and those of similar runs that pass. */
export interface LogComparison {
  /** The number of passing runs that were compared. */
  readonly passingRuns: number;
  /** The first line of each kind that those runs lack, from the first fault on. */
  readonly lines: readonly NodeEvent[];
  /** Up to three renames, removals, and truncations that those runs lack. Absent if there is none. */
  readonly fileOperations?: readonly NodeEvent[];
  /** The last line of the same node within 100 ms before each of those, unless it is in `lines`. Absent if there is none. */
  readonly precedingLines?: readonly NodeEvent[];
}
