/**
 * What a node's disk does wrong:
 *
 * - `eio`: this part of all syncs fails, and what they were to keep is lost to later syncs too. `failed-fsync`: the next
 *   sync that has something to write does.
 * - `enospc`: nothing gets more room: no new file, and no write but into what a file has.
 * - `slow-disk`: each sync takes `factor` milliseconds, and its data is not durable until then.
 * - `torn-write`: the power fails in the middle of the next sync. Of the last write a part is on disk.
 * - `misdirect`: of what the next sync writes, a page lands elsewhere in the file. `ignored-fsync`: syncs do nothing. Both
 *   show once the power has failed.
 */
import type { Fault } from '../../harness/fault.ts';
import type { DiskFault as HostDiskFault } from '../host/disk-faults.ts';
import { Disk, File, FileError, type Node } from './disk.ts';

export type DiskFault = HostDiskFault | Extract<Fault, { readonly f: 'ignored-fsync' }>;

export class FaultyDisk extends Disk {
  #failingPercent = 0;
  /** How much of a failure is due, in percent: of syncs of which 30 % fail, every third or fourth does. */
  #due = 0;
  #isFull = false;
  #isIgnorant = false;
  /** Happens to the next sync that has something to write. */
  #next: 'failed-fsync' | 'torn-write' | 'misdirect' | undefined;
  /** A sync has failed since the node was started. */
  #hasLost = false;
  /** How much longer syncs take. */
  delayMs = 0;
  /** When the power failed, by `performance.now()`. Undefined while the disk has power. */
  diedAtMs: number | undefined;

  inject(fault: DiskFault): void {
    switch (fault.f) {
      case 'eio':
        this.#failingPercent = fault.percent;
        break;
      case 'enospc':
        this.#isFull = true;
        break;
      case 'slow-disk':
        this.delayMs = fault.factor;
        break;
      case 'ignored-fsync':
        this.#isIgnorant = true;
        break;
      case 'restore-disks':
        this.#failingPercent = 0;
        this.#isFull = false;
        this.#isIgnorant = false;
        this.#next = undefined;
        this.delayMs = 0;
        break;
      default:
        this.#next = fault.f;
    }
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /** Throws where so many bytes more have no room. */
  takeRoom(bytes: number): void {
    if (this.#isFull && bytes > 0) throw new FileError('ENOSPC');
  }

  override sync(node: Node): void {
    if (this.#isIgnorant) return;
    if (!(node instanceof File) || node.content.isSynced) {
      super.sync(node);
      return;
    }
    const next = this.#next;
    this.#next = undefined;
    this.#due += this.#failingPercent;
    if (next === 'failed-fsync' || this.#due >= 100) {
      if (next !== 'failed-fsync') this.#due -= 100;
      node.content.loseSync();
      this.#hasLost = true;
      throw new FileError('EIO');
    }
    if (next === 'torn-write') {
      this.#die(true);
      return;
    }
    super.sync(node, next === 'misdirect');
  }

  /**
   * Its node is about to be started, and reads from the disk what failed syncs have lost: the kernel may have dropped it at
   * any time. All else stays.
   */
  reread(): void {
    if (!this.#hasLost) return;
    this.#hasLost = false;
    for (const { content } of this.files()) content.reread();
  }

  override failPower(torn = false): void {
    this.#hasLost = false;
    super.failPower(torn);
  }

  /** Fails the power, unless it is off already. */
  cutPower(): void {
    if (this.diedAtMs === undefined) this.#die(this.#next === 'torn-write');
    if (this.#next === 'torn-write') this.#next = undefined;
  }

  /** Fails the power, unless it is off already, and restores it. */
  restart(): void {
    this.cutPower();
    this.diedAtMs = undefined;
  }

  #die(torn: boolean): void {
    this.diedAtMs = performance.now();
    this.failPower(torn);
  }
}
