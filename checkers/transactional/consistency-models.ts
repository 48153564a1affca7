/**
 * The lattice of consistency models and the anomalies that each prohibits. It follows Elle (Alvaro and Kingsbury, VLDB
 * 2020; elle.consistency-model), so that verdicts are comparable. The tables below cite these sources:
 *
 * - Adya: Weak Consistency, PhD thesis, MIT 1999; with Liskov and O'Neil: Generalized Isolation Level Definitions, ICDE
 *   2000.
 * - Bailis: Bailis et al., Highly Available Transactions, VLDB 2014.
 * - Bernstein: Bernstein, Hadzilacos, and Goodman, Concurrency Control and Recovery in Database Systems, 1987.
 * - Biswas: Biswas and Enea, On the Complexity of Checking Transactional Consistency, OOPSLA 2019.
 * - Cerone: Cerone, Bernardi, and Gotsman, A Framework for Transactional Consistency Models with Atomic Visibility,
 *   CONCUR 2015; with generalized snapshot isolation as in Cerone and Gotsman, Analysing Snapshot Isolation, PODC 2016.
 * - Daudjee: Daudjee and Salem, Lazy Database Replication with Ordering Guarantees, ICDE 2004, and with Snapshot
 *   Isolation, VLDB 2006.
 * - ROLA: Liu et al., ROLA: A New Distributed Transaction Protocol and Its Formal Analysis, FASE 2018.
 * - Zuikeviciute: Zuikeviciute and Pedone, Correctness Criteria for Database Replication, 2008.
 *
 * ftest adds these anomalies to Elle's:
 *
 * - `garbage-read`: a read of a value that no transaction wrote. Like an aborted read (G1a), it observes a version that
 *   was never committed, so it rules out read-committed and above. It does not rule out read-uncommitted (PL-1), which
 *   constrains only the order of writes.
 * - `predicate-mismatch`: a predicate read returned a row that does not match. It rules out the same models.
 * - `fractured-read`: a transaction sees only some of another's writes. `causality-violation`: a transaction sees
 *   another's write but misses something that the writer had seen. Neither depends on the version order.
 * - `missed-own-write`: the case of `internal` in which a read lacks the transaction's own write. Adya's histories exclude
 *   it at every level. It rules out every model above read-committed, for which ftest follows Elle.
 * - `cyclic-versions-process` and `cyclic-versions-realtime`: a cycle in a key's version order with an edge that
 *   assumes process order or real-time order. They rule out only the models that guarantee that order. A cycle with an
 *   edge inferred from a committed transaction writing after a read is a form of G1c, because the write depends on the
 *   read.
 */

type Table = Readonly<Record<string, readonly string[]>>;

/** Maps aliases to canonical names. A model's last alias is its display name. */
const aliases: Readonly<Record<string, string>> = {
  'consistent-view': 'PL-2+',
  'cursor-stability': 'PL-CS',
  'forward-consistent-view': 'PL-FCV',
  'monotonic-snapshot-read': 'PL-MSR',
  'monotonic-view': 'PL-2L',
  'read-committed': 'PL-2',
  'read-uncommitted': 'PL-1',
  'repeatable-read': 'PL-2.99',
  // Serializability means conflict serializability, as in Bernstein.
  'conflict-serializable': 'PL-3',
  serializable: 'PL-3',
  'snapshot-isolation': 'PL-SI',
  'strict-serializable': 'PL-SS',
  'strong-serializable': 'PL-SS',
  'update-serializable': 'PL-3U',
  'strong-session-read-uncommitted': 'strong-session-PL-1',
  'strong-session-read-committed': 'strong-session-PL-2',
  'strong-read-uncommitted': 'strong-PL-1',
  'strong-read-committed': 'strong-PL-2',
};

