/** What a verdict on transactions rests on: an order of all that explains it, the contradiction that there is none, or neither. */
import { canonicalModel, friendlyModel } from '../consistency-models.ts';
import type { Evidence } from '../evidence.ts';
import type { ReadShape, Transactions } from '../transactions.ts';
import { type WantedOrder, wantedOrder } from '../verdict.ts';
import { ContradictionWords } from './contradiction-words.ts';
import { coreOf, isExplained } from './core.ts';
import type { Observed } from './observed.ts';
import { promises } from './promises.ts';
import { replayed } from './replay.ts';
import { type Asked, type Conclusion, type Contradiction, OrderSearch } from './search.ts';
import { decideByVisibility } from './visibility.ts';

export interface Proof {
  /** Transactions in an order that explains them, for all models asked for; undefined where none was found. */
  readonly order?: Int32Array;
  /** Writes that may have come before or after the next one of their key, where no order was found. */
  readonly openPairs: number;
  /** A model that no order satisfies. */
  readonly breach?: Disproof;
}

export interface Disproof {
  readonly anomaly: string;
  readonly evidence: Evidence;
  /** The models that the few transactions of the evidence do not satisfy. */
  readonly models: readonly string[];
}

const defaultBudget = 5_000_000;

/** And so many more for each transaction. */
const budgetPerTransaction = 100;

export interface ProofOptions {
  /** Edges that may be looked at for each model, about. */
  readonly budget?: number | undefined;
  /** Whether it is to be found that no order explains the history. */
  readonly findsBreaches?: boolean | undefined;
  /** Whether to replay the history was already tried. */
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
  const chosen = strongest(models);
  let order: Int32Array | undefined;
  let openPairs = 0;
  for (const model of chosen) {
    const asked = askedOf(model);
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

/** Those that no other one implies. */
function strongest(models: readonly string[]): string[] {
  const canonical = [...new Set(models.map((model) => canonicalModel(model)!))];
  return canonical.filter((model) => promises[model] !== undefined);
}

function askedOf(model: string, kept: WantedOrder = wantedOrder([model])): Asked {
  return { promise: promises[model]!, kept, trustsReads: !model.endsWith('PL-1') };
}

function disproofOf(
  transactions: Transactions,
  shape: ReadShape,
  observed: Observed,
  model: string,
  contradiction: Contradiction,
  conclusions: readonly Conclusion[],
): Disproof {
  const asked = askedOf(model);
  let part = coreOf(observed, asked, contradiction, conclusions);
  const broken = brokenBy(part.observed, asked.kept);
  const [simplest, anomaly] = names.find(([one]) => broken.has(one))!;
  let told = asked;
  // What breaks a weaker model too is told as that does, if it is enough.
  if (simplest !== model && !(asked.promise.by === 'sight' && asked.promise.inTurn)) {
    const weaker = askedOf(simplest);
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
  if (outcome.found === 'order') throw new Error('a part of the history has an order that the whole has not');
  const words = new ContradictionWords(transactions, shape, part, search.conclusions, told.promise);
  if (outcome.found === 'nothing')
    return { anomaly, evidence: words.summary(), models: [...broken].map(friendlyModel) };
  return { anomaly, evidence: words.evidence(outcome.contradiction), models: [...broken].map(friendlyModel) };
}

/** The models that no order of these few transactions satisfies, of those that keep no more of time. */
function brokenBy(observed: Observed, kept: WantedOrder): ReadonlySet<string> {
  const ranks = [undefined, 'process', 'realtime'];
  const counted = Object.keys(promises).filter((model) => ranks.indexOf(wantedOrder([model])) <= ranks.indexOf(kept));
  return new Set(counted.filter((model) => isExplained(observed, askedOf(model)) === false));
}

/** What breaks a model is called by the first of these that is broken too. */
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
