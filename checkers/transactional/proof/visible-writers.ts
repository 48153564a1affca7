/**
 * The writers that a read must have observed, under the models in which visibility follows from reads and process order
 * alone. The algorithms are those of Møldrup and Pavlogiannis, AWDIT: An Optimal Weak Database Isolation Tester, PLDI
 * 2025.
 */
import { int32Column } from '../columns.ts';
import type { VisibilityGuarantee } from './guarantees.ts';
import type { Observed } from './observed.ts';
import { NONE } from './version-orders.ts';

/** Receives a read, and a transaction that wrote the read's key and is visible to the reader. */
export type OnVisible = (read: number, writer: number) => void;

/** Writes grouped by key: those of key k are `writes[start[k]]` to `writes[start[k + 1] - 1]`. */
interface WritesByKey {
  readonly start: Int32Array;
  readonly writes: Int32Array;
}

/** Groups the writes of `transactions` by key, and keeps their order within each key. */
function writesByKey({ keys, writes, writeKey, writeStart }: Observed, transactions: Iterable<number>): WritesByKey {
  const start = int32Column(keys + 1);
  for (let w = 0; w < writes; w++) start[writeKey[w]! + 1]!++;
  for (let key = 0; key < keys; key++) start[key + 1]! += start[key]!;
  const free = start.slice();
  const grouped = int32Column(writes);
  for (const t of transactions) {
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) grouped[free[writeKey[w]!]!++] = w;
  }
  return { start, writes: grouped };
}

