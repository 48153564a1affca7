/**
 * Excerpts: the last few calls before a return, with a summary of earlier calls. They are cheap to search repeatedly.
 */
import { Literal, type Value, valueKey } from '../../history/value.ts';
import { addTo } from '../group-by.ts';
import { type Automaton, type Problem, statesAfter, UNCONSTRAINED } from '../models/automaton.ts';
import { type Calls, CRASHED, callsUntilReturn, REFUSED, RETURNED, selectCalls } from '../models/calls.ts';
import type { Model } from '../models/model.ts';
import { allRules, type Rules } from '../models/search-rules.ts';

/** The maximum number of start states. With more, the earlier history cannot be summarized. */
const statesMax = 4_096;

/**
 * For models other than registers, the limit on distinct ops before an excerpt and on the states that its ops reach.
 */
const distinctOpsMax = 256;

/** A placeholder for every value that no call in the excerpt observes. */
const anotherValue = new Literal('another value');

export interface Excerpt {
  /**
   * The placeholders, then the earlier calls that are still pending when the excerpt starts, then the excerpt's own calls.
   */
  readonly calls: Calls;
  /** Each call's number in the full history, or -1 for a placeholder. */
  readonly numbers: readonly number[];
  /** The number of leading calls that are placeholders for the earlier history. */
  readonly placeholders: number;
  /** The number of leading calls that were invoked before the excerpt, including the placeholders. */
  readonly earlier: number;
  /** Whether the object may still be in its initial state. */
  readonly mayBeInitial: boolean;
}

/**
 * The calls on one object up to a given return, from which excerpts are taken.
 *
 * The history before an excerpt is summarized as the set of states that it may have produced. For a register, these are
 * the values written earlier, and the set is small because unobserved values are merged. For other objects, they are
 * the states that the earlier ops reach in any order and with any repetition, which may be too many to be useful.
 */
export class CallsPrefix {
  /** The calls invoked before the return. Later returns are omitted from the events. */
  readonly calls: Calls;
  readonly model: Model;
  readonly length: number;
  /** The call whose return is the last event, or -1 if the whole history is included. */
  readonly call: number;
  /** The calls that return after the last event. */
  readonly returningLater: readonly number[];
  private readonly isRegister: boolean;
  /**
   * The calls still pending at the end, in ascending order. For a register, only the first of equal calls is listed.
   */
  private readonly stillPending: readonly number[];
  private distinctCalls: readonly number[] | undefined;

  /** Truncates the history after the return of `call`, if given. */
  constructor(model: Model, calls: Calls, call?: number) {
    this.model = model;
    this.call = call ?? -1;
    this.isRegister = model.isRegister === true;
    const prefix = call === undefined ? calls : callsUntilReturn(calls, call);
    const endLine = call === undefined ? Number.POSITIVE_INFINITY : calls.completion[call]!;
    const { length, completion, f, input } = prefix;
    const fate = prefix.fate.slice();
    const output = prefix.output.slice();
    const returningLater: number[] = [];
    const stillPending: number[] = [];
    const seenOps = new Set<string>();
    for (let other = 0; other < length; other++) {
      if (fate[other] !== CRASHED) {
        if (completion[other]! <= endLine) continue;
        returningLater.push(other);
        // A register call can keep its output. Other models may assume that a call with an output took effect.
        if (!this.isRegister) {
          fate[other] = CRASHED;
          output[other] = null;
        }
      }
      const op = this.isRegister ? `${f[other]} ${valueKey(input[other]!)}` : `${other}`;
      if (!seenOps.has(op)) stillPending.push(other);
      seenOps.add(op);
    }
    this.calls = { ...prefix, fate, output };
    this.length = length;
    this.returningLater = returningLater;
    this.stillPending = stillPending;
  }

