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
import { ABSENT, OPTIONAL, queryTable, REQUIRED } from './query-table.ts';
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
const checkSubset = ({ model, search }: Queries, calls: Calls, subset: readonly number[]): SearchResult['outcome'] =>
  subset.length === 0 ? 'linearizable' : search.query(model.compile(selectCalls(calls, subset)));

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
 * The excerpt starts at `initialSize` calls and doubles until it is contradictory. The calls are then selected from it,
 * which relies on monotonicity: making a call optional never makes the rest impossible. Takes O(k log n) queries to
 * find k calls in an excerpt of n.
 */
export function conflictOf(queries: Queries, prefix: CallsPrefix, initialSize = 16): Conflict | undefined {
  for (let size = initialSize; ; size *= 2) {
    const excerpt = prefix.excerpt(size);
    if (excerpt === undefined) return undefined;
    const { calls, placeholders, mayBeInitial } = excerpt;
    const table = queryTable(queries.search, queries.model, calls, placeholders, mayBeInitial);
    if (!prefix.canSummarize(table)) return undefined;
    const defaultRoles = Uint8Array.from(calls.fate, (_, index) => (table.mutates(index) ? OPTIONAL : ABSENT));
    const contradicts = (required: readonly number[]): boolean => {
      const roles = defaultRoles.slice();
      for (const index of required) roles[index] = REQUIRED;
      return table.query(roles) === 'impossible';
    };
    const candidates: number[] = [];
    for (let index = excerpt.earlier; index < calls.length; index++)
      if (table.constrains(index)) candidates.push(index);
    // Later candidates are preferred, so mutations go last: they explain more than reads of their values do.
    candidates.sort((a, b) => defaultRoles[a]! - defaultRoles[b]! || a - b);
    if (size < prefix.length && !contradicts(candidates)) continue;
    const conflict = minimalContradiction(
      contradicts,
      candidates,
      prefix.call < 0 ? -1 : excerpt.numbers.lastIndexOf(prefix.call),
    );
    if (conflict === undefined) return undefined;
    return {
      calls: ascending(conflict.map((index) => excerpt.numbers[index]!)),
      first: Math.max(0, prefix.length - size),
    };
  }
}

/**
 * Returns a subset of the candidates that is still contradictory, or undefined if the candidates are not. The subset is
 * minimal if it has at most `conflictSizeMax` calls. It is the one that would remain after dropping each unnecessary candidate
 * from first to last. `likelyMember` names a candidate that is probably necessary, and is ignored if it is not in the list.
 *
 * Adding calls never removes a contradiction. Each member is therefore found by searching for the shortest suffix of
 * the candidates that suffices together with the members found so far. That suffix is usually short, so the search is
 * exponential.
 */
function minimalContradiction(
  contradicts: (required: readonly number[]) => boolean,
  candidates: readonly number[],
  likelyMember?: number,
): number[] | undefined {
  const hasLikely = likelyMember !== undefined && candidates.includes(likelyMember);
  const conflict: number[] = hasLikely ? [likelyMember] : [];
  const remaining = hasLikely ? candidates.filter((call) => call !== likelyMember) : candidates;
  const suffices = (count: number): boolean => contradicts([...conflict, ...remaining.slice(remaining.length - count)]);
  for (let from = 0; ; ) {
    let sufficient = 0;
    let insufficient = -1;
    while (!suffices(sufficient)) {
      if (sufficient === remaining.length - from) return undefined;
      insufficient = sufficient;
      sufficient = Math.min(remaining.length - from, Math.max(1, sufficient * 2));
    }
    sufficient = firstWhere(insufficient + 1, sufficient, suffices);
    if (sufficient === 0) break;
    from = remaining.length - sufficient;
    conflict.push(remaining[from++]!);
    if (conflict.length > conflictSizeMax) return [...conflict, ...remaining.slice(from)];
  }
  if (!hasLikely || conflict.length === 1 || !contradicts(conflict.slice(1))) return conflict;
  return minimalContradiction(contradicts, conflict.slice(1));
}

/**
 * Given a non-linearizable history, finds calls that contradict each other even if every other call took effect at any
 * time after its invocation, or never. The result is ascending, and minimal as far as the budget allows. Returns
 * undefined if there are too many calls or the budget runs out. This is the fallback for objects whose earlier history
 * cannot be summarized.
 */
