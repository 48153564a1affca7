/**
 * Interns long integer vectors that change a few elements at a time, so that equal vectors get the same id.
 *
 * Uses tree compression (Blom, Lisser, van de Pol, and Weber 2009; Laarman, van de Pol, and Weber 2011): each vector is
 * a binary tree whose inner nodes are pairs shared between all vectors. Ids are exact, not hashes. Computing an id
 * costs O(log length) for each element that changed since the previous id.
 */
import { grownTo } from '../../history/typed-arrays.ts';
export class Configurations {
  private readonly leafCount: number;
  /** The current vector's tree in heap layout: the root is at index 1, and the leaves start at index `leafCount`. */
  private readonly tree: Int32Array;
  /** The inner nodes that need recomputing, by level, lowest level first. */
  private readonly stale: number[][] = [];
  private readonly isStale: Uint8Array;

  // The interned pairs by id, and an open-addressing hash table that indexes them.
  private left = new Int32Array(1 << 10);
  private right = new Int32Array(1 << 10);
  private table = new Int32Array(1 << 11).fill(-1);
  private pairCount = 0;

  constructor(vector: Int32Array) {
    let leafCount = 2;
    while (leafCount < vector.length) leafCount *= 2;
    this.leafCount = leafCount;
    this.tree = new Int32Array(2 * leafCount).fill(-1);
    this.tree.set(vector, leafCount);
    this.isStale = new Uint8Array(leafCount);
    for (let size = leafCount / 2; size >= 1; size /= 2) this.stale.push([]);
    for (let node = leafCount / 2; node < leafCount; node++) this.invalidate(node, 0);
  }

  /** The number of interned pairs, which is greater than every id returned so far. */
  get size(): number {
    return this.pairCount;
  }

  /** Sets one element of the current vector. */
  set(index: number, value: number): void {
    const node = this.leafCount + index;
    if (this.tree[node] === value) return;
    this.tree[node] = value;
    this.invalidate(node >>> 1, 0);
  }

  /** Returns the id of the current vector. */
  currentId(): number {
    const { tree, stale, isStale } = this;
    for (let level = 0; level < stale.length; level++) {
      for (const node of stale[level]!) {
        isStale[node] = 0;
        const pair = this.pair(tree[2 * node]!, tree[2 * node + 1]!);
        if (tree[node] === pair) continue;
        tree[node] = pair;
        if (node > 1) this.invalidate(node >>> 1, level + 1);
      }
      stale[level]!.length = 0;
    }
    return tree[1]!;
  }

  private invalidate(node: number, level: number): void {
    if (this.isStale[node] === 1) return;
    this.isStale[node] = 1;
    this.stale[level]!.push(node);
  }

  private pair(left: number, right: number): number {
    const { table } = this;
    const mask = table.length - 1;
    let slot = hash(left, right) & mask;
    for (let found = table[slot]!; found >= 0; found = table[slot]!) {
      if (this.left[found] === left && this.right[found] === right) return found;
      slot = (slot + 1) & mask;
    }
    const number = this.pairCount++;
    if (number === this.left.length) this.grow();
    this.left[number] = left;
    this.right[number] = right;
    this.table[this.freeSlot(left, right)] = number;
    return number;
  }

  private freeSlot(left: number, right: number): number {
    const mask = this.table.length - 1;
    let slot = hash(left, right) & mask;
    while (this.table[slot]! >= 0) slot = (slot + 1) & mask;
    return slot;
  }

  private grow(): void {
    const { left, right } = this;
    const capacity = left.length * 2;
    this.left = grownTo(left, capacity);
    this.right = grownTo(right, capacity);
    this.table = new Int32Array(capacity * 2).fill(-1);
    for (let pair = 0; pair < left.length; pair++) this.table[this.freeSlot(left[pair]!, right[pair]!)] = pair;
  }
}

function hash(left: number, right: number): number {
  let mixed = Math.imul(left, 0x9e3779b1) ^ Math.imul(right + 0x7f4a7c15, 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35);
  return mixed ^ (mixed >>> 13);
}
