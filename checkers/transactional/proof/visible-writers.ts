/**
 * The writers that a read must have observed, under the models in which visibility follows from reads and process order
 * alone. The algorithms are those of Møldrup and Pavlogiannis, AWDIT: An Optimal Weak Database Isolation Tester, PLDI
 * 2025.
 */
import { lastUpTo } from '../../binary-search.ts';
import { Groups, int32Column } from '../../columns.ts';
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
function writesByKey({ keys, writes, writeKey, writeStart }: Observed, transactions: Int32Array): WritesByKey {
  const start = int32Column(keys + 1);
  for (let w = 0; w < writes; w++) start[writeKey[w]! + 1]!++;
  for (let key = 0; key < keys; key++) start[key + 1]! += start[key]!;
  const nextSlot = start.slice();
  const grouped = int32Column(writes);
  for (let i = 0; i < transactions.length; i++) {
    const t = transactions[i]!;
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) grouped[nextSlot[writeKey[w]!]!++] = w;
  }
  return { start, writes: grouped };
}

const bitOf = (key: number): number => 1 << (key & 31);

/** Returns each transaction's written keys as a 32-bit set. Keys share bits, so it can only rule out a common key. */
function keyMasksOf({ length, writes, writer, writeKey }: Observed): Int32Array {
  const masks = int32Column(length);
  for (let w = 0; w < writes; w++) masks[writer[w]!]! |= bitOf(writeKey[w]!);
  return masks;
}

/** Going through this many writes costs less than indexing them. */
const scanWritesMax = 8;

/**
 * Reports the writers that are visible because the reader read from them. O(n^1.5 log n) at worst, and linear if
 * transactions have bounded length.
 */
export function directlyVisible(
  observed: Observed,
  { isIncremental }: VisibilityGuarantee,
  onVisible: OnVisible,
): void {
  const { length, keys, writes, writer, writeStart, writeKey, readStart, readKey, readOf } = observed;
  let byKey: WritesByKey | undefined;
  const keysWritten = keyMasksOf(observed);
  const lastRead = int32Column(keys).fill(NONE);
  const previousRead = int32Column(readKey.length);
  const seenBy = int32Column(length).fill(NONE);
  for (let t = 0; t < length; t++) {
    const first = readStart[t]!;
    const end = readStart[t + 1]!;
    let keysRead = 0;
    let keysReread = 0;
    for (let r = first; r < end; r++) {
      keysReread |= keysRead & bitOf(readKey[r]!);
      keysRead |= bitOf(readKey[r]!);
      previousRead[r] = lastRead[readKey[r]!]!;
      lastRead[readKey[r]!] = r;
    }
    // A writer constrains only the other reads of the transaction, or only the later ones.
    const last = isIncremental || end - first === 1 ? end - 1 : end;
    for (let r = first; r < last; r++) {
      const source = readOf[r]! < writes ? writer[readOf[r]!]! : t;
      const otherKeys = keysReread | (keysRead & ~bitOf(readKey[r]!));
      if (source === t || (keysWritten[source]! & otherKeys) === 0 || seenBy[source] === t) continue;
      seenBy[source] = t;
      const from = isIncremental ? r + 1 : first;
      // Iterate over the smaller side, so that one transaction that loads all keys does not make this quadratic.
      if (writeStart[source + 1]! - writeStart[source]! <= scanWritesMax + 4 * (end - from)) {
        for (let w = writeStart[source]!; w < writeStart[source + 1]!; w++) {
          for (let read = lastRead[writeKey[w]!]!; read >= from; read = previousRead[read]!) onVisible(read, source);
        }
        continue;
      }
      byKey ??= writesByKey(
        observed,
        int32Column(length).map((_, t) => t),
      );
      for (let read = from; read < end; read++) {
        const low = byKey.start[readKey[read]!]!;
        const index = lastUpTo(byKey.writes, writeStart[source + 1]! - 1, low, byKey.start[readKey[read]! + 1]!);
        if (index >= low && writer[byKey.writes[index]!] === source) onVisible(read, source);
      }
    }
  }
}

/** Reports, for each read, the last earlier writer of its key in the reader's process. Linear. */
export function visibleInProcess(observed: Observed, before: Int32Array, onVisible: OnVisible): void {
  const { length, keys, writeStart, writeKey, readStart, readKey } = observed;
  const lastWriter = int32Column(keys).fill(NONE);
  const session = sessionsOf(before);
  const byProcess = new Groups(length, length, (t) => session[t]!).members;
  let recorded = NONE;
  for (let i = 0; i < length; i++) {
    const t = byProcess[i]!;
    // A transaction of unknown outcome precedes nothing, so writes are recorded only once a successor appears.
    const earlier = before[t]!;
    if (earlier === NONE) continue;
    if (earlier !== recorded) {
      for (let w = writeStart[earlier]!; w < writeStart[earlier + 1]!; w++) lastWriter[writeKey[w]!] = earlier;
      recorded = earlier;
    }
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const other = lastWriter[readKey[r]!]!;
      if (other !== NONE && session[other] === session[t]) onVisible(r, other);
    }
  }
}

