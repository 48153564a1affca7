/**
 * One shard's table of shared and exclusive locks.
 *
 * Conflicts are resolved by wound-wait (Rosenkrantz, Stearns, and Lewis, System Level Concurrency Control for
 * Distributed Database Systems, ACM TODS 1978): an older transaction aborts a younger one and takes its locks. A
 * prepared transaction cannot be wounded, but it never waits for a lock, so there is no deadlock. Taking and releasing
 * locks is linear in the transaction's keys.
 */

import type { Scalar } from '../../shared/machines/requests.ts';
import { getOrInsert } from '../../shared/maps.ts';
import type { Age } from './messages.ts';

export interface LockOwner {
  readonly age: Age;
  readonly state: 'waiting' | 'executed' | 'prepared';
  /** The keys that the transaction reads but does not write. */
  readonly reads: readonly Scalar[];
  readonly writes: readonly Scalar[];
}

interface Lock<Owner> {
  writer: Owner | undefined;
  readonly readers: Set<Owner>;
}

export class Locks<Owner extends LockOwner> {
  readonly #locks = new Map<Scalar, Lock<Owner>>();
  /** Oldest first. */
  readonly #queue: Owner[] = [];
  readonly #wound: (younger: Owner) => void;

  /** `wound` must abort the younger transaction and release its locks. */
  constructor(wound: (younger: Owner) => void) {
    this.#wound = wound;
  }

  /** Queues a transaction until `grant` returns it. */
  enqueue(owner: Owner): void {
    let index = this.#queue.length;
    while (index > 0 && isOlder(owner, this.#queue[index - 1]!)) index--;
    this.#queue.splice(index, 0, owner);
  }

  /** Grants all its locks to the oldest transaction that can proceed and returns it, or undefined if none can. */
  grant(): Owner | undefined {
    const queue = this.#queue;
    for (const [index, owner] of queue.entries()) {
      // Never overtake a conflicting older waiter. Otherwise readers could starve a writer.
      if (queue.slice(0, index).some((older) => wouldConflict(older, owner))) continue;
      for (const holder of this.#conflictingHolders(owner)) {
        if (holder.state !== 'prepared' && !isOlder(holder, owner)) this.#wound(holder);
      }
      if (this.#conflictingHolders(owner).length > 0) continue;
      queue.splice(index, 1);
      this.acquire(owner);
      return owner;
    }
    return undefined;
  }

  /** Returns the distinct transactions that hold a conflicting lock. */
  #conflictingHolders(owner: Owner): readonly Owner[] {
    const holders = new Set<Owner>();
    for (const key of owner.reads) {
      const writer = this.#locks.get(key)?.writer;
      if (writer !== undefined) holders.add(writer);
    }
    for (const key of owner.writes) {
      const lock = this.#locks.get(key);
      if (lock === undefined) continue;
      if (lock.writer !== undefined) holders.add(lock.writer);
      for (const reader of lock.readers) holders.add(reader);
    }
    holders.delete(owner);
    return [...holders];
  }

  /** Acquires all of a transaction's locks at once. The caller must ensure that none conflict. */
  acquire(owner: Owner): void {
    for (const key of owner.reads) this.#lockOf(key).readers.add(owner);
    for (const key of owner.writes) this.#lockOf(key).writer = owner;
  }

  /** Releases a transaction's locks, or removes it from the queue if it is waiting. */
  release(owner: Owner): void {
    if (owner.state === 'waiting') {
      this.#queue.splice(this.#queue.indexOf(owner), 1);
      return;
    }
    for (const key of owner.reads) {
      const lock = this.#locks.get(key);
      if (lock?.readers.delete(owner)) this.#deleteIfFree(key, lock);
    }
    for (const key of owner.writes) {
      const lock = this.#locks.get(key);
      if (lock === undefined || lock.writer !== owner) continue;
      lock.writer = undefined;
      this.#deleteIfFree(key, lock);
    }
  }

  #lockOf(key: Scalar): Lock<Owner> {
    return getOrInsert(this.#locks, key, () => ({ writer: undefined, readers: new Set() }));
  }

  #deleteIfFree(key: Scalar, { writer, readers }: Lock<Owner>): void {
    if (writer === undefined && readers.size === 0) this.#locks.delete(key);
  }
}

const isOlder = ({ age: a }: LockOwner, { age: b }: LockOwner): boolean =>
  a.clock < b.clock || (a.clock === b.clock && a.id < b.id);

/** Whether either transaction writes a key that the other reads or writes. */
const wouldConflict = (a: LockOwner, b: LockOwner): boolean =>
  a.writes.some((key) => b.writes.includes(key) || b.reads.includes(key)) ||
  b.writes.some((key) => a.reads.includes(key));
