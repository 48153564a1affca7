/** Turns a counterexample into sentences. */

import { displayText, truncate, withArticle } from '../../history/display.ts';
import { failCode, type History, invokeCode } from '../../history/history.ts';
import { formatValue, type Value, valuesEqual } from '../../history/value.ts';
import { lastUpTo } from '../binary-search.ts';
import { formatSpan, formatWhen } from '../event-times.ts';
import { type Calls, CRASHED, noCalls, REFUSED, RETURNED } from '../models/calls.ts';
import type { Model } from '../models/model.ts';
import { allRules } from '../models/search-rules.ts';
import type { Clash } from './evidence.ts';

/** The maximum number of items listed in one sentence. */
const listedMax = 4;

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
   * object's possible states just before the violation, and `isCoreOnly` says whether they are based only on the core.
   */
  sentences(conflict: readonly number[], states: readonly string[], isCoreOnly: boolean): string[] {
    const otherCalls = conflict.filter((call) => call !== this.call);
    return [...otherCalls.map((call) => this.describeCall(call)), this.contradiction(otherCalls, states, isCoreOnly)];
  }

  /** Explains a violation that has no small conflict, adding the model's `tally` of the calls up to the dead end. */
  sentencesWithoutConflict(calls: Calls, states: readonly string[], isCoreOnly: boolean): string[] {
    const tally = this.model.words.tally?.(calls);
    return [...(tally === undefined ? [] : [tally]), this.contradiction([], states, isCoreOnly)];
  }

  /** Classifies the contradiction, if the object is a register and the call saw a stale or unwritten value. */
  classify(conflict: readonly number[]): Clash | undefined {
    const { calls, call } = this;
    const observed = calls.fate[call] === REFUSED ? undefined : this.expectedValue(call);
    if (!this.isRegister || observed === undefined) return undefined;
    const op = calls.invocation[call]!;
    const producers = this.producersOf(observed, call);
    if (producers.length === 0 && formatValue(observed) !== this.initial) {
      return { kind: this.failedProducerClause(observed) === '' ? 'never-written' : 'failed-write', op };
    }
    const witness = conflict.find((other) => other !== call && this.provesStale(other, observed, producers));
    if (witness === undefined) return undefined;
    return { kind: 'overwritten', op, by: calls.invocation[witness]! };
  }

  /** Adds the latest possible writer of each value that the conflict observed. Returns the calls in ascending order. */
  withOrigins(conflict: readonly number[]): number[] {
    const reported = new Set(conflict);
    for (const call of conflict) {
      const expected = this.calls.fate[call] === REFUSED ? undefined : this.expectedValue(call);
      const origin = expected === undefined ? undefined : this.lastProducerOf(expected, call);
      if (origin !== undefined) reported.add(origin);
    }
    return [...reported].sort((a, b) => a - b);
  }

  /**
   * Returns the observed value if it could have been the initial one: no op had written it, and no write had completed.
   */
  possibleInitialValue(): Value | undefined {
    const { calls, call } = this;
    const expected = calls.fate[call] === REFUSED ? undefined : this.expectedValue(call);
    if (!this.isRegister || expected === undefined || this.producersOf(expected, call).length > 0) return undefined;
    for (let other = 0; other < calls.length && calls.invocation[other]! < calls.invocation[call]!; other++) {
      const hasReturned = calls.fate[other] === RETURNED && calls.completion[other]! < calls.invocation[call]!;
      if (hasReturned && this.writtenValue(other) !== undefined) return undefined;
    }
    return formatValue(expected) === this.initial ? undefined : expected;
  }

  /**
   * Explains why the call is impossible in this state, whichever other calls take effect first. `mutating` lists the
   * pending calls that can change the state, and `crashed` counts the crashed calls that can. `hasCrashedCalls` says
   * whether the history has any crashed calls, including irrelevant ones.
   */
  whyImpossible(state: string, mutating: readonly number[], crashed: number, hasCrashedCalls: boolean): string {
    const otherCalls = mutating.filter((call) => call !== this.call);
    const candidates = otherCalls.map((call) => this.possessive(call));
    if (crashed > 0) candidates.push(crashed === 1 ? 'the op of unknown outcome' : `${crashed} ops of unknown outcome`);
    const conclusion =
      candidates.length === 0
        ? hasCrashedCalls
          ? 'no op of unknown outcome makes it possible'
          : 'nothing else was pending'
        : candidates.length === 1 && crashed <= 1
          ? `${candidates[0]} does not make it possible`
          : `no order of ${formatList(candidates)} makes it possible`;
    return `it ${this.model.words.describesObject === true ? 'was' : 'held'} ${truncate(state, stateLengthMax)}, ${this.requirement()}, and ${conclusion}`;
  }

  private requirement(): string {
    const expected = this.expectedValue(this.call);
    const subject = this.possessive(this.call);
    if (!this.isRegister) return `so ${subject} is not possible`;
    if (expected === undefined) return `but ${subject} was not possible`;
    const negation = this.calls.fate[this.call] === REFUSED ? 'anything but ' : '';
    return `but ${subject} needs ${negation}${formatValue(expected)}`;
  }

  /** Describes one call: `Process 1 wrote 4 from 10.1 s to 10.2 s.` */
  private describeCall(call: number): string {
    const process = `Process ${this.process(call)}${this.nodeText(call)}`;
    if (this.calls.fate[call] !== CRASHED) {
      return `${process} ${this.pastTense(call)} ${this.spanText(call)}.`;
    }
    return `${process} began ${withArticle(this.noun(call))} ${this.timeText(this.calls.invocation[call]!)}; its outcome is unknown.`;
  }

  private contradiction(otherCalls: readonly number[], states: readonly string[], isCoreOnly: boolean): string {
    const { calls, call } = this;
    const subject = `Process ${this.process(call)}${this.nodeText(call)} ${this.pastTense(call)} ${this.timeText(calls.completion[call]!)}`;
    const expected = this.expectedValue(call);
    const distinct = [...new Set(states.map((state) => truncate(state, stateLengthMax)))];
    const possibility = this.model.words.describesObject === true ? 'it could only be' : 'it could only hold';
    // Pending ops may also have taken effect. `whyImpossible` explains why they do not help.
    const condition = isCoreOnly
      ? 'considering only these ops, and unless another took effect,'
      : 'unless another op took effect,';
    const statesClause = distinct.length === 0 ? '' : `; ${condition} ${possibility} ${formatList(distinct, 'or')}`;
    const value = expected === undefined ? '' : formatValue(expected);
    const producers = expected === undefined ? [] : this.producersOf(expected, call);
    const isInitial = producers.length === 0 && value === this.initial;
    if (!this.isRegister) {
      return expected === undefined || producers.length > 0 || isInitial
        ? `${subject}, but no order of these ops makes that possible${statesClause}.`
        : `${subject}, but no one had stored ${value}${this.failedProducerClause(expected)}.`;
    }
    if (expected === undefined) return `${subject}, which no order of these ops allows.`;
    if (calls.fate[call] === REFUSED) {
      return `${subject}, but no order of these ops gives a value other than ${value} at that point.`;
    }
    if (producers.length === 0 && !isInitial) {
      return `${subject}, but no one had written ${value}${this.failedProducerClause(expected)}.`;
    }
    const witness = otherCalls.find((other) => this.provesStale(other, expected, producers));
    if (witness === undefined)
      return `${subject}, but no order of these ops gives the value ${value} at that point${statesClause}.`;
    const returned = this.timeText(calls.completion[witness]!);
    const ending = isInitial ? `nothing ever wrote ${value}` : `no one wrote ${value} afterwards`;
    const staleValue = isInitial ? `${value} (the initial value)` : value;
    return this.writtenValue(witness) === undefined
      ? `${subject}, but process ${this.process(witness)} had ${this.pastTense(witness)} ${returned}, and ${ending}.`
      : `${subject}, but ${staleValue} was overwritten by ${this.possessive(witness)}, which had returned ${returned}, and ${ending}.`;
  }

  /**
   * Whether `other` proves that the expected value was stale: it wrote or saw a different value, began after all
   * `producers` had returned, and returned before the failing call began.
   */
  private provesStale(other: number, expected: Value, producers: readonly number[]): boolean {
    const { calls } = this;
    const otherValue = this.writtenValue(other) ?? this.expectedValue(other);
    if (calls.fate[other] !== RETURNED || otherValue === undefined || valuesEqual(otherValue, expected)) return false;
    if (calls.completion[other]! > calls.invocation[this.call]!) return false;
    return producers.every(
      (producer) => calls.fate[producer] === RETURNED && calls.completion[producer]! < calls.invocation[other]!,
    );
  }

  /** Returns the calls that may have written the value and were invoked before `observer` returned. */
  private producersOf(value: Value, observer: number): number[] {
    const producers: number[] = [];
    for (let call = this.lastBefore(observer); call >= 0; call--) {
      if (call !== observer && this.writesValue(call, value)) producers.push(call);
    }
    return producers.reverse();
  }

  /** Returns the last call that `producersOf` would list. */
  private lastProducerOf(value: Value, observer: number): number | undefined {
    for (let call = this.lastBefore(observer); call >= 0; call--) {
      if (call !== observer && this.writesValue(call, value)) return call;
    }
    return undefined;
  }

  /** Returns the last call invoked before `observer` returned, or -1. */
  private lastBefore(observer: number): number {
    const { calls } = this;
    const prefix = calls.fate[observer] === CRASHED ? calls.invocation[observer]! : calls.completion[observer]!;
    return lastUpTo(calls.invocation, prefix - 1, 0, calls.length);
  }

  /** Whether the call produces the value. A cas from the value to itself does not count. */
  private writesValue(call: number, value: Value): boolean {
    const effect = this.writtenValue(call);
    if (effect === undefined || !valuesEqual(effect, value)) return false;
    const expected = this.isRegister ? this.expectedValue(call) : undefined;
    return expected === undefined || !valuesEqual(expected, value);
  }

  /** Returns a clause that names a failed op that would have written the value, or an empty string. */
  private failedProducerClause(value: Value): string {
    const { history } = this;
    const endLine = this.calls.completion[this.call]!;
    for (const line of history.clientInvocations()) {
      if (line > endLine) break;
      const completion = history.completionOf(line);
      const failed = completion >= 0 && history.types[completion] === failCode && history.types[line] === invokeCode;
      if (!failed || !valuesEqual(history.key(line) ?? null, this.key)) continue;
      const f = history.f(line);
      const input = history.value(line);
      const written = f === 'cas' && Array.isArray(input) ? (input[1] as Value) : input;
      if (f === 'read' || !valuesEqual(written, value)) continue;
      return ` except process ${history.process(line)}, whose ${f} failed ${this.timeText(completion)}`;
    }
    return '';
  }

  /** Only for a register is a write known to replace the previous value. */
  private get isRegister(): boolean {
    return this.model.isRegister === true;
  }

  /** Returns the value that the call read or expected, even if it was refused, or undefined if there is none. */
  private expectedValue(call: number): Value | undefined {
    const { calls, model } = this;
    if (calls.fate[call] !== REFUSED) return model.words.expects?.(calls, call);
    const input = calls.input[call]!;
    return Array.isArray(input) ? (input[0] as Value) : undefined;
  }

  /** Returns the value that the call writes if it takes effect, or undefined if there is none. */
  private writtenValue(call: number): Value | undefined {
    return this.model.words.leaves?.(this.calls, call);
  }

  private process(call: number): string {
    return String(this.history.process(this.calls.invocation[call]!));
  }

  /** Returns a phrase such as ` on n4`, or an empty string if the op has no node. */
  private nodeText(call: number): string {
    const node = this.history.node(this.calls.invocation[call]!);
    return node === undefined ? '' : ` on ${displayText(node)}`;
  }

  private possessive(call: number): string {
    return `process ${this.process(call)}'s ${this.noun(call)}`;
  }

  private noun(call: number): string {
    return this.model.words.noun(this.calls, call);
  }

  private pastTense(call: number): string {
    return this.model.words.past(this.calls, call);
  }

  private timeText(line: number): string {
    return formatWhen(this.history, line);
  }

  private spanText(call: number): string {
    return formatSpan(this.history, this.calls.invocation[call]!, this.calls.completion[call]!);
  }
}

/** Formats a list as `a, b and 3 more`. */
function formatList(items: readonly string[], conjunction = 'and'): string {
  const listed = items.slice(0, listedMax);
  const last = items.length > listedMax ? `${items.length - listedMax} more` : listed.pop()!;
  return listed.length === 0 ? last : `${listed.join(', ')} ${conjunction} ${last}`;
}
