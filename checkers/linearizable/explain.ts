/** Builds the counterexample for a non-linearizable object: the impossible op, the states before it, and the reason. */

import { truncate } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import { type Problem, statesAfter, UNCONSTRAINED } from '../models/automaton.ts';
import { type Calls, CRASHED, selectCalls } from '../models/calls.ts';
import type { Model } from '../models/model.ts';
import { ascending } from '../models/polynomial/earliest.ts';
import { allRules } from '../models/search-rules.ts';
import {
  type Conflict,
  closedSubset,
  conflictOf,
  conflictSizeMax,
  conflictWithin,
  minimalSubset,
  type Queries,
} from './contradiction.ts';
import type { KeyFailure, Path } from './evidence.ts';
import type { BoundedSearch } from './evidence-budget.ts';
import { CallsPrefix, mayBeBefore } from './excerpt.ts';
import { Explanation } from './explanation.ts';

const configurationsMax = 20;
const stepsMax = 100;

/** The maximum length of a state's description in a path. */
const stateLengthMax = 60;

/** Histories of up to this many calls are searched again in full for the exact states. Longer ones use a window. */
const fullTraceCallsMax = 1_000;

/** The budget for that search, in configurations. */
const traceBudget = 200_000;

/** The number of trailing calls to shrink if no smaller conflict is known. */
const lastCallsMax = 256;

/** The number of trailing calls to try pairing with the call that cannot be linearized. */
const pairedMax = 64;

/** The maximum size of a window, as a multiple of its conflict's excerpt. */
const windowGrowthMax = 4;

/** Rules that keep indistinguishable states separate, so that explanations show real values. */
const unmergedRules = { ...allRules, mergeUnobserved: false };

/** A non-linearizable object. At least one of `call` and `core` is set. */
export interface FailingObject {
  readonly history: History;
  readonly key: Value;
  readonly calls: Calls;
  readonly model: Model;
  /** The call at whose return no configuration survived. */
  readonly call?: number | undefined;
  /** Calls that are not linearizable on their own, in ascending order. */
  readonly core?: readonly number[] | undefined;
}

/**
 * Builds as much evidence as the budget allows, and always identifies the impossible op. Takes linear time with a small
 * constant, except for objects other than registers that have many calls, many distinct ops, and no core. Those need a
 * search of the whole history. If `isExplanationEnough` is set, `minimal` is empty unless the explanation depends on it.
 */
export function explain(search: BoundedSearch, failing: FailingObject, isExplanationEnough = false): KeyFailure {
  const { history, key, calls, model, core } = failing;
  const { prefix, fullTrace, call } = deadEnd(search, failing);
  const queries = { search, model };
  const nearConflict = conflictOf(queries, prefix);
  // No window is needed if the whole history was traced.
  const windowSize =
    nearConflict === undefined || fullTrace !== undefined ? undefined : windowOf(queries, prefix, nearConflict);
  const conflict = nearConflict?.calls ?? conflictAmong(queries, prefix, failing);
  const traced =
    fullTrace ??
    (windowSize === undefined ? undefined : traceWindow(search, prefix, windowSize)) ??
    (core === undefined ? undefined : traceCore(search, prefix, core)) ??
    traceAll(search, prefix, search.remaining);

  const explainer = new Explanation({ history, calls, key, model, call });
  const contradicting =
    conflict !== undefined && conflict.length <= conflictSizeMax ? withOrigins(explainer, conflict) : undefined;
  const needsMinimal = !isExplanationEnough || contradicting === undefined || contradicting.length === 1;
  const minimal = needsMinimal ? minimalAmong(queries, calls, prefix, call, contradicting ?? core) : [];
  // A single call contradicts something before the window, usually the initial value, so add the minimal subset.
  const reported = contradicting?.length === 1 ? ascending([...minimal, ...contradicting]) : contradicting;
  const configurations = traced?.configurations ?? [];
  const states = configurations.map(({ state }) => state);
  const hasCrashedCalls = calls.fate.subarray(0, prefix.length).includes(CRASHED);
  const reasons = configurations.map(({ state, mutating }) =>
    explainer.whyImpossible(state, mutating, traced!.crashed, hasCrashedCalls),
  );
  const lineOf = (number: number): number => calls.invocation[number]!;
  const firstValue = explainer.possibleInitialValue();
  const clash = reported === undefined ? undefined : explainer.classify(reported);
  const involved = [call, ...(conflict ?? [])];
  const first =
    windowSize === undefined ? involved.reduce((least, each) => Math.min(least, each)) : prefix.length - windowSize;
  const longestFirst = configurations
    .map(({ path, order }, index) => ({ path, order, why: reasons[index]! }))
    .sort((a, b) => b.order.length - a.order.length);
  return {
    key,
    completion: calls.completion[call]!,
    minimal: minimal.map(lineOf),
    ...(reported === undefined ? {} : { conflict: reported.map(lineOf) }),
    window: { from: lineOf(first), to: calls.completion[lastReturned(calls, involved)]! },
    basis: traced?.basis ?? 'history',
    prefix: [...new Set(longestFirst[0]?.order)].slice(-stepsMax).map(lineOf),
    configurations: distinct(
      configurations.map(({ state, pending }, index) => ({
        state,
        pending: pending.map(lineOf),
        whyDead: reasons[index]!,
      })),
    ),
    paths: longestFirst.flatMap(({ path, order, why: reason }, index) => {
      const isDuplicate = longestFirst.findIndex((other) => `${other.order}` === `${order}`) < index;
      return path === undefined || isDuplicate
        ? []
        : [pathOf(path, order.map(lineOf), { op: lineOf(call), why: reason })];
    }),
    ...explainedBy(
      reported === undefined
        ? explainer.sentencesWithoutConflict(prefix.calls, states, traced?.basis === 'core')
        : explainer.sentences(reported, states, traced?.basis === 'core'),
    ),
    ...(firstValue === undefined ? {} : { firstValue }),
    ...(clash === undefined ? {} : { clash }),
  };
}

