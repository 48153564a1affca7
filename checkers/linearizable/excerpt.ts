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
   * The stand-ins, then the earlier calls that are still pending when the excerpt starts, then the excerpt's own calls.
   */
  readonly calls: Calls;
  /** Each call's number in the full history, or -1 for a stand-in. */
  readonly numbers: readonly number[];
  /** The number of leading calls that are stand-ins for the earlier history. */
  readonly standIns: number;
  /** The number of leading calls that were invoked before the excerpt, including the stand-ins. */
  readonly earlier: number;
  /** Whether the object may still be in its initial state. */
  readonly untouched: boolean;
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
  private readonly open: readonly number[];
  private different: readonly number[] | undefined;

  /** Truncates the history after the return of `call`, if given. */
  constructor(model: Model, calls: Calls, call?: number) {
    this.model = model;
    this.call = call ?? -1;
    this.isRegister = model.isRegister === true;
    const until = call === undefined ? calls : callsUntilReturn(calls, call);
    const endLine = call === undefined ? Number.POSITIVE_INFINITY : calls.completion[call]!;
    const { length, completion, f, input } = until;
    const fate = until.fate.slice();
    const output = until.output.slice();
    const returningLater: number[] = [];
    const open: number[] = [];
    const known = new Set<string>();
    for (let one = 0; one < length; one++) {
      if (fate[one] !== CRASHED) {
        if (completion[one]! <= endLine) continue;
        returningLater.push(one);
        // A register call can keep its output. Other models may assume that a call with an output took effect.
        if (!this.isRegister) {
          fate[one] = CRASHED;
          output[one] = null;
        }
      }
      const op = this.isRegister ? `${f[one]} ${valueKey(input[one]!)}` : `${one}`;
      if (!known.has(op)) open.push(one);
      known.add(op);
    }
    this.calls = { ...until, fate, output };
    this.length = length;
    this.returningLater = returningLater;
    this.open = open;
  }

  /** Returns an excerpt of the last `size` calls invoked, or undefined if the earlier history cannot be summarized. */
  last(size: number): Excerpt | undefined {
    const first = Math.max(0, this.length - size);
    const from = first === 0 ? 0 : this.calls.events.lastIndexOf(first * 2);
    const events = this.calls.events.subarray(from);
    const earlier: number[] = [];
    for (const event of events) if ((event & 1) === 1 && event >>> 1 < first) earlier.push(event >>> 1);
    for (const call of this.open) if (call < first) earlier.push(call);
    earlier.sort((a, b) => a - b);
    const last = Array.from({ length: this.length - first }, (_, index) => first + index);
    if (first === 0) return this.assemble([], earlier, last, events, true);
    if (this.isRegister) return this.registerExcerpt(first, earlier, last, events);
    this.different ??= this.firstOfEachOp();
    const standIns = this.different.filter((call) => call < first);
    return standIns.length > distinctOpsMax ? undefined : this.assemble(standIns, earlier, last, events, true);
  }

  /** Compiles an excerpt and lists its possible start states. Returns undefined if there are too many. */
  problemOf(excerpt: Excerpt, rules: Rules = allRules): { problem: Problem; states: readonly number[] } | undefined {
    const problem = relaxEarlierCalls(this.model.compile(excerpt.calls, rules), excerpt);
    const { automaton, op } = problem;
    const states = reachableStates(automaton, op.subarray(0, excerpt.standIns), excerpt.untouched);
    return states && { problem: { ...problem, op: op.slice().fill(UNCONSTRAINED, 0, excerpt.standIns) }, states };
  }

  /** Whether the ops reach few enough states, in any order and with any repetition, to be summarized. */
  canSummarize(table: { leadsToFew(most: number): boolean }): boolean {
    return this.isRegister || table.leadsToFew(distinctOpsMax);
  }

  private registerExcerpt(
    first: number,
    earlier: readonly number[],
    last: readonly number[],
    events: Int32Array,
  ): Excerpt {
    const { calls } = this;
    const wanted = new ValueKeyedMap<boolean>();
    const leaving = new ValueKeyedMap<number[]>();
    const taken: number[] = [];
    const take = (start: number): void => {
      const stack = [start];
      for (let call = stack.pop(); call !== undefined; call = stack.pop()) {
        taken.push(call);
        const value = this.observedValue(call);
        if (value === undefined || wanted.get(value) !== undefined) continue;
        wanted.set(value, false);
        // An earlier crashed call is included only if some op observes the value that it writes.
        for (const other of (leaving.get(value) ?? []).toReversed()) stack.push(other);
      }
    };
    for (const call of earlier) {
      const value = calls.fate[call] === CRASHED ? this.writtenValue(call) : undefined;
      if (value === undefined) continue;
      addTo(leaving, value, call);
    }
    for (const call of earlier) if (calls.fate[call] !== CRASHED) take(call);
    for (const call of last) take(call);
    if (taken.some((call) => calls.fate[call] === REFUSED)) {
      // A refused cas only observes that the value differs, so one crashed write of another value is enough.
      const elsewhere = leaving.entries().flatMap(([value, others]) => (wanted.get(value) === undefined ? others : []));
      const write = elsewhere.find((call) => this.observedValue(call) === undefined);
      for (const call of write === undefined ? elsewhere : [write]) take(call);
    }

    let left = 0;
    let other = false;
    for (let call = first - 1; call >= 0 && (!other || left < wanted.size); call--) {
      const value = this.writtenValue(call);
      if (value === undefined) continue;
      const known = wanted.get(value);
      if (known === undefined) other = true;
      else if (!known) {
        wanted.set(value, true);
        left++;
      }
    }
    const values = wanted.entries().flatMap(([value, isLeft]) => (isLeft ? [value] : []));
    if (other) values.push(anotherValue);
    const some = taken.filter((call) => call < first).sort((a, b) => a - b);
    return withWrites(values, this.assemble([], some, last, events, !this.isOverwritten(calls.invocation[first]!)));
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
    const found: number[] = [];
    for (let call = 0; call < this.length && found.length <= distinctOpsMax; call++) {
      if (seen.has(op[call]!)) continue;
      seen.add(op[call]!);
      found.push(call);
    }
    return found;
  }

  private assemble(
    standIns: readonly number[],
    earlier: readonly number[],
    last: readonly number[],
    events: Int32Array,
    untouched: boolean,
  ): Excerpt {
    const all = [...standIns, ...earlier, ...last];
    const begun = standIns.length + earlier.length;
    const placeOf = new Map<number, number>();
    for (let place = standIns.length; place < all.length; place++) placeOf.set(all[place]!, place);
    const codes = Array.from({ length: begun }, (_, place) => place * 2);
    for (const event of events) {
      const place = placeOf.get(event >>> 1);
      if (place !== undefined) codes.push(place * 2 + (event & 1));
    }
    const calls = { ...selectCalls({ ...this.calls, events: noEvents }, all), events: Int32Array.from(codes) };
    return {
      calls: asCrashed(calls, (place) => place < standIns.length),
      numbers: all.map((call, place) => (place < standIns.length ? -1 : call)),
      standIns: standIns.length,
      earlier: begun,
      untouched,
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

/** Prepends a stand-in write for each of the values. */
function withWrites(values: readonly Value[], { calls, numbers, earlier, untouched }: Excerpt): Excerpt {
  const count = values.length;
  const shifted = <Column extends Int32Array | Uint8Array>(column: Column, into: Column, filling: number): Column => {
    into.fill(filling, 0, count);
    into.set(column, count);
    return into;
  };
  const length = count + calls.length;
  return {
    calls: {
      length,
      invocation: shifted(calls.invocation, new Int32Array(length), -1),
      completion: shifted(calls.completion, new Int32Array(length), -1),
      fate: shifted(calls.fate, new Uint8Array(length), RETURNED),
      process: shifted(calls.process, new Int32Array(length), 0),
      f: [...values.map(() => 'write'), ...calls.f],
      input: [...values, ...calls.input],
      output: [...values, ...calls.output],
      events: calls.events.map((event) => event + count * 2),
    },
    numbers: [...values.map(() => -1), ...numbers],
    standIns: count,
    earlier: count + earlier,
    untouched,
  };
}

/** Whether a call returns within the excerpt but may have taken effect before it. */
export const mayBeBefore = ({ calls, standIns, earlier }: Excerpt, place: number): boolean =>
  place >= standIns && place < earlier && calls.fate[place] !== CRASHED;

/** Relaxes a problem so that calls invoked before the excerpt may already have taken effect, and so act as no-ops. */
function relaxEarlierCalls(problem: Problem, excerpt: Excerpt): Problem {
  const { automaton } = problem;
  const op = problem.op.slice();
  const originals: number[] = [];
  const numberOf = new Map<number, number>();
  for (let place = excerpt.standIns; place < excerpt.earlier; place++) {
    const original = op[place]!;
    if (original === UNCONSTRAINED || !mayBeBefore(excerpt, place)) continue;
    if (!automaton.readOnly(original) && !numberOf.has(original)) {
      numberOf.set(original, automaton.ops + originals.push(original) - 1);
    }
    op[place] = numberOf.get(original) ?? UNCONSTRAINED;
  }
  if (originals.length === 0) return { ...problem, op };
  const known = automaton.ops;
  const originalOf = (number: number): number => originals[number - known]!;
  return {
    ...problem,
    op,
    automaton: {
      initial: automaton.initial,
      ops: known + originals.length,
      step: (state, number) => automaton.step(state, number),
      branching: (number) => number >= known || automaton.branching?.(number) === true,
      branches: (state, number) =>
        number < known
          ? automaton.branches!(state, number)
          : [...new Set([state, ...statesAfter(automaton, state, originalOf(number))])],
      readOnly: (number) => number < known && automaton.readOnly(number),
      total: (number) => number < known && automaton.total(number),
      overwrites: (number) => number < known && automaton.overwrites(number),
      describe: (state) => automaton.describe(state),
    },
    matters: Int32Array.from([...problem.matters, ...originals.map((original) => problem.matters[original]!)]),
  };
}

/**
 * Returns the states that the ops reach in any order and with any repetition, or undefined if there are more than
 * `most`.
 */
export function reachableStates(
  automaton: Automaton,
  ops: Int32Array,
  untouched: boolean,
  most = statesMax,
): readonly number[] | undefined {
  const states = new Set<number>(untouched ? [automaton.initial] : []);
  const moving: number[] = [];
  for (const op of new Set(ops)) {
    if (op === UNCONSTRAINED || automaton.readOnly(op)) continue;
    if (automaton.overwrites(op)) states.add(automaton.step(automaton.initial, op));
    else moving.push(op);
  }
  for (const state of states) {
    for (const op of moving) for (const next of statesAfter(automaton, state, op)) states.add(next);
    if (states.size > most) return undefined;
  }
  return [...states];
}

/** A map keyed by values, with EDN equality. */
class ValueKeyedMap<Item> {
  private readonly atoms = new Map<Value, readonly [Value, Item]>();
  private readonly others = new Map<string, readonly [Value, Item]>();

  get size(): number {
    return this.atoms.size + this.others.size;
  }

  get(value: Value): Item | undefined {
    return (isAtom(value) ? this.atoms.get(value) : this.others.get(valueKey(value)))?.[1];
  }

  set(value: Value, item: Item): void {
    if (isAtom(value)) this.atoms.set(value, [value, item]);
    else this.others.set(valueKey(value), [value, item]);
  }

  entries(): (readonly [Value, Item])[] {
    return [...this.atoms.values(), ...this.others.values()];
  }
}

const isAtom = (value: Value): boolean => typeof value === 'string' || value === null || Number.isSafeInteger(value);
