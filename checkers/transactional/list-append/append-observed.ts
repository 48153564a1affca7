/** Converts a list-append history to the input of the order search. */

import { int32Column, uint8Column } from '../../columns.ts';
import { INITIAL, NO_SOURCE, type Observed, observedOf } from '../proof/observed.ts';
import { ABORTED, APPEND, COMMITTED, READ, type Transactions } from '../transactions.ts';
import { type AppendIndex, NO_WRITER } from './append-index.ts';
import { UNPLACED, unplacedByKey, type VersionOrders } from './version-orders.ts';

/**
 * Attributes each read to the transaction that appended its last element. The writers of earlier elements are also
 * known, but the reader need not see their other effects. Omits keys with duplicate appends, and indeterminate
 * transactions whose appends were never read. Linear.
 */
export function observedAppends(transactions: Transactions, appends: AppendIndex, orders: VersionOrders): Observed {
  const { length, microOps, fate, keys } = transactions;
  const { kind, key, value, size, transaction } = microOps;
  const { position, start, writer } = orders;
  const happened = uint8Column(length);
  for (let t = 0; t < length; t++) if (fate[t] === COMMITTED) happened[t] = 1;
  for (let m = 0; m < microOps.length; m++) {
    if (
      position[m] !== UNPLACED &&
      kind[m] === APPEND &&
      fate[transaction[m]!] !== ABORTED &&
      !appends.ambiguous.has(key[m]!)
    ) {
      happened[transaction[m]!] = 1;
    }
  }
  // A transaction installs only its last append to each key.
  const installs = uint8Column(microOps.length);
  const lastOf = int32Column(keys.length).fill(NO_WRITER);
  const installed = int32Column(microOps.length);
  for (let t = 0; t < length; t++) {
    if (happened[t] === 0) continue;
    const [first, end] = [microOps.start[t]!, microOps.start[t + 1]!];
    for (let m = first; m < end; m++) if (kind[m] === APPEND) lastOf[key[m]!] = m;
    for (let m = first; m < end; m++) {
      if (kind[m] !== APPEND || appends.ambiguous.has(key[m]!)) continue;
      installed[m] = lastOf[key[m]!]!;
      installs[installed[m]!] = 1;
    }
  }
  const sources = int32Column(microOps.length).fill(NO_SOURCE);
  for (let m = 0; m < microOps.length; m++) {
    if (kind[m] !== READ || size[m]! < 0 || appends.ambiguous.has(key[m]!)) continue;
    if (size[m] === 0) {
      sources[m] = INITIAL;
      continue;
    }
    const last = appends.find(key[m]!, value[m]!);
    if (last === NO_WRITER || happened[transaction[last]!] === 0 || transaction[last] === transaction[m]) continue;
    sources[m] = installed[last]!;
  }
  const successions: number[] = [];
  const uncertain: number[] = [];
  const later = unplacedByKey(transactions, position, (m) => installs[m] === 1);
  for (let k = 0; k < keys.length; k++) {
    if (appends.ambiguous.has(k)) continue;
    let before = NO_WRITER;
    for (let index = start[k]!; index < start[k + 1]!; index++) {
      const m = writer[index]!;
      if (m === NO_WRITER || happened[transaction[m]!] === 0) continue;
      const next = installed[m]!;
      if (next === before) continue;
      if (before !== NO_WRITER) successions.push(before, next);
      before = next;
    }
    if (before === NO_WRITER) continue;
    for (const m of later.get(k) ?? []) (fate[transaction[m]!] === COMMITTED ? successions : uncertain).push(before, m);
  }
  const certainSuccessions = successions.length;
  for (const m of uncertain) successions.push(m);
  return observedOf(transactions, {
    isOfLists: true,
    happened,
    installs,
    sources,
    ambiguousReads: [],
    successions,
    certainSuccessions,
  });
}
