/**
 * Disk faults for state machines in real time. The node's host applies them to its journal writes.
 *
 * - `eio`: the given percentage of writes fail.
 * - `enospc`: all writes fail.
 * - `failed-fsync`: one write fails. If the node continues, the next write leaves a gap in its place.
 * - `torn-write`: half of the next write reaches the file, and the node crashes.
 * - `misdirect`: the next write goes to the middle of the file, and zeros are written in its place.
 * - `slow-disk`: each write takes `factor` extra milliseconds, since a synced write normally takes about one.
 */

import { type FileHandle, open } from 'node:fs/promises';
import { setTimeout as wait } from 'node:timers/promises';
import type { FaultNeeding, FaultOf } from '../../harness/spec/fault.ts';
import type { SyncError } from '../../node-contract/node.ts';
import type { OnDiskEffect } from './disk-effect.ts';

export type DiskFault = FaultOf<Exclude<FaultNeeding<'disk'>, 'ignored-fsync'> | 'torn-write' | 'restore-disks'>;

/** An injected error, with a `code` like that of a real file system error. */
class DiskFailure extends Error {
  readonly code: SyncError;

  constructor(code: SyncError) {
    super(`${code}: injected disk failure`);
    this.code = code;
  }
}

/** Returns the code of a disk failure, or undefined for any other error. */
export function syncErrorOf(error: unknown): SyncError | undefined {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return code === 'EIO' || code === 'ENOSPC' ? code : undefined;
}

/** The faults that are active on one disk. */
export class ActiveDiskFaults {
  failingPercent = 0;
  isFull = false;
  ignoresSyncs = false;
  delayMs = 0;
  /** The fault for the next write or sync. */
  next: 'failed-fsync' | 'torn-write' | 'misdirect' | undefined = undefined;
  /** Accumulates `failingPercent` on each operation, which fails at 100. At 30%, every third or fourth one fails. */
  #failureCredit = 0;

  inject(fault: DiskFault | FaultOf<'ignored-fsync'>): void {
    if (fault.f === 'eio') this.failingPercent = fault.percent;
    else if (fault.f === 'enospc') this.isFull = true;
    else if (fault.f === 'slow-disk') this.delayMs = fault.factor;
    else if (fault.f === 'ignored-fsync') this.ignoresSyncs = true;
    else if (fault.f === 'restore-disks') Object.assign(this, new ActiveDiskFaults());
    else this.next = fault.f;
  }

  /** Counts a write or a sync, and returns whether it fails with EIO. */
  failsNow(): boolean {
    this.#failureCredit += this.failingPercent;
    if (this.next === 'failed-fsync') this.next = undefined;
    else if (this.#failureCredit >= 100) this.#failureCredit -= 100;
    else return false;
    return true;
  }
}

export class DiskFaults extends ActiveDiskFaults {
  /** The total length of the failed writes since the last successful one. */
  #missingBytes = 0;
  readonly #onEffect: OnDiskEffect;

  constructor(onEffect: OnDiskEffect = () => {}) {
    super();
    this.#onEffect = onEffect;
  }

  /** Appends `bytes` to a file of length `end`, subject to the active faults. Returns the number of bytes added. */
  async append(path: string, file: FileHandle, end: number, bytes: Buffer): Promise<number> {
    if (this.delayMs > 0) await wait(this.delayMs);
    const error = this.isFull ? 'ENOSPC' : this.failsNow() ? 'EIO' : undefined;
    if (error !== undefined) {
      this.#missingBytes += bytes.length;
      this.#onEffect('error');
      throw new DiskFailure(error);
    }
    const gap = this.#missingBytes;
    if (gap > 0) await writeAll(file, Buffer.alloc(gap));
    this.#missingBytes = 0;
    const nextFault = this.next;
    this.next = undefined;
    if (nextFault === 'torn-write') {
      this.#onEffect('torn-data');
      this.#onEffect('power-failure');
      await writeAll(file, bytes.subarray(0, bytes.length >>> 1));
      throw new Error('injected power failure during a write');
    }
    if (nextFault === 'misdirect') {
      this.#onEffect('damage');
      await misdirect(path, end >>> 1, bytes);
    }
    await writeAll(file, nextFault === 'misdirect' ? Buffer.alloc(bytes.length) : bytes);
    return gap + bytes.length;
  }
}

/** Writes all of `bytes` to a file that is open in append mode. */
async function writeAll(file: FileHandle, bytes: Buffer): Promise<void> {
  for (let offset = 0; offset < bytes.length; ) offset += (await file.write(bytes, offset)).bytesWritten;
}

async function misdirect(path: string, position: number, bytes: Buffer): Promise<void> {
  const file = await open(path, 'r+');
  try {
    await file.write(bytes, 0, bytes.length, position);
    await file.sync();
  } finally {
    await file.close();
  }
}
