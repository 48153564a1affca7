/**
 * A reference checker that tests small histories against each consistency model's definition by exhaustive search. It
 * takes factorial time and shares no code with the real checker.
 *
 * - Serializability and Cerone's models: there is a total order (arbitration) and a visibility relation that satisfy
 *   the axioms (Cerone, Bernardi, and Gotsman, CONCUR 2015; update-atomic: Liu et al., FASE 2018).
 * - Adya's models: each key has a version order such that no prohibited cycle arises (Adya 1999, chapters 3 and 4).
 * - monotonic-atomic-view: there is a total order in which no read is older than what its transaction has already seen
 *   (Bailis et al., VLDB 2014; this is the read committed axiom of Biswas and Enea, OOPSLA 2019).
 *
 * It tries every subset of the indeterminate transactions and every possible writer of a repeated value.
 */

export interface ReferenceTransaction {
  readonly fate: 'ok' | 'info' | 'fail';
  readonly process: number;
  /** The history index of the invocation. `completed` is that of the completion. */
  readonly invoked: number;
  readonly completed: number;
  readonly microOps: readonly ReferenceMicroOp[];
}

/** A write or append has `written`. A read has `found`, unless its result is unknown. */
export interface ReferenceMicroOp {
  readonly key: string;
  readonly written?: number;
  readonly found?: number | null | readonly number[];
}

type Kept = 'none' | 'process' | 'realtime';

/** Constraints on which of its predecessors in the total order a transaction sees. */
interface Axioms {
  readonly sees: 'all' | 'prefix' | 'transitive' | 'some';
  /** Whether a transaction sees every earlier writer of the keys that it writes. */
  readonly noConflict?: boolean;
  /** The order whose predecessors a transaction must follow and see. */
  readonly kept?: Kept;
}

const axioms: Readonly<Record<string, Axioms>> = {
  'read-atomic': { sees: 'some' },
  'update-atomic': { sees: 'some', noConflict: true },
  'causal-cerone': { sees: 'transitive' },
  'parallel-snapshot-isolation': { sees: 'transitive', noConflict: true },
  prefix: { sees: 'prefix' },
  'snapshot-isolation': { sees: 'prefix', noConflict: true },
  serializable: { sees: 'all' },
  'strong-session-read-atomic': { sees: 'some', kept: 'process' },
  'strong-session-causal': { sees: 'transitive', kept: 'process' },
  'strong-session-snapshot-isolation': { sees: 'prefix', noConflict: true, kept: 'process' },
  'strong-snapshot-isolation': { sees: 'prefix', noConflict: true, kept: 'realtime' },
  'strong-session-serializable': { sees: 'all', kept: 'process' },
  'strict-serializable': { sees: 'all', kept: 'realtime' },
};

/**
 * For each model, the order that its cycles may use, and a test for prohibited cycles other than those of ww and wr.
 */
const forbidden: Readonly<Record<string, readonly [Kept, (graph: Dependencies) => boolean]>> = {
  'read-committed': ['none', () => false],
  'strong-session-read-committed': ['process', () => false],
  'strong-read-committed': ['realtime', () => false],
  'cursor-stability': ['none', hasLostUpdate],
  'monotonic-view': ['none', hasUnmonotonicRead],
  'consistent-view': ['none', hasMissedEffect],
  // Start times are not observable. If every transaction started before any ended, this equals consistent-view.
  'forward-consistent-view': ['none', hasMissedEffect],
  'update-serializable': ['none', hasUpdateCycle],
  'repeatable-read': ['none', ({ reach, all }) => isCyclic(reach(all, 'rw'))],
};

/** The models that have a definition here. */
export const definedModels: readonly string[] = [
  ...Object.keys(axioms),
  ...Object.keys(forbidden),
  'monotonic-atomic-view',
  'strong-session-monotonic-atomic-view',
  'monotonic-snapshot-read',
];

/** The initial value of every key: null (nil or the empty list), a number, or `open` if it is unknown. */
export type InitialValue = null | number | 'open';

export function satisfies(
  transactions: readonly ReferenceTransaction[],
  model: string,
  first: InitialValue = null,
): boolean {
  for (const happened of subsets(transactions)) {
    for (const resolved of resolutions(happened, first)) if (holds(resolved, model)) return true;
  }
  return false;
}

