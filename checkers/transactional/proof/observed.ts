/**
 * The input of the order search: each transaction's writes and external reads, in the same columnar form for lists and
 * registers. Only a transaction's last write to a key counts. Version ids equal write ids, and a key's initial version
 * has the id `writes + key`.
 */

import { groupsBy, int32Column, lazyGroups, uint8Column } from '../../columns.ts';
import { getOrInsert } from '../../group-by.ts';
import { COMMITTED, type Transactions } from '../transactions.ts';

export interface Observed {
  readonly isOfLists: boolean;
  /** The number of transactions, including omitted ones. */
  readonly length: number;
  /** 1 for each included transaction. A transaction is omitted if it did not commit and none of its writes was read. */
  readonly happened: Uint8Array;
  readonly keys: number;
  readonly writes: number;
  /** Transaction t has the writes in [writeStart[t], writeStart[t + 1]). */
  readonly writeStart: Int32Array;
  readonly writeKey: Int32Array;
  /** Each write's micro-op. */
  readonly writeOp: Int32Array;
  readonly writer: Int32Array;
  /** Transaction t has the external reads in [readStart[t], readStart[t + 1]), in execution order. */
  readonly readStart: Int32Array;
  readonly readKey: Int32Array;
  readonly readOp: Int32Array;
  readonly reader: Int32Array;
  /** The version that each read observed. */
  readonly readOf: Int32Array;
  /**
   * 1 for each read whose transaction read the key again before writing it, with a result that is ambiguous or outside
   * this subset.
   */
  readonly isReread: Uint8Array;
  /** The reads of version v are readers[readerStart[v]] to readers[readerStart[v + 1] - 1]. */
  readonly readerStart: Int32Array;
  readonly readers: Int32Array;
  /** Known orderings between writes, as a flat list of (earlier, later) pairs. */
  readonly successions: readonly number[];
  /** The length of the prefix of `successions` that holds even if an indeterminate write was read and rolled back. */
  readonly certainSuccessions: number;
  /**
   * The history index of each transaction's invocation. `returned` holds its completion, or NEVER unless it committed.
   */
  readonly invoked: Int32Array;
  readonly returned: Int32Array;
  readonly process: Int32Array;
}

export const NEVER = -1;

/** The source of a read that observed the initial version. */
export const INITIAL = -1;
/** The source of a micro-op that is not an external read or has an unknown result. */
export const NO_SOURCE = -2;

export interface ObservedMicroOps {
  readonly isOfLists: boolean;
  readonly happened: Uint8Array;
  /** 1 for each micro-op that installs a version. */
  readonly installs: Uint8Array;
  /** For each micro-op, the write that it read from, INITIAL, or NOTHING. */
  readonly sources: Int32Array;
  /** The reads whose value has more than one possible writer. */
  readonly ambiguousReads: readonly number[];
  /** As in `Observed`, but with micro-op ids. */
  readonly successions: readonly number[];
  readonly certainSuccessions: number;
}

/** Builds the columns, in linear time. */
export function observedOf(transactions: Transactions, input: ObservedMicroOps): Observed {
  const { length, microOps, keys, invocation, completion, fate, process } = transactions;
  const { transaction, key } = microOps;
  const writeOf = int32Column(microOps.length);
  const written = selectMicroOps(transactions, input.happened, input.installs, 0);
  const read = selectMicroOps(transactions, input.happened, input.sources, NO_SOURCE);
  const { start: writeStart, key: writeKey, op: writeOp, transaction: writer } = written;
  const { start: readStart, key: readKey, op: readOp, transaction: reader } = read;
  const writes = writeOp.length;
  invert(writeOp, writeOf.fill(-1));
  const readOf = versionsRead(read, input.sources, writeOf, writes);
  const isReread = uint8Column(readOp.length);
  for (const m of input.ambiguousReads) {
    const t = transaction[m]!;
    if (!writesAfter(t, key[m]!, m, { writeStart, writeKey, writeOp })) continue;
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++)
      if (readKey[r] === key[m] && readOp[r]! < m) isReread[r] = 1;
  }
  const reads = lazyGroups(writes + keys.length, readOf.length, (r) => readOf[r]!);
  return {
    isOfLists: input.isOfLists,
    length,
    happened: input.happened,
    keys: keys.length,
    writes,
    writeStart,
    writeKey,
    writeOp,
    writer,
    readStart,
    readKey,
    readOp,
    reader,
    readOf,
    isReread,
    get readerStart() {
      return reads().start;
    },
    get readers() {
      return reads().members;
    },
    successions: input.successions.map((m) => writeOf[m]!),
    certainSuccessions: input.certainSuccessions,
    invoked: invocation,
    returned: completion.map((line, t) => (fate[t] === COMMITTED ? line : NEVER)),
    process,
  };
}

type Selection = Readonly<Record<'start' | 'key' | 'op' | 'transaction', Int32Array>>;

/** Selects the micro-ops of included transactions whose entry in `column` is not `excludedValue`. */
function selectMicroOps(
  { length, microOps }: Transactions,
  happened: Uint8Array,
  column: Int32Array | Uint8Array,
  excludedValue: number,
): Selection {
  const start = int32Column(length + 1);
  // The system provides memory only for the part of a column that is written.
  const [key, op, transaction] = [int32Column(column.length), int32Column(column.length), int32Column(column.length)];
  let count = 0;
  for (let t = 0; t < length; t++) {
    const end = happened[t] === 1 ? microOps.start[t + 1]! : 0;
    for (let m = microOps.start[t]!; m < end; m++) {
      if (column[m] === excludedValue) continue;
      key[count] = microOps.key[m]!;
      op[count] = m;
      transaction[count++] = t;
    }
    start[t + 1] = count;
  }
  return { start, key: key.subarray(0, count), op: op.subarray(0, count), transaction: transaction.subarray(0, count) };
}

