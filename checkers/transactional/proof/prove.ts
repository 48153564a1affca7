/** Proves a transactional verdict by finding a legal order or showing that none exists, within a budget. */
import { canonicalModel, friendlyModel, implies, prohibitedAnomalies } from '../consistency-models.ts';
import { defaultBudget } from '../cycles.ts';
import type { Evidence } from '../evidence.ts';
import type { ReadShape, Transactions } from '../transactions.ts';
import { requiredOrder } from '../verdict.ts';
import { ContradictionExplainer } from './contradiction-explainer.ts';
import { coreOf, hasLegalOrder } from './core.ts';
import { guarantees } from './guarantees.ts';
import type { Observed } from './observed.ts';
import { orderByReplay } from './replay.ts';
import { type Contradiction, type Justification, OrderSearch, type Outcome, type Requirements } from './search.ts';
import { decideByVisibility } from './visibility.ts';

export interface Proof {
  /** The transactions in a legal order. Present only if an order was found for every requested model. */
  readonly order?: Int32Array;
  /** If no order was found, the number of writes whose order relative to the key's next write is unknown. */
  readonly openPairs: number;
  /** The proof that a requested model has no legal order. */
  readonly violation?: Disproof;
  /** Present if the budget ran out. */
  readonly exhausted?: Exhausted;
}

export interface Exhausted {
  readonly budget: number;
  /** The requested models that were neither proved nor refuted. */
  readonly models: readonly string[];
  /** The weaker models for which an order exists, strongest first. */
  readonly ordered: readonly string[];
}

export interface Disproof {
  readonly anomaly: string;
  readonly evidence: Evidence;
  /** The models that the transactions in the evidence violate. */
  readonly models: readonly string[];
}

/** The budget for explaining a contradiction that has been shrunk, in edge visits. */
const evidenceBudget = 5_000_000;

export interface ProofOptions {
  /** The approximate number of edge visits for all models together. */
  readonly budget?: number | undefined;
  /** Whether to report a violation if no legal order exists. Default: true. */
  readonly findsViolations?: boolean | undefined;
  /** Whether a replay has already been tried. */
  readonly isReplayed?: boolean;
}

export function prove(
  transactions: Transactions,
  shape: ReadShape,
  observed: Observed,
  models: readonly string[],
  { budget = defaultBudget, findsViolations = true, isReplayed = false }: ProofOptions,
): Proof {
  const replayOrder = isReplayed ? undefined : orderByReplay(observed, models);
  if (replayOrder !== undefined) return { order: replayOrder, openPairs: 0 };
  const supported = supportedModels(models);
  const undecided: string[] = [];
  const ordered = new Set<string>();
  let order: Int32Array | undefined;
  let isOrdered = true;
  let openPairs = 0;
  let remainingBudget = budget;
  let likelyOrder: Int32Array | undefined;
  const searchModel = (model: string, share: number): Decision => {
    const allowance = remainingBudget * share;
    const search = new OrderSearch(observed, requirementsOf(model), allowance, likelyOrder);
    const outcome = search.decide();
    likelyOrder = search.roots;
    remainingBudget -= allowance - search.remainingBudget;
    return { outcome, search };
  };
  const decideModel = (model: string, share: number): Decision => {
    const directOutcome = decideByVisibility(observed, requirementsOf(model));
    if (directOutcome !== undefined && (findsViolations || directOutcome.found === 'order'))
      return { outcome: directOutcome };
    for (const weaker of findsViolations ? polynomialModelsBelow(model) : []) {
      const outcome = decideByVisibility(observed, requirementsOf(weaker));
      if (outcome?.found === 'contradiction') return { outcome };
      if (outcome === undefined) continue;
      ordered.add(weaker);
      break;
    }
    for (const stronger of easierModelsAbove(model)) {
      const decision = searchModel(stronger, share / 4);
      if (decision.outcome.found === 'order') return decision;
    }
    return searchModel(model, share);
  };
  for (const [index, model] of supported.entries()) {
    const { outcome, search } = decideModel(model, 1 / (supported.length - index));
    if (outcome.found === 'order') {
      order ??= outcome.order;
      continue;
    }
    if (outcome.found === 'contradiction' && findsViolations) {
      const conclusions = search?.conclusions ?? [];
      const violation = disproofOf(transactions, shape, observed, model, outcome.contradiction, conclusions);
      return { openPairs: 0, violation };
    }
    if (outcome.found === 'nothing') undecided.push(models.find((name) => canonicalModel(name) === model)!);
    else openPairs += search!.openPairs();
    isOrdered = false;
  }
  if (undecided.length === 0) return isOrdered && order !== undefined ? { order, openPairs } : { openPairs };
  // A search runs out only after it has found the known dependencies acyclic, which is all that read-committed asks.
  const weaker = [...polynomialModels.filter((one) => [...ordered].some((model) => implies(model, one))), 'PL-2'];
  return { openPairs, exhausted: { budget, models: undecided, ordered: weaker.map(friendlyModel) } };
}

interface Decision {
  readonly outcome: Outcome;
  /** Absent if the model was decided without a search. */
  readonly search?: OrderSearch;
}

/** The models that `decideByVisibility` supports. None implies an earlier one. */
const polynomialModels = [
  'strong-session-causal',
  'causal-cerone',
  'strong-session-read-atomic',
  'read-atomic',
  'strong-session-monotonic-atomic-view',
  'monotonic-atomic-view',
];

