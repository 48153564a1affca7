/**
 * A node's simulated disk: a journal of writes, each with a checksum that also covers where it belongs.
 *
 * Without a fault writes reach memory at once and the platter when synced, in order. A crash keeps a drawn prefix of
 * what was not synced, and of the last write that it keeps, if that is an append, a drawn part of its entries (the torn
 * record). What was synced is never lost or changed.
 *
 * Faults:
 *
 * - `lose-unfsynced`: a crash that keeps nothing of what was not synced.
 * - `torn-write`: a crash in the middle of a write: all before the last write survives, and of that one a part.
 * - `eio`, `enospc`: while they last, syncs fail, a part of them or all. A node that stops then finds what a crash would
 *   have left.
 * - `failed-fsync`: one sync fails, and what it was to make durable counts as written all the same: the next sync
 *   succeeds without it (Rebello and others, Can Applications Recover from fsync Failures?, USENIX ATC 2020).
 * - `misdirect`: the next write that is synced lands elsewhere. Where it belongs there is a gap.
 * - `ignored-fsync`: while it lasts, syncs succeed and leave all in the disk's own cache. A crash loses that, and the disk
 *   comes back as it was before: nothing on it tells.
 * - `slow-disk`: while it lasts, syncs take longer.
 *
 * A journal with a gap can be read up to there. That there is one shows by what lies behind it: a later write, or the
 * one that was misdirected, whose checksum does not fit its place. A gap at the very end looks like the end. No fault
 * changes what lies before a gap.
 */
import type { Random } from '../../harness/random.ts';
import type { Durable, SyncError } from '../../protocol/node.ts';
import { DurableImage, type Write } from '../host/durable.ts';
import { dropFirst } from './drop-first.ts';

/** How a machine dies: `usual`, or while it writes, or without anything that was not synced. */
export type Crash = 'usual' | 'torn-write' | 'lose-unfsynced';

export class Disk {
  /** Up to the first gap. */
  readonly #synced = new DurableImage();
  #unsynced: Write[] = [];
  #gap: 'hidden' | 'shown' | undefined;
  /** In the disk's own cache, after syncs that were ignored. */
  #cached: Write[] = [];

  #failingPercent = 0;
  #isFull = false;
  #failsNextSync = false;
  #misdirectsNext = false;
  #ignoresSyncs = false;
  /** So many times longer than usual a sync takes. */
  slowness = 1;

  write(write: Write): void {
    this.#unsynced.push(write);
  }

  /** Writes that a crash could lose now. */
  get unsyncedWrites(): number {
    return this.#unsynced.length;
  }

  /** Makes the oldest `count` unsynced writes durable. */
  sync(count: number): void {
    const unsynced = this.#unsynced;
    if (this.#misdirectsNext && count > 0) this.#misdirect();
    if (this.#ignoresSyncs) this.#cached.push(...unsynced.slice(0, count));
    else if (this.#gap !== undefined) this.#writeBehindGap(count);
    else for (let i = 0; i < count; i++) this.#synced.apply(unsynced[i] as Write);
    dropFirst(unsynced, count);
  }

  /** Why a sync that is to end now fails; undefined where it does not. */
  failure(random: Random): SyncError | undefined {
    if (this.#isFull) return 'ENOSPC';
    const fails = this.#failsNextSync || (this.#failingPercent > 0 && random.chance(this.#failingPercent, 100));
    this.#failsNextSync = false;
    return fails ? 'EIO' : undefined;
  }

  /** A sync of the oldest `count` writes has failed, and the node goes on as if they had been written. */
  forget(count: number): void {
    if (count === 0) return;
    this.#unsynced.splice(0, count);
    this.#gap ??= 'hidden';
  }

  #writeBehindGap(count: number): void {
    if (count > 0 && this.#gap === 'hidden') this.#gap = 'shown';
  }

  /** Where it lands shows that it is missing where it belongs. */
  #misdirect(): void {
    this.#gap = 'shown';
    this.#misdirectsNext = false;
  }

  /** The machine dies: a drawn prefix of the unsynced writes survives, the last of them perhaps torn. */
  crash(random: Random, how: Crash = 'usual'): void {
    const unsynced = this.#unsynced;
    this.#unsynced = [];
    const isCacheLost = this.#cached.length > 0;
    this.#cached = [];
    if (how === 'lose-unfsynced' || isCacheLost) return;
    const kept = how === 'usual' ? random.below(unsynced.length + 1) : unsynced.length;
    if (this.#gap !== undefined) {
      this.#writeBehindGap(kept);
      return;
    }
    for (let i = 0; i < kept - 1; i++) this.#synced.apply(unsynced[i] as Write);
    const last = kept > 0 ? unsynced[kept - 1] : undefined;
    if (last?.type === 'append') {
      const entries = last.entries.length + (how === 'torn-write' ? 0 : 1);
      this.#synced.apply({ ...last, entries: last.entries.slice(0, random.below(entries)) });
    } else if (last !== undefined && how === 'usual') {
      this.#synced.apply(last);
    }
  }

  /** Whether a reader finds that something which was synced is gone. */
  get isDamaged(): boolean {
    return this.#gap === 'shown';
  }

  /** What a node finds when it starts: all before the first gap. A copy: the disk goes on changing. */
  read(): Durable {
    return this.#synced.read();
  }

  /** The journal ends at the gap, if there is one, and goes on from there. */
  endAtGap(): void {
    this.#gap = undefined;
  }

  // Faults.

  failSyncs(percent: number): void {
    this.#failingPercent = percent;
  }

  fill(): void {
    this.#isFull = true;
  }

  failNextSync(): void {
    this.#failsNextSync = true;
  }

  misdirectNextWrite(): void {
    this.#misdirectsNext = true;
  }

  ignoreSyncs(): void {
    this.#ignoresSyncs = true;
  }

  /** Ends what lasts, and what has not struck yet. What is lost stays lost, and what was only cached is written. */
  restore(): void {
    this.#ignoresSyncs = false;
    const cached = this.#cached;
    this.#cached = [];
    if (this.#gap !== undefined) this.#writeBehindGap(cached.length);
    else for (const write of cached) this.#synced.apply(write);
    this.#failingPercent = 0;
    this.#isFull = false;
    this.#failsNextSync = false;
    this.#misdirectsNext = false;
    this.slowness = 1;
  }
}
