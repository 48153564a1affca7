import { isWithin } from '../../history/invoked-fs.ts';
import { elementsIn, formatValue, type Json, nameOf, toJson, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { CRASHED, RETURNED } from '../models/calls.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { listed, originOf } from './elements.ts';
import { Findings } from './findings.ts';
import {
  conclusion,
  expectCalls,
  type ObjectCalls,
  type ObjectVerdict,
  objectChecker,
  unexpectedResult,
} from './object-checker.ts';
import type { Property } from './property.ts';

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
  readonly begun: number;
  attempts: number;
  /** The call numbers of its acknowledged enqueues. */
  readonly acknowledged: number[];
  /** The lines on which it was dequeued. */
  readonly out: number[];
}

function check(object: ObjectCalls, { exactlyOnce = false }: TotalQueueOptions): TotalQueueVerdict {
  const { history, calls } = object;
  const { invocation, completion, fate, f, input, output } = calls;
  expectCalls(calls, 'total-queue', ['enqueue', 'dequeue', 'drain']);

  const numbers = new ValueNumbers();
  const elements: Element[] = [];
  const elementOf = (value: Value, begun: number): Element => {
    const number = numbers.of(value);
    if (number === elements.length) elements.push({ value, begun, attempts: 0, acknowledged: [], out: [] });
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
    const out = f[call] === 'dequeue' ? [result] : elementsIn(result);
    if (out === undefined) unexpectedResult(calls, call, 'a list of what was left in the queue');
    for (const value of out) elementOf(value, Number.POSITIVE_INFINITY).out.push(completion[call]!);
  }

  const findings = new Findings<typeof headlines>();
  const unexpected: Value[] = [];
  const duplicated: Value[] = [];
  const recovered: Value[] = [];
  const missing: { value: Value; call: number }[] = [];
  let acknowledgedCount = 0;
  let okCount = 0;
  for (const { value, begun, attempts, acknowledged, out } of elements) {
    acknowledgedCount += acknowledged.length;
    out.sort((a, b) => a - b);
    acknowledged.sort((a, b) => completion[a]! - completion[b]!);
    const early = out.filter((line) => line < begun);
    const known = out.length - early.length;
    okCount += Math.min(known, attempts);
    for (const line of early) {
      unexpected.push(value);
      findings.add('unexpected', () => {
        const origin = originOf(object, 'enqueue', value);
        const why = Number.isFinite(begun) ? `its enqueue began later, ${formatWhen(history, begun)}` : origin.what;
        return {
          lines: [history.invocationOf(line), line, Number.isFinite(begun) ? begun : -1, ...origin.lines],
          sentence: `Process ${history.process(line)} took out ${formatValue(value)} ${formatWhen(history, line)}, but ${why}.`,
        };
      });
    }
    for (let extra = attempts; extra < known; extra++) {
      duplicated.push(value);
      const [first, last] = [out[early.length]!, out[early.length + extra]!];
      const often = attempts === 1 ? 'once' : `${attempts} times`;
      findings.add('duplicated', () => ({
        lines: [begun, first, last],
        sentence: `${formatValue(value)}, which was enqueued ${often}, was dequeued ${formatWhen(history, first)} and again ${formatWhen(history, last)}.`,
      }));
    }
    for (let extra = acknowledged.length; extra < Math.min(known, attempts); extra++) recovered.push(value);
    // Equal elements are assumed to come out in the order in which they were acknowledged: the last ones are lost.
    for (const call of acknowledged.slice(known)) missing.push({ value, call });
  }

  const drained = drains.length > 0;
  const drain = drains.at(-1) ?? -1;
  const gone = drained ? missing.filter(({ call }) => completion[call]! < invocation[drain]!) : [];
  const crashedDrain = crashed.find((call) => f[call] === 'drain');
  const takers = crashedDrain !== undefined ? gone.length : Math.min(crashed.length, gone.length);
  const lostCount = gone.length - takers;
  const others =
    takers === 0 ? '' : `; crashed calls can account for at most ${takers} of the ${gone.length} missing elements`;
  for (const { value, call } of gone.slice(0, lostCount)) {
    findings.add('lost', () => ({
      lines: [invocation[call]!, completion[call]!, invocation[drain]!, completion[drain]!],
      sentence: `${formatValue(value)} was enqueued ${formatWhen(history, completion[call]!)} and never dequeued, although the queue was empty ${formatWhen(history, completion[drain]!)}${others}.`,
    }));
  }
  const unknown =
    missing.length > 0 && !drained
      ? `${missing.length} elements were not dequeued, but the queue was never drained, so they may still be in it`
      : crashedDrain !== undefined && gone.length > crashed.filter((call) => f[call] === 'dequeue').length
        ? `${gone.length} elements were not dequeued, but the drain on line ${history.line(invocation[crashedDrain]!)} crashed and may have taken them`
        : undefined;
  return {
    ...conclusion(findings.reason(['lost', 'unexpected', ...(exactlyOnce ? ['duplicated'] : [])]), { unknown }),
    attemptCount,
    acknowledgedCount,
    okCount,
    unexpectedCount: unexpected.length,
    unexpected: listed(unexpected),
    duplicatedCount: duplicated.length,
    duplicated: listed(duplicated),
    missingCount: missing.length,
    missing: missing.slice(0, 100).map(({ value }) => toJson(value)),
    lostCount,
    recoveredCount: recovered.length,
    recovered: listed(recovered),
    crashedCount: crashed.length,
    drained,
    findings: findings.reported,
  };
}