/** Returns a failure that identifies the impossible op but has no supporting evidence. */
export function unexplained({ history, key, calls, model, call, core = [] }: FailingObject): KeyFailure {
  const last = call ?? lastReturned(calls, core);
  const completion = calls.completion[last]!;
  const explainer = new Explanation({ history, calls, key, model, call: last });
  return {
    key,
    completion,
    minimal: [],
    window: { from: calls.invocation[last]!, to: completion },
    basis: 'history',
    prefix: [],
    configurations: [],
    paths: [],
    ...explainedBy(explainer.sentences([last], [], false)),
  };
}

/**
 * Returns the call that cannot be linearized, the history up to its return, and a trace if that history is short enough
 * to search again. A model may infer the initial value from later calls. The truncated history can then be
 * linearizable, in which case it is extended.
 */
function deadEnd(
  search: BoundedSearch,
  failing: FailingObject,
): { prefix: CallsPrefix; fullTrace: DeadEndTrace | undefined; call: number } {
  const { calls, model } = failing;
  const failingCall = failing.call ?? failingCallOfCore(search, failing);
  const prefix = new CallsPrefix(model, calls, failingCall);
  const fullTrace = prefix.length <= fullTraceCallsMax ? traceAll(search, prefix, traceBudget) : undefined;
  if (fullTrace?.call === failingCall || prefix.length > fullTraceCallsMax)
    return { prefix, fullTrace, call: failingCall };
  const extended =
    fullTrace === undefined ? new CallsPrefix(model, calls) : new CallsPrefix(model, calls, fullTrace.call);
  const extendedTrace = extended.length <= fullTraceCallsMax ? traceAll(search, extended, traceBudget) : undefined;
  if (extendedTrace !== undefined) return { prefix: extended, fullTrace: extendedTrace, call: extendedTrace.call };
  return { prefix, fullTrace, call: fullTrace?.call ?? failingCall };
}

/** Removes configurations that differ only in their path, because they look identical in a report. */
function distinct(configurations: KeyFailure['configurations']): KeyFailure['configurations'] {
  return [...new Map(configurations.map((each) => [`${each.state} ${each.pending}`, each])).values()];
}

/** Returns the call at whose return the core stops being linearizable. */
function failingCallOfCore(search: BoundedSearch, { calls, model, core = [] }: FailingObject): number {
  const result = search.run(model.compile(selectCalls(calls, core)), { budget: traceBudget });
  if (result?.outcome === 'impossible') return core[result.call]!;
  return lastReturned(calls, core);
}

const lastReturned = ({ completion }: Calls, subset: readonly number[]): number =>
  subset.reduce((last, each) => (completion[each]! > completion[last]! ? each : last));

/** Finds a conflict in the core or, without a core, in a short history up to the dead end. */
function conflictAmong(
  queries: Queries,
  prefix: CallsPrefix,
  { calls, core }: FailingObject,
): readonly number[] | undefined {
  if (core === undefined) return conflictWithin(queries, prefix.calls);
  const coreCalls = selectCalls(calls, core);
  const result = conflictWithin(queries, coreCalls);
  return (result !== undefined && result.length <= conflictSizeMax ? result : closedSubset(queries, coreCalls))?.map(
    (index) => core[index]!,
  );
}

