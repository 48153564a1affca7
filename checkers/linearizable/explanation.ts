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

export type Explanation = ReturnType<typeof explanationFor>;

export function explanationFor({ history, calls, key, model, call }: ExplanationContext) {
  /** Only for a register is a write known to replace the previous value. */
  const isRegister = model.isRegister === true;
  const { automaton } = model.compile(noCalls, { ...allRules, mergeUnobserved: false });
  /** The object's initial state, as text. */
  const initial = automaton.describe(automaton.initial);
  return { sentences, sentencesWithoutConflict, classify, withOrigins, possibleInitialValue, whyImpossible };

  /**
   * Returns one sentence per call of the conflict, in invocation order, with the contradiction last. `states` lists the
   * object's possible states just before the violation, and `isCoreOnly` says whether they are based only on the core.
   */
  function sentences(conflict: readonly number[], states: readonly string[], isCoreOnly: boolean): string[] {
    const otherCalls = conflict.filter((other) => other !== call);
    return [...otherCalls.map((call) => describeCall(call)), contradiction(otherCalls, states, isCoreOnly)];
  }

  /** Explains a violation that has no small conflict, adding the model's `tally` of the calls up to the dead end. */
  function sentencesWithoutConflict(calls: Calls, states: readonly string[], isCoreOnly: boolean): string[] {
    const tally = model.words.tally?.(calls);
    return [...(tally === undefined ? [] : [tally]), contradiction([], states, isCoreOnly)];
  }

  /** Classifies the contradiction, if the object is a register and the call saw a stale or unwritten value. */
  function classify(conflict: readonly number[]): Clash | undefined {
    const observed = calls.fate[call] === REFUSED ? undefined : expectedValue(call);
    if (!isRegister || observed === undefined) return undefined;
    const op = calls.invocation[call]!;
    const producers = producersOf(observed, call);
    if (producers.length === 0 && formatValue(observed) !== initial) {
      return { kind: failedProducerClause(observed) === '' ? 'never-written' : 'failed-write', op };
    }
    const witness = conflict.find((other) => other !== call && provesStale(other, observed, producers));
    if (witness === undefined) return undefined;
    return { kind: 'overwritten', op, by: calls.invocation[witness]! };
  }

  /** Adds the latest possible writer of each value that the conflict observed. Returns the calls in ascending order. */
  function withOrigins(conflict: readonly number[]): number[] {
    const reported = new Set(conflict);
    for (const call of conflict) {
      const expected = calls.fate[call] === REFUSED ? undefined : expectedValue(call);
      const origin = expected === undefined ? undefined : lastProducerOf(expected, call);
      if (origin !== undefined) reported.add(origin);
    }
    return [...reported].sort((a, b) => a - b);
  }

  /**
   * Returns the observed value if it could have been the initial one: no op had written it, and no write had completed.
   */
  function possibleInitialValue(): Value | undefined {
    const expected = calls.fate[call] === REFUSED ? undefined : expectedValue(call);
    if (!isRegister || expected === undefined || producersOf(expected, call).length > 0) return undefined;
    for (let other = 0; other < calls.length && calls.invocation[other]! < calls.invocation[call]!; other++) {
      const hasReturned = calls.fate[other] === RETURNED && calls.completion[other]! < calls.invocation[call]!;
      if (hasReturned && writtenValue(other) !== undefined) return undefined;
    }
    return formatValue(expected) === initial ? undefined : expected;
  }

  /**
   * Explains why the call is impossible in this state, whichever other calls take effect first. `mutating` lists the
   * pending calls that can change the state, and `crashed` counts the crashed calls that can. `hasCrashedCalls` says
   * whether the history has any crashed calls, including irrelevant ones.
   */
  function whyImpossible(
    state: string,
    mutating: readonly number[],
    crashed: number,
    hasCrashedCalls: boolean,
  ): string {
    const otherCalls = mutating.filter((other) => other !== call);
    const candidates = otherCalls.map((call) => possessive(call));
    if (crashed > 0) candidates.push(crashed === 1 ? 'the op of unknown outcome' : `${crashed} ops of unknown outcome`);
    const conclusion =
      candidates.length === 0
        ? hasCrashedCalls
          ? 'no op of unknown outcome makes it possible'
          : 'nothing else was pending'
        : candidates.length === 1 && crashed <= 1
          ? `${candidates[0]} does not make it possible`
          : `no order of ${formatList(candidates)} makes it possible`;
    return `it ${model.words.describesObject === true ? 'was' : 'held'} ${truncate(state, stateLengthMax)}, ${requirement()}, and ${conclusion}`;
  }

  function requirement(): string {
    const expected = expectedValue(call);
    const subject = possessive(call);
    if (!isRegister) return `so ${subject} is not possible`;
    if (expected === undefined) return `but ${subject} was not possible`;
    const negation = calls.fate[call] === REFUSED ? 'anything but ' : '';
    return `but ${subject} needs ${negation}${formatValue(expected)}`;
  }

  /** Describes one call: `Process 1 wrote 4 from 10.1 s to 10.2 s.` */
  function describeCall(call: number): string {
    const process = `Process ${processOf(call)}${nodeText(call)}`;
    if (calls.fate[call] !== CRASHED) {
      return `${process} ${pastTense(call)} ${spanText(call)}.`;
    }
    return `${process} began ${withArticle(noun(call))} ${timeText(calls.invocation[call]!)}; its outcome is unknown.`;
  }

  function contradiction(otherCalls: readonly number[], states: readonly string[], isCoreOnly: boolean): string {
    const subject = `Process ${processOf(call)}${nodeText(call)} ${pastTense(call)} ${timeText(calls.completion[call]!)}`;
    const expected = expectedValue(call);
    const distinct = [...new Set(states.map((state) => truncate(state, stateLengthMax)))];
    const possibility = model.words.describesObject === true ? 'it could only be' : 'it could only hold';
    // Pending ops may also have taken effect. `whyImpossible` explains why they do not help.
    const condition = isCoreOnly
      ? 'considering only these ops, and unless another took effect,'
      : 'unless another op took effect,';
    const statesClause = distinct.length === 0 ? '' : `; ${condition} ${possibility} ${formatList(distinct, 'or')}`;
    const value = expected === undefined ? '' : formatValue(expected);
    const producers = expected === undefined ? [] : producersOf(expected, call);
    const isInitial = producers.length === 0 && value === initial;
    if (!isRegister) {
      return expected === undefined || producers.length > 0 || isInitial
        ? `${subject}, but no order of these ops makes that possible${statesClause}.`
        : `${subject}, but no one had stored ${value}${failedProducerClause(expected)}.`;
    }
    if (expected === undefined) return `${subject}, which no order of these ops allows.`;
    if (calls.fate[call] === REFUSED) {
      return `${subject}, but no order of these ops gives a value other than ${value} at that point.`;
    }
    if (producers.length === 0 && !isInitial) {
      return `${subject}, but no one had written ${value}${failedProducerClause(expected)}.`;
    }
    const witness = otherCalls.find((other) => provesStale(other, expected, producers));
    if (witness === undefined)
      return `${subject}, but no order of these ops gives the value ${value} at that point${statesClause}.`;
    const returned = timeText(calls.completion[witness]!);
    const ending = isInitial ? `nothing ever wrote ${value}` : `no one wrote ${value} afterwards`;
    const staleValue = isInitial ? `${value} (the initial value)` : value;
    return writtenValue(witness) === undefined
      ? `${subject}, but process ${processOf(witness)} had ${pastTense(witness)} ${returned}, and ${ending}.`
      : `${subject}, but ${staleValue} was overwritten by ${possessive(witness)}, which had returned ${returned}, and ${ending}.`;
  }

  /**
   * Whether `other` proves that the expected value was stale: it wrote or saw a different value, began after all
   * `producers` had returned, and returned before the failing call began.
   */
  function provesStale(other: number, expected: Value, producers: readonly number[]): boolean {
    const otherValue = writtenValue(other) ?? expectedValue(other);
    if (calls.fate[other] !== RETURNED || otherValue === undefined || valuesEqual(otherValue, expected)) return false;
    if (calls.completion[other]! > calls.invocation[call]!) return false;
    return producers.every(
      (producer) => calls.fate[producer] === RETURNED && calls.completion[producer]! < calls.invocation[other]!,
    );
  }

  /** Returns the calls that may have written the value and were invoked before `observer` returned. */
  function producersOf(value: Value, observer: number): number[] {
    const producers: number[] = [];
    for (let call = lastBefore(observer); call >= 0; call--) {
      if (call !== observer && writesValue(call, value)) producers.push(call);
    }
    return producers.reverse();
  }

  /** Returns the last call that `producersOf` would list. */
  function lastProducerOf(value: Value, observer: number): number | undefined {
    for (let call = lastBefore(observer); call >= 0; call--) {
      if (call !== observer && writesValue(call, value)) return call;
    }
    return undefined;
  }

  /** Returns the last call invoked before `observer` returned, or -1. */
  function lastBefore(observer: number): number {
    const prefix = calls.fate[observer] === CRASHED ? calls.invocation[observer]! : calls.completion[observer]!;
    return lastUpTo(calls.invocation, prefix - 1, 0, calls.length);
  }

  /** Whether the call produces the value. A cas from the value to itself does not count. */
  function writesValue(call: number, value: Value): boolean {
    const effect = writtenValue(call);
    if (effect === undefined || !valuesEqual(effect, value)) return false;
    const expected = isRegister ? expectedValue(call) : undefined;
    return expected === undefined || !valuesEqual(expected, value);
  }

  /** Returns a clause that names a failed op that would have written the value, or an empty string. */
  function failedProducerClause(value: Value): string {
    const endLine = calls.completion[call]!;
    for (const line of history.clientInvocations()) {
      if (line > endLine) break;
      const completion = history.completionOf(line);
      const failed = completion >= 0 && history.types[completion] === failCode && history.types[line] === invokeCode;
      if (!failed || !valuesEqual(history.key(line) ?? null, key)) continue;
      const f = history.f(line);
      const input = history.value(line);
      const written = f === 'cas' && Array.isArray(input) ? (input[1] as Value) : input;
      if (f === 'read' || !valuesEqual(written, value)) continue;
      return ` except process ${history.process(line)}, whose ${f} failed ${timeText(completion)}`;
    }
    return '';
  }

  /** Returns the value that the call read or expected, even if it was refused, or undefined if there is none. */
  function expectedValue(call: number): Value | undefined {
    if (calls.fate[call] !== REFUSED) return model.words.expects?.(calls, call);
    const input = calls.input[call]!;
    return Array.isArray(input) ? (input[0] as Value) : undefined;
  }

  /** Returns the value that the call writes if it takes effect, or undefined if there is none. */
  function writtenValue(call: number): Value | undefined {
    return model.words.leaves?.(calls, call);
  }

  function processOf(call: number): string {
    return String(history.process(calls.invocation[call]!));
  }

  /** Returns a phrase such as ` on n4`, or an empty string if the op has no node. */
  function nodeText(call: number): string {
    const node = history.node(calls.invocation[call]!);
    return node === undefined ? '' : ` on ${displayText(node)}`;
  }

  function possessive(call: number): string {
    return `process ${processOf(call)}'s ${noun(call)}`;
  }

  function noun(call: number): string {
    return model.words.noun(calls, call);
  }

  function pastTense(call: number): string {
    return model.words.past(calls, call);
  }

  function timeText(line: number): string {
    return formatWhen(history, line);
  }

  function spanText(call: number): string {
    return formatSpan(history, calls.invocation[call]!, calls.completion[call]!);
  }
}

/** Formats a list as `a, b and 3 more`. */
function formatList(items: readonly string[], conjunction = 'and'): string {
  const listed = items.slice(0, listedMax);
  const last = items.length > listedMax ? `${items.length - listedMax} more` : listed.pop()!;
  return listed.length === 0 ? last : `${listed.join(', ')} ${conjunction} ${last}`;
}
