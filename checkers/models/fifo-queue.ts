/** FIFO queue: elements are dequeued in the order in which they were enqueued. */
import { ILLEGAL } from './automaton.ts';
import { type CollectionNames, type CollectionStates, collectionModel } from './collection.ts';
import { IntList } from './int-list.ts';
import type { Model } from './model.ts';
import { ABSENT, PairTable } from './pair-table.ts';
import { decideQueue } from './polynomial/queue.ts';

export const fifoQueueNames: CollectionNames = {
  model: 'fifo-queue',
  collection: 'queue',
  put: 'enqueue',
  putPastTense: 'enqueued',
  take: 'dequeue',
  takePastTense: 'dequeued',
};

/** Creates a FIFO queue model with `enqueue` and `dequeue`. A dequeue from an empty queue returns nil or `empty`. */
export function fifoQueue(): Model {
  const summary = 'A queue whose elements are dequeued in first-in, first-out order.';
  return collectionModel({
    names: fifoQueueNames,
    summary,
    ordered: true,
    states: () => new QueueStates(),
    decide: decideQueue,
  });
}

const empty = 0;
const root = 0;

/** The base of the rolling hash. It is odd, and therefore invertible modulo 2^32. */
const hashBase = 0x9e3779b1;

/**
 * Interned queue states. A queue is the last `length` elements of a path in a trie of all enqueue sequences, so queues
 * share structure. A step takes logarithmic time and constant memory, unless two paths end in the same elements. A hash
 * detects that case, and confirming it can take time linear in the queue's length.
 */
class QueueStates implements CollectionStates {
  // The trie: each node's parent, element, depth, and jump pointer towards the root (Myers 1983).
  private readonly parents = new IntList();
  private readonly elementAt = new IntList();
  private readonly depths = new IntList();
  private readonly shortcuts = new IntList();
  private readonly children = new PairTable();

  // The queues: each one's last node, length, and hash, and the next queue with the same length and hash, plus 1.
  private readonly lastNodes = new IntList();
  private readonly lengths = new IntList();
  private readonly hashes = new IntList();
  private readonly nextInBucket = new IntList();
  private readonly byPath = new PairTable();
  private readonly byHash = new PairTable();
  private readonly powers = new IntList();

  // Memoized steps. For a dequeue, these hold the resulting state plus 1 and the removed element.
  private readonly enqueued = new PairTable();
  private readonly dequeued = new IntList();
  private readonly heads = new IntList();

  constructor() {
    this.addNode(-1, -1, 0, root);
    this.addQueue(root, 0, 0);
    this.powers.push(1);
  }

  put(state: number, element: number): number {
    const known = this.enqueued.get(state, element);
    if (known !== ABSENT) return known;
    const hash = (Math.imul(this.hashes.at(state), hashBase) + element + 1) | 0;
    const next = this.intern(this.child(this.lastNodes.at(state), element), this.lengths.at(state) + 1, hash);
    this.enqueued.set(state, element, next);
    return next;
  }

  take(state: number, element: number): number {
    const rest = this.takeAny(state);
    return rest !== ILLEGAL && this.heads.at(state) === element ? rest : ILLEGAL;
  }

  /** Removes the head. */
  takeAny(state: number): number {
    if (state === empty) return ILLEGAL;
    const known = this.dequeued.at(state) - 1;
    if (known >= 0) return known;
    const length = this.lengths.at(state) - 1;
    const last = this.lastNodes.at(state);
    const head = this.elementAt.at(this.ancestor(last, length));
    const hash = (this.hashes.at(state) - Math.imul(head + 1, this.power(length))) | 0;
    const rest = length === 0 ? empty : this.intern(last, length, hash);
    this.heads.set(state, head);
    this.dequeued.set(state, rest + 1);
    return rest;
  }

  elements(state: number, limit: number): { listed: number[]; count: number } {
    const count = this.lengths.at(state);
    const skipped = Math.max(0, count - limit);
    const listed: number[] = [];
    let node = this.ancestor(this.lastNodes.at(state), skipped);
    for (; listed.length < count - skipped; node = this.parents.at(node)) listed.push(this.elementAt.at(node));
    return { listed: listed.reverse(), count };
  }

  private intern(last: number, length: number, hash: number): number {
    const cached = this.byPath.get(last, length);
    if (cached !== ABSENT) return cached;
    const key = (hash ^ Math.imul(length, 0x85ebca6b)) | 0;
    const first = this.byHash.get(key, length);
    let queue = first;
    while (queue >= 0 && !this.haveSameSuffix(this.lastNodes.at(queue), last, length))
      queue = this.nextInBucket.at(queue) - 1;
    if (queue < 0) {
      queue = this.addQueue(last, length, hash);
      this.nextInBucket.set(queue, first === ABSENT ? 0 : first + 1);
      this.byHash.set(key, length, queue);
    }
    this.byPath.set(last, length, queue);
    return queue;
  }

  /** Whether the paths to the two nodes end in the same `length` elements. */
  private haveSameSuffix(one: number, other: number, length: number): boolean {
    for (let remaining = length; remaining > 0 && one !== other; remaining--) {
      if (this.elementAt.at(one) !== this.elementAt.at(other)) return false;
      one = this.parents.at(one);
      other = this.parents.at(other);
      // Stop early if the remainders are known to be the same queue, as is usual for long runs of equal elements.
      const known = this.byPath.get(one, remaining - 1);
      if (known !== ABSENT && known === this.byPath.get(other, remaining - 1)) return true;
    }
    return true;
  }

  private child(node: number, element: number): number {
    const known = this.children.get(node, element);
    if (known !== ABSENT) return known;
    const shortcut = this.shortcuts.at(node);
    const farther = this.shortcuts.at(shortcut);
    const hasEqualJumps =
      this.depths.at(node) - this.depths.at(shortcut) === this.depths.at(shortcut) - this.depths.at(farther);
    const child = this.addNode(node, element, this.depths.at(node) + 1, hasEqualJumps ? farther : node);
    this.children.set(node, element, child);
    return child;
  }

  /** Returns the node that is `steps` levels closer to the root. */
  private ancestor(node: number, steps: number): number {
    const depth = this.depths.at(node) - steps;
    while (this.depths.at(node) > depth) {
      const shortcut = this.shortcuts.at(node);
      node = this.depths.at(shortcut) >= depth ? shortcut : this.parents.at(node);
    }
    return node;
  }

  /** Returns `hashBase` raised to this power, modulo 2^32. */
  private power(exponent: number): number {
    while (this.powers.length <= exponent)
      this.powers.push(Math.imul(this.powers.at(this.powers.length - 1), hashBase));
    return this.powers.at(exponent);
  }

  private addNode(parent: number, element: number, depth: number, shortcut: number): number {
    this.parents.push(parent);
    this.elementAt.push(element);
    this.depths.push(depth);
    return this.shortcuts.push(shortcut);
  }

  private addQueue(last: number, length: number, hash: number): number {
    this.lastNodes.push(last);
    this.lengths.push(length);
    return this.hashes.push(hash);
  }
}
