import type { History } from '../../history/history.ts';
import { formatValue } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { topologicalOrder } from './components.ts';
import { cycleEvidence } from './cycle-evidence.ts';
import { findCycles } from './cycles.ts';
import type { TransactionalVerdict } from './evidence.ts';
import { appendAnomalies } from './list-append/append-anomalies.ts';
import { appendStepExplainer } from './list-append/append-explanations.ts';
import { dependenciesOf } from './list-append/append-graph.ts';
import { AppendIndex } from './list-append/append-index.ts';
import { observedAppends } from './list-append/append-observed.ts';
import { LongestReads, versionOrdersOf } from './list-append/version-orders.ts';
import { hasSteps, orderOf } from './order.ts';
import { type Proof, prove } from './proof/prove.ts';
import { ABORTED, type Transactions, transactionsOf } from './transactions.ts';
import { buildVerdict, defaultModels, type Findings, requiredOrder, type TransactionalOptions } from './verdict.ts';

/**
 * Returns a checker that tests list-append transactions against consistency models, using Elle's method (Alvaro and
 * Kingsbury, Elle: Inferring Isolation Anomalies from Experimental Observations, VLDB 2020). Lists start empty, and
 * each element must be appended to a key at most once.
 */
export function listAppend(options: TransactionalOptions = {}): Checker {
  return { name: 'list-append', check: (history) => checkListAppend(history, options) };
}

/**
 * Checks a list-append history. Linear in the total length of all reads if there are no cycles; see `findCycles`.
 *
 * @throws ModelMismatch if an op is not a transaction of appends and reads
 * @throws RangeError if a consistency model is unknown
 */
export function checkListAppend(history: History, options: TransactionalOptions = {}): TransactionalVerdict {
  const models = options.consistencyModels ?? defaultModels;
  const order = requiredOrder(models);
  const reads = new LongestReads();
  const transactions = transactionsOf(history, 'lists', (microOp, key, list) => reads.add(microOp, key, list));
  const appends = new AppendIndex(transactions);
  const versionOrders = versionOrdersOf(transactions, appends, reads);
  const evidence = appendAnomalies(transactions, appends, versionOrders);
  const graph = dependenciesOf(transactions, appends, versionOrders).build(orderOf(transactions, order));
  const { cycles, undecided } = findCycles(graph, options.budget);
  const explainStep = appendStepExplainer(transactions, versionOrders);
  for (const [anomaly, found] of cycles) {
    evidence.set(
      anomaly,
      found.map((cycle) => cycleEvidence(transactions, cycle, explainStep)),
    );
  }
  const findings: Findings = {
    models,
    transactions: transactions.length,
    evidence,
    undecided,
    isEmpty: !hasSteps(graph),
    inconclusiveReasons: ambiguitiesOf(transactions, appends),
    linesOf: (order) => Array.from(order, (t) => transactions.invocation[t]!),
  };
  const search = (): Proof => {
    // Reads reveal all relevant version orders, so any topological order of an acyclic graph is a serial order.
    if (evidence.size === 0 && findings.inconclusiveReasons.length === 0 && undecided.length === 0) {
      const serial = topologicalOrder(graph);
      if (serial !== undefined) return { order: serial.filter((t) => transactions.fate[t] !== ABORTED), openPairs: 0 };
    }
    return prove(transactions, 'lists', observedAppends(transactions, appends, versionOrders), models, {
      budget: options.budget,
    });
  };
  return buildVerdict(findings, search, options.order);
}

function ambiguitiesOf({ microOps, invocation, keys, values }: Transactions, { ambiguous }: AppendIndex): string[] {
  return [...ambiguous].slice(0, 1).map(([key, [first, second]]) => {
    const [line, secondLine] = [first, second].map((m) => invocation[microOps.transaction[m]!]!);
    const element = formatValue(values[microOps.value[first]!]!, 40);
    const countClause = ambiguous.size > 1 ? ` (${ambiguous.size} keys have duplicates)` : '';
    return `${element} was appended to key ${formatValue(keys[key]!, 40)} twice, by ops ${line} and ${secondLine}, so its writer is ambiguous${countClause}.`;
  });
}
