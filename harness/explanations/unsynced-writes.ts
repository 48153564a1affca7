import type { NodeEvent } from '../recording/node-event.ts';

/** The changes that a power failure has undone. The run passes if this and all later power failures are only kills. */
export interface UnsyncedWrites {
  /** The time of the power failure, in nanoseconds since the load began. */
  readonly atNs: number;
  /** The nodes that it hit. */
  readonly nodes: readonly string[];
  /** The number of their file operations that were not durable. */
  readonly count: number;
  /** Up to four of them. If `acknowledged` is present, they were made during that op or within 50 ms of its reply. */
  readonly writes: readonly NodeEvent[];
  /** An op of the evidence that succeeded before the power failure, with the time of its reply. */
  readonly acknowledged?: NodeEvent | undefined;
}
