/**
 * Consistent hashing (DeCandia et al. 2007, §4.2 and §4.3). Each node has several positions on a ring, and a key
 * belongs to the nodes that follow its position.
 */

/** Hashes a key or virtual node to a 32-bit ring position. Even similar strings are spread evenly. */
export function positionOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

export class Ring {
  /** The inclusive upper bounds of the key ranges, in ascending order. */
  readonly #ends: readonly number[];
  /** Each range's preference list: all distinct nodes, in ring order. */
  readonly preferences: readonly (readonly string[])[];

  constructor(nodeIds: readonly string[], virtualNodes: number) {
    const tokens = nodeIds
      .flatMap((node) =>
        Array.from({ length: virtualNodes }, (_, i) => ({ node, position: positionOf(`${node} ${i}`) })),
      )
      .sort((a, b) => a.position - b.position);
    this.#ends = tokens.map(({ position }) => position);
    this.preferences = tokens.map((_, range) => [
      ...new Set([...tokens.slice(range), ...tokens.slice(0, range)].map(({ node }) => node)),
    ]);
  }

  rangeAt(position: number): number {
    const ends = this.#ends;
    let low = 0;
    let high = ends.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (ends[middle]! < position) low = middle + 1;
      else high = middle;
    }
    return low === ends.length ? 0 : low;
  }
}
