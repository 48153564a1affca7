/**
 * The fault model of a third-party node's disk:
 *
 * - `eio`: the given percentage of syncs fail, and later syncs do not retry their data.
 * - `failed-fsync`: the next sync that has data to write fails in the same way.
 * - `enospc`: no space can be allocated. Creating files fails, and writes succeed only within allocated pages.
 * - `slow-disk`: each sync takes `factor` milliseconds, and its data is not durable until then.
 * - `torn-write`: the power fails during the next sync, and only part of the unsynced data reaches the disk.
 * - `misdirect`: the next sync writes one page to the wrong offset in the file.
 * - `ignored-fsync`: syncs do nothing, and no page is written back, so that a power failure restores the files as they were.
 *
 * The last two become visible only after a power failure.
 */

import type { Fault } from '../../harness/spec/fault.ts';
import type { OnDiskEffect } from '../host/disk-effect.ts';
import { ActiveDiskFaults, type DiskFault as HostDiskFault } from '../host/disk-faults.ts';
import { allocationModes, Disk, File, FileError, type Node } from './disk.ts';
import type { ByteRange } from './file-content.ts';

export type DiskFault = HostDiskFault | Extract<Fault, { readonly f: 'ignored-fsync' }>;

/** Long enough for a fault to arrive, and shorter than common election timeouts. */
const holdMs = 300;

export class FaultyDisk extends Disk {
  readonly #faults = new ActiveDiskFaults();
  /** Whether a sync has failed since the node started. */
  hasFailedSync = false;
  onEffect: OnDiskEffect = () => {};
  #hasMisdirectedPage = false;
  #syncsUntilHold = 0;
  #onHeld = (): void => {};
  /** When the power failed, by `performance.now()`. Undefined while the disk has power. */
  powerFailedAtMs: number | undefined;

  inject(fault: DiskFault): void {
    this.#faults.inject(fault);
  }

  get delayMs(): number {
    return this.#faults.delayMs;
  }

  /** Delays the nth sync from now, and calls `onHeld` when it begins. A count of 0 cancels the request. */
  holdSync(nth: number, onHeld: () => void): void {
    [this.#syncsUntilHold, this.#onHeld] = [nth, onHeld];
  }

  get mayDelaySyncs(): boolean {
    return (this.delayMs > 0 || this.#syncsUntilHold > 0) && this.powerFailedAtMs === undefined;
  }

  /** Returns the extra latency of a sync that begins now, in milliseconds. */
  beginSync(): number {
    if (this.#syncsUntilHold === 0 || --this.#syncsUntilHold > 0) return this.delayMs;
    this.#onHeld();
    return holdMs;
  }

  get isFull(): boolean {
    return this.#faults.isFull;
  }

  /** Throws ENOSPC if the disk is full and `bytes` is positive. */
  requireSpace(bytes: number): void {
    if (!this.#faults.isFull || bytes <= 0) return;
    this.onEffect('error');
    throw new FileError('ENOSPC');
  }

  override allocate(file: File, range: ByteRange, mode: number): void {
    if (this.isFull && !(mode & allocationModes.punchHole))
      this.requireSpace(file.content.bytesToAllocate(range.offset, range.length));
    super.allocate(file, range, mode);
  }

  get tearsNextSync(): boolean {
    return this.#faults.next === 'torn-write';
  }

  override sync(node: Node, range?: ByteRange): void {
    if (this.#faults.ignoresSyncs) return;
    if (!(node instanceof File) || node.content.isSynced) {
      super.sync(node);
      return;
    }
    const nextFault = this.#faults.next;
    const fails = this.#faults.failsNow();
    this.#faults.next = undefined;
    if (fails) {
      this.loseSync(node, range);
      throw new FileError('EIO');
    }
    if (nextFault === 'torn-write') {
      this.lastWritten = node;
      this.onEffect('power-failure');
      this.#powerOff(true);
      return;
    }
    this.#hasMisdirectedPage ||= nextFault === 'misdirect';
    super.sync(node, range, nextFault === 'misdirect');
  }

  /** Marks a file's dirty pages as clean without writing them, as Linux does when a sync fails. */
  loseSync({ content }: File, range?: ByteRange): void {
    if (content.isSynced) return;
    content.loseSync(range);
    this.hasFailedSync = true;
    this.onEffect('error');
  }

  /**
   * Reverts the pages that failed syncs lost to their contents on disk, before the node restarts. The kernel may evict
   * such pages at any time. Other unsynced data is kept.
   */
  reread(): void {
    if (!this.hasFailedSync) return;
    this.hasFailedSync = false;
    for (const { content } of this.files()) content.reread();
  }

  protected override get writesBack(): boolean {
    return !this.#faults.ignoresSyncs;
  }

  override failPower(torn = false): void {
    this.hasFailedSync = false;
    if (this.#hasMisdirectedPage) this.onEffect('damage');
    if (torn && [...this.files()].some(({ content }) => !content.isSynced)) this.onEffect('torn-data');
    super.failPower(torn);
  }

  /** Fails the power, unless it is off already. */
  cutPower(): void {
    if (this.powerFailedAtMs === undefined) this.#powerOff(this.tearsNextSync);
    if (this.tearsNextSync) this.#faults.next = undefined;
  }

  /** Fails the power, unless it is off already, and restores it. */
  restart(): void {
    this.cutPower();
    this.powerFailedAtMs = undefined;
  }

  #powerOff(torn: boolean): void {
    this.powerFailedAtMs = performance.now();
    this.failPower(torn);
  }
}
