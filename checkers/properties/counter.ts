import { exactInteger, type Json, toJson, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { Findings } from './findings.ts';
import { integerOf } from './numbers.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls, unexpectedInput, unexpectedResult } from './uncheckable-ops.ts';

export interface CounterOptions {
  /** The initial value, an integer. Defaults to 0. */
  readonly initial?: Value;
}

/** A read and its allowed range. Integers beyond 2^53 are strings. */
export interface BoundedRead {
  /** The read's completion line. */
  readonly read: number;
  readonly lower: Json;
  readonly value: Json;
  readonly upper: Json;
}

export interface CounterVerdict extends ObjectVerdict {
  readonly readCount: number;
  readonly errorCount: number;
  /** The first 10 out-of-bounds reads. */
  readonly errors: readonly BoundedRead[];
  /** The read that is furthest out of bounds. */
  readonly maxAbsoluteError?: BoundedRead;
}

/**
 * Checks `add` (an integer), `inc` or `increment` and `dec` or `decrement` (an integer, 1 by default), and `read`. The
 * verdict is unknown if there are no reads. Takes linear time.
 */
export const counter = (options: CounterOptions = {}): Checker =>
  objectChecker('counter', (object) => check(object, options));

const headlines = { 'out-of-bounds': { name: 'Wrong count', isOld: true } } as const;

export const counterBoundsProperty: Property = {
  name: 'counter-bounds',
  summary: 'Every counter read is between the smallest and largest sum possible at that time.',
  fs: ['add', 'read'],
  checker: counter,
  checkedFor: 'reads out of bounds',
  headlines,
  ifValid: ['counts within bounds', 'errorCount'],
};

/** The sign that each update applies to its amount. */
const signs: Readonly<Record<string, bigint>> = { add: 1n, inc: 1n, increment: 1n, dec: -1n, decrement: -1n };
const errorsMax = 10;

function check({ history, calls }: ObjectCalls, { initial = 0 }: CounterOptions): CounterVerdict {
  expectCalls(calls, 'counter', [...Object.keys(signs), 'read']);
  const initialValue = integerOf(initial);
  if (initialValue === undefined) throw new TypeError('the initial value of a counter must be an integer');
  // The lower bound is all certain additions plus all possible subtractions. The upper bound is the reverse.
  const certain = { up: initialValue, down: initialValue };
  const possible = { up: 0n, down: 0n };
  const boundsAtStart = new Map<number, { readonly lower: bigint; readonly upper: bigint }>();
  const findings = new Findings<typeof headlines>();
  const errors: BoundedRead[] = [];
  let furthest: { readonly distance: bigint; readonly read: BoundedRead } | undefined;
  let readCount = 0;
  for (const event of calls.events) {
    const call = event >>> 1;
    const isReturn = (event & 1) === 1;
    if (calls.f[call] !== 'read') {
      const amount = amountOf(calls, call);
      const sums = isReturn ? certain : possible;
      if (amount > 0n) sums.up += amount;
      else sums.down += amount;
      continue;
    }
    if (calls.fate[call] !== RETURNED) continue;
    if (!isReturn) {
      boundsAtStart.set(call, { lower: certain.up, upper: certain.down });
      continue;
    }
    readCount++;
    const startBounds = boundsAtStart.get(call)!;
    boundsAtStart.delete(call);
    const lower = startBounds.lower + possible.down;
    const upper = startBounds.upper + possible.up;
    const value = integerOf(calls.output[call]!) ?? unexpectedResult(calls, call, 'an integer');
    if (lower <= value && value <= upper) continue;
    const read = {
      read: calls.completion[call]!,
      lower: toJson(exactInteger(lower)),
      value: toJson(exactInteger(value)),
      upper: toJson(exactInteger(upper)),
    };
    if (errors.length < errorsMax) errors.push(read);
    const distance = value < lower ? lower - value : value - upper;
    if (furthest === undefined || distance > furthest.distance) furthest = { distance, read };
    findings.add('out-of-bounds', () => ({
      lines: [calls.invocation[call]!, calls.completion[call]!],
      sentence: `Process ${calls.process[call]} read ${value} ${formatWhen(history, calls.completion[call]!)}, but the value should have been ${lower === upper ? lower : `between ${lower} and ${upper}`}.`,
    }));
  }
  return {
    ...verdictFrom(findings.reason(['out-of-bounds']), {
      untested: readCount === 0 ? 'the counter was never read' : undefined,
    }),
    readCount,
    errorCount: findings.count('out-of-bounds'),
    errors,
    ...(furthest === undefined ? {} : { maxAbsoluteError: furthest.read }),
    findings: findings.reported,
  };
}

function amountOf(calls: Calls, call: number): bigint {
  const f = calls.f[call]!;
  const input = calls.input[call]!;
  const amount = input === null && f !== 'add' ? 1n : integerOf(input);
  return signs[f]! * (amount ?? unexpectedInput(calls, call, 'an integer'));
}
