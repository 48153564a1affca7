/**
 * Backtracking for the beam search: which snapshot to resume from when no configuration survives, and how far to widen
 * the beam.
 */

import type { CrashedSnapshot } from './crashed-ops.ts';
import type { PendingSnapshot } from './pending-calls.ts';

/** The complete search state before the event `position`. */
export interface Snapshot {
  readonly position: number;
  readonly configurations: Int32Array;
  readonly pending: PendingSnapshot;
  readonly crashed: CrashedSnapshot;
}

/** The minimum number of events between snapshots, and the number of snapshots retained. */
const snapshotInterval = 64;
const snapshotsMax = 64;

export class BeamBacktracking {
  private readonly width: number;
  private readonly attemptsMax: number;
  private snapshots: Snapshot[] = [];
  /** The furthest event at which no configuration survived, and the number of retries from there. */
  private deadEndPosition = -1;
  private attempts = 0;

  /** Allows `attemptsMax` retries per dead end. Each goes back twice as far and makes the beam four times as wide. */
  constructor(width: number, attemptsMax: number) {
    this.width = width;
    this.attemptsMax = attemptsMax;
  }

  /**
   * Whether to take a snapshot before the event `position`. `classes` is the snapshot's size, excluding its configurations.
   */
  isDue(position: number, classes: number): boolean {
    const last = this.snapshots.at(-1);
    return last === undefined || position - last.position >= Math.max(snapshotInterval, classes);
  }

  push(snapshot: Snapshot): void {
    this.snapshots.push(snapshot);
    if (this.snapshots.length > snapshotsMax) this.snapshots.shift();
  }

  /** Returns the beam width at an event. The beam stays widened until the search passes the dead end. */
  widthAt(position: number): number {
    return this.width * 4 ** this.retriesAt(position);
  }

  /** Returns how often the search has returned to an event because of the current dead end. */
  retriesAt(position: number): number {
    return position > this.deadEndPosition ? 0 : this.attempts;
  }

  /** Records a dead end at `position`. Returns the snapshot to resume from, or undefined if no retries remain. */
  backtrack(position: number): Snapshot | undefined {
    if (position > this.deadEndPosition) {
      this.deadEndPosition = position;
      this.attempts = 0;
    }
    if (++this.attempts > this.attemptsMax) return undefined;
    const resumePosition = position - snapshotInterval * 2 ** this.attempts;
    while (this.snapshots.length > 1 && this.snapshots.at(-1)!.position > resumePosition) this.snapshots.pop();
    return this.snapshots.pop();
  }
}
