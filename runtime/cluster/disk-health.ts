/**
 * Decides whether the effects of disk faults excuse a node's exit:
 *
 * - An incarnation that got a disk error, or an error from a failpoint, may exit at any later time.
 * - Damage to synced data excuses every later incarnation, because a node may read that data at any time.
 * - A failed or torn write leaves only unsynced data incomplete. A node may refuse to start with it, until it has once recovered.
 */

import type { DiskExcuse } from '../../harness/results/execution.ts';
import type { DiskEffect } from '../host/disk-effect.ts';

/** Many servers accept connections before they have read their files. */
const recoveryMsMax = 5000;

export class DiskHealth {
  readonly #nowMs: () => number;
  /** The effects since the latest start. */
  readonly #effects = new Set<DiskEffect>();
  #hasDamagedFiles = false;
  #hasIncompleteWrites = false;
  #runningSinceMs: number | undefined;

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** Whether a torn write has cut the power of the latest incarnation. Its exit is then the fault itself. */
  get hasLostPower(): boolean {
    return this.#effects.has('power-failure');
  }

  /** The reason why the latest incarnation may exit, if there is one. */
  get excuse(): DiskExcuse | undefined {
    if (this.#effects.has('failed-call')) return 'failed-call';
    if (this.#effects.has('error') || this.hasLostPower) return 'disk-error';
    if (this.#hasDamagedFiles) return 'damaged-files';
    return this.#hasIncompleteWrites ? 'incomplete-writes' : undefined;
  }

  readonly record = (effect: DiskEffect): void => {
    this.#effects.add(effect);
  };

  starting(): void {
    this.#hasDamagedFiles ||= this.#effects.has('damage');
    this.#hasIncompleteWrites ||= this.#effects.has('error') || this.#effects.has('torn-data');
    this.#effects.clear();
  }

  /** Called when the node becomes ready, or resumes. */
  running(): void {
    this.#runningSinceMs = this.#nowMs();
  }

  /** Called when the node ends, or is paused. */
  stopped(): void {
    if (this.#runningSinceMs !== undefined && this.#nowMs() - this.#runningSinceMs > recoveryMsMax)
      this.#hasIncompleteWrites = false;
    this.#runningSinceMs = undefined;
  }
}