/** Returns the committed transactions combined with each subset of the indeterminate ones, whose reads are dropped. */
function subsets(transactions: readonly ReferenceTransaction[]): ReferenceTransaction[][] {
  let chosen: ReferenceTransaction[][] = [[]];
  for (const one of transactions) {
    if (one.fate === 'ok') for (const some of chosen) some.push(one);
    if (one.fate !== 'info') continue;
    const microOps = one.microOps.filter(({ written }) => written !== undefined);
    chosen = chosen.flatMap((some) => [some, [...some, { ...one, microOps }]]);
  }
  return chosen;
}

/** The pseudo-transaction that wrote the initial values. */
const FIRST = -1;

/** A write of `key`, or a read of the version that transaction `of` wrote, which may be the reader itself. */
interface Event {
  readonly key: number;
  readonly writes: boolean;
  readonly of: number;
}

interface Resolved {
  readonly transactions: readonly ReferenceTransaction[];
  readonly events: readonly (readonly Event[])[];
  readonly keys: number;
  /** The transactions that write each key. */
  readonly writers: readonly (readonly number[])[];
  /** For lists, the prefix of each key's writer order that the reads reveal. */
  readonly beginnings: readonly (readonly number[])[];
  readonly areLists: boolean;
}

/** Yields every way to attribute the reads to a transaction's last write or to the initial value. */
function* resolutions(transactions: readonly ReferenceTransaction[], first: InitialValue): Generator<Resolved> {
  const names = [...new Set(transactions.flatMap(({ microOps }) => microOps.map(({ key }) => key)))];
  const writers = names.map((name) =>
    transactions.flatMap(({ microOps }, t) =>
      microOps.some(({ key, written }) => key === name && written !== undefined) ? [t] : [],
    ),
  );
  const areLists = transactions.some(({ microOps }) => microOps.some(({ found }) => Array.isArray(found)));
  if (areLists) {
    const beginnings = writerPrefixesOf(transactions, names);
    if (beginnings === undefined) return;
    const events = transactions.map(({ microOps }, t) =>
      microOps.flatMap(({ key, written, found }, i): (Event | undefined)[] => {
        const k = names.indexOf(key);
        if (written !== undefined) return [{ key: k, writes: true, of: t }];
        if (!Array.isArray(found)) return [];
        const last = found.at(-1);
        if (last === undefined) return [{ key: k, writes: false, of: FIRST }];
        const of = writerOf(transactions, key, last);
        return of === t ? [ownEvent(microOps, i, k, t, last)] : [{ key: k, writes: false, of }];
      }),
    );
    if (events.some((some) => some.includes(undefined))) return;
    yield { transactions, events: events as Event[][], keys: names.length, writers, beginnings, areLists };
    return;
  }
  const firsts = first === 'open' ? possibleInitialValues(transactions, names) : [names.map(() => first)];
  for (const values of firsts) {
    const choices = transactions.flatMap(({ microOps }, t) =>
      microOps.map(({ key, written, found }, i): Event[] | undefined => {
        const k = names.indexOf(key);
        if (written !== undefined) return [{ key: k, writes: true, of: t }];
        if (found === undefined) return undefined;
        const options: Event[] = found === values[k] ? [{ key: k, writes: false, of: FIRST }] : [];
        for (const of of writers[k]!) {
          if (of === t) {
            const own = ownEvent(microOps, i, k, t, found as number);
            if (own !== undefined) options.push(own);
          } else if (lastWrite(transactions[of]!, key) === found) options.push({ key: k, writes: false, of });
        }
        return options;
      }),
    );
    for (const chosen of product(choices.map((options) => options ?? [undefined]))) {
      let at = 0;
      const events = transactions.map(({ microOps }) =>
        microOps.flatMap(() => {
          const event = chosen[at++];
          return event === undefined ? [] : [event];
        }),
      );
      yield { transactions, events, keys: names.length, writers, beginnings: names.map(() => []), areLists };
    }
  }
}

