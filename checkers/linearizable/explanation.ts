/** Turns a counterexample into sentences. */

import { cut, displayText, withArticle } from '../../history/display.ts';
import { failCode, type History, invokeCode } from '../../history/history.ts';
import { formatValue, type Value, valuesEqual } from '../../history/value.ts';
import { lastUpTo } from '../binary-search.ts';
import { formatSpan, formatWhen } from '../event-times.ts';
import { type Calls, CRASHED, noCalls, REFUSED, RETURNED } from '../models/calls.ts';
import type { Model } from '../models/model.ts';
import { allRules } from '../models/search-rules.ts';
import type { Clash } from './evidence.ts';

/** The maximum number of items listed in one sentence. */
const namedMax = 4;

/** The maximum length of a state's description in a sentence. */
const stateLengthMax = 80;

/** The context needed to explain one violation. */
export interface ExplanationContext {
  readonly history: History;
  readonly calls: Calls;
  readonly key: Value;
  readonly model: Model;
  /** The call that could not be linearized. */
  readonly call: number;
}

export class Explanation {
  private readonly history: History;
  private readonly calls: Calls;
  private readonly key: Value;
  private readonly model: Model;
  private readonly call: number;
  /** The object's initial state, as text. */
  private readonly initial: string;

  constructor({ history, calls, key, model, call }: ExplanationContext) {
    this.history = history;
    this.calls = calls;
    this.key = key;
    this.model = model;
    this.call = call;
    const { automaton } = model.compile(noCalls, { ...allRules, mergeUnobserved: false });
    this.initial = automaton.describe(automaton.initial);
  }

  /**
   * Returns one sentence per call of the conflict, in invocation order, with the contradiction last. `states` lists the
   * object's possible states just before the violation, and `core` says whether they are based only on the core.
   */
  sentences(conflict: readonly number[], states: readonly string[], core: boolean): string[] {
    const others = conflict.filter((call) => call !== this.call);
    return [...others.map((call) => this.describeCall(call)), this.contradiction(others, states, core)];
  }

  /** Explains a violation that has no small conflict, adding the model's `tally` of the calls up to the dead end. */
  sentencesWithoutConflict(calls: Calls, states: readonly string[], core: boolean): string[] {
    const tally = this.model.words.tally?.(calls);
    return [...(tally === undefined ? [] : [tally]), this.contradiction([], states, core)];
  }

  /** Classifies the contradiction, if the object is a register and the call saw a stale or unwritten value. */
  clash(conflict: readonly number[]): Clash | undefined {
    const { calls, call } = this;
    const seen = calls.fate[call] === REFUSED ? undefined : this.expected(call);
    if (!this.isRegister || seen === undefined) return undefined;
    const op = calls.invocation[call]!;
    const producers = this.producersOf(seen, call);
    if (producers.length === 0 && formatValue(seen) !== this.initial) {
      return { kind: this.failedProducerOf(seen) === '' ? 'never-written' : 'failed-write', op };
    }
    const witness = conflict.find((other) => other !== call && this.comesAfter(other, seen, producers));
    if (witness === undefined) return undefined;
    return { kind: 'overwritten', op, by: calls.invocation[witness]! };
  }

  /** Adds the latest possible writer of each value that the conflict observed. Returns the calls in ascending order. */
  withOrigins(conflict: readonly number[]): number[] {
    const told = new Set(conflict);
    for (const call of conflict) {
      const expected = this.calls.fate[call] === REFUSED ? undefined : this.expected(call);
      const origin = expected === undefined ? undefined : this.lastProducerOf(expected, call);
      if (origin !== undefined) told.add(origin);
    }
    return [...told].sort((a, b) => a - b);
  }

  /**
   * Returns the observed value if it could have been the initial one: no op had written it, and no write had completed.
   */
  possibleInitialValue(): Value | undefined {
    const { calls, call } = this;
    const expected = calls.fate[call] === REFUSED ? undefined : this.expected(call);
    if (!this.isRegister || expected === undefined || this.producersOf(expected, call).length > 0) return undefined;
    for (let other = 0; other < calls.length && calls.invocation[other]! < calls.invocation[call]!; other++) {
      const isOver = calls.fate[other] === RETURNED && calls.completion[other]! < calls.invocation[call]!;
      if (isOver && this.effect(other) !== undefined) return undefined;
    }
    return formatValue(expected) === this.initial ? undefined : expected;
  }