/** The weaker models that each model directly implies, by canonical name. */
const impliedModels: Table = {
  'PL-SS': [
    'PL-3', // Adya
    'linearizable', // Bailis
    'PL-SI', // Adya
    'strong-snapshot-isolation',
    'strong-session-serializable', // Daudjee
    'session-serializable', // Zuikeviciute
  ],
  'strong-session-serializable': ['PL-3', 'strong-session-snapshot-isolation'], // Daudjee
  'session-serializable': ['1SR'], // Zuikeviciute
  'strong-snapshot-isolation': ['strong-session-snapshot-isolation', 'strong-PL-2'], // Daudjee
  'strong-session-snapshot-isolation': ['PL-SI', 'strong-session-PL-2', 'strong-session-causal'], // Daudjee, Cerone
  'PL-3': [
    'PL-2.99', // Adya
    'PL-3U', // Adya
    'PL-SI', // Bailis, Cerone
    'view-serializable', // Bernstein
  ],
  'PL-3U': ['PL-FCV'], // Adya
  'PL-SI': [
    'PL-FCV', // Adya
    'monotonic-atomic-view', // Bailis
    'PL-MSR', // Adya
    'parallel-snapshot-isolation', // Cerone
    'prefix', // Cerone
  ],
  'PL-2.99': [
    'PL-CS', // Adya
    'monotonic-atomic-view', // Bailis
  ],
  'PL-FCV': ['PL-2+'], // Adya
  'PL-2+': ['PL-CS', 'PL-2L'], // Adya
  'PL-CS': ['PL-2'], // Adya, Bailis
  'PL-2L': ['PL-2'], // Adya
  'PL-MSR': ['PL-2'], // Adya
  'parallel-snapshot-isolation': [
    'causal-cerone', // Cerone
    'update-atomic', // ROLA
  ],
  prefix: ['causal-cerone'], // Cerone
  'causal-cerone': ['read-atomic'], // Cerone
  'update-atomic': ['read-atomic'], // Cerone
  'read-atomic': ['monotonic-atomic-view'], // Cerone: atomic visibility, which is trivial within a transaction
  'monotonic-atomic-view': ['PL-2'], // Bailis
  // With process order, these are Biswas's causal consistency, read atomic, and read committed.
  'strong-session-causal': ['causal-cerone', 'strong-session-read-atomic'], // Biswas
  'strong-session-read-atomic': ['read-atomic', 'strong-session-monotonic-atomic-view'], // Biswas
  'strong-session-monotonic-atomic-view': ['monotonic-atomic-view', 'strong-session-PL-2'],
  'PL-2': ['PL-1'], // Adya
  // Daudjee's session and real-time variants, generalized to the weak isolation levels.
  'strong-PL-2': ['strong-session-PL-2', 'strong-PL-1'],
  'strong-PL-1': ['strong-session-PL-1'],
  'strong-session-PL-2': ['PL-2', 'strong-session-PL-1'],
  'strong-session-PL-1': ['PL-1'],
  // Single-object models, from Bailis.
  linearizable: ['sequential'],
  sequential: ['causal'],
  causal: ['writes-follow-reads', 'PRAM'],
  PRAM: ['monotonic-reads', 'monotonic-writes', 'read-your-writes'],
};

/** The anomalies that each anomaly directly implies. */
const impliedAnomalies: Table = {
  G0: ['G1c', 'G0-process'], // Adya; G0 is the trivial case of G0-process, with no process edge
  // A process runs one op at a time, so process order implies real-time order, here and below.
  'G0-process': ['G1c-process', 'G0-realtime'],
  'G0-realtime': ['G1c-realtime'],

  // G1 is any of these three: Adya.
  G1a: ['G1'],
  G1b: ['G1'],
  G1c: ['G1', 'G1c-process'],
  'G1c-process': ['G1c-realtime', 'G1-process'],
  'G1c-realtime': ['G1-realtime'],
  G1: ['G1-process'],
  'G1-process': ['G1-realtime'],

  'G-single-item': ['G-single', 'G-single-item-process', 'G-nonadjacent-item'],
  'G-single-item-process': ['G-single-process', 'G-single-item-realtime', 'G-nonadjacent-item-process'],
  'G-single-item-realtime': ['G-single-realtime', 'G-nonadjacent-item-realtime'],
  'G-single': ['G-nonadjacent', 'GSIb', 'G-single-process'], // Adya
  'G-single-process': ['G-nonadjacent-process', 'G-single-realtime'],
  'G-single-realtime': ['G-nonadjacent-realtime'],

  'G-nonadjacent-item': ['G-nonadjacent', 'G2-item', 'G-nonadjacent-item-process'],
  'G-nonadjacent-item-process': ['G-nonadjacent-process', 'G2-item-process', 'G-nonadjacent-item-realtime'],
  'G-nonadjacent-item-realtime': ['G2-item-realtime', 'G-nonadjacent-realtime'],
  'G-nonadjacent': ['G2', 'G-nonadjacent-process'],
  'G-nonadjacent-process': ['G2-process', 'G-nonadjacent-realtime'],
  'G-nonadjacent-realtime': ['G2-realtime'],

  'G2-item': ['G2', 'G2-item-process'], // Adya
  'G2-item-process': ['G2-process', 'G2-item-realtime'],
  'G2-item-realtime': ['G2-realtime'],
  G2: ['G2-process'],
  'G2-process': ['G2-realtime'],

  // Adya's snapshot isolation anomalies.
  GSIa: ['GSI'],
  GSIb: ['GSI'],

  // If two committed reads fit no single timeline, one of them saw uncommitted data.
  'incompatible-order': ['G1a'],
  // A transaction that reads its own later write forms a cycle of length one.
  'future-read': ['G1c'],
  // Adya has no read-modify-write updates. A model that forbids reading aborted data also forbids building on it.
  'dirty-update': ['G1a'],
  'garbage-read': ['G1a'],
  'predicate-mismatch': ['G1a'],

  // A reader that sees both a transaction and a version that it overwrote misses one of its effects under any version
  // order.
  'fractured-read': ['causality-violation', 'fractured-read-process'],
  'fractured-read-process': ['causality-violation-process'],
  'causality-violation': ['G-single-item', 'causality-violation-process'],
  'causality-violation-process': ['G-single-item-process'],

  'lost-update': ['write-skew', 'G2-item'], // Bailis; detected per key
  'write-skew': ['G2'], // Kleppmann, Hermitage

  'cyclic-versions': ['cyclic-versions-process'],
  'cyclic-versions-process': ['cyclic-versions-realtime'],
};

