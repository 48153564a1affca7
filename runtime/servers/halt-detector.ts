/**
 * Decides from its log whether a node has halted because of a disk error, and may be restarted. An incarnation that has had a
 * healthy disk throughout is never restarted, because that would hide a bug in its recovery.
 */

import { diskErrors } from '../../harness/spec/fault.ts';
import type { DiskFault } from '../disk/faulty-disk.ts';

export class HaltDetector {
  readonly #pattern: RegExp | undefined;
  #isDiskFailing = false;
  /** Whether the disk has been failing at some time during the current incarnation. */
  #hadFailingDisk = false;
  #isHalted = false;
  /** Whether a failpoint has failed a call since the last `restore-calls`. */
  #hasFailedCall = false;

  /** @param pattern The target's `haltedInLog`. */
  constructor(pattern: RegExp | undefined) {
    this.#pattern = pattern;
  }

  get needsRestart(): boolean {
    return this.#isHalted && !this.#isDiskFailing && !this.#hasFailedCall;
  }

  starting(): void {
    this.#hadFailingDisk = this.#isDiskFailing;
    this.#isHalted = false;
  }

  injected({ f }: DiskFault): void {
    if (f === 'restore-disks') this.#isDiskFailing = false;
    if (!diskErrors.includes(f)) return;
    this.#isDiskFailing = true;
    this.#hadFailingDisk = true;
  }

  callFailed(): void {
    this.#hasFailedCall = true;
    this.#hadFailingDisk = true;
  }

  callsRestored(): void {
    this.#hasFailedCall = false;
  }

  logged(line: string): void {
    this.#isHalted ||= this.#hadFailingDisk && this.#pattern !== undefined && line.search(this.#pattern) >= 0;
  }
}
