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
import type { Fault } from '../../harness/fault.ts';
import type { SyncError } from '../../node-contract/node.ts';

export type DiskFault = Extract<
  Fault,
  { readonly f: 'eio' | 'enospc' | 'failed-fsync' | 'torn-write' | 'misdirect' | 'slow-disk' | 'restore-disks' }
>;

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

export class DiskFaults {
  #failingPercent = 0;
  /** Accumulates `failingPercent` on each write, which fails at 100. At 30%, every third or fourth write fails. */
  #failureCredit = 0;
  #isFull = false;
  #nextFault: 'failed-fsync' | 'torn-write' | 'misdirect' | undefined;
  #delayMs = 0;
  /** The total length of the failed writes since the last successful one. */
  #missingBytes = 0;

  inject(fault: DiskFault): void {
    switch (fault.f) {
      case 'eio':
        this.#failingPercent = fault.percent;
        break;
      case 'enospc':
        this.#isFull = true;
        break;
      case 'slow-disk':
        this.#delayMs = fault.factor;
        break;
      case 'restore-disks':
        this.#failingPercent = 0;
        this.#isFull = false;
        this.#nextFault = undefined;
        this.#delayMs = 0;
        break;
      default:
        this.#nextFault = fault.f;
    }
  }

  /** Appends `bytes` to a file of length `end`, subject to the active faults. Returns the number of bytes added. */
  async append(path: string, file: FileHandle, end: number, bytes: Buffer): Promise<number> {
    if (this.#delayMs > 0) await wait(this.#delayMs);
    const error = this.#failure();
    if (error !== undefined) {
      this.#missingBytes += bytes.length;
      throw new DiskFailure(error);
    }
    const gap = this.#missingBytes;
    if (gap > 0) await writeAll(file, Buffer.alloc(gap));
    this.#missingBytes = 0;
    const nextFault = this.#nextFault;
    this.#nextFault = undefined;
    if (nextFault === 'torn-write') {
      await writeAll(file, bytes.subarray(0, bytes.length >>> 1));
      throw new Error('injected power failure during a write');
    }
    if (nextFault === 'misdirect') await misdirect(path, end >>> 1, bytes);
    await writeAll(file, nextFault === 'misdirect' ? Buffer.alloc(bytes.length) : bytes);
    return gap + bytes.length;
  }

  #failure(): SyncError | undefined {
    if (this.#isFull) return 'ENOSPC';
    this.#failureCredit += this.#failingPercent;
    const fails = this.#nextFault === 'failed-fsync' || this.#failureCredit >= 100;
    if (this.#nextFault === 'failed-fsync') this.#nextFault = undefined;
    else if (fails) this.#failureCredit -= 100;
    return fails ? 'EIO' : undefined;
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