/**
 * The anomalies that each model prohibits in addition to those prohibited by the models it implies. Elle's
 * `…-cycle-exists` means that a prohibited cycle exists but was not identified.
 */
const proscribedAnomalies: Table = {
  'PL-1': [
    'G0', // Adya
    // Adya's histories install each version once and order an item's versions totally, so they exclude these.
    'duplicate-elements',
    'cyclic-versions',
    'PL-1-cycle-exists',
  ],
  'PL-2': ['G1', 'PL-2-cycle-exists'], // Adya
  'PL-CS': [
    'G1', // Adya
    'G-cursor', // Adya
    'missed-own-write',
    'lost-update', // Adya, Bailis
  ],
  'PL-2L': ['G1', 'G-monotonic', 'missed-own-write'], // Adya
  'PL-MSR': ['G1', 'G-MSR', 'missed-own-write'], // Adya
  'PL-2+': ['G1', 'G-single'], // Adya
  'PL-FCV': ['G1', 'G-SIb'], // Adya
  'PL-2.99': [
    'G1', // Adya
    'G2-item', // Adya
    'lost-update', // Bailis
    'PL-2.99-cycle-exists',
  ],
  'PL-3U': ['G1', 'G-update'], // Adya
  'PL-3': [
    'internal', // Cerone
    'G1', // Adya
    'G2', // Adya
    // A predicate read missed a version even though every version matches the predicate.
    'predicate-read-miss',
    'PL-3-cycle-exists',
  ],
  'PL-SI': [
    'internal', // Cerone
    'G1', // Adya
    'G-SI', // Adya
    // Generalized snapshot isolation forbids every cycle in which no two anti-dependencies are adjacent: Cerone.
    'G-nonadjacent',
    'PL-SI-cycle-exists',
  ],
  'PL-SS': [
    'G1', // Adya
    'G1c-realtime', // Adya
    'G2-realtime', // Adya
    'PL-SS-cycle-exists',
  ],
  'monotonic-atomic-view': ['missed-own-write'], // Biswas
  'read-atomic': [
    'internal', // Cerone
    'G1a', // Cerone
    // Violates Cerone's EXT axiom: the read saw the transaction's own later write instead of the last visible write.
    'future-read',
    'fractured-read', // Bailis
  ],
  'update-atomic': ['lost-update'], // Cerone
  'causal-cerone': ['internal', 'G1a', 'causality-violation'], // Cerone
  'strong-session-read-atomic': ['fractured-read-process'],
  'strong-session-causal': ['causality-violation-process'],
  'parallel-snapshot-isolation': ['internal', 'G1a'], // Cerone
  prefix: ['internal', 'G1a'], // Cerone
  'strong-session-PL-1': ['G0-process', 'cyclic-versions-process', 'strong-session-PL-1-cycle-exists'],
  'strong-session-PL-2': ['G1c-process', 'strong-session-PL-2-cycle-exists'],
  'strong-PL-1': ['G0-realtime', 'cyclic-versions-realtime', 'strong-PL-1-cycle-exists'],
  'strong-PL-2': ['G1c-realtime', 'strong-PL-2-cycle-exists'],
  // Missing a session's own earlier writes is G-single-process, and missing any completed write is G-single-realtime.
  // Snapshot isolation prohibits the more general G-nonadjacent.
  'strong-session-snapshot-isolation': [
    'internal',
    'G1-process',
    'G-nonadjacent-process',
    'strong-session-snapshot-isolation-cycle-exists',
  ],
  'strong-snapshot-isolation': [
    'internal',
    'G1-realtime',
    'G-nonadjacent-realtime',
    'strong-snapshot-isolation-cycle-exists',
  ],
  'strong-session-serializable': ['G1-process', 'G2-process', 'strong-session-serializable-cycle-exists'], // Daudjee
};

/** Elle's names for inconclusive results. They rule out no model. */
const undecided: readonly string[] = ['empty-transaction-graph', 'cycle-search-timeout'];