/** Returns the event for a read of the transaction's own write, or undefined if it had not yet written that value. */
function ownEvent(
  microOps: readonly ReferenceMicroOp[],
  read: number,
  key: number,
  t: number,
  value: number,
): Event | undefined {
  const before = microOps.slice(0, read).filter((op) => op.key === microOps[read]!.key && op.written !== undefined);
  return before.some(({ written }) => written === value) ? { key, writes: false, of: t } : undefined;
}

const lastWrite = ({ microOps }: ReferenceTransaction, key: string): number | undefined =>
  microOps.findLast((op) => op.key === key && op.written !== undefined)?.written;

/** Returns the possible initial values of the keys: any value that was read, or one that was not. */
function possibleInitialValues(
  transactions: readonly ReferenceTransaction[],
  names: readonly string[],
): (number | null)[][] {
  return product(
    names.map((name) => {
      const found = transactions.flatMap(({ microOps }) =>
        microOps.flatMap((op) => (op.key === name && op.found !== undefined ? [op.found as number | null] : [])),
      );
      return [...new Set([...found, Number.NaN])];
    }),
  );
}

const writerOf = (transactions: readonly ReferenceTransaction[], name: string, element: number): number =>
  transactions.findIndex(({ microOps }) => microOps.some(({ key, written }) => key === name && written === element));

/**
 * Returns the writers of each key's longest read, in order. Returns undefined if the reads are incompatible, contain
 * garbage, or show only part of a transaction's appends.
 */
function writerPrefixesOf(
  transactions: readonly ReferenceTransaction[],
  names: readonly string[],
): number[][] | undefined {
  const all: number[][] = [];
  for (const name of names) {
    const reads = transactions.flatMap(({ microOps }, t) =>
      microOps.flatMap(({ key, found }, i) => (key === name && Array.isArray(found) ? [{ t, i, list: found }] : [])),
    );
    const longest = reads.reduce<readonly number[]>((long, { list }) => (list.length > long.length ? list : long), []);
    const originalIds = longest.map((element) => writerOf(transactions, name, element));
    if (originalIds.includes(-1)) return undefined;
    const order = [...new Set(originalIds)];
    const appended = order.flatMap((t) => elementsOf(transactions[t]!, name));
    // The last writer's appends may be incomplete if it is reading its own writes.
    if (longest.some((element, i) => element !== appended[i])) return undefined;
    for (const { t, i, list } of reads) {
      if (list.some((element, at) => element !== longest[at])) return undefined;
      if (list.length === 0) continue;
      const last = writerOf(transactions, name, list.at(-1)!);
      const { microOps } = transactions[last]!;
      const isWhole = lastWrite(transactions[last]!, name) === list.at(-1);
      const isOwn = last === t && microOps.slice(0, i).findLast((op) => op.key === name && op.written !== undefined);
      if (last === t ? !isOwn : !isWhole) return undefined;
    }
    all.push(order);
  }
  return all;
}

const elementsOf = ({ microOps }: ReferenceTransaction, name: string): number[] =>
  microOps.flatMap(({ key, written }) => (key === name && written !== undefined ? [written] : []));

function holds(resolved: Resolved, model: string): boolean {
  if (Object.hasOwn(axioms, model)) return isInternallyConsistent(resolved) && isExplained(resolved, axioms[model]!);
  if (model === 'monotonic-snapshot-read') return hasSnapshots(resolved);
  if (model.endsWith('monotonic-atomic-view'))
    return isAtomicView(resolved, model.startsWith('strong') ? 'process' : 'none');
  const [kept, isForbidden] = forbidden[model]!;
  // Extend one key at a time. A cycle under the orders of some keys remains when more are added.
  const isPossible = (orders: readonly (readonly number[])[]): boolean => {
    const graph = dependencies(resolved, orders, kept);
    if (isCyclic(graph.reach(graph.all, 'wr')) || isForbidden(graph)) return false;
    return (
      orders.length === resolved.keys ||
      versionOrders(resolved, orders.length).some((order) => isPossible([...orders, order]))
    );
  };
  return isPossible([]);
}

