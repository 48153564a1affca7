import type { History } from '../../history/history.ts';
import { formatValue, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { cycleEvidence } from './cycle-evidence.ts';
import { findCycles } from './cycles.ts';
import type { TransactionalVerdict } from './evidence.ts';
import { hasSteps, orderOf } from './order.ts';
import type { Observed } from './proof/observed.ts';
import { orderByVisibility, type Proof, prove } from './proof/prove.ts';
import { orderByReplay } from './proof/replay.ts';
import { cyclicVersions } from './rw-register/cyclic-versions.ts';
import { registerAnomalies } from './rw-register/register-anomalies.ts';
import { RegisterExplainer } from './rw-register/register-explanations.ts';
import { registerGraphs, type Source, type Sources } from './rw-register/register-graph.ts';
import { observedRegisters } from './rw-register/register-observed.ts';
import { type RegisterVersions, versionsOf } from './rw-register/register-versions.ts';
import { READ, type Transactions, transactionsOf } from './transactions.ts';
import {
  buildVerdict,
  defaultModels,
  hasProhibited,
  type RequiredOrder,
  requiredOrder,
  type TransactionalOptions,
} from './verdict.ts';

export interface RwRegisterOptions extends TransactionalOptions {
  /** The initial value of every register. Default: nil. */
  readonly initial?: Value;
  /** Asserts that each process sees each key's versions in order. Default: false. */
  readonly sequentialKeys?: boolean;
  /** Asserts that each key is linearizable on its own. Default: false. */
  readonly linearizableKeys?: boolean;
  /** Asserts that a transaction that reads a key and then writes it overwrites the version it read. Default: false. */
  readonly writesFollowReads?: boolean;
  /**
   * Whether to infer the three properties above if the requested models guarantee them. If false, the verdict matches
   * Elle's with the same options, except that garbage reads are still reported. Default: true.
   */
  readonly inference?: boolean;
}

/**
 * Returns a checker that tests read-write register transactions against consistency models, using Elle's method (Alvaro
 * and Kingsbury, Elle: Inferring Isolation Anomalies from Experimental Observations, VLDB 2020). Registers start as nil
 * by default, and each value must be written to a key at most once.
 */
export function rwRegister(options: RwRegisterOptions = {}): Checker {
  return { name: 'rw-register', check: (history) => checkRwRegister(history, options) };
}

/**
 * Checks an rw-register history. Linear in the micro-ops, apart from sorting, if there are no cycles; see `findCycles`.
 *
 * @throws ModelMismatch if an op is not a transaction of writes and reads
 * @throws RangeError if a consistency model is unknown
 */
export function checkRwRegister(history: History, options: RwRegisterOptions = {}): TransactionalVerdict {
  const models = options.consistencyModels ?? defaultModels;
  const required = requiredOrder(models);
  const sources = sourcesOf(options, required);
  const transactions = transactionsOf(history, 'registers', undefined, options.initial);
  const versions = versionsOf(transactions);
  const linesOf = (ids: Int32Array): readonly number[] => Array.from(ids, (t) => transactions.invocation[t]!);
  const evidence = registerAnomalies(transactions, versions, sources.byReads);
  const inconclusiveReasons = ambiguitiesOf(transactions, versions);
  const observed = observedRegisters(transactions, versions);
  const commonFindings = { models, transactions: transactions.length, evidence, inconclusiveReasons, linesOf };
  // If an order explains the history, it has no prohibited cycles, unless the user's assertions about keys add edges.
  const isAsserted = [sources.writesFollowReads, sources.process, sources.realTime].includes('asserted');
  const isDefinite = !isAsserted && versions.ambiguous.size === 0 && isConnected(observed);
  const mayReplay = isDefinite && evidence.size === 0;
  const mayDecide =
    isDefinite && sources.byReads && !hasProhibited(evidence, models) && hasDependency(observed, versions);
  const order =
    (mayDecide ? orderByVisibility(observed, models) : undefined) ??
    (mayReplay ? orderByReplay(observed, models) : undefined);
  if (order !== undefined) {
    return buildVerdict(
      { ...commonFindings, undecided: [], isEmpty: false },
      () => ({ order, openPairs: 0 }),
      options.order,
    );
  }
  const graphs = registerGraphs(transactions, versions, sources, orderOf(transactions, required));
  const explainer = new RegisterExplainer(transactions, versions, sources);
  const { cycles, undecided } = findCycles(graphs.transactions, options.budget);
  for (const [anomaly, found] of cycles) {
    evidence.set(
      anomaly,
      found.map((cycle) => cycleEvidence(transactions, cycle, explainer.explainStep)),
    );
  }
  const cyclic =
    graphs.versions === undefined ? [] : cyclicVersions(transactions, versions, graphs.versions, explainer);
  if (cyclic.length > 0) evidence.set('cyclic-versions', cyclic);
  const search = (): Proof =>
    prove(transactions, 'registers', observed, models, {
      budget: options.budget,
      findsViolations: options.inference,
      isReplayed: mayReplay,
    });
  return buildVerdict({ ...commonFindings, undecided, isEmpty: !hasSteps(graphs.transactions) }, search, options.order);
}

/** Whether any transaction read another's write. */
const isConnected = ({ readOf, writes }: Observed): boolean => readOf.some((version) => version < writes);

/** Whether any transaction read another's write in its first micro-op on a key. Otherwise the graph may be empty. */
const hasDependency = ({ readOf, readOp, writes }: Observed, { previous }: RegisterVersions): boolean =>
  readOf.some((version, read) => version < writes && previous[readOp[read]!]! < 0);

/** Selects the sources of version order. An order is inferred only if a requested model guarantees it. */
function sourcesOf(options: RwRegisterOptions, required: RequiredOrder): Sources {
  const byReads = options.inference ?? true;
  const source = (isAsserted: boolean | undefined, isGuaranteed: boolean): Source =>
    isAsserted === true ? 'asserted' : byReads && isGuaranteed ? 'inferred' : undefined;
  return {
    writesFollowReads: source(options.writesFollowReads, true),
    process: source(options.sequentialKeys, required !== undefined),
    realTime: source(options.linearizableKeys, required === 'realtime'),
    byReads,
  };
}

/** Describes the first value that was read and has more than one possible writer. */
function ambiguitiesOf(
  { microOps, invocation, keys, values }: Transactions,
  { ambiguous, initial, key, value, versionOf, previous }: RegisterVersions,
): string[] {
  if (ambiguous.size === 0) return [];
  const found = new Set<number>();
  for (let m = 0; m < microOps.length; m++) {
    // A read that repeats the transaction's previous read or write adds no information.
    if (microOps.kind[m] === READ && (previous[m]! < 0 || versionOf[previous[m]!] !== versionOf[m]))
      found.add(versionOf[m]!);
  }
  const read = [...ambiguous].filter(([version]) => found.has(version));
  return read.slice(0, 1).map(([version, [first, second]]) => {
    const [line, secondLine] = [first, second].map((m) => invocation[microOps.transaction[m]!]!);
    const name = `key ${formatValue(keys[key[version]!]!, 40)}`;
    const countClause = read.length > 1 ? ` (${read.length} values are ambiguous)` : '';
    return initial[key[version]!] === version
      ? `${formatValue(values[value[version]!]!, 40)} was written to ${name} by op ${line}, so it is indistinguishable from the initial value${countClause}.`
      : `${formatValue(values[value[version]!]!, 40)} was written to ${name} twice, by ops ${line} and ${secondLine}, so its writer is ambiguous${countClause}.`;
  });
}
