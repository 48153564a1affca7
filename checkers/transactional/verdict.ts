/** Derives the verdict for the requested consistency models from a history's anomalies. */

import { displayCount } from '../../history/display.ts';
import type { Validity } from '../checker.ts';
import { explanationOf } from '../explained.ts';
import { impossibleModels, prohibitedAnomalies } from './consistency-models.ts';
import type { Evidence, TransactionalVerdict } from './evidence.ts';
import type { Exhausted, Proof } from './proof/prove.ts';

export interface TransactionalOptions {
  /** The consistency models to check, by canonical name or alias. Default: `['strict-serializable']`. */
  readonly consistencyModels?: readonly string[];
  /** The number of edges that the cycle search may visit, and so may the search for an order. Default: 300,000,000. */
  readonly budget?: number;
  /** Whether a valid verdict includes the order of the transactions, if one is found. Default: false. */
  readonly order?: boolean;
}

export const defaultModels: readonly string[] = ['strict-serializable'];

/** The pseudo-anomaly for a history without dependencies, which tests nothing. */
const nothingTested = 'empty-transaction-graph';

/** The order that the cycle search needs for the requested models. */
export type RequiredOrder = 'process' | 'realtime' | undefined;

/**
 * Returns `realtime` if any model prohibits a real-time anomaly, and otherwise `process` if any prohibits a process
 * anomaly. Real-time order includes process order.
 *
 * @throws RangeError if a model is unknown
 */
export function requiredOrder(models: readonly string[]): RequiredOrder {
  const prohibited = models.flatMap((model) => prohibitedAnomalies(model));
  if (prohibited.some((anomaly) => anomaly.endsWith('-realtime'))) return 'realtime';
  return prohibited.some((anomaly) => anomaly.endsWith('-process')) ? 'process' : undefined;
}

export interface Findings {
  readonly models: readonly string[];
  readonly transactions: number;
  /** Examples of each anomaly found. */
  readonly evidence: ReadonlyMap<string, readonly Evidence[]>;
  /** The anomalies that were neither found nor excluded. */
  readonly undecided: readonly string[];
  /** Whether the graph has no dependencies and no relevant order edges. */
  readonly isEmpty: boolean;
  /** Maps transaction ids to the history indexes of their invocations. */
  readonly linesOf: (transactions: Int32Array) => readonly number[];
  /** One sentence for each reason why the check was incomplete. Any entry prevents a valid verdict. */
  readonly inconclusiveReasons: readonly string[];
}

export const hasProhibited = (evidence: Findings['evidence'], models: readonly string[]): boolean =>
  models.some((model) => prohibitedAnomalies(model).some((anomaly) => evidence.has(anomaly)));

/** Searches for an order that explains the history. Called only if no prohibited anomaly was found. */
export type Prover = () => Proof;

/**
 * Builds the verdict. If no prohibited anomaly was found, calls `prove` to find an order or show that none exists.
 *
 * The verdict is invalid if there is a prohibited anomaly. Otherwise it is unknown if a prohibited anomaly is
 * undecided, the search for an order ran out of budget, the graph is empty, or the check was incomplete. `not` and `alsoNot` reflect all anomalies found,
 * including allowed ones.
 */
export function buildVerdict(findings: Findings, prove: Prover, includesOrder = false): TransactionalVerdict {
  const { models, transactions, isEmpty, inconclusiveReasons } = findings;
  const prohibited = new Set(models.flatMap((model) => prohibitedAnomalies(model)));
  const isProhibited = (anomaly: string): boolean => prohibited.has(anomaly);
  const proof = hasProhibited(findings.evidence, models) ? undefined : prove();
  const violation = proof?.violation;
  const evidence = new Map(findings.evidence);
  // It is a case of `internal`, so it is named only if the verdict depends on it.
  const otherAnomalies = [...evidence.keys()].filter((anomaly) => anomaly !== 'missed-own-write');
  if (!isProhibited('missed-own-write') || otherAnomalies.some(isProhibited)) evidence.delete('missed-own-write');
  if (violation !== undefined) evidence.set(violation.anomaly, [violation.evidence]);
  const found = [...evidence.keys()].sort();
  const violations = found.filter((anomaly) => isProhibited(anomaly) || anomaly === violation?.anomaly);
  const isProved = proof?.order !== undefined;
  const undecided = isProved ? [] : findings.undecided.filter(isProhibited).sort();
  const exhausted = proof?.exhausted;
  const proven =
    inconclusiveReasons.length > 0
      ? undefined
      : exhausted?.ordered.find((model) => !hasProhibited(findings.evidence, [model]));
  const isInconclusive = undecided.length > 0 || exhausted !== undefined || isEmpty || inconclusiveReasons.length > 0;
  const valid: Validity = violations.length > 0 ? false : isInconclusive ? 'unknown' : true;
  const { not, alsoNot } = valid === true ? { not: [], alsoNot: [] } : impossibleModels(found, violation?.models);
  const details = {
    models,
    transactions,
    anomalies: isEmpty ? [...violations, nothingTested].sort() : violations,
    otherAnomalies: found.filter((anomaly) => !violations.includes(anomaly)),
    not,
    alsoNot,
    undecided,
    evidence: Object.fromEntries(evidence),
  };
  if (valid === true) {
    const proofFields = { proof: isProved ? 'order' : 'none', openPairs: proof!.openPairs } as const;
    const order = includesOrder && proof?.order !== undefined ? { order: findings.linesOf(proof.order) } : {};
    return { valid, ...proofFields, ...details, ...order };
  }
  const reason = reasonOf(valid, violations, undecided, { ...findings, evidence }, exhausted);
  if (proven === undefined || isEmpty) return { valid, reason, ...details };
  return { valid, reason: `${reason}; the history is ${proven}, which is weaker`, proven, ...details };
}

function reasonOf(
  valid: Validity,
  violations: readonly string[],
  undecided: readonly string[],
  { evidence, models, inconclusiveReasons, isEmpty }: Findings,
  exhausted: Exhausted | undefined,
): string {
  if (valid === false) {
    const [first] = evidence.get(violations[0]!)!;
    return `not ${models.join(', ')}: ${violations.join(', ')}. ${explanationOf(first!).join(' ')}`;
  }
  if (inconclusiveReasons.length > 0) return inconclusiveReasons.join(' ');
  if (exhausted !== undefined && !isEmpty) {
    const { budget, models } = exhausted;
    return `the budget of ${displayCount(budget)} edge visits ran out before ${models.join(' and ')} could be decided (raise it with --budget)`;
  }
  if (undecided.length > 0) return `the search budget ran out before it could rule out ${undecided.join(', ')}`;
  return 'nothing was tested: no transaction depends on another';
}