/** The INT axiom: a read returns the transaction's most recent read or write of the key. */
function isInternallyConsistent({ events, transactions, areLists }: Resolved): boolean {
  return events.every((some, t) => {
    const known = new Map<number, number>();
    if (areLists && !listsAreInternallyConsistent(transactions[t]!)) return false;
    const microOps = transactions[t]!.microOps.filter(
      ({ written, found }) => written !== undefined || found !== undefined,
    );
    const values = new Map<string, unknown>();
    return some.every(({ key, of }, i) => {
      const { key: name, written, found } = microOps[i]!;
      const value = written ?? (areLists ? undefined : found);
      const isSame = written !== undefined || !known.has(key) || (known.get(key) === of && values.get(name) === value);
      known.set(key, of);
      values.set(name, areLists ? undefined : value);
      return isSame;
    });
  });
}

/** INT for lists: a read returns the transaction's previous read plus its appends since then. */
function listsAreInternallyConsistent({ microOps }: ReferenceTransaction): boolean {
  const originalIds = new Map<string, readonly number[]>();
  const ends = new Map<string, readonly number[]>();
  return microOps.every(({ key, written, found }) => {
    if (written !== undefined) {
      if (originalIds.has(key)) originalIds.set(key, [...originalIds.get(key)!, written]);
      ends.set(key, [...(ends.get(key) ?? []), written]);
      return true;
    }
    if (!Array.isArray(found)) return true;
    const end = ends.get(key) ?? [];
    const fits = originalIds.has(key)
      ? found.join() === originalIds.get(key)!.join()
      : found.slice(found.length - end.length).join() === end.join();
    originalIds.set(key, found);
    return fits && found.length >= end.length;
  });
}

const mustPrecede = (one: ReferenceTransaction, other: ReferenceTransaction, kept: Kept): boolean =>
  kept !== 'none' &&
  one.fate === 'ok' &&
  (kept === 'realtime' || one.process === other.process) &&
  one.completed < other.invoked;

/** Returns a transaction's reads from other transactions. */
const externalReads = (events: readonly Event[], t: number): Event[] =>
  events.filter(({ writes, of }) => !writes && of !== t);

function isExplained(resolved: Resolved, { sees, noConflict = false, kept = 'none' }: Axioms): boolean {
  const { transactions, events, writers, beginnings } = resolved;
  const { length } = transactions;
  const order: number[] = [];
  const seen: number[] = transactions.map(() => 0);
  const external = events.map(externalReads);
  const place = (): boolean => {
    if (order.length === length) return true;
    for (let next = 0; next < length; next++) {
      if (order.includes(next)) continue;
      const others = transactions.filter((_, t) => t !== next && !order.includes(t));
      if (others.some((other) => mustPrecede(other, transactions[next]!, kept))) continue;
      if (!keepsVersions(next, order, writers, beginnings)) continue;
      const must = order.filter(
        (t) =>
          mustPrecede(transactions[t]!, transactions[next]!, kept) ||
          (noConflict && writers.some((some) => some.includes(t) && some.includes(next))),
      );
      const isRight = (mask: number): boolean =>
        must.every((t) => (mask & (1 << t)) !== 0) &&
        external[next]!.every(({ key, of }) => {
          const last = order.findLast((t) => (mask & (1 << t)) !== 0 && writers[key]!.includes(t)) ?? FIRST;
          return last === of;
        });
      for (const mask of least([...visible(order, seen, sees)].filter(isRight), sees)) {
        order.push(next);
        seen[next] = mask;
        if (place()) return true;
        order.pop();
      }
    }
    return false;
  };
  return place();
}

/**
 * Keeps the minimal visibility sets. Seeing more never helps later transactions, and affects them only if visibility is
 * transitive.
 */
const least = (masks: readonly number[], sees: Axioms['sees']): readonly number[] =>
  sees === 'transitive'
    ? masks.filter((mask) => !masks.some((other) => other !== mask && (other & ~mask) === 0))
    : masks.slice(0, 1);

/** Whether `next` can go next without contradicting the version orders that the reads reveal. */
function keepsVersions(
  next: number,
  order: readonly number[],
  writers: readonly (readonly number[])[],
  beginnings: readonly (readonly number[])[],
): boolean {
  return writers.every((some, key) => {
    if (!some.includes(next)) return true;
    const placed = order.filter((t) => some.includes(t)).length;
    const beginning = beginnings[key]!;
    return placed < beginning.length ? beginning[placed] === next : true;
  });
}