export function conflictWithin(queries: Queries, calls: Calls): number[] | undefined {
  if (calls.length > relaxedCallsMax) return undefined;
  const problem = queries.model.compile(calls);
  const matters = problem.matters.slice().fill(ALWAYS);
  const contradicts = (required: readonly number[]): boolean => {
    const requiredSet = new Set(required);
    const events = problem.events.filter((event) => (event & 1) === 0 || requiredSet.has(event >>> 1));
    return queries.search.query({ ...problem, matters, events }) === 'impossible';
  };
  const allCalls = [...calls.invocation.keys()];
  const conflict = minimalContradiction(contradicts, allCalls)?.sort((a, b) => a - b);
  // A model may assume that returned calls took effect, which the relaxation above violates, so verify the result.
  return conflict !== undefined && isImpossible(queries, calls, conflict) ? conflict : undefined;
}

/**
 * Shrinks a non-linearizable history while keeping, if possible, a producer for every observed value. Returns the calls
 * in ascending order, or undefined if the budget runs out.
 */
export function closedSubset(queries: Queries, calls: Calls): number[] | undefined {
  const allCalls = [...calls.invocation.keys()];
  if (!isImpossible(queries, calls, allCalls)) return undefined;
  return minimize(allCalls, (subset) => isClosed(queries, calls, subset) && isImpossible(queries, calls, subset));
}

/**
 * Returns a 1-minimal subset of a non-linearizable history, in ascending order: removing any one call makes it
 * linearizable. Prefers a subset with a producer for every observed value; otherwise the result is often a single read.
 * Returns an empty list if the budget runs out. Small inputs are searched exhaustively, and larger ones by delta
 * debugging.
 */
export function minimalSubset(queries: Queries, calls: Calls): number[] {
  if (calls.length <= exhaustiveMax) return minimalSubsetExhaustive(queries, calls);
  if (calls.length > shrinkCallsMax) return [];
  const closed = closedSubset(queries, calls);
  if (closed === undefined) return [];
  if (isMinimal(queries, calls, closed)) return closed;
  const minimal = minimize(closed, (subset) => isImpossible(queries, calls, subset));
  return isMinimal(queries, calls, minimal) ? minimal : [];
}

function minimalSubsetExhaustive(queries: Queries, calls: Calls): number[] {
  const { length } = calls;
  const table = queryTable(queries.search, queries.model, calls);
  const outcomes = Array.from({ length: 1 << length }, (_, mask) =>
    mask === 0 ? 'linearizable' : table.query(Uint8Array.from({ length }, (_, index) => (mask >>> index) & REQUIRED)),
  );
  let best: number[] = [];
  let bestIsClosed = false;
  outcomes.forEach((outcome, mask) => {
    if (outcome !== 'impossible') return;
    const subset = indexesIn(mask, length);
    if (subset.some((index) => outcomes[mask & ~(1 << index)] !== 'linearizable')) return;
    const closed = isClosed(queries, calls, subset);
    if (best.length > 0 && ((bestIsClosed && !closed) || (bestIsClosed === closed && best.length < subset.length)))
      return;
    best = subset;
    bestIsClosed = closed;
  });
  return best;
}

const indexesIn = (mask: number, length: number): number[] =>
  Array.from({ length }, (_, index) => index).filter((index) => (mask & (1 << index)) !== 0);

const isImpossible = (queries: Queries, calls: Calls, subset: readonly number[]): boolean =>
  checkSubset(queries, calls, subset) === 'impossible';

const isMinimal = (queries: Queries, calls: Calls, subset: readonly number[]): boolean =>
  isImpossible(queries, calls, subset) &&
  subset.every((_, index) => checkSubset(queries, calls, subset.toSpliced(index, 1)) === 'linearizable');

/** Whether every value observed in the subset is initial or is produced by another call in the subset. */
function isClosed(queries: Queries, calls: Calls, subset: readonly number[]): boolean {
  const { leaves: writtenValue, expects } = queries.model.words;
  return subset.every((call) => {
    const expected = expects?.(calls, call);
    if (expected === undefined) return true;
    const isWritten = subset.some((other) => {
      const written = other === call ? undefined : writtenValue?.(calls, other);
      return written !== undefined && valuesEqual(written, expected);
    });
    return isWritten || checkSubset(queries, calls, [call]) === 'linearizable';
  });
}
