/**
 * The Merkle tree of a key range (DeCandia et al. 2007, §4.7). Leaves hash the stored objects, and inner nodes hash
 * their children. Replicas with equal roots have the same data; otherwise they descend to where the hashes differ. Tree
 * nodes are numbered in level order, with the root at 0.
 */
import { mixDigest } from '../../shared/replicated-log/state-digest.ts';

const fanOut = 16;
const leafCount = fanOut * fanOut;
const firstLeaf = 1 + fanOut;

export const isLeaf = (at: number): boolean => at >= firstLeaf;

/** Returns the leaf that covers a ring position. */
export const leafOf = (position: number): number => firstLeaf + (position & (leafCount - 1));

export const childrenOf = (at: number): readonly number[] =>
  Array.from({ length: fanOut }, (_, i) => fanOut * at + 1 + i);

export class MerkleTree {
  readonly #hashes = new Int32Array(firstLeaf + leafCount);

  hashAt(at: number): number {
    return this.#hashes[at]!;
  }

  /** Replaces the digest of the object at `position`. A digest of 0 means that there is no object. */
  replace(position: number, before: number, after: number): void {
    let at = leafOf(position);
    const hashes = this.#hashes;
    // XOR makes a leaf's hash independent of the order of its keys.
    hashes[at]! ^= before ^ after;
    while (at > 0) {
      at = Math.floor((at - 1) / fanOut);
      hashes[at] = 0;
      for (let child = fanOut * at + 1; child <= fanOut * (at + 1); child++) {
        hashes[at] = mixDigest(hashes[at]!, hashes[child]!);
      }
    }
  }
}