  /**
   * Explains why the call is impossible in this state, whichever other calls take effect first. `changing` lists the
   * pending calls that can change the state, and `crashed` counts the crashed calls that can. `isAnyUnknown` says
   * whether the history has any crashed calls, including irrelevant ones.
   */
  whyDead(state: string, changing: readonly number[], crashed: number, isAnyUnknown: boolean): string {
    const others = changing.filter((call) => call !== this.call);
    const helpers = others.map((call) => this.possessive(call));
    if (crashed > 0) helpers.push(crashed === 1 ? 'the op of unknown outcome' : `${crashed} ops of unknown outcome`);
    const help =
      helpers.length === 0
        ? isAnyUnknown
          ? 'no op of unknown outcome makes it possible'
          : 'nothing else was pending'
        : helpers.length === 1 && crashed <= 1
          ? `${helpers[0]} does not make it possible`
          : `no order of ${list(helpers)} makes it possible`;
    return `it ${this.model.words.describesObject === true ? 'was' : 'held'} ${cut(state, stateLengthMax)}, ${this.requirement()}, and ${help}`;
  }

  private requirement(): string {
    const expected = this.expected(this.call);
    const what = this.possessive(this.call);
    if (!this.isRegister) return `so ${what} is not possible`;
    if (expected === undefined) return `but ${what} was not possible`;
    const needs = this.calls.fate[this.call] === REFUSED ? 'anything but ' : '';
    return `but ${what} needs ${needs}${formatValue(expected)}`;
  }

  /** Describes one call: `Process 1 wrote 4 from 10.1 s to 10.2 s.` */
  private describeCall(call: number): string {
    const process = `Process ${this.process(call)}${this.node(call)}`;
    if (this.calls.fate[call] !== CRASHED) {
      return `${process} ${this.past(call)} ${this.between(call)}.`;
    }
    return `${process} began ${withArticle(this.noun(call))} ${this.at(this.calls.invocation[call]!)}; its outcome is unknown.`;
  }

  private contradiction(others: readonly number[], states: readonly string[], core: boolean): string {
    const { calls, call } = this;
    const what = `Process ${this.process(call)}${this.node(call)} ${this.past(call)} ${this.at(calls.completion[call]!)}`;
    const expected = this.expected(call);
    const distinct = [...new Set(states.map((state) => cut(state, stateLengthMax)))];
    const could = this.model.words.describesObject === true ? 'it could only be' : 'it could only hold';
    // Pending ops may also have taken effect. `whyDead` explains why they do not help.
    const when = core
      ? 'considering only these ops, and unless another took effect,'
      : 'unless another op took effect,';
    const held = distinct.length === 0 ? '' : `; ${when} ${could} ${list(distinct, 'or')}`;
    const value = expected === undefined ? '' : formatValue(expected);
    const producers = expected === undefined ? [] : this.producersOf(expected, call);
    const isInitial = producers.length === 0 && value === this.initial;
    if (!this.isRegister) {
      return expected === undefined || producers.length > 0 || isInitial
        ? `${what}, but no order of these ops makes that possible${held}.`
        : `${what}, but no one had stored ${value}${this.failedProducerOf(expected)}.`;
    }
    if (expected === undefined) return `${what}, which no order of these ops allows.`;
    if (calls.fate[call] === REFUSED) {
      return `${what}, but no order of these ops gives a value other than ${value} at that point.`;
    }
    if (producers.length === 0 && !isInitial) {
      return `${what}, but no one had written ${value}${this.failedProducerOf(expected)}.`;
    }
    const witness = others.find((other) => this.comesAfter(other, expected, producers));
    if (witness === undefined)
      return `${what}, but no order of these ops gives the value ${value} at that point${held}.`;
    const returned = this.at(calls.completion[witness]!);
    const last = isInitial ? `nothing ever wrote ${value}` : `no one wrote ${value} afterwards`;
    const lost = isInitial ? `${value} (the initial value)` : value;
    return this.effect(witness) === undefined
      ? `${what}, but process ${this.process(witness)} had ${this.past(witness)} ${returned}, and ${last}.`
      : `${what}, but ${lost} was overwritten by ${this.possessive(witness)}, which had returned ${returned}, and ${last}.`;
  }

