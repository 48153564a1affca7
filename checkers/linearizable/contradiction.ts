/** Reduces a non-linearizable history to the few calls that cause the violation. */

import { valuesEqual } from '../../history/value.ts';
import { firstWhere } from '../binary-search.ts';
import { minimize } from '../delta-debugging.ts';
import { ALWAYS } from '../models/automaton.ts';
import { type Calls, selectCalls } from '../models/calls.ts';
import type { Model } from '../models/model.ts';
import { ascending } from '../models/polynomial/earliest.ts';
import type { BoundedSearch } from './evidence-budget.ts';
import type { CallsPrefix } from './excerpt.ts';
import { ABSENT, OPTIONAL, QueryTable, REQUIRED } from './query-table.ts';
import type { SearchResult } from './search.ts';

/** The maximum number of calls in a conflict that is shown to users. */
export const conflictSizeMax = 10;

/** The maximum number of calls for which every subset is tried. */
const exhaustiveMax = 8;

/** The input limit of `conflictWithin`. Each call may take effect late or never, so the search is exponential. */
const relaxedCallsMax = 48;

/** The maximum number of calls that delta debugging is applied to. */
const shrinkCallsMax = 512;

/** The model that linearizability queries are about, and the search whose budget they share. */
export interface Queries {
  readonly model: Model;
  readonly search: BoundedSearch;
}

/** Checks a subset of the calls as a standalone history. */
const checkSubset = ({ model, search }: Queries, calls: Calls, some: readonly number[]): SearchResult['outcome'] =>
  some.length === 0 ? 'linearizable' : search.query(model.compile(selectCalls(calls, some)));

/** Mutually contradictory calls in ascending order, and the first call of the excerpt that contains them. */
export interface Conflict {
  readonly calls: readonly number[];
  readonly first: number;
}

/**
 * Finds calls that contradict each other regardless of what preceded their excerpt, even if every other call in the
 * excerpt took effect any number of times, or never, between its invocation and its return. The result is minimal if it
 * has at most `conflictSizeMax` calls. Returns undefined if the earlier history cannot be summarized or the budget runs out.
 *
 * The excerpt starts at `shortest` calls and doubles until it is contradictory. The calls are then selected from it,
 * which relies on monotonicity: making a call optional never makes the rest impossible. Takes O(k log n) queries to
 * find k calls in an excerpt of n.
 */
export function conflictOf(questions: Queries, until: CallsPrefix, shortest = 16): Conflict | undefined {
  for (let size = shortest; ; size *= 2) {
    const excerpt = until.last(size);
    if (excerpt === undefined) return undefined;
    const { calls, standIns, untouched } = excerpt;
    const table = new QueryTable(questions.search, questions.model, calls, standIns, untouched);
    if (!until.canSummarize(table)) return undefined;
    const changes = Uint8Array.from(calls.fate, (_, place) => (table.changes(place) ? OPTIONAL : ABSENT));
    const contradict = (held: readonly number[]): boolean => {
      const roles = changes.slice();
      for (const place of held) roles[place] = REQUIRED;
      return table.query(roles) === 'impossible';
    };
    const candidates: number[] = [];
    for (let place = excerpt.earlier; place < calls.length; place++)
      if (table.constrains(place)) candidates.push(place);
    // Later candidates are preferred, so mutations go last: they explain more than reads of their values do.
    candidates.sort((a, b) => changes[a]! - changes[b]! || a - b);
    if (size < until.length && !contradict(candidates)) continue;
    const found = minimalContradiction(
      contradict,
      candidates,
      until.call < 0 ? -1 : excerpt.numbers.lastIndexOf(until.call),
    );
    if (found === undefined) return undefined;
    return { calls: ascending(found.map((place) => excerpt.numbers[place]!)), first: Math.max(0, until.length - size) };
  }
}

/**
 * Returns a subset of the candidates that is still contradictory, or undefined if the candidates are not. The subset is
 * minimal if it has at most `conflictSizeMax` calls. It is the one that would remain after dropping each unnecessary candidate
 * from first to last. `likely` names a candidate that is probably necessary, and is ignored if it is not in the list.
 *
 * Adding calls never removes a contradiction. Each member is therefore found by searching for the shortest suffix of
 * the candidates that suffices together with the members found so far. That suffix is usually short, so the search is
 * exponential.
 */
function minimalContradiction(
  contradict: (held: readonly number[]) => boolean,
  candidates: readonly number[],
  likely?: number,
): number[] | undefined {
  const isKnown = likely !== undefined && candidates.includes(likely);
  const found: number[] = isKnown ? [likely] : [];
  const others = isKnown ? candidates.filter((one) => one !== likely) : candidates;
  const suffices = (count: number): boolean => contradict([...found, ...others.slice(others.length - count)]);
  for (let from = 0; ; ) {
    let enough = 0;
    let few = -1;
    while (!suffices(enough)) {
      if (enough === others.length - from) return undefined;
      few = enough;
      enough = Math.min(others.length - from, Math.max(1, enough * 2));
    }
    enough = firstWhere(few + 1, enough, suffices);
    if (enough === 0) break;
    from = others.length - enough;
    found.push(others[from++]!);
    if (found.length > conflictSizeMax) return [...found, ...others.slice(from)];
  }
  if (!isKnown || found.length === 1 || !contradict(found.slice(1))) return found;
  return minimalContradiction(contradict, found.slice(1));
}

