/** Proves a transactional verdict by finding a legal order or showing that none exists, within a budget. */
import { canonicalModel, friendlyModel } from '../consistency-models.ts';
import type { Evidence } from '../evidence.ts';
import type { ReadShape, Transactions } from '../transactions.ts';
import { type RequiredOrder, requiredOrder } from '../verdict.ts';
import { ContradictionExplainer } from './contradiction-words.ts';
import { coreOf, isExplained } from './core.ts';
import { guarantees } from './guarantees.ts';
import type { Observed } from './observed.ts';
import { replayed } from './replay.ts';
import { type Conclusion, type Contradiction, OrderSearch, type Requirements } from './search.ts';
import { decideByVisibility } from './visibility.ts';

export interface Proof {
  /** The transactions in a legal order. Present only if an order was found for every requested model. */
  readonly order?: Int32Array;
  /** If no order was found, the number of writes whose order relative to the key's next write is unknown. */
  readonly openPairs: number;
  /** The proof that a requested model has no legal order. */
  readonly breach?: Disproof;
}

export interface Disproof {
  readonly anomaly: string;
  readonly evidence: Evidence;
  /** The models that the transactions in the evidence violate. */
  readonly models: readonly string[];
}

const defaultBudget = 5_000_000;

/** Added to the default budget for each transaction. */
const budgetPerTransaction = 100;

export interface ProofOptions {
  /** The approximate number of edge visits for each model. */
  readonly budget?: number | undefined;
  /** Whether to report a violation if no legal order exists. Default: true. */
  readonly findsBreaches?: boolean | undefined;
  /** Whether a replay has already been tried. */
  readonly isReplayed?: boolean;
}

export function prove(
  transactions: Transactions,
  shape: ReadShape,
  observed: Observed,
  models: readonly string[],
  {
    budget = defaultBudget + budgetPerTransaction * observed.length,
    findsBreaches = true,
    isReplayed = false,
  }: ProofOptions,
): Proof {
  const likely = isReplayed ? undefined : replayed(observed, models);
  if (likely !== undefined) return { order: likely, openPairs: 0 };
  const chosen = supportedModels(models);
  let order: Int32Array | undefined;
  let openPairs = 0;
  for (const model of chosen) {
    const asked = requirementsOf(model);
    const direct = decideByVisibility(observed, asked);
    if (direct?.found === 'order') {
      order ??= direct.order;
      continue;
    }
    if (direct?.found === 'contradiction' && findsBreaches) {
      return { openPairs: 0, breach: disproofOf(transactions, shape, observed, model, direct.contradiction, []) };
    }
    const search = new OrderSearch(observed, asked, budget);
    const outcome = search.decide();
    if (outcome.found === 'contradiction' && findsBreaches) {
      const breach = disproofOf(transactions, shape, observed, model, outcome.contradiction, search.conclusions);
      return { openPairs: 0, breach };
    }
    if (outcome.found === 'order') order ??= outcome.order;
    else openPairs += search.openPairs();
  }
  return openPairs > 0 || order === undefined ? { openPairs } : { order, openPairs };
}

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

function requirementsOf(model: string, kept: RequiredOrder = requiredOrder([model])): Requirements {
  return { promise: guarantees[model]!, kept, trustsReads: !model.endsWith('PL-1') };
}

function disproofOf(
  transactions: Transactions,
  shape: ReadShape,
  observed: Observed,
  model: string,
  contradiction: Contradiction,
  conclusions: readonly Conclusion[],
): Disproof {
  const asked = requirementsOf(model);
  let part = coreOf(observed, asked, contradiction, conclusions);
  const broken = violatedModels(part.observed, asked.kept);
  const [simplest, anomaly] = names.find(([one]) => broken.has(one))!;
  let told = asked;
  // If a weaker model is also violated, prefer its simpler explanation, provided that it refutes this model too.
  if (simplest !== model && !(asked.promise.by === 'sight' && asked.promise.inTurn)) {
    const weaker = requirementsOf(simplest);
    const again = new OrderSearch(part.observed, weaker, defaultBudget);
    const outcome = again.decide();
    if (outcome.found === 'contradiction') {
      const inner = coreOf(part.observed, weaker, outcome.contradiction, again.conclusions);
      if (isExplained(inner.observed, asked) === false) {
        const { whole } = part;
        part = { observed: inner.observed, whole: inner.whole.map((t) => whole[t]!) };
        told = weaker;
      }
    }
  }
  const search = new OrderSearch(part.observed, told, defaultBudget);
  const outcome = search.search();
  if (outcome.found === 'order') throw new Error('a subset that was refuted has a legal order');
  const words = new ContradictionExplainer(transactions, shape, part, search.conclusions, told.promise);
  if (outcome.found === 'nothing')
    return { anomaly, evidence: words.summary(), models: [...broken].map(friendlyModel) };
  return { anomaly, evidence: words.evidence(outcome.contradiction), models: [...broken].map(friendlyModel) };
}

/** Returns the models that these transactions violate, among those that need no stronger order than `kept`. */
function violatedModels(observed: Observed, kept: RequiredOrder): ReadonlySet<string> {
  const ranks = [undefined, 'process', 'realtime'];
  const counted = Object.keys(guarantees).filter(
    (model) => ranks.indexOf(requiredOrder([model])) <= ranks.indexOf(kept),
  );
  return new Set(counted.filter((model) => isExplained(observed, requirementsOf(model)) === false));
}

/** Pairs of model and anomaly. A violation is named after the first of these models that it breaks. */
const names: readonly (readonly [string, string])[] = [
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