function* visible(order: readonly number[], seen: readonly number[], sees: Axioms['sees']): Generator<number> {
  const all = order.reduce((mask, t) => mask | (1 << t), 0);
  if (sees === 'all') yield all;
  else if (sees === 'prefix') {
    let mask = 0;
    yield mask;
    for (const t of order) {
      mask |= 1 << t;
      yield mask;
    }
  } else {
    for (let mask = all; ; mask = (mask - 1) & all) {
      if (sees === 'some' || order.every((t) => (mask & (1 << t)) === 0 || (seen[t]! & ~mask) === 0)) yield mask;
      if (mask === 0) return;
    }
  }
}

/**
 * Whether some total order respects `kept` and the known version orders, and satisfies `fits` for every transaction.
 */
function hasOrder(
  resolved: Resolved,
  kept: Kept,
  fits: (t: number, before: readonly number[]) => boolean,
  order: readonly number[] = [],
): boolean {
  const { transactions, writers, beginnings } = resolved;
  if (order.length === transactions.length) return true;
  return transactions.some((one, next) => {
    if (order.includes(next) || !keepsVersions(next, order, writers, beginnings)) return false;
    const left = transactions.filter((_, t) => t !== next && !order.includes(t));
    if (left.some((other) => mustPrecede(other, one, kept)) || !fits(next, order)) return false;
    return hasOrder(resolved, kept, fits, [...order, next]);
  });
}

const isAtomicView = (resolved: Resolved, kept: Kept): boolean =>
  hasOrder(resolved, kept, (t, order) => {
    const read = externalReads(resolved.events[t]!, t);
    return read.every(({ key, of }, i) => {
      if (of !== FIRST && !order.includes(of)) return false;
      const before = read.slice(0, i).map((event) => event.of);
      return before.every(
        (other) =>
          other === FIRST ||
          !resolved.writers[key]!.includes(other) ||
          (of !== FIRST && order.indexOf(other) <= order.indexOf(of)),
      );
    });
  });

/** Whether each read sees a committed snapshot taken between the previous read's snapshot and the commit. */
const hasSnapshots = (resolved: Resolved): boolean =>
  hasOrder(resolved, 'none', (t, order) => {
    let from = 0;
    return externalReads(resolved.events[t]!, t).every(({ key, of }) => {
      for (let moment = from; moment <= order.length; moment++) {
        const last = order.slice(0, moment).findLast((other) => resolved.writers[key]!.includes(other)) ?? FIRST;
        if (last !== of) continue;
        from = moment;
        return true;
      }
      return false;
    });
  });

type Kind = 'ww' | 'wr' | 'rw' | 'order';

interface Edge {
  readonly from: number;
  readonly to: number;
  readonly kind: Kind;
  readonly key: number;
  /** The index of the source's event. `comes` is the index of the target's event. */
  readonly leaves: number;
  readonly comes: number;
}

interface Dependencies {
  readonly resolved: Resolved;
  readonly edges: readonly Edge[];
  readonly all: readonly number[];
  /** Returns the reachability matrix within `among`. `wr` excludes rw edges, and `rw` uses all edges. */
  reach(among: readonly number[], most: 'wr' | 'rw'): boolean[][];
}

function versionOrders({ writers, beginnings }: Resolved, key: number): (readonly number[])[] {
  const beginning = beginnings[key]!;
  const rest = writers[key]!.filter((t) => !beginning.includes(t));
  return permutations(rest).map((order) => [...beginning, ...order]);
}

