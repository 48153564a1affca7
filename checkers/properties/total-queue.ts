import { isWithin } from '../../history/invoked-fs.ts';
import { elementsIn, formatValue, type Json, nameOf, toJson, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { CRASHED, RETURNED } from '../models/calls.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { listedElements, originOf } from './elements.ts';
import { Findings } from './findings.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls, unexpectedResult } from './uncheckable-ops.ts';

export interface TotalQueueOptions {
  /** Whether duplicate delivery is a violation. Defaults to false. */
  readonly exactlyOnce?: boolean;
}

/** Counts include multiplicity. Lists are truncated to 100 entries. */
export interface TotalQueueVerdict extends ObjectVerdict {
  /** Enqueues that did not fail. */
  readonly attemptCount: number;
  readonly acknowledgedCount: number;
  /** Dequeued elements that match an attempted enqueue. */
  readonly okCount: number;
  /** Dequeued elements that were never enqueued or whose enqueues failed. */
  readonly unexpectedCount: number;
  readonly unexpected: readonly Json[];
  /** Elements that were dequeued more often than they were enqueued. */
  readonly duplicatedCount: number;
  readonly duplicated: readonly Json[];
  /** Elements that were acknowledged but not dequeued. */
  readonly missingCount: number;
  readonly missing: readonly Json[];
  /** A lower bound on the number of lost elements. */
  readonly lostCount: number;
  /** Dequeued elements whose enqueues crashed. */
  readonly recoveredCount: number;
  readonly recovered: readonly Json[];
  /** Indeterminate dequeues and drains, each of which may have removed elements. */
  readonly crashedCount: number;
  /** Whether the queue was seen empty. */
  readonly drained: boolean;
}

/**
 * The verdict is unknown if elements are missing and the queue was never drained. Takes linear time, or O(n log n) with
 * many duplicates.
 */
export const totalQueue = (options: TotalQueueOptions = {}): Checker =>
  objectChecker('total-queue', (object) => check(object, options));

const headlines = {
  lost: { name: 'Lost message', at: 'missing' },
  duplicated: { name: 'Message delivered twice', at: 'all' },
} as const;

export const totalQueueProperty: Property = {
  name: 'total-queue',
  summary: 'A queue that is drained at the end: every enqueued element is dequeued, in any order.',
  fs: ['enqueue', 'dequeue', 'drain'],
  recognizes: (fs) => fs.includes('drain') && isWithin(fs, totalQueueProperty.fs),
  checker: () => totalQueue(),
  checkedFor: 'lost elements',
  headlines,
  ifValid: ['no acknowledged message lost', 'missingCount'],
};

interface Element {
  readonly value: Value;
  /** The invocation line of its first enqueue that did not fail, or Infinity. */
  readonly enqueueLine: number;
  attempts: number;
  /** The call numbers of its acknowledged enqueues. */
  readonly acknowledged: number[];
  /** The lines on which it was dequeued. */
  readonly dequeued: number[];
}

function check(object: ObjectCalls, { exactlyOnce = false }: TotalQueueOptions): TotalQueueVerdict {
  const { history, calls } = object;
  const { invocation, completion, fate, f, input, output } = calls;
  expectCalls(calls, 'total-queue', ['enqueue', 'dequeue', 'drain']);

  const numbers = new ValueNumbers();
  const elements: Element[] = [];
  const elementOf = (value: Value, enqueueLine: number): Element => {
    const number = numbers.of(value);
    if (number === elements.length) elements.push({ value, enqueueLine, attempts: 0, acknowledged: [], dequeued: [] });
    return elements[number]!;
  };
  let attemptCount = 0;
  for (let call = 0; call < calls.length; call++) {
    if (f[call] !== 'enqueue') continue;
    attemptCount++;
    const element = elementOf(input[call]!, invocation[call]!);
    element.attempts++;
    if (fate[call] === RETURNED) element.acknowledged.push(call);
  }
  /**
   * The calls that found the queue empty, and the crashed calls that may have removed elements, in invocation order.
   */
  const drains: number[] = [];
  const crashed: number[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (f[call] === 'enqueue') continue;
    if (fate[call] === CRASHED) {
      crashed.push(call);
      continue;
    }
    const result = output[call]!;
    const foundNothing = f[call] === 'dequeue' && (result === null || nameOf(result) === 'empty');
    if (f[call] === 'drain' || foundNothing) drains.push(call);
    // A drain may record its elements as separate dequeues and return only a status.
    if (foundNothing || (f[call] === 'drain' && nameOf(result) !== undefined)) continue;
    const dequeued = f[call] === 'dequeue' ? [result] : elementsIn(result);
    if (dequeued === undefined) unexpectedResult(calls, call, 'a list of what was left in the queue');
    for (const value of dequeued) elementOf(value, Number.POSITIVE_INFINITY).dequeued.push(completion[call]!);
  }

  const findings = new Findings<typeof headlines>();
  const unexpected: Value[] = [];
  const duplicated: Value[] = [];
  const recovered: Value[] = [];
  const missing: { value: Value; call: number }[] = [];
  let acknowledgedCount = 0;
  let okCount = 0;
  for (const { value, enqueueLine, attempts, acknowledged, dequeued } of elements) {
    acknowledgedCount += acknowledged.length;
    dequeued.sort((a, b) => a - b);
    acknowledged.sort((a, b) => completion[a]! - completion[b]!);
    const earlyDequeues = dequeued.filter((line) => line < enqueueLine);
    const dequeueCount = dequeued.length - earlyDequeues.length;
    okCount += Math.min(dequeueCount, attempts);
    for (const line of earlyDequeues) {
      unexpected.push(value);
      findings.add('unexpected', () => {
        const origin = originOf(object, 'enqueue', value);
        const cause = Number.isFinite(enqueueLine)
          ? `its enqueue began later, ${formatWhen(history, enqueueLine)}`
          : origin.clause;
        return {
          lines: [history.invocationOf(line), line, Number.isFinite(enqueueLine) ? enqueueLine : -1, ...origin.lines],
          sentence: `Process ${history.process(line)} took out ${formatValue(value)} ${formatWhen(history, line)}, but ${cause}.`,
        };
      });
    }
    for (let extra = attempts; extra < dequeueCount; extra++) {
      duplicated.push(value);
      const [first, last] = [dequeued[earlyDequeues.length]!, dequeued[earlyDequeues.length + extra]!];
      const timesText = attempts === 1 ? 'once' : `${attempts} times`;
      findings.add('duplicated', () => ({
        lines: [enqueueLine, first, last],
        sentence: `${formatValue(value)}, which was enqueued ${timesText}, was dequeued ${formatWhen(history, first)} and again ${formatWhen(history, last)}.`,
      }));
    }
    for (let extra = acknowledged.length; extra < Math.min(dequeueCount, attempts); extra++) recovered.push(value);
    // Equal elements are assumed to come out in the order in which they were acknowledged: the last ones are lost.
    for (const call of acknowledged.slice(dequeueCount)) missing.push({ value, call });
  }

  const drained = drains.length > 0;
  const drain = drains.at(-1) ?? -1;
  const missingAtDrain = drained ? missing.filter(({ call }) => completion[call]! < invocation[drain]!) : [];
  const crashedDrain = crashed.find((call) => f[call] === 'drain');
  const takenByCrashed =
    crashedDrain !== undefined ? missingAtDrain.length : Math.min(crashed.length, missingAtDrain.length);
  const lostCount = missingAtDrain.length - takenByCrashed;
  const crashedClause =
    takenByCrashed === 0
      ? ''
      : `; crashed calls can account for at most ${takenByCrashed} of the ${missingAtDrain.length} missing elements`;
  for (const { value, call } of missingAtDrain.slice(0, lostCount)) {
    findings.add('lost', () => ({
      lines: [invocation[call]!, completion[call]!, invocation[drain]!, completion[drain]!],
      sentence: `${formatValue(value)} was enqueued ${formatWhen(history, completion[call]!)} and never dequeued, although the queue was empty ${formatWhen(history, completion[drain]!)}${crashedClause}.`,
    }));
  }
  const unknown =
    missing.length > 0 && !drained
      ? `${missing.length} elements were not dequeued, but the queue was never drained, so they may still be in it`
      : crashedDrain !== undefined && missingAtDrain.length > crashed.filter((call) => f[call] === 'dequeue').length
        ? `${missingAtDrain.length} elements were not dequeued, but the drain on line ${history.line(invocation[crashedDrain]!)} crashed and may have taken them`
        : undefined;
  return {
    ...verdictFrom(findings.reason(['lost', 'unexpected', ...(exactlyOnce ? ['duplicated'] : [])]), { unknown }),
    attemptCount,
    acknowledgedCount,
    okCount,
    unexpectedCount: unexpected.length,
    unexpected: listedElements(unexpected),
    duplicatedCount: duplicated.length,
    duplicated: listedElements(duplicated),
    missingCount: missing.length,
    missing: missing.slice(0, 100).map(({ value }) => toJson(value)),
    lostCount,
    recoveredCount: recovered.length,
    recovered: listedElements(recovered),
    crashedCount: crashed.length,
    drained,
    findings: findings.reported,
  };
}