const namesIn = (table: Table): string[] => [...Object.keys(table), ...Object.values(table).flat()];

const sorted = (names: Iterable<string>): string[] => [...new Set(names)].sort();

const canonicalModels = sorted(namesIn(impliedModels));

/** All model names, sorted. Includes canonical names such as `PL-3` and aliases such as `serializable`. */
export const modelNames: readonly string[] = sorted([...canonicalModels, ...Object.keys(aliases)]);

/** All anomaly names, sorted. */
export const anomalyNames: readonly string[] = sorted([
  ...namesIn(impliedAnomalies),
  ...Object.values(proscribedAnomalies).flat(),
  ...undecided,
]);

const knownModels: ReadonlySet<string> = new Set(canonicalModels);
const knownAnomalies: ReadonlySet<string> = new Set(anomalyNames);

const friendlyNames: ReadonlyMap<string, string> = new Map(
  Object.entries(aliases).map(([friendly, canonical]) => [canonical, friendly]),
);

const strongerModels = inverse(impliedModels);
const implyingAnomalies = inverse(impliedAnomalies);
const proscribingModels = inverse(proscribedAnomalies);

/** Returns a model's canonical name, such as `PL-3` for `serializable`, or undefined if the name is unknown. */
export function canonicalModel(name: string): string | undefined {
  const canonical = Object.hasOwn(aliases, name) ? aliases[name]! : name;
  return knownModels.has(canonical) ? canonical : undefined;
}

/** Returns a model's display name, such as `serializable` for `PL-3`. Matches Elle's `not` and `also-not`. */
export function friendlyModel(name: string): string {
  const canonical = canonicalOf(name);
  return friendlyNames.get(canonical) ?? canonical;
}

/** Whether every history that satisfies `model` also satisfies `other`. */
export function implies(model: string, other: string): boolean {
  return reachable([canonicalOf(model)], impliedModels).has(canonicalOf(other));
}

/**
 * Returns every anomaly that a model prohibits, sorted. This includes those prohibited by weaker models and those that
 * imply a prohibited anomaly.
 *
 * @throws RangeError if the model is unknown
 */
export function prohibitedAnomalies(model: string): readonly string[] {
  const canonical = canonicalOf(model);
  const cached = prohibitedCache.get(canonical);
  if (cached !== undefined) return cached;
  const models = reachable([canonical], impliedModels);
  const proscribed = [...models].flatMap((each) => proscribedAnomalies[each] ?? []);
  const all = sorted(reachable(proscribed, implyingAnomalies));
  prohibitedCache.set(canonical, all);
  return all;
}

/** A cache by canonical name, because every check asks several times, however small its history. */
const prohibitedCache = new Map<string, readonly string[]>();

export interface ImpossibleModels {
  /** The weakest models that are ruled out. */
  readonly not: readonly string[];
  /** The stronger models that are ruled out as a consequence. */
  readonly alsoNot: readonly string[];
}

/**
 * Returns the sorted display names of the models that these anomalies rule out. `otherModels` lists additional models that
 * are known to be ruled out.
 *
 * @throws RangeError if an anomaly is unknown, because it would otherwise rule out nothing and look like a valid
 * history
 */
export function impossibleModels(anomalies: Iterable<string>, otherModels: readonly string[] = []): ImpossibleModels {
  const found = [...anomalies];
  for (const name of found) if (!knownAnomalies.has(name)) throw new RangeError(`unknown anomaly "${name}"`);
  const proscribing = [...reachable(found, impliedAnomalies)].flatMap((each) => proscribingModels[each] ?? []);
  const impossible = reachable([...proscribing, ...otherModels.map(canonicalOf)], strongerModels);
  const isWeakest = (model: string): boolean =>
    [...reachable([model], impliedModels)].every((weaker) => weaker === model || !impossible.has(weaker));
  const displayNames = (models: readonly string[]): string[] => sorted(models.map(friendlyModel));
  return {
    not: displayNames([...impossible].filter(isWeakest)),
    alsoNot: displayNames([...impossible].filter((model) => !isWeakest(model))),
  };
}

function canonicalOf(name: string): string {
  const canonical = canonicalModel(name);
  if (canonical === undefined) throw new RangeError(`unknown consistency model "${name}"`);
  return canonical;
}

function inverse(table: Table): Table {
  const result: Record<string, string[]> = {};
  for (const [from, names] of Object.entries(table)) {
    for (const to of names) {
      result[to] ??= [];
      result[to].push(from);
    }
  }
  return result;
}

/** Returns `from` and every name reachable from it in `table`. */
function reachable(from: readonly string[], table: Table): ReadonlySet<string> {
  const found = new Set(from);
  for (const name of found) for (const next of table[name] ?? []) found.add(next);
  return found;
}
