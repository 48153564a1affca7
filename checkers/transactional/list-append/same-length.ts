/**
 * Breaks the tie between two incompatible reads of equal length when choosing a key's version order. Neither is
 * correct, because the history is already invalid, but the choice affects the inferred dependencies. To keep verdicts
 * comparable, this picks the same read as Elle: the last in Clojure's set iteration order, which compares hashes five
 * bits at a time, lowest bits first.
 */
import type { Value } from '../../../history/value.ts';

/** Whether Elle prefers `list` to `other`. Returns false unless all elements are non-negative 32-bit integers. */
export function ellePrefers(list: readonly Value[], other: readonly Value[]): boolean {
  const [hash, otherHash] = [hashOf(list), hashOf(other)];
  if (hash === undefined || otherHash === undefined) return false;
  for (let shift = 0; shift < 32; shift += 5) {
    const difference = ((hash >>> shift) & 31) - ((otherHash >>> shift) & 31);
    if (difference !== 0) return difference > 0;
  }
  return false;
}

/** Clojure's vector hash: Java's list hash of the element hashes, mixed with the length by Murmur3 (Appleby 2011). */
function hashOf(list: readonly Value[]): number | undefined {
  let hash = 1;
  for (const element of list) {
    if (typeof element !== 'number' || (element | 0) !== element || element < 0) return undefined;
    const elementHash = element === 0 ? 0 : murmurFinalize(murmurMix(murmurMix(0, element), 0), 8);
    hash = (Math.imul(31, hash) + elementHash) | 0;
  }
  return murmurFinalize(murmurMix(0, hash), list.length);
}

function murmurMix(hash: number, word: number): number {
  const scrambled = Math.imul(rotateLeft(Math.imul(word, 0xcc9e2d51), 15), 0x1b873593);
  return (Math.imul(rotateLeft(hash ^ scrambled, 13), 5) + 0xe6546b64) | 0;
}

function murmurFinalize(hash: number, length: number): number {
  hash ^= length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) | 0;
}

const rotateLeft = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));
