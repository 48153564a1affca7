/** Builds the counterexample for a non-linearizable object: the impossible op, the states before it, and the reason. */

import { cut } from '../../history/display.ts';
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
  const { until, known, call } = deadEnd(search, failing);
  const questions = { search, model };
  const near = conflictOf(questions, until);
  // No window is needed if the whole history was traced.
  const size = near === undefined || known !== undefined ? undefined : windowOf(questions, until, near);
  const conflict = near?.calls ?? conflictAmong(questions, until, failing);
  const traced =
    known ??
    (size === undefined ? undefined : traceWindow(search, until, size)) ??
    (core === undefined ? undefined : traceCore(search, until, core)) ??
    traceAll(search, until, search.left);

  const explainer = new Explanation({ history, calls, key, model, call });
  const contradicting =
    conflict !== undefined && conflict.length <= conflictSizeMax ? withOrigins(explainer, conflict) : undefined;
  const needsMinimal = !isExplanationEnough || contradicting === undefined || contradicting.length === 1;
  const minimal = needsMinimal ? minimalAmong(questions, calls, until, call, contradicting ?? core) : [];
  // A single call contradicts something before the window, usually the initial value, so add the minimal subset.
  const told = contradicting?.length === 1 ? ascending([...minimal, ...contradicting]) : contradicting;
  const configurations = traced?.configurations ?? [];
  const states = configurations.map(({ state }) => state);
  const isAnyUnknown = calls.fate.subarray(0, until.length).includes(CRASHED);
  const whyDead = configurations.map(({ state, changing }) =>
    explainer.whyDead(state, changing, traced!.crashed, isAnyUnknown),
  );
  const lineOf = (number: number): number => calls.invocation[number]!;
  const firstValue = explainer.possibleInitialValue();
  const clash = told === undefined ? undefined : explainer.clash(told);
  const involved = [call, ...(conflict ?? [])];
  const first = size === undefined ? involved.reduce((least, one) => Math.min(least, one)) : until.length - size;
  const longestFirst = configurations
    .map(({ path, order }, index) => ({ path, order, why: whyDead[index]! }))
    .sort((a, b) => b.order.length - a.order.length);
  return {
    key,
    completion: calls.completion[call]!,
    minimal: minimal.map(lineOf),
    ...(told === undefined ? {} : { conflict: told.map(lineOf) }),
    window: { from: lineOf(first), to: calls.completion[lastReturned(calls, involved)]! },
    basis: traced?.basis ?? 'history',
    prefix: [...new Set(longestFirst[0]?.order)].slice(-stepsMax).map(lineOf),
    configurations: distinct(
      configurations.map(({ state, pending }, index) => ({
        state,
        pending: pending.map(lineOf),
        whyDead: whyDead[index]!,
      })),
    ),
    paths: longestFirst.flatMap(({ path, order, why }, index) => {
      const isKnown = longestFirst.findIndex((other) => `${other.order}` === `${order}`) < index;
      return path === undefined || isKnown ? [] : [pathOf(path, order.map(lineOf), { op: lineOf(call), why })];
    }),
    ...explainedBy(
      told === undefined
        ? explainer.sentencesWithoutConflict(until.calls, states, traced?.basis === 'core')
        : explainer.sentences(told, states, traced?.basis === 'core'),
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
): { until: CallsPrefix; known: Traced | undefined; call: number } {
  const { calls, model } = failing;
  const failingCall = failing.call ?? failingCallOfCore(search, failing);
  const until = new CallsPrefix(model, calls, failingCall);
  const known = until.length <= fullTraceCallsMax ? traceAll(search, until, traceBudget) : undefined;
  if (known?.call === failingCall || until.length > fullTraceCallsMax) return { until, known, call: failingCall };
  const other = known === undefined ? new CallsPrefix(model, calls) : new CallsPrefix(model, calls, known.call);
  const again = other.length <= fullTraceCallsMax ? traceAll(search, other, traceBudget) : undefined;
  if (again !== undefined) return { until: other, known: again, call: again.call };
  return { until, known, call: known?.call ?? failingCall };
}

/** Removes configurations that differ only in their path, because they look identical in a report. */
function distinct(configurations: KeyFailure['configurations']): KeyFailure['configurations'] {
  return [...new Map(configurations.map((one) => [`${one.state} ${one.pending}`, one])).values()];
}

/** Returns the call at whose return the core stops being linearizable. */
function failingCallOfCore(search: BoundedSearch, { calls, model, core = [] }: FailingObject): number {
  const found = search.run(model.compile(selectCalls(calls, core)), { budget: traceBudget });
  if (found?.outcome === 'impossible') return core[found.call]!;
  return lastReturned(calls, core);
}

const lastReturned = ({ completion }: Calls, some: readonly number[]): number =>
  some.reduce((last, one) => (completion[one]! > completion[last]! ? one : last));

/** Finds a conflict in the core or, without a core, in a short history up to the dead end. */
function conflictAmong(
  questions: Queries,
  until: CallsPrefix,
  { calls, core }: FailingObject,
): readonly number[] | undefined {
  if (core === undefined) return conflictWithin(questions, until.calls);
  const part = selectCalls(calls, core);
  const found = conflictWithin(questions, part);
  return (found !== undefined && found.length <= conflictSizeMax ? found : closedSubset(questions, part))?.map(
    (place) => core[place]!,
  );
}

/** Adds the calls that may have written the observed values, unless that would exceed `conflictSizeMax`. */
function withOrigins(explainer: Explanation, conflict: readonly number[]): readonly number[] {
  const told = explainer.withOrigins(conflict);
  return told.length <= conflictSizeMax ? told : conflict;
}

/**
 * Returns a minimal subset of the calls in `told`. If `told` is absent or linearizable on its own, tries the failing
 * call alone, then paired with each recent call, and finally shrinks the trailing calls.
 */
function minimalAmong(
  questions: Queries,
  calls: Calls,
  { length }: CallsPrefix,
  call: number,
  told: readonly number[] | undefined,
): readonly number[] {
  const ofTold = told === undefined ? [] : minimalSubset(questions, selectCalls(calls, told));
  if (ofTold.length > 0) return ofTold.map((place) => told![place]!);
  const first = Math.max(0, length - lastCallsMax);
  const last = Array.from({ length: length - first }, (_, index) => first + index);
  const near = selectCalls(calls, last);
  const pairs = last.slice(-pairedMax).flatMap((other) => (other < call ? [[other - first, call - first]] : []));
  for (const some of [[call - first], ...pairs.reverse()]) {
    const minimal = minimalSubset(questions, selectCalls(near, some));
    // Skip the pair if the other op is impossible on its own, because that says nothing about this call.
    if (minimal.length === some.length) return minimal.map((place) => last[some[place]!]!);
  }
  return minimalSubset(questions, near).map((place) => last[place]!);
}

/** Returns the number of trailing calls that form an impossible window. Tries starting at the conflict first. */
function windowOf(questions: Queries, until: CallsPrefix, { calls, first }: Conflict): number | undefined {
  for (let size = until.length - calls[0]!; ; size *= 2) {
    const excerpt = until.last(Math.min(size, until.length));
    const begun = excerpt === undefined ? undefined : until.problemOf(excerpt);
    if (begun === undefined) return undefined;
    const outcome = questions.search.query(begun.problem, { states: begun.states, crashedRepeat: true });
    if (outcome === 'impossible') return Math.min(size, until.length);
    if (size >= (until.length - first) * windowGrowthMax || size >= until.length) return undefined;
  }
}

/** The configurations that a failed search had reached at its dead end. */
interface Traced {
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
  readonly changing: readonly number[];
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
  readonly plain: { readonly problem: Problem; readonly states: readonly number[] };
  /** Each call's number in the full history. */
  readonly numbers: ArrayLike<number>;
  /** Calls that return after the dead end. */
  readonly returningLater: readonly number[];
  /** Whether a call that appears in the order may really have taken effect before the window. */
  readonly isBefore?: (place: number) => boolean;
}

/** Searches with tracing. `crashedRepeat` says when to let crashed ops repeat, which makes the search smaller. */
function trace(
  search: BoundedSearch,
  ground: TraceInput,
  budget: number,
  crashedRepeat: 'never' | 'at once' | 'if need be' = 'never',
): Traced | undefined {
  const { problem, states, plain, numbers } = ground;
  const options = { budget, trace: true, ...(states === undefined ? {} : { states }) };
  let result = search.run(problem, { ...options, crashedRepeat: crashedRepeat === 'at once' });
  // Letting crashed ops repeat only adds behaviors, so an impossible result still holds.
  if (crashedRepeat === 'if need be' && result?.outcome === 'exhausted') {
    result = search.run(problem, { ...options, crashedRepeat: true });
  }
  if (result?.outcome !== 'impossible') return undefined;
  const { automaton, op } = plain.problem;
  const numberOf = (place: number): number => numbers[place]!;
  const changing = new Set<number>();
  for (let place = 0; place < op.length; place++) {
    if (op[place] !== UNCONSTRAINED && !automaton.readOnly(op[place]!)) changing.add(numberOf(place));
  }
  const later = new Set(ground.returningLater);
  return {
    basis: ground.basis,
    call: numberOf(result.call),
    crashed: result.crashed.filter((place) => !later.has(numberOf(place))).length,
    configurations: result.configurations(configurationsMax).map(({ state, pending, order }) => {
      const replayed = replay(plain.problem, plain.states, order);
      // Omit calls that changed nothing and may have taken effect before the window.
      const steps = [...order.keys()].filter(
        (step) => ground.isBefore?.(order[step]!) !== true || replayed?.[step] !== replayed?.[step + 1],
      );
      const happened = new Set(order.map(numberOf));
      const open = [...pending.map(numberOf), ...ground.returningLater.filter((call) => !happened.has(call))];
      open.sort((a, b) => a - b);
      return {
        state: replayed?.at(-1) ?? problem.automaton.describe(state),
        pending: open,
        changing: open.filter((call) => changing.has(call)),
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
): Traced | undefined {
  const numbers = [...calls.invocation.keys()];
  return trace(
    search,
    { basis: 'history', ...compileBoth(model, calls), numbers, returningLater },
    budget,
    'if need be',
  );
}

function traceWindow(search: BoundedSearch, until: CallsPrefix, size: number): Traced | undefined {
  const excerpt = until.last(size);
  const begun = excerpt === undefined ? undefined : until.problemOf(excerpt);
  const plain = excerpt === undefined ? undefined : until.problemOf(excerpt, unmergedRules);
  if (excerpt === undefined || begun === undefined || plain === undefined) return undefined;
  const ground: TraceInput = {
    basis: 'window',
    ...begun,
    plain,
    numbers: excerpt.numbers,
    returningLater: until.returningLater,
    isBefore: (place) => mayBeBefore(excerpt, place),
  };
  return trace(search, ground, traceBudget, 'at once');
}

function traceCore(search: BoundedSearch, until: CallsPrefix, core: readonly number[]): Traced | undefined {
  const some = core.filter((call) => call < until.length);
  const part = selectCalls(until.calls, some);
  const returningLater = until.returningLater.filter((call) => some.includes(call));
  return trace(
    search,
    { basis: 'core', ...compileBoth(until.model, part), numbers: some, returningLater },
    traceBudget,
  );
}

/** Compiles the calls with and without merged states. */
function compileBoth(model: Model, calls: Calls): Pick<TraceInput, 'problem' | 'plain'> {
  const plain = model.compile(calls, unmergedRules);
  return { problem: model.compile(calls), plain: { problem: plain, states: [plain.automaton.initial] } };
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
      const after = op[call] === UNCONSTRAINED ? [state] : statesAfter(automaton, state, op[call]!);
      for (const one of after) if (!next.has(one)) next.set(one, state);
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

function pathOf(states: readonly string[], lines: readonly number[], dies: Path['dies']): Path {
  const skipped = Math.max(0, lines.length - stepsMax);
  const short = states.map((state) => cut(state, stateLengthMax));
  return {
    skipped,
    start: short[skipped]!,
    steps: lines.slice(skipped).map((op, index) => ({ op, state: short[skipped + index + 1]! })),
    dies,
  };
}