/** The last index in [low, high) whose value is at most `limit`, or `low - 1`. The values must be ascending. */
function lastUpTo(values: Int32Array, low: number, high: number, limit: number): number {
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (values[middle]! <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** Going through this many writes costs less than indexing them. */
const shortMax = 8;

/**
 * Reports the writers that are visible because the reader read from them. O(n^1.5 log n) at worst, and linear if
 * transactions have bounded length.
 */
export function directlyVisible(observed: Observed, { inTurn }: VisibilityGuarantee, onVisible: OnVisible): void {
  const { length, keys, writes, writer, writeStart, writeKey, readStart, readKey, readOf } = observed;
  let byKey: WritesByKey | undefined;
  const lastRead = int32Column(keys).fill(NONE);
  const previousRead = int32Column(readKey.length);
  const seenBy = int32Column(length).fill(NONE);
  for (let t = 0; t < length; t++) {
    const first = readStart[t]!;
    const end = readStart[t + 1]!;
    for (let r = first; r < end; r++) {
      previousRead[r] = lastRead[readKey[r]!]!;
      lastRead[readKey[r]!] = r;
    }
    // A writer constrains only the other reads of the transaction, or only the later ones.
    const last = inTurn || end - first === 1 ? end - 1 : end;
    for (let r = first; r < last; r++) {
      const source = readOf[r]! < writes ? writer[readOf[r]!]! : t;
      if (source === t || seenBy[source] === t) continue;
      seenBy[source] = t;
      const from = inTurn ? r + 1 : first;
      // Iterate over the smaller side, so that one transaction that loads all keys does not make this quadratic.
      if (writeStart[source + 1]! - writeStart[source]! <= shortMax + 4 * (end - from)) {
        for (let w = writeStart[source]!; w < writeStart[source + 1]!; w++) {
          for (let read = lastRead[writeKey[w]!]!; read >= from; read = previousRead[read]!) onVisible(read, source);
        }
        continue;
      }
      byKey ??= writesByKey(observed, observed.happened.keys());
      for (let read = from; read < end; read++) {
        const low = byKey.start[readKey[read]!]!;
        const at = lastUpTo(byKey.writes, low, byKey.start[readKey[read]! + 1]!, writeStart[source + 1]! - 1);
        if (at >= low && writer[byKey.writes[at]!] === source) onVisible(read, source);
      }
    }
  }
}

/** Reports, for each read, the last earlier writer of its key in the reader's process. Linear after sorting. */
export function visibleInProcess(observed: Observed, before: Int32Array, onVisible: OnVisible): void {
  const { length, keys, process, writeStart, writeKey, readStart, readKey } = observed;
  const lastWriter = int32Column(keys).fill(NONE);
  const byProcess = Int32Array.from({ length }, (_, t) => t).sort((a, b) => process[a]! - process[b]! || a - b);
  let recorded = NONE;
  for (const t of byProcess) {
    // A transaction of unknown outcome precedes nothing, so writes are recorded only once a successor appears.
    const earlier = before[t]!;
    if (earlier === NONE) continue;
    if (earlier !== recorded) {
      for (let w = writeStart[earlier]!; w < writeStart[earlier + 1]!; w++) lastWriter[writeKey[w]!] = earlier;
      recorded = earlier;
    }
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const other = lastWriter[readKey[r]!]!;
      if (other !== NONE && process[other] === process[t]) onVisible(r, other);
    }
  }
}

/** A partition of the transactions into sequences that are ordered by process order. */
export interface Chains {
  readonly count: number;
  readonly chainOf: Int32Array;
}

/** One chain per process, unless a process continues after a transaction of unknown outcome. */
export function chainsOf({ length, happened }: Observed, before: Int32Array): Chains {
  const chainOf = int32Column(length).fill(NONE);
  const tails: number[] = [];
  for (let t = 0; t < length; t++) {
    if (happened[t] === 0) continue;
    const earlier = before[t]!;
    chainOf[t] = earlier !== NONE && tails[chainOf[earlier]!] === earlier ? chainOf[earlier]! : tails.length;
    tails[chainOf[t]!] = t;
  }
  return { count: tails.length, chainOf };
}

/** Vector clocks are computed for this many chains at a time, which bounds their memory. */
const blockMax = 32;

/**
 * Reports, for each read and each chain, the last writer of the key in the reader's causal past, unless it is already
 * in the causal past of the version that was read. `order` is a topological order of process order and reads-from.
 * O(transactions × chains) time, and linear memory.
 */
export function causallyVisible(
  observed: Observed,
  before: Int32Array,
  { count, chainOf }: Chains,
  order: Int32Array,
  onVisible: OnVisible,
): void {
  const { length, keys, writes, writer, readStart, readKey, readOf } = observed;
  // Ranks start at 1, so that 0 in a clock means that no transaction of the chain is in the past.
  const rank = int32Column(length);
  order.forEach((t, place) => {
    rank[t] = place + 1;
  });
  const byKey = writesByKey(
    observed,
    order.toSorted((a, b) => chainOf[a]! - chainOf[b]! || a - b),
  );
  const ranks = byKey.writes.map((w) => rank[writer[w]!]!);
  const chains = byKey.writes.map((w) => chainOf[writer[w]!]!);
  const runEnd = int32Column(writes);
  for (let key = 0; key < keys; key++) {
    for (let end = byKey.start[key + 1]!, i = end - 1; i >= byKey.start[key]!; i--) {
      runEnd[i] = i + 1 < end && chains[i + 1] === chains[i] ? runEnd[i + 1]! : i + 1;
    }
  }
  const sourceRanks = readOf.map((version) => (version < writes ? rank[writer[version]!]! : 0));
  const width = Math.min(count, blockMax);
  // Row 0 stays empty: it is the past of the initial state.
  const clocks = int32Column((order.length + 1) * width);
  const firstRun = byKey.start.slice(0, keys);
  for (let base = 0; base < count; base += width) {
    for (let place = 0; place < order.length; place++) {
      const t = order[place]!;
      const row = (place + 1) * width;
      const previous = before[t] === NONE ? 0 : rank[before[t]!]! * width;
      for (let c = 0; c < width; c++) clocks[row + c] = clocks[previous + c]!;
      for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
        const source = sourceRanks[r]! * width;
        for (let c = 0; c < width; c++) clocks[row + c] = Math.max(clocks[row + c]!, clocks[source + c]!);
      }
      for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
        const source = sourceRanks[r]! * width;
        const end = byKey.start[readKey[r]! + 1]!;
        for (let run = firstRun[readKey[r]!]!; run < end && chains[run]! < base + width; run = runEnd[run]!) {
          const c = chains[run]! - base;
          if (clocks[row + c]! <= clocks[source + c]!) continue;
          const last = lastUpTo(ranks, run, runEnd[run]!, clocks[row + c]!);
          if (last >= run && ranks[last]! > clocks[source + c]!) onVisible(r, order[ranks[last]! - 1]!);
        }
      }
      if (chainOf[t]! >= base && chainOf[t]! < base + width) clocks[row + chainOf[t]! - base] = place + 1;
    }
    for (let key = 0; key < keys; key++) {
      while (firstRun[key]! < byKey.start[key + 1]! && chains[firstRun[key]!]! < base + width) {
        firstRun[key] = runEnd[firstRun[key]!]!;
      }
    }
  }
}