/** Adds the calls that may have written the observed values, unless that would exceed `conflictSizeMax`. */
function withOrigins(explainer: Explanation, conflict: readonly number[]): readonly number[] {
  const reported = explainer.withOrigins(conflict);
  return reported.length <= conflictSizeMax ? reported : conflict;
}

/**
 * Returns a minimal subset of the calls in `reported`. If `reported` is absent or linearizable on its own, tries the failing
 * call alone, then paired with each recent call, and finally shrinks the trailing calls.
 */
function minimalAmong(
  queries: Queries,
  calls: Calls,
  { length }: CallsPrefix,
  call: number,
  reported: readonly number[] | undefined,
): readonly number[] {
  const minimalReported = reported === undefined ? [] : minimalSubset(queries, selectCalls(calls, reported));
  if (minimalReported.length > 0) return minimalReported.map((index) => reported![index]!);
  const first = Math.max(0, length - lastCallsMax);
  const last = Array.from({ length: length - first }, (_, index) => first + index);
  const recentCalls = selectCalls(calls, last);
  const pairs = last.slice(-pairedMax).flatMap((other) => (other < call ? [[other - first, call - first]] : []));
  for (const subset of [[call - first], ...pairs.reverse()]) {
    const minimal = minimalSubset(queries, selectCalls(recentCalls, subset));
    // Skip the pair if the other op is impossible on its own, because that says nothing about this call.
    if (minimal.length === subset.length) return minimal.map((index) => last[subset[index]!]!);
  }
  return minimalSubset(queries, recentCalls).map((index) => last[index]!);
}

/** Returns the number of trailing calls that form an impossible window. Tries starting at the conflict first. */
function windowOf(queries: Queries, prefix: CallsPrefix, { calls, first }: Conflict): number | undefined {
  for (let windowSize = prefix.length - calls[0]!; ; windowSize *= 2) {
    const excerpt = prefix.excerpt(Math.min(windowSize, prefix.length));
    const compiled = excerpt === undefined ? undefined : prefix.problemOf(excerpt);
    if (compiled === undefined) return undefined;
    const outcome = queries.search.query(compiled.problem, { states: compiled.states, crashedRepeat: true });
    if (outcome === 'impossible') return Math.min(windowSize, prefix.length);
    if (windowSize >= (prefix.length - first) * windowGrowthMax || windowSize >= prefix.length) return undefined;
  }
}

/** The configurations that a failed search had reached at its dead end. */
interface DeadEndTrace {
  readonly basis: KeyFailure['basis'];
  readonly call: number;
  /** The number of crashed calls that could still have taken effect. */
  readonly crashed: number;
  readonly configurations: readonly TracedConfiguration[];
}

interface TracedConfiguration {
  readonly state: string;
  readonly pending: readonly number[];
  /** The pending calls that can change the state. */
  readonly mutating: readonly number[];
  readonly order: readonly number[];
  /** The start state and the state after each call in `order`. Undefined if the order cannot be replayed. */
  readonly path: readonly string[] | undefined;
}

/** A problem to trace, and the mapping from its calls back to the history. */
interface TraceInput {
  readonly basis: KeyFailure['basis'];
  readonly problem: Problem;
  readonly states?: readonly number[];
  /** The same problem without merged states. */
  readonly unmerged: { readonly problem: Problem; readonly states: readonly number[] };
  /** Each call's number in the full history. */
  readonly numbers: ArrayLike<number>;
  /** Calls that return after the dead end. */
  readonly returningLater: readonly number[];
  /** Whether a call that appears in the order may really have taken effect before the window. */
  readonly isBefore?: (index: number) => boolean;
}