  /** Returns an excerpt of the last `size` calls invoked, or undefined if the earlier history cannot be summarized. */
  excerpt(size: number): Excerpt | undefined {
    const first = Math.max(0, this.length - size);
    const from = first === 0 ? 0 : this.calls.events.lastIndexOf(first * 2);
    const events = this.calls.events.subarray(from);
    const earlierCalls: number[] = [];
    for (const event of events) if ((event & 1) === 1 && event >>> 1 < first) earlierCalls.push(event >>> 1);
    for (const call of this.stillPending) if (call < first) earlierCalls.push(call);
    earlierCalls.sort((a, b) => a - b);
    const recent = Array.from({ length: this.length - first }, (_, index) => first + index);
    if (first === 0) return this.assemble([], earlierCalls, recent, events, true);
    if (this.isRegister) return this.registerExcerpt(first, earlierCalls, recent, events);
    this.distinctCalls ??= this.firstOfEachOp();
    const placeholders = this.distinctCalls.filter((call) => call < first);
    return placeholders.length > distinctOpsMax
      ? undefined
      : this.assemble(placeholders, earlierCalls, recent, events, true);
  }

  /** Compiles an excerpt and lists its possible start states. Returns undefined if there are too many. */
  problemOf(excerpt: Excerpt, rules: Rules = allRules): { problem: Problem; states: readonly number[] } | undefined {
    const problem = relaxEarlierCalls(this.model.compile(excerpt.calls, rules), excerpt);
    const { automaton, op } = problem;
    const states = reachableStates(automaton, op.subarray(0, excerpt.placeholders), excerpt.mayBeInitial);
    return states && { problem: { ...problem, op: op.slice().fill(UNCONSTRAINED, 0, excerpt.placeholders) }, states };
  }

  /** Whether the ops reach few enough states, in any order and with any repetition, to be summarized. */
  canSummarize(table: { reachesAtMost(limit: number): boolean }): boolean {
    return this.isRegister || table.reachesAtMost(distinctOpsMax);
  }

  private registerExcerpt(
    first: number,
    earlierCalls: readonly number[],
    recent: readonly number[],
    events: Int32Array,
  ): Excerpt {
    const { calls } = this;
    const observed = new ValueKeyedMap<boolean>();
    const crashedWriters = new ValueKeyedMap<number[]>();
    const included: number[] = [];
    const include = (start: number): void => {
      const stack = [start];
      for (let call = stack.pop(); call !== undefined; call = stack.pop()) {
        included.push(call);
        const value = this.observedValue(call);
        if (value === undefined || observed.get(value) !== undefined) continue;
        observed.set(value, false);
        // An earlier crashed call is included only if some op observes the value that it writes.
        for (const other of (crashedWriters.get(value) ?? []).toReversed()) stack.push(other);
      }
    };
    for (const call of earlierCalls) {
      const value = calls.fate[call] === CRASHED ? this.writtenValue(call) : undefined;
      if (value === undefined) continue;
      addTo(crashedWriters, value, call);
    }
    for (const call of earlierCalls) if (calls.fate[call] !== CRASHED) include(call);
    for (const call of recent) include(call);
    if (included.some((call) => calls.fate[call] === REFUSED)) {
      // A refused cas only observes that the value differs, so one crashed write of another value is enough.
      const otherWrites = crashedWriters
        .entries()
        .flatMap(([value, writers]) => (observed.get(value) === undefined ? writers : []));
      const write = otherWrites.find((call) => this.observedValue(call) === undefined);
      for (const call of write === undefined ? otherWrites : [write]) include(call);
    }

    let writtenCount = 0;
    let hasOtherValue = false;
    for (let call = first - 1; call >= 0 && (!hasOtherValue || writtenCount < observed.size); call--) {
      const value = this.writtenValue(call);
      if (value === undefined) continue;
      const hasWriter = observed.get(value);
      if (hasWriter === undefined) hasOtherValue = true;
      else if (!hasWriter) {
        observed.set(value, true);
        writtenCount++;
      }
    }
    const values = observed.entries().flatMap(([value, isWritten]) => (isWritten ? [value] : []));
    if (hasOtherValue) values.push(anotherValue);
    const includedEarlier = included.filter((call) => call < first).sort((a, b) => a - b);
    return withWrites(
      values,
      this.assemble([], includedEarlier, recent, events, !this.isOverwritten(calls.invocation[first]!)),
    );
  }

