/** Derives each key's version order from a total order of transactions. */
import { int32Column } from '../../columns.ts';
import type { Observed } from './observed.ts';

export const NONE = -1;

export interface VersionOrders {
  /** For each write, the number of earlier writes to its key. */
  readonly rank: Int32Array;
  /** For each write, the previous write to its key, or NONE. */
  readonly previous: Int32Array;
  /** For each version, the next write to its key, or NONE. */
  readonly next: Int32Array;
  /** The reads that did not observe the latest preceding version, in transaction order. Empty for a serial order. */
  readonly stale: readonly number[];
}

/** Derives the version orders, in linear time. */
export function versionOrdersIn(order: Int32Array, observed: Observed): VersionOrders {
  const { length, keys, writes, writeStart, writeKey, readStart, readKey, readOf } = observed;
  const rank = int32Column(writes);
  const previous = int32Column(writes).fill(NONE);
  const next = int32Column(writes + keys).fill(NONE);
  const latest = int32Column(keys);
  for (let k = 0; k < keys; k++) latest[k] = writes + k;
  const stale: number[] = [];
  for (const t of order) {
    if (t >= length) continue;
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) if (latest[readKey[r]!] !== readOf[r]) stale.push(r);
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const before = latest[writeKey[w]!]!;
      next[before] = w;
      if (before < writes) {
        previous[w] = before;
        rank[w] = rank[before]! + 1;
      } else rank[w] = 0;
      latest[writeKey[w]!] = w;
    }
  }
  return { rank, previous, next, stale };
}