/** Returns the polynomial models that `model` implies. The lattice lacks some, such as those of repeatable-read. */
function polynomialModelsBelow(model: string): string[] {
  const isCausal = prohibitedAnomalies(model).includes('G-single-item');
  const isImplied = (weaker: string): boolean =>
    implies(model, weaker) || (isCausal && implies('causal-cerone', weaker));
  return polynomialModels.filter((weaker) => weaker !== model && isImplied(weaker));
}

/**
 * Returns stronger models whose order would prove `model`. They force more write orders, which leaves less to search,
 * and most databases provide them.
 */
function easierModelsAbove(model: string): string[] {
  if (guarantees[model]!.kind === 'order') return [];
  const level = implies('strong-session-snapshot-isolation', model) ? 'snapshot-isolation' : 'serializable';
  const stronger = supportedModels([`strong-session-${level}`, level]);
  return stronger.filter((other) => implies(other, model) && !areEquivalent(other, model));
}

/** Whether two models differ only in predicate reads, which the order search does not have. */
const areEquivalent = (one: string, other: string): boolean =>
  guarantees[one] === guarantees[other] && requiredOrder([one]) === requiredOrder([other]);

/** Returns a legal order if there is one model, `decideByVisibility` supports it, and the history satisfies it. */
export function orderByVisibility(observed: Observed, models: readonly string[]): Int32Array | undefined {
  const [model] = models.length === 1 ? supportedModels(models) : [];
  const outcome = model === undefined ? undefined : decideByVisibility(observed, requirementsOf(model));
  return outcome?.found === 'order' ? outcome.order : undefined;
}

/** Returns the distinct canonical names of the models that the order search supports. */
function supportedModels(models: readonly string[]): string[] {
  const canonical = [...new Set(models.map((model) => canonicalModel(model)!))];
  return canonical.filter((model) => guarantees[model] !== undefined);
}

function requirementsOf(model: string): Requirements {
  return { guarantee: guarantees[model]!, keptOrder: requiredOrder([model]), trustsReads: !model.endsWith('PL-1') };
}

function disproofOf(
  transactions: Transactions,
  shape: ReadShape,
  observed: Observed,
  model: string,
  contradiction: Contradiction,
  conclusions: readonly Justification[],
): Disproof {
  const requirements = requirementsOf(model);
  let part = coreOf(observed, requirements, contradiction, conclusions);
  const violated = violatedModels(part.observed, model);
  const [simplest, anomaly] = anomalyByModel.find(([one]) => violated.has(one))!;
  let explainedRequirements = requirements;
  // If a weaker model is also violated, prefer its simpler explanation, provided that it refutes this model too.
  if (simplest !== model && !(requirements.guarantee.kind === 'visibility' && requirements.guarantee.isIncremental)) {
    const weaker = requirementsOf(simplest);
    const weakerSearch = new OrderSearch(part.observed, weaker, evidenceBudget);
    const outcome = weakerSearch.decide();
    if (outcome.found === 'contradiction') {
      const inner = coreOf(part.observed, weaker, outcome.contradiction, weakerSearch.conclusions);
      if (hasLegalOrder(inner.observed, requirements) === false) {
        const { originalIds } = part;
        part = { observed: inner.observed, originalIds: inner.originalIds.map((t) => originalIds[t]!) };
        explainedRequirements = weaker;
      }
    }
  }
  const search = new OrderSearch(part.observed, explainedRequirements, evidenceBudget);
  const outcome = search.search();
  if (outcome.found === 'order') throw new Error('a subset that was refuted has a legal order');
  const explainer = new ContradictionExplainer(
    transactions,
    shape,
    part,
    search.conclusions,
    explainedRequirements.guarantee,
  );
  if (outcome.found === 'nothing')
    return { anomaly, evidence: explainer.summary(), models: [...violated].map(friendlyModel) };
  return { anomaly, evidence: explainer.evidence(outcome.contradiction), models: [...violated].map(friendlyModel) };
}

/** Returns the models that these transactions violate, among those that need no stronger order than `refuted`. */
function violatedModels(observed: Observed, refuted: string): ReadonlySet<string> {
  const keptOrder = requiredOrder([refuted]);
  const ranks = [undefined, 'process', 'realtime'];
  const candidates = Object.keys(guarantees).filter(
    (model) => ranks.indexOf(requiredOrder([model])) <= ranks.indexOf(keptOrder),
  );
  const isViolated = (model: string): boolean =>
    implies(model, refuted) ||
    (model === 'PL-2.99' && areEquivalent(model, refuted)) ||
    hasLegalOrder(observed, requirementsOf(model)) === false;
  return new Set(candidates.filter(isViolated));
}

/** Pairs of model and anomaly. A violation is named after the first of these models that it breaks. */
const anomalyByModel: readonly (readonly [string, string])[] = [
  ['PL-2', 'G1c'],
  ['read-atomic', 'fractured-read'],
  ['causal-cerone', 'causality-violation'],
  ['PL-CS', 'lost-update'],
  ['PL-2L', 'G-monotonic'],
  ['PL-MSR', 'G-MSR'],
  ['PL-2+', 'G-single-item'],
  ['PL-SI', 'G-nonadjacent-item'],
  ['PL-2.99', 'G2-item'],
  ['strong-session-PL-2', 'G1c-process'],
  ['strong-session-read-atomic', 'fractured-read-process'],
  ['strong-session-causal', 'causality-violation-process'],
  ['strong-session-snapshot-isolation', 'G-nonadjacent-item-process'],
  ['strong-session-serializable', 'G2-item-process'],
  ['strong-PL-2', 'G1c-realtime'],
  ['strong-snapshot-isolation', 'G-nonadjacent-item-realtime'],
  ['PL-SS', 'G2-item-realtime'],
];
