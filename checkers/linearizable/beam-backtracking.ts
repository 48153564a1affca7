/**
 * Backtracking for the beam search: which snapshot to resume from when no configuration survives, and how far to widen
 * the beam.
 */

import type { CrashedSnapshot } from './crashed-ops.ts';
import type { PendingSnapshot } from './pending-calls.ts';

/** The complete search state before the event `at`. */
export interface Snapshot {
  readonly at: number;
  readonly configurations: Int32Array;
  readonly pending: PendingSnapshot;
  readonly crashed: CrashedSnapshot;
}

/** The minimum number of events between snapshots, and the number of snapshots retained. */
const interval = 64;
const snapshotsMax = 64;

export class BeamBacktracking {
  private readonly width: number;
  private readonly attemptsMax: number;
  private snapshots: Snapshot[] = [];
  /** The furthest event at which no configuration survived, and the number of retries from there. */
  private deadAt = -1;
  private attempts = 0;

  /** Allows `attemptsMax` retries per dead end. Each goes back twice as far and makes the beam four times as wide. */
  constructor(width: number, attemptsMax: number) {
    this.width = width;
    this.attemptsMax = attemptsMax;
  }

  /**
   * Whether to take a snapshot before the event `at`. `classes` is the snapshot's size, excluding its configurations.
   */
  isDue(at: number, classes: number): boolean {
    const last = this.snapshots.at(-1);
    return last === undefined || at - last.at >= Math.max(interval, classes);
  }

  push(snapshot: Snapshot): void {
    this.snapshots.push(snapshot);
    if (this.snapshots.length > snapshotsMax) this.snapshots.shift();
  }

  /** Returns the beam width at an event. The beam stays widened until the search passes the dead end. */
  widthAt(at: number): number {
    return this.width * 4 ** this.retriesAt(at);
  }

  /** Returns how often the search has returned to an event because of the current dead end. */
  retriesAt(at: number): number {
    return at > this.deadAt ? 0 : this.attempts;
  }

  /** Records a dead end at `at`. Returns the snapshot to resume from, or undefined if no retries remain. */
  after(at: number): Snapshot | undefined {
    if (at > this.deadAt) {
      this.deadAt = at;
      this.attempts = 0;
    }
    if (++this.attempts > this.attemptsMax) return undefined;
    const from = at - interval * 2 ** this.attempts;
    while (this.snapshots.length > 1 && this.snapshots.at(-1)!.at > from) this.snapshots.pop();
    return this.snapshots.pop();
  }
}