  /** Whether any write had returned before this line. */
  private isOverwritten(line: number): boolean {
    const { calls } = this;
    for (let call = 0; call < this.length && calls.invocation[call]! < line; call++) {
      if (calls.fate[call] === RETURNED && calls.completion[call]! < line && this.writtenValue(call) !== undefined)
        return true;
    }
    return false;
  }

  private writtenValue(call: number): Value | undefined {
    return this.model.words.leaves!(this.calls, call);
  }

  private observedValue(call: number): Value | undefined {
    const { fate, input } = this.calls;
    return fate[call] === REFUSED ? (input[call] as readonly Value[])[0]! : this.model.words.expects!(this.calls, call);
  }

  private firstOfEachOp(): number[] {
    const { op } = this.model.compile(this.calls, { ...allRules, dropUnobservable: false, mergeUnobserved: false });
    const seen = new Set<number>([UNCONSTRAINED]);
    const firstCalls: number[] = [];
    for (let call = 0; call < this.length && firstCalls.length <= distinctOpsMax; call++) {
      if (seen.has(op[call]!)) continue;
      seen.add(op[call]!);
      firstCalls.push(call);
    }
    return firstCalls;
  }

  private assemble(
    placeholders: readonly number[],
    earlierCalls: readonly number[],
    recent: readonly number[],
    events: Int32Array,
    mayBeInitial: boolean,
  ): Excerpt {
    const allCalls = [...placeholders, ...earlierCalls, ...recent];
    const earlierCount = placeholders.length + earlierCalls.length;
    const indexOf = new Map<number, number>();
    for (let index = placeholders.length; index < allCalls.length; index++) indexOf.set(allCalls[index]!, index);
    const codes = Array.from({ length: earlierCount }, (_, index) => index * 2);
    for (const event of events) {
      const index = indexOf.get(event >>> 1);
      if (index !== undefined) codes.push(index * 2 + (event & 1));
    }
    const calls = { ...selectCalls({ ...this.calls, events: noEvents }, allCalls), events: Int32Array.from(codes) };
    return {
      calls: asCrashed(calls, (index) => index < placeholders.length),
      numbers: allCalls.map((call, index) => (index < placeholders.length ? -1 : call)),
      placeholders: placeholders.length,
      earlier: earlierCount,
      mayBeInitial,
    };
  }
}

/** Returns a copy in which the selected calls are crashed: they have no output and may not have taken effect. */
export function asCrashed(calls: Calls, isCrashed: (call: number) => boolean): Calls {
  return {
    ...calls,
    fate: calls.fate.map((outcome, call) => (isCrashed(call) ? CRASHED : outcome)),
    output: calls.output.map((output, call) => (isCrashed(call) ? null : output)),
    events: calls.events.filter((event) => (event & 1) === 0 || !isCrashed(event >>> 1)),
  };
}

const noEvents = new Int32Array(0);

/** Prepends a placeholder write for each of the values. */
function withWrites(values: readonly Value[], { calls, numbers, earlier, mayBeInitial }: Excerpt): Excerpt {
  const count = values.length;
  const prepended = <Column extends Int32Array | Uint8Array>(
    column: Column,
    target: Column,
    fillValue: number,
  ): Column => {
    target.fill(fillValue, 0, count);
    target.set(column, count);
    return target;
  };
  const length = count + calls.length;
  return {
    calls: {
      length,
      invocation: prepended(calls.invocation, new Int32Array(length), -1),
      completion: prepended(calls.completion, new Int32Array(length), -1),
      fate: prepended(calls.fate, new Uint8Array(length), RETURNED),
      process: prepended(calls.process, new Int32Array(length), 0),
      f: [...values.map(() => 'write'), ...calls.f],
      input: [...values, ...calls.input],
      output: [...values, ...calls.output],
      events: calls.events.map((event) => event + count * 2),
    },
    numbers: [...values.map(() => -1), ...numbers],
    placeholders: count,
    earlier: count + earlier,
    mayBeInitial,
  };
}