/** Identifies each transaction's process by the first transaction that precedes it there. */
function sessionsOf(before: Int32Array): Int32Array {
  const session = int32Column(before.length);
  for (let t = 0; t < before.length; t++) session[t] = before[t] === NONE ? t : session[before[t]!]!;
  return session;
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
  const { length, keys, readStart, readKey, readOf, writes, writer } = observed;
  // Ranks start at 1, so that 0 in a clock means that no transaction of the chain is in the past.
  const rank = int32Column(length);
  order.forEach((t, position) => {
    rank[t] = position + 1;
  });
  const byKey = writesByKey(observed, new Groups(count, length, (t) => chainOf[t]!).members);
  const width = Math.min(count, blockMax);
  /**
   * For each transaction, the rank of the last transaction in its causal past on each chain of the current block. There
   * is one row per rank. Row 0 stays empty: it is the past of the initial state.
   */
  const rows = int32Column((order.length + 1) * width);
  const runs = runsOf(observed, byKey, rank, chainOf);
  for (let base = 0; base < count; base += width) {
    for (let position = 0; position < order.length; position++) visit(position, base);
    for (let key = 0; key < keys; key++) {
      while (runs.first[key]! < runs.end[key]! && runs.chain[runs.first[key]!]! < base + width) runs.first[key]!++;
    }
  }

  /** Computes the clock of the transaction at `position` in the order, and reports the writers that its reads must see. */
  function visit(position: number, base: number): void {
    const { first, end, chain, start, reached, ranks } = runs;
    const t = order[position]!;
    const row = (position + 1) * width;
    const previous = before[t] === NONE ? 0 : rank[before[t]!]! * width;
    for (let c = 0; c < width; c++) rows[row + c] = rows[previous + c]!;
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const source = sourceRow(r);
      for (let c = 0; c < width; c++) rows[row + c] = Math.max(rows[row + c]!, rows[source + c]!);
    }
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const source = sourceRow(r);
      const key = readKey[r]!;
      for (let run = first[key]!; run < end[key]! && chain[run]! < base + width; run++) {
        const c = chain[run]! - base;
        let high = reached[run]!;
        while (high < start[run + 1]! && ranks[high]! <= position) high++;
        reached[run] = high;
        // Usually even the chain's latest write so far precedes the version that was read.
        if (high === start[run] || ranks[high - 1]! <= rows[source + c]!) continue;
        const last = lastUpTo(ranks, rows[row + c]!, start[run]!, high);
        if (last >= start[run]! && ranks[last]! > rows[source + c]!) onVisible(r, order[ranks[last]! - 1]!);
      }
    }
    const ownChain = chainOf[t]! - base;
    if (ownChain >= 0 && ownChain < width) rows[row + ownChain] = position + 1;
  }

  function sourceRow(read: number): number {
    return readOf[read]! < writes ? rank[writer[readOf[read]!]!]! * width : 0;
  }
}

/** A run consists of the writes of one chain to one key. The runs of a key are consecutive, in the order of chains. */
interface Runs {
  /** Each key's first run in the current block of chains or a later one, and the end of its runs. */
  readonly first: Int32Array;
  readonly end: Int32Array;
  readonly chain: Int32Array;
  /** Run i has the writers ranks[start[i]] to ranks[start[i + 1] - 1]. Those before `reached[i]` have been visited. */
  readonly start: Int32Array;
  readonly reached: Int32Array;
  readonly ranks: Int32Array;
}

function runsOf({ keys, writes, writer }: Observed, byKey: WritesByKey, rank: Int32Array, chainOf: Int32Array): Runs {
  const [first, end] = [int32Column(keys), int32Column(keys)];
  const [chain, start, ranks] = [int32Column(writes), int32Column(writes + 1), int32Column(writes)];
  let runs = 0;
  for (let key = 0; key < keys; key++) {
    first[key] = runs;
    for (let i = byKey.start[key]!; i < byKey.start[key + 1]!; i++) {
      const t = writer[byKey.writes[i]!]!;
      ranks[i] = rank[t]!;
      if (runs === first[key] || chain[runs - 1] !== chainOf[t]) chain[runs++] = chainOf[t]!;
      start[runs] = i + 1;
    }
    end[key] = runs;
  }
  return { first, end, chain, start, reached: start.slice(0, runs), ranks };
}
