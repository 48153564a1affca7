/**
 * One-sentence definitions of transactional anomalies. The names come from Adya (Weak Consistency, MIT 1999), Elle
 * (Alvaro and Kingsbury, VLDB 2020), and, for fractured reads, Bailis et al. (RAMP, SIGMOD 2014).
 */

/** Ordered worst first. An anomaly is worse if it rules out weaker models. */
const anomalies: Readonly<Record<string, string>> = {
  G0: "Dirty write: transactions overwrote each other's writes in a cycle, so their writes cannot be ordered.",
  'duplicate-elements': 'A read returned the same element more than once, although it was appended only once.',
  'cyclic-versions': "The inferred order of a key's versions contains a cycle.",
  'incompatible-order': 'Two reads of the same key disagree on the order of its writes.',
  'garbage-read': 'A read returned a value that was never written.',
  'predicate-mismatch': 'A predicate read returned a row that does not match the predicate.',
  G1a: 'Aborted read: a transaction read a value written by an aborted transaction.',
  'dirty-update': 'A committed transaction built on a write from an aborted transaction.',
  G1b: 'Intermediate read: a transaction read a value that another transaction overwrote before committing.',
  'future-read': 'A transaction read a value that it did not write until later.',
  G1c: "Circular information flow: transactions read or overwrote each other's writes in a cycle.",
  'missed-own-write': "A transaction's read does not reflect its own earlier write.",
  internal: "A transaction's read contradicts its own earlier reads or writes.",
  'lost-update':
    "Several transactions read the same version of a key and then wrote to it, so each missed the others' updates.",
  'fractured-read': "A transaction saw only some of another transaction's writes.",
  'causality-violation':
    'A transaction saw a write but missed an earlier write that it depends on, like seeing a reply without the original message.',
  'G-monotonic': 'A transaction read a newer state and then an older one.',
  'G-MSR': "A transaction's reads do not correspond to any forward-moving sequence of snapshots.",
  'G-single': "Read skew: transactions form a dependency cycle in which exactly one missed another's write.",
  'G-nonadjacent':
    'Transactions form a dependency cycle with several missed writes, no two of them adjacent, as when two readers see two writes in opposite orders (long fork).',
  G2: "Anti-dependency cycle: transactions missed each other's writes, as in write skew, so they have no serial order.",
  'predicate-read-miss': 'A predicate read missed a row, although every version of that row matches the predicate.',
  'empty-transaction-graph': 'No transaction depends on another, so nothing was tested.',
};

const orders: readonly (readonly [string, string])[] = [
  [
    '-process',
    " This is an anomaly only if each process's transactions must take effect in the order it submitted them.",
  ],
  ['-realtime', ' This is an anomaly only if transactions must take effect in real-time order.'],
];

/** Returns the definition of an anomaly, or undefined for an unknown name. */
export function describeAnomaly(name: string): string | undefined {
  const { base, note } = partsOf(name);
  const text = Object.hasOwn(anomalies, base) ? anomalies[base] : undefined;
  return text === undefined ? undefined : `${text}${note}`;
}

const ranks: ReadonlyMap<string, number> = new Map(Object.keys(anomalies).map((name, rank) => [name, rank]));

/** Sorts anomalies worst first: plain ones, then `-process` variants, then `-realtime` variants, then unknown names. */
export function worstFirst(names: readonly string[]): string[] {
  const rankOf = (name: string): number => {
    const { base, order } = partsOf(name);
    return order * ranks.size + (ranks.get(base) ?? orders.length * ranks.size + ranks.size);
  };
  return [...names].sort((a, b) => rankOf(a) - rankOf(b) || (a < b ? -1 : 1));
}

/** Splits an anomaly's name. `order` is 0 for a plain anomaly, 1 for `-process`, and 2 for `-realtime`. */
export function partsOf(name: string): { readonly base: string; readonly order: number; readonly note: string } {
  const at = orders.findIndex(([suffix]) => name.endsWith(suffix));
  const [suffix, note] = orders[at] ?? ['', ''];
  return { base: name.slice(0, name.length - suffix.length).replace(/-item$/, ''), order: at + 1, note };
}