  /**
   * Whether `other` proves that the expected value was stale: it wrote or saw a different value, began after all
   * `producers` had returned, and returned before the failing call began.
   */
  private comesAfter(other: number, expected: Value, producers: readonly number[]): boolean {
    const { calls } = this;
    const shown = this.effect(other) ?? this.expected(other);
    if (calls.fate[other] !== RETURNED || shown === undefined || valuesEqual(shown, expected)) return false;
    if (calls.completion[other]! > calls.invocation[this.call]!) return false;
    return producers.every(
      (producer) => calls.fate[producer] === RETURNED && calls.completion[producer]! < calls.invocation[other]!,
    );
  }

  /** Returns the calls that may have written the value and were invoked before `by` returned. */
  private producersOf(value: Value, by: number): number[] {
    const found: number[] = [];
    for (let call = this.lastBefore(by); call >= 0; call--) {
      if (call !== by && this.leavesValue(call, value)) found.push(call);
    }
    return found.reverse();
  }

  /** Returns the last call that `producersOf` would list. */
  private lastProducerOf(value: Value, by: number): number | undefined {
    for (let call = this.lastBefore(by); call >= 0; call--) {
      if (call !== by && this.leavesValue(call, value)) return call;
    }
    return undefined;
  }

  /** Returns the last call invoked before `by` returned, or -1. */
  private lastBefore(by: number): number {
    const { calls } = this;
    const until = calls.fate[by] === CRASHED ? calls.invocation[by]! : calls.completion[by]!;
    return lastUpTo(calls.invocation, until - 1, 0, calls.length);
  }

  /** Whether the call produces the value. A cas from the value to itself does not count. */
  private leavesValue(call: number, value: Value): boolean {
    const effect = this.effect(call);
    if (effect === undefined || !valuesEqual(effect, value)) return false;
    const expected = this.isRegister ? this.expected(call) : undefined;
    return expected === undefined || !valuesEqual(expected, value);
  }

  /** Returns a clause that names a failed op that would have written the value, or an empty string. */
  private failedProducerOf(value: Value): string {
    const { history } = this;
    const until = this.calls.completion[this.call]!;
    for (const line of history.clientInvocations()) {
      if (line > until) break;
      const completion = history.completionOf(line);
      const failed = completion >= 0 && history.types[completion] === failCode && history.types[line] === invokeCode;
      if (!failed || !valuesEqual(history.key(line) ?? null, this.key)) continue;
      const f = history.f(line);
      const input = history.value(line);
      const left = f === 'cas' && Array.isArray(input) ? (input[1] as Value) : input;
      if (f === 'read' || !valuesEqual(left, value)) continue;
      return ` except process ${history.process(line)}, whose ${f} failed ${this.at(completion)}`;
    }
    return '';
  }

  /** Only for a register is a write known to replace the previous value. */
  private get isRegister(): boolean {
    return this.model.isRegister === true;
  }

  /** Returns the value that the call read or expected, even if it was refused, or undefined if there is none. */
  private expected(call: number): Value | undefined {
    const { calls, model } = this;
    if (calls.fate[call] !== REFUSED) return model.words.expects?.(calls, call);
    const input = calls.input[call]!;
    return Array.isArray(input) ? (input[0] as Value) : undefined;
  }

  /** Returns the value that the call writes if it takes effect, or undefined if there is none. */
  private effect(call: number): Value | undefined {
    return this.model.words.leaves?.(this.calls, call);
  }

  private process(call: number): string {
    return String(this.history.process(this.calls.invocation[call]!));
  }

  /** Returns a phrase such as ` on n4`, or an empty string if the op has no node. */
  private node(call: number): string {
    const node = this.history.node(this.calls.invocation[call]!);
    return node === undefined ? '' : ` on ${displayText(node)}`;
  }

  private possessive(call: number): string {
    return `process ${this.process(call)}'s ${this.noun(call)}`;
  }

  private noun(call: number): string {
    return this.model.words.noun(this.calls, call);
  }

  private past(call: number): string {
    return this.model.words.past(this.calls, call);
  }

  private at(line: number): string {
    return formatWhen(this.history, line);
  }

  private between(call: number): string {
    return formatSpan(this.history, this.calls.invocation[call]!, this.calls.completion[call]!);
  }
}

/** Formats a list as `a, b and 3 more`. */
function list(items: readonly string[], conjunction = 'and'): string {
  const named = items.slice(0, namedMax);
  const last = items.length > namedMax ? `${items.length - namedMax} more` : named.pop()!;
  return named.length === 0 ? last : `${named.join(', ')} ${conjunction} ${last}`;
}