/** Whether a call returns within the excerpt but may have taken effect before it. */
export const mayBeBefore = ({ calls, placeholders, earlier }: Excerpt, index: number): boolean =>
  index >= placeholders && index < earlier && calls.fate[index] !== CRASHED;

/** Relaxes a problem so that calls invoked before the excerpt may already have taken effect, and so act as no-ops. */
function relaxEarlierCalls(problem: Problem, excerpt: Excerpt): Problem {
  const { automaton } = problem;
  const op = problem.op.slice();
  const originals: number[] = [];
  const relaxedOpOf = new Map<number, number>();
  for (let index = excerpt.placeholders; index < excerpt.earlier; index++) {
    const original = op[index]!;
    if (original === UNCONSTRAINED || !mayBeBefore(excerpt, index)) continue;
    if (!automaton.readOnly(original) && !relaxedOpOf.has(original)) {
      relaxedOpOf.set(original, automaton.ops + originals.push(original) - 1);
    }
    op[index] = relaxedOpOf.get(original) ?? UNCONSTRAINED;
  }
  if (originals.length === 0) return { ...problem, op };
  const baseOps = automaton.ops;
  const originalOf = (opId: number): number => originals[opId - baseOps]!;
  return {
    ...problem,
    op,
    automaton: {
      initial: automaton.initial,
      ops: baseOps + originals.length,
      step: (state, opId) => automaton.step(state, opId),
      branching: (opId) => opId >= baseOps || automaton.branching?.(opId) === true,
      branches: (state, opId) =>
        opId < baseOps
          ? automaton.branches!(state, opId)
          : [...new Set([state, ...statesAfter(automaton, state, originalOf(opId))])],
      readOnly: (opId) => opId < baseOps && automaton.readOnly(opId),
      total: (opId) => opId < baseOps && automaton.total(opId),
      overwrites: (opId) => opId < baseOps && automaton.overwrites(opId),
      describe: (state) => automaton.describe(state),
    },
    matters: Int32Array.from([...problem.matters, ...originals.map((original) => problem.matters[original]!)]),
  };
}

/**
 * Returns the states that the ops reach in any order and with any repetition, or undefined if there are more than
 * `limit`.
 */
export function reachableStates(
  automaton: Automaton,
  ops: Int32Array,
  mayBeInitial: boolean,
  limit = statesMax,
): readonly number[] | undefined {
  const states = new Set<number>(mayBeInitial ? [automaton.initial] : []);
  const mutatingOps: number[] = [];
  for (const op of new Set(ops)) {
    if (op === UNCONSTRAINED || automaton.readOnly(op)) continue;
    if (automaton.overwrites(op)) states.add(automaton.step(automaton.initial, op));
    else mutatingOps.push(op);
  }
  for (const state of states) {
    for (const op of mutatingOps) for (const next of statesAfter(automaton, state, op)) states.add(next);
    if (states.size > limit) return undefined;
  }
  return [...states];
}

/** A map keyed by values, with EDN equality. */
class ValueKeyedMap<Item> {
  private readonly scalars = new Map<Value, readonly [Value, Item]>();
  private readonly compounds = new Map<string, readonly [Value, Item]>();

  get size(): number {
    return this.scalars.size + this.compounds.size;
  }

  get(value: Value): Item | undefined {
    return (isScalar(value) ? this.scalars.get(value) : this.compounds.get(valueKey(value)))?.[1];
  }

  set(value: Value, item: Item): void {
    if (isScalar(value)) this.scalars.set(value, [value, item]);
    else this.compounds.set(valueKey(value), [value, item]);
  }

  entries(): (readonly [Value, Item])[] {
    return [...this.scalars.values(), ...this.compounds.values()];
  }
}

const isScalar = (value: Value): boolean => typeof value === 'string' || value === null || Number.isSafeInteger(value);
