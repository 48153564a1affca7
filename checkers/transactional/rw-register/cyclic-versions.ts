/** Finds cyclic-versions: cycles in a key's version order under the orders that the user asserts. */

import { toJson } from '../../../history/value.ts';
import { explainedBy } from '../../explained.ts';
import { getOrInsert } from '../../group-by.ts';
import type { Cycle } from '../component-search.ts';
import { linesOf } from '../cycle-evidence.ts';
import { findCycles } from '../cycles.ts';
import type { Evidence } from '../evidence.ts';
import { type Graph, WW } from '../graph.ts';
import type { Transactions } from '../transactions.ts';
import type { RegisterExplainer } from './register-explanations.ts';
import { NO_WRITER, type RegisterVersions } from './register-versions.ts';

/** At most this many steps of a cycle are reported. */
const stepsShown = 100;

/** The cycle search's budget, in edge visits. Each component yields a cycle even if it runs out. */
const budget = 10_000_000;

/** Returns evidence for a few shortest cycles in the version graph. */
export function cyclicVersions(
  transactions: Transactions,
  versions: RegisterVersions,
  graph: Graph,
  explainer: RegisterExplainer,
): Evidence[] {
  const { cycles } = findCycles(graph, budget);
  return (cycles.get('G0') ?? []).map((cycle) => cyclicEvidence(transactions, versions, cycle, explainer));
}

function cyclicEvidence(
  transactions: Transactions,
  { installer, key }: RegisterVersions,
  { steps }: Cycle,
  explainer: RegisterExplainer,
): Evidence {
  const { microOps, invocation, keys } = transactions;
  const nameByTransaction = new Map<number, string>();
  const nameOf = (t: number): string => getOrInsert(nameByTransaction, t, () => `T${nameByTransaction.size + 1}`);
  const explanation = steps.slice(0, stepsShown).map(({ from, to }, i) => {
    const { cause, witnesses } = explainer.order(from, to, WW, nameOf);
    for (const t of witnesses) nameOf(t);
    const sentence = `${explainer.value(from)} of ${explainer.keyName(from)} precedes ${explainer.value(to)}, because ${cause}`;
    return i + 1 < steps.length ? `${sentence}.` : `However, ${sentence}: a contradiction.`;
  });
  const writers = steps.flatMap(({ from }) =>
    installer[from] === NO_WRITER ? [] : [microOps.transaction[installer[from]!]!],
  );
  return {
    ops: [...nameByTransaction.keys()].map((t) => invocation[t]!),
    minimal: linesOf(transactions, [...nameByTransaction.keys(), ...writers]),
    ...explainedBy(explanation),
    key: toJson(keys[key[steps[0]!.from]!]!),
    length: steps.length,
  };
}