/** Searches with tracing. `crashedRepeat` says when to let crashed ops repeat, which makes the search smaller. */
function trace(
  search: BoundedSearch,
  input: TraceInput,
  budget: number,
  crashedRepeat: 'never' | 'at once' | 'if need be' = 'never',
): DeadEndTrace | undefined {
  const { problem, states, unmerged, numbers } = input;
  const options = { budget, trace: true, ...(states === undefined ? {} : { states }) };
  let result = search.run(problem, { ...options, crashedRepeat: crashedRepeat === 'at once' });
  // Letting crashed ops repeat only adds behaviors, so an impossible result still holds.
  if (crashedRepeat === 'if need be' && result?.outcome === 'exhausted') {
    result = search.run(problem, { ...options, crashedRepeat: true });
  }
  if (result?.outcome !== 'impossible') return undefined;
  const { automaton, op } = unmerged.problem;
  const numberOf = (index: number): number => numbers[index]!;
  const mutating = new Set<number>();
  for (let index = 0; index < op.length; index++) {
    if (op[index] !== UNCONSTRAINED && !automaton.readOnly(op[index]!)) mutating.add(numberOf(index));
  }
  const returningLater = new Set(input.returningLater);
  return {
    basis: input.basis,
    call: numberOf(result.call),
    crashed: result.crashed.filter((index) => !returningLater.has(numberOf(index))).length,
    configurations: result.configurations(configurationsMax).map(({ state, pending, order }) => {
      const replayed = replay(unmerged.problem, unmerged.states, order);
      // Omit calls that changed nothing and may have taken effect before the window.
      const steps = [...order.keys()].filter(
        (step) => input.isBefore?.(order[step]!) !== true || replayed?.[step] !== replayed?.[step + 1],
      );
      const linearized = new Set(order.map(numberOf));
      const pendingCalls = [...pending.map(numberOf), ...input.returningLater.filter((call) => !linearized.has(call))];
      pendingCalls.sort((a, b) => a - b);
      return {
        state: replayed?.at(-1) ?? problem.automaton.describe(state),
        pending: pendingCalls,
        mutating: pendingCalls.filter((call) => mutating.has(call)),
        order: steps.map((step) => numberOf(order[step]!)),
        path: replayed === undefined ? undefined : [replayed[0]!, ...steps.map((step) => replayed[step + 1]!)],
      };
    }),
  };
}

function traceAll(
  search: BoundedSearch,
  { model, calls, returningLater }: CallsPrefix,
  budget: number,
): DeadEndTrace | undefined {
  const numbers = [...calls.invocation.keys()];
  return trace(
    search,
    { basis: 'history', ...compileBoth(model, calls), numbers, returningLater },
    budget,
    'if need be',
  );
}

function traceWindow(search: BoundedSearch, prefix: CallsPrefix, windowSize: number): DeadEndTrace | undefined {
  const excerpt = prefix.excerpt(windowSize);
  const compiled = excerpt === undefined ? undefined : prefix.problemOf(excerpt);
  const unmerged = excerpt === undefined ? undefined : prefix.problemOf(excerpt, unmergedRules);
  if (excerpt === undefined || compiled === undefined || unmerged === undefined) return undefined;
  const input: TraceInput = {
    basis: 'window',
    ...compiled,
    unmerged,
    numbers: excerpt.numbers,
    returningLater: prefix.returningLater,
    isBefore: (index) => mayBeBefore(excerpt, index),
  };
  return trace(search, input, traceBudget, 'at once');
}

function traceCore(search: BoundedSearch, prefix: CallsPrefix, core: readonly number[]): DeadEndTrace | undefined {
  const subset = core.filter((call) => call < prefix.length);
  const coreCalls = selectCalls(prefix.calls, subset);
  const returningLater = prefix.returningLater.filter((call) => subset.includes(call));
  return trace(
    search,
    { basis: 'core', ...compileBoth(prefix.model, coreCalls), numbers: subset, returningLater },
    traceBudget,
  );
}

/** Compiles the calls with and without merged states. */
function compileBoth(model: Model, calls: Calls): Pick<TraceInput, 'problem' | 'unmerged'> {
  const unmerged = model.compile(calls, unmergedRules);
  return { problem: model.compile(calls), unmerged: { problem: unmerged, states: [unmerged.automaton.initial] } };
}

/**
 * Describes the start state and the state after each call in `order`. Returns undefined if the order is illegal from
 * every state in `starts`.
 */
function replay({ automaton, op }: Problem, starts: readonly number[], order: readonly number[]): string[] | undefined {
  // For each step, a map from each possible state to its predecessor.
  const steps: Map<number, number>[] = [new Map(starts.map((state) => [state, state]))];
  for (const call of order) {
    const next = new Map<number, number>();
    for (const state of steps.at(-1)!.keys()) {
      const successors = op[call] === UNCONSTRAINED ? [state] : statesAfter(automaton, state, op[call]!);
      for (const each of successors) if (!next.has(each)) next.set(each, state);
    }
    if (next.size === 0) return undefined;
    steps.push(next);
  }
  const states: string[] = [];
  let [state] = steps.at(-1)!.keys();
  for (const step of steps.reverse()) {
    states.push(automaton.describe(state!));
    state = step.get(state!);
  }
  return states.reverse();
}

function pathOf(states: readonly string[], lines: readonly number[], failure: Path['dies']): Path {
  const skipped = Math.max(0, lines.length - stepsMax);
  const truncated = states.map((state) => truncate(state, stateLengthMax));
  return {
    skipped,
    start: truncated[skipped]!,
    steps: lines.slice(skipped).map((op, index) => ({ op, state: truncated[skipped + index + 1]! })),
    dies: failure,
  };
}
