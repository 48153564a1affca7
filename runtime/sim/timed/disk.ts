/**
 * A node's simulated disk: a journal of writes, each with a checksum that also covers its position.
 *
 * Without faults, writes reach memory immediately and become durable, in order, when synced. A crash keeps a random
 * prefix of the unsynced writes. If the last surviving write is an append, only a random prefix of its entries survives
 * (a torn record). Synced writes are never lost or changed.
 *
 * Faults:
 *
 * - `lose-unfsynced`: a crash that loses all unsynced writes.
 * - `torn-write`: a crash during the last write. All earlier writes survive, and the last one only in part.
 * - `eio`, `enospc`: some or all syncs fail until the disk is restored. A node that stops as a result finds what a
 *   crash would have left.
 * - `failed-fsync`: one sync fails, but its writes are marked clean, so the next sync succeeds without them (Rebello et
 *   al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020).
 * - `misdirect`: the next synced write goes to the wrong position and leaves a gap.
 * - `ignored-fsync`: syncs succeed but leave the data in the disk's cache. A crash loses the cache without a trace.
 * - `slow-disk`: syncs take longer.
 *
 * A journal is readable up to its first gap. A gap is detectable only through other data: a later write, or the
 * misdirected one, whose checksum does not match its position. A gap at the very end looks like the end of the journal.
 * No fault changes the data before a gap.
 */
import type { FaultNeeding, FaultOf } from '../../../harness/spec/fault.ts';
import type { Random } from '../../../harness/support/random.ts';
import type { Durable, SyncError } from '../../../node-contract/node.ts';
import { DurableImage, type Write } from '../../host/durable.ts';
import { dropFirst } from './drop-first.ts';

/** The kind of crash: ordinary, during a write, or with the loss of all unsynced writes. */
export type Crash = 'usual' | 'torn-write' | 'lose-unfsynced';

export class Disk {
  /** The durable state up to the first gap. */
  readonly #synced = new DurableImage();
  #unsynced: Write[] = [];
  #gap: 'hidden' | 'shown' | undefined;
  /** Writes that ignored syncs left in the disk's cache. */
  #cached: Write[] = [];

  #failingPercent = 0;
  #isFull = false;
  #failsNextSync = false;
  #misdirectsNext = false;
  #ignoresSyncs = false;
  /** The factor by which syncs are slowed. */
  slowness = 1;
  /** Called for each write that becomes durable. */
  onStored: ((write: Write) => void) | undefined;

  #store(write: Write): void {
    this.#synced.apply(write);
    this.onStored?.(write);
  }

  write(write: Write): void {
    this.#unsynced.push(write);
  }

  /** The number of writes that a crash could lose. */
  get unsyncedWrites(): number {
    return this.#unsynced.length;
  }

  /** Makes the oldest `count` unsynced writes durable. */
  sync(count: number): void {
    const unsynced = this.#unsynced;
    if (this.#misdirectsNext && count > 0) this.#misdirect();
    if (this.#ignoresSyncs) this.#cached.push(...unsynced.slice(0, count));
    else if (this.#gap !== undefined) this.#writeBehindGap(count);
    else for (let i = 0; i < count; i++) this.#store(unsynced[i] as Write);
    dropFirst(unsynced, count);
  }

  /** Decides whether the sync that is completing fails. Returns its error, or undefined on success. */
  failure(random: Random): SyncError | undefined {
    if (this.#isFull) return 'ENOSPC';
    const fails = this.#failsNextSync || (this.#failingPercent > 0 && random.chance(this.#failingPercent, 100));
    this.#failsNextSync = false;
    return fails ? 'EIO' : undefined;
  }

  /** Drops the oldest `count` writes after their sync failed and the node chose to continue. */
  dropFailedWrites(count: number): void {
    if (count === 0) return;
    this.#unsynced.splice(0, count);
    this.#gap ??= 'hidden';
  }

  #writeBehindGap(count: number): void {
    if (count > 0 && this.#gap === 'hidden') this.#gap = 'shown';
  }

  /** The gap is detectable at once, because the stray write is found at the wrong position. */
  #misdirect(): void {
    this.#gap = 'shown';
    this.#misdirectsNext = false;
  }

  /** Simulates a crash: a random prefix of the unsynced writes survives, and the last of them may be torn. */
  crash(random: Random, crashKind: Crash = 'usual'): void {
    const unsynced = this.#unsynced;
    this.#unsynced = [];
    const isCacheLost = this.#cached.length > 0;
    this.#cached = [];
    if (crashKind === 'lose-unfsynced' || isCacheLost) return;
    const kept = crashKind === 'usual' ? random.below(unsynced.length + 1) : unsynced.length;
    if (this.#gap !== undefined) {
      this.#writeBehindGap(kept);
      return;
    }
    for (let i = 0; i < kept - 1; i++) this.#store(unsynced[i] as Write);
    const last = kept > 0 ? unsynced[kept - 1] : undefined;
    if (last?.type === 'append') {
      const entries = random.below(last.entries.length + (crashKind === 'torn-write' ? 0 : 1));
      this.#store(entries === last.entries.length ? last : { ...last, entries: last.entries.slice(0, entries) });
    } else if (last !== undefined && crashKind === 'usual') {
      this.#store(last);
    }
  }

  /** Whether a reader can detect that a synced write is missing. */
  get isDamaged(): boolean {
    return this.#gap === 'shown';
  }

  /** Returns a snapshot of the state before the first gap, which is what a node finds at startup. */
  read(): Durable {
    return this.#synced.read();
  }

  /** Truncates the journal at the gap, if any, so that new writes are readable again. */
  endAtGap(): void {
    this.#gap = undefined;
  }

  inject(fault: FaultOf<FaultNeeding<'disk'>>): void {
    if (fault.f === 'eio') this.#failingPercent = fault.percent;
    else if (fault.f === 'enospc') this.#isFull = true;
    else if (fault.f === 'failed-fsync') this.#failsNextSync = true;
    else if (fault.f === 'slow-disk') this.slowness = fault.factor;
    else if (fault.f === 'misdirect') this.#misdirectsNext = true;
    else this.#ignoresSyncs = true;
  }

  /** Ends all active and pending faults. Cached writes are flushed, but lost writes stay lost. */
  restore(): void {
    this.#ignoresSyncs = false;
    const cached = this.#cached;
    this.#cached = [];
    if (this.#gap !== undefined) this.#writeBehindGap(cached.length);
    else for (const write of cached) this.#store(write);
    this.#failingPercent = 0;
    this.#isFull = false;
    this.#failsNextSync = false;
    this.#misdirectsNext = false;
    this.slowness = 1;
  }
}