/**
 * Given a non-linearizable history, finds calls that contradict each other even if every other call took effect at any
 * time after its invocation, or never. The result is ascending, and minimal as far as the budget allows. Returns
 * undefined if there are too many calls or the budget runs out. This is the fallback for objects whose earlier history
 * cannot be summarized.
 */
export function conflictWithin(questions: Queries, calls: Calls): number[] | undefined {
  if (calls.length > relaxedCallsMax) return undefined;
  const problem = questions.model.compile(calls);
  const matters = problem.matters.slice().fill(ALWAYS);
  const contradict = (held: readonly number[]): boolean => {
    const isHeld = new Set(held);
    const events = problem.events.filter((event) => (event & 1) === 0 || isHeld.has(event >>> 1));
    return questions.search.query({ ...problem, matters, events }) === 'impossible';
  };
  const all = [...calls.invocation.keys()];
  const found = minimalContradiction(contradict, all)?.sort((a, b) => a - b);
  // A model may assume that returned calls took effect, which the relaxation above violates, so verify the result.
  return found !== undefined && isImpossible(questions, calls, found) ? found : undefined;
}

/**
 * Shrinks a non-linearizable history while keeping, if possible, a producer for every observed value. Returns the calls
 * in ascending order, or undefined if the budget runs out.
 */
export function closedSubset(questions: Queries, calls: Calls): number[] | undefined {
  const all = [...calls.invocation.keys()];
  if (!isImpossible(questions, calls, all)) return undefined;
  return minimize(all, (part) => isClosed(questions, calls, part) && isImpossible(questions, calls, part));
}

/**
 * Returns a 1-minimal subset of a non-linearizable history, in ascending order: removing any one call makes it
 * linearizable. Prefers a subset with a producer for every observed value; otherwise the result is often a single read.
 * Returns an empty list if the budget runs out. Small inputs are searched exhaustively, and larger ones by delta
 * debugging.
 */
export function minimalSubset(questions: Queries, calls: Calls): number[] {
  if (calls.length <= exhaustiveMax) return minimalSubsetExhaustive(questions, calls);
  if (calls.length > shrinkCallsMax) return [];
  const closed = closedSubset(questions, calls);
  if (closed === undefined) return [];
  if (isMinimal(questions, calls, closed)) return closed;
  const any = minimize(closed, (part) => isImpossible(questions, calls, part));
  return isMinimal(questions, calls, any) ? any : [];
}

function minimalSubsetExhaustive(questions: Queries, calls: Calls): number[] {
  const { length } = calls;
  const table = new QueryTable(questions.search, questions.model, calls);
  const outcomes = Array.from({ length: 1 << length }, (_, mask) =>
    mask === 0 ? 'linearizable' : table.query(Uint8Array.from({ length }, (_, place) => (mask >>> place) & REQUIRED)),
  );
  let best: number[] = [];
  let bestIsClosed = false;
  outcomes.forEach((outcome, mask) => {
    if (outcome !== 'impossible') return;
    const part = indexesIn(mask, length);
    if (part.some((place) => outcomes[mask & ~(1 << place)] !== 'linearizable')) return;
    const closed = isClosed(questions, calls, part);
    if (best.length > 0 && ((bestIsClosed && !closed) || (bestIsClosed === closed && best.length < part.length)))
      return;
    best = part;
    bestIsClosed = closed;
  });
  return best;
}

const indexesIn = (mask: number, length: number): number[] =>
  Array.from({ length }, (_, place) => place).filter((place) => (mask & (1 << place)) !== 0);

const isImpossible = (questions: Queries, calls: Calls, part: readonly number[]): boolean =>
  checkSubset(questions, calls, part) === 'impossible';

const isMinimal = (questions: Queries, calls: Calls, part: readonly number[]): boolean =>
  isImpossible(questions, calls, part) &&
  part.every((_, index) => checkSubset(questions, calls, part.toSpliced(index, 1)) === 'linearizable');

/** Whether every value observed in the subset is initial or is produced by another call in the subset. */
function isClosed(questions: Queries, calls: Calls, part: readonly number[]): boolean {
  const { leaves, expects } = questions.model.words;
  return part.every((call) => {
    const expected = expects?.(calls, call);
    if (expected === undefined) return true;
    const isLeft = part.some((other) => {
      const left = other === call ? undefined : leaves?.(calls, other);
      return left !== undefined && valuesEqual(left, expected);
    });
    return isLeft || checkSubset(questions, calls, [call]) === 'linearizable';
  });
}