function invert(column: Int32Array, into: Int32Array): void {
  for (let i = 0; i < column.length; i++) into[column[i]!] = i;
}

function versionsRead({ op, key }: Selection, sources: Int32Array, writeOf: Int32Array, writes: number): Int32Array {
  const readOf = int32Column(op.length);
  for (let r = 0; r < op.length; r++) {
    const from = sources[op[r]!]!;
    readOf[r] = from === INITIAL ? writes + key[r]! : writeOf[from]!;
  }
  return readOf;
}

/** Whether transaction `t` wrote `key` after `microOp`. */
function writesAfter(
  t: number,
  key: number,
  microOp: number,
  { writeStart, writeKey, writeOp }: Pick<Observed, 'writeStart' | 'writeKey' | 'writeOp'>,
): boolean {
  for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
    if (writeKey[w] === key && writeOp[w]! > microOp) return true;
  }
  return false;
}

/** A subset of the transactions, with their ids in the whole history. */
export interface Subhistory {
  readonly observed: Observed;
  readonly originalIds: readonly number[];
}

/**
 * Restricts `observed` to `transactions`, which must be in ascending order, and drops reads from other transactions.
 * Linear in their micro-ops and the known successions, plus a sort by time.
 */
export function partOf(observed: Observed, transactions: readonly number[]): Subhistory {
  const { writeStart, writeKey, writeOp, readStart, readKey, readOp, readOf, writes, writer } = observed;
  const numbers = new Map(transactions.map((t, number) => [t, number]));
  const keys = new Map<number, number>();
  const keyOf = (key: number): number => getOrInsert(keys, key, () => keys.size);
  const [writeColumns, readColumns] = [newColumns(), newColumns()];
  const writeNumbers = new Map<number, number>();
  transactions.forEach((t, number) => {
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      writeNumbers.set(w, writeNumbers.size);
      writeColumns.key.push(keyOf(writeKey[w]!));
      writeColumns.op.push(writeOp[w]!);
      writeColumns.transaction.push(number);
    }
    writeColumns.start.push(writeNumbers.size);
  });
  const sources: number[] = [];
  const isReread: number[] = [];
  transactions.forEach((t, number) => {
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const version = readOf[r]!;
      if (version < writes && !numbers.has(writer[version]!)) {
        if (!writesAfter(t, readKey[r]!, readOp[r]!, observed)) continue;
        const rereadKey = keyOf(readKey[r]!);
        for (let i = readColumns.start.at(-1)!; i < sources.length; i++)
          if (readColumns.key[i] === rereadKey) isReread[i] = 1;
        continue;
      }
      isReread.push(observed.isReread[r]!);
      readColumns.key.push(keyOf(readKey[r]!));
      readColumns.op.push(readOp[r]!);
      readColumns.transaction.push(number);
      sources.push(version);
    }
    readColumns.start.push(sources.length);
  });
  const readOfPart = sources.map((version, r) =>
    version < writes ? writeNumbers.get(version)! : writeNumbers.size + readColumns.key[r]!,
  );
  const successions: number[] = [];
  let certainSuccessions = 0;
  for (let i = 0; i < observed.successions.length; i += 2) {
    const pair = [observed.successions[i]!, observed.successions[i + 1]!].map((w) => writeNumbers.get(w));
    if (pair[0] !== undefined && pair[1] !== undefined) successions.push(pair[0], pair[1]);
    if (i < observed.certainSuccessions) certainSuccessions = successions.length;
  }
  const lines = transactions
    .flatMap((t) => [observed.invoked[t]!, observed.returned[t]!])
    .filter((line) => line !== NEVER)
    .sort((a, b) => a - b);
  const lineOf = new Map(lines.map((line, number) => [line, number]));
  const reads = groupsBy(readOfPart, writeNumbers.size + keys.size);
  return {
    originalIds: transactions,
    observed: {
      isOfLists: observed.isOfLists,
      length: transactions.length,
      happened: new Uint8Array(transactions.length).fill(1),
      keys: keys.size,
      writes: writeNumbers.size,
      writeStart: Int32Array.from(writeColumns.start),
      writeKey: Int32Array.from(writeColumns.key),
      writeOp: Int32Array.from(writeColumns.op),
      writer: Int32Array.from(writeColumns.transaction),
      readStart: Int32Array.from(readColumns.start),
      readKey: Int32Array.from(readColumns.key),
      readOp: Int32Array.from(readColumns.op),
      reader: Int32Array.from(readColumns.transaction),
      readOf: Int32Array.from(readOfPart),
      isReread: Uint8Array.from(isReread),
      readerStart: reads.start,
      readers: reads.members,
      successions,
      certainSuccessions,
      invoked: Int32Array.from(transactions, (t) => lineOf.get(observed.invoked[t]!)!),
      returned: Int32Array.from(transactions, (t) => lineOf.get(observed.returned[t]!) ?? NEVER),
      process: Int32Array.from(transactions, (t) => observed.process[t]!),
    },
  };
}

const newColumns = (): Record<keyof Selection, number[]> => ({ start: [0], key: [], op: [], transaction: [] });
