/**
 * Infers the dependencies between list-append transactions from the version orders (Alvaro and Kingsbury 2020, section
 * 4.2). An edge's reason is a micro-op: the later append for ww and rw, and the read for wr and for rw into a junction.
 *
 * An append that was never read follows its key's longest read, provided that its transaction took effect. For an
 * indeterminate transaction, only reads of its other writes show this, and those may be dirty reads.
 */

import { Groups } from '../../columns.ts';
import { BY_COMMITTED_READS, GraphBuilder, linkReadsToWrites, RW, WR, WW } from '../graph.ts';
import { ABORTED, APPEND, COMMITTED, READ, type Transactions } from '../transactions.ts';
import { type AppendIndex, NO_WRITER } from './append-index.ts';
import { UNPLACED, unplacedByKey, type VersionOrders } from './version-orders.ts';

/**
 * Builds the graph of data dependencies, in time linear in the micro-ops. Keys with a duplicate append get no edges.
 */
export function dependenciesOf(
  transactions: Transactions,
  appends: AppendIndex,
  { start, writer, position, deviates, repeats }: VersionOrders,
): GraphBuilder {
  const { microOps, keys, fate, length } = transactions;
  const { kind, key, value, size, transaction } = microOps;
  const builder = new GraphBuilder(length);
  const mayHaveHappened = (m: number): boolean => m !== NO_WRITER && fate[transaction[m]!] !== ABORTED;

  // Each key has one state per version plus the empty state, which for key k has the id start[k] + k.
  const stateRead = (m: number): number => {
    if (kind[m] !== READ || size[m]! < 0 || appends.ambiguous.has(key[m]!)) return UNPLACED;
    if (deviates?.[m] !== 1 && repeats[key[m]!] === 0) return start[key[m]!]! + key[m]! + size[m]!;
    const last = appends.find(key[m]!, value[m]!);
    return last === NO_WRITER || position[last] === UNPLACED ? UNPLACED : position[last]! + key[m]! + 1;
  };
  const { start: readerStart, members: readers } = new Groups(
    start[keys.length]! + keys.length,
    microOps.length,
    stateRead,
  );

  for (let m = 0; m < microOps.length; m++) {
    if (kind[m] !== READ || size[m]! <= 0 || appends.ambiguous.has(key[m]!)) continue;
    const last = appends.find(key[m]!, value[m]!);
    if (mayHaveHappened(last)) builder.add(transaction[last]!, transaction[m]!, WR, m);
  }

  const unplaced = unplacedByKey(transactions, position, (m) => kind[m] === APPEND && mayHaveHappened(m));
  for (let k = 0; k < keys.length; k++) {
    if (appends.ambiguous.has(k)) continue;
    for (let index = start[k]!; index < start[k + 1]!; index++) {
      const m = writer[index]!;
      if (!mayHaveHappened(m)) continue;
      const before = index === start[k] ? NO_WRITER : writer[index - 1]!;
      if (mayHaveHappened(before)) builder.add(transaction[before]!, transaction[m]!, WW, m);
      for (let i = readerStart[index + k]!; i < readerStart[index + k + 1]!; i++) {
        builder.add(transaction[readers[i]!]!, transaction[m]!, RW, m);
      }
    }
    const later = unplaced.get(k);
    if (later === undefined) continue;
    const before = start[k] === start[k + 1] ? NO_WRITER : writer[start[k + 1]! - 1]!;
    if (mayHaveHappened(before)) {
      for (const m of later) {
        const isCommitted = fate[transaction[m]!] === COMMITTED;
        builder.add(transaction[before]!, transaction[m]!, isCommitted ? WW : WW | BY_COMMITTED_READS, m);
      }
    }
    const lastState = start[k + 1]! + k;
    const lastReaders = readers.subarray(readerStart[lastState]!, readerStart[lastState + 1]!);
    linkReadsToWrites(builder, transaction, lastReaders, later, RW, 'write');
  }
  return builder;
}