function dependencies(resolved: Resolved, byKey: readonly (readonly number[])[], kept: Kept): Dependencies {
  const { transactions, events } = resolved;
  const edges: Edge[] = [];
  const writeOf = (t: number, key: number): number =>
    events[t]!.findLastIndex((event) => event.writes && event.key === key);
  byKey.forEach((order, key) => {
    order.slice(1).forEach((to, i) => {
      const from = order[i]!;
      edges.push({ from, to, kind: 'ww', key, leaves: writeOf(from, key), comes: writeOf(to, key) });
    });
  });
  events.forEach((some, t) => {
    some.forEach(({ key, writes, of }, at) => {
      if (writes || of === t) return;
      if (of !== FIRST) edges.push({ from: of, to: t, kind: 'wr', key, leaves: writeOf(of, key), comes: at });
      const order = byKey[key] ?? [];
      const next = order[of === FIRST ? 0 : order.indexOf(of) + 1];
      if (next === undefined || next === t) return;
      edges.push({ from: t, to: next, kind: 'rw', key, leaves: at, comes: writeOf(next, key) });
    });
  });
  transactions.forEach((one, from) => {
    transactions.forEach((other, to) => {
      if (mustPrecede(one, other, kept)) edges.push({ from, to, kind: 'order', key: -1, leaves: 0, comes: 0 });
    });
  });
  const all = transactions.map((_, t) => t);
  const reach = (among: readonly number[], most: 'wr' | 'rw'): boolean[][] => {
    const matrix = all.map(() => all.map(() => false));
    for (const { from, to, kind } of edges) {
      if (among.includes(from) && among.includes(to) && (most === 'rw' || kind !== 'rw')) matrix[from]![to] = true;
    }
    return closed(matrix);
  };
  return { resolved, edges, all, reach };
}

function closed(matrix: boolean[][]): boolean[][] {
  for (const [via, row] of matrix.entries()) {
    for (const other of matrix) {
      if (!other[via]) continue;
      row.forEach((is, to) => {
        other[to] ||= is;
      });
    }
  }
  return matrix;
}

const isCyclic = (reached: readonly (readonly boolean[])[]): boolean => reached.some((row, t) => row[t]);

/**
 * G-cursor: a cycle of one rw and some ww edges on a single key. For registers, only the last read before the write
 * counts, because the cursor is positioned there. For lists, every read counts, as in Elle.
 */
function hasLostUpdate({ edges, resolved }: Dependencies): boolean {
  return edges.some(({ from, kind, key, to, leaves }) => {
    if (kind !== 'rw' || !resolved.writers[key]!.includes(from)) return false;
    const events = resolved.events[from]!;
    const write = events.findLastIndex((event) => event.writes && event.key === key);
    const read = events.findLastIndex(
      ({ writes, key: of, of: writer }, i) => i < write && !writes && of === key && writer !== from,
    );
    if (!resolved.areLists && read !== leaves) return false;
    const next = new Map(
      edges.flatMap((edge) => (edge.kind === 'ww' && edge.key === key ? [[edge.from, edge.to]] : [])),
    );
    for (let t: number | undefined = to; t !== undefined; t = next.get(t)) if (t === from) return true;
    return false;
  });
}

/** G-single: a cycle with exactly one rw. */
function hasMissedEffect({ edges, all, reach }: Dependencies): boolean {
  const reached = reach(all, 'wr');
  return edges.some(({ from, to, kind }) => kind === 'rw' && (from === to || reached[to]![from]));
}

/**
 * G-monotonic: after one transaction is unfolded into its sequence of events, a cycle with exactly one rw, which starts
 * at one of those events.
 */
function hasUnmonotonicRead({ edges, all, reach }: Dependencies): boolean {
  return all.some((t) => {
    const reached = reach(
      all.filter((other) => other !== t),
      'wr',
    );
    return edges.some(
      (rw) =>
        rw.kind === 'rw' &&
        rw.from === t &&
        edges.some(
          (back) =>
            back.to === t &&
            back.kind !== 'rw' &&
            back.comes <= rw.leaves &&
            (back.from === rw.to || reached[rw.to]![back.from]),
        ),
    );
  });
}

/** G-update: a cycle among the update transactions and at most one read-only transaction. */
function hasUpdateCycle({ all, reach, resolved }: Dependencies): boolean {
  const updates = all.filter((t) => resolved.events[t]!.some(({ writes }) => writes));
  return all.some((t) => isCyclic(reach(updates.includes(t) ? updates : [...updates, t], 'rw')));
}

function permutations<Item>(items: readonly Item[]): Item[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((item) => permutations(items.filter((other) => other !== item)).map((rest) => [item, ...rest]));
}

function product<Item>(choices: readonly (readonly Item[])[]): Item[][] {
  return choices.reduce<Item[][]>((some, choice) => some.flatMap((one) => choice.map((item) => [...one, item])), [[]]);
}
