/** Counter: an integer that supports additions and reads. */

import { withArticle } from '../../history/display.ts';
import { entriesOf, formatValue, type Value } from '../../history/value.ts';
import { getOrInsert } from '../group-by.ts';
import { ALWAYS, type Problem, UNCONSTRAINED } from './automaton.ts';
import { type Calls, CRASHED, RETURNED } from './calls.ts';
import { isUnknown } from './initial-values.ts';
import { LastReturns, NEVER_OBSERVED } from './last-returns.ts';
import { KeyedStates, MemoizedAutomaton } from './memoized-automaton.ts';
import { type Model, ModelMismatch, unknownOp, type Words } from './model.ts';
import { spansOf } from './polynomial/spans.ts';
import { allRules, type Rules } from './search-rules.ts';

export interface CounterOptions {
  /** The initial count, or `unknownValue` to infer it. Default: 0. */
  readonly initial?: Value;
}

/** The sign with which each op applies its amount. */
const signs: ReadonlyMap<string, bigint> = new Map([
  ['add', 1n],
  ['inc', 1n],
  ['increment', 1n],
  ['dec', -1n],
  ['decrement', -1n],
]);

/**
 * Creates a counter model. `add` takes an integer. `inc` and `dec` (or `increment` and `decrement`) take an integer
 * that defaults to 1. `read` returns the count. Throws a TypeError if an initial value is not an integer.
 */
export function counter(options: CounterOptions = {}): Model {
  const fs = [...signs.keys(), 'read'];
  const { initial = 0 } = options;
  const byKey = entriesOf(initial);
  for (const value of byKey?.map(([, initialValue]) => initialValue) ?? [initial]) {
    if (asInteger(value) !== undefined || isUnknown(value)) continue;
    throw new TypeError(`invalid initial value ${formatValue(value)} for a counter; expected an integer`);
  }
  return {
    name: 'counter',
    summary: 'An integer that supports additions and reads.',
    options,
    fs,
    words: counterWords,
    infersInitial: isUnknown(initial),
    beginningWith: (value) => counter(value === undefined ? {} : { initial: value }),
    compile(calls, rules = allRules) {
      if (byKey === undefined) return compile(calls, asInteger(initial), fs, rules);
      const description = `invalid initial value ${formatValue(initial)} for a counter without keys`;
      throw new ModelMismatch(calls.invocation[0] ?? 0, `${description}; expected an integer`);
    },
  };
}

const asInteger = (value: Value): bigint | undefined =>
  typeof value === 'bigint' || Number.isInteger(value) ? BigInt(value as number | bigint) : undefined;

/** Returns the signed amount that the call adds, or undefined for a read. */
function addendOf({ invocation, f, input }: Calls, call: number): bigint | undefined {
  const sign = signs.get(f[call]!);
  if (sign === undefined) return undefined;
  const amount = input[call] === null && f[call] !== 'add' ? 1n : asInteger(input[call]!);
  if (amount !== undefined) return sign * amount;
  const index = invocation[call]!;
  throw new ModelMismatch(
    index,
    `op ${index} is ${withArticle(f[call]!)} of ${formatValue(input[call]!)}; expected an integer`,
  );
}

/** The counter's state. If `isRelative`, the initial value is still unknown and `value` is the total added to it. */
interface Sum {
  readonly isRelative: boolean;
  readonly value: bigint;
}

/**
 * Compiles the calls. Adding zero is unconstrained, and a crashed add stops mattering after the last read. Without
 * `initial`, the first read to be linearized fixes the count, and only a read invoked before any read returned can be
 * first.
 */
function compile(calls: Calls, initial: bigint | undefined, fs: readonly string[], rules: Rules): Problem {
  const returns = spansOf(calls).returned;
  const lastRead = new LastReturns(1);
  const numbers = new Map<string, number>();
  const addends: (bigint | undefined)[] = [];
  const readValues: bigint[] = [];
  const fixesInitial: boolean[] = [];
  const mayFixInitial = initial === undefined ? callsBeforeFirstRead(calls, rules) : undefined;
  const op = new Int32Array(calls.length).fill(UNCONSTRAINED);
  for (let call = 0; call < calls.length; call++) {
    const f = calls.f[call]!;
    const index = calls.invocation[call]!;
    if (!fs.includes(f)) throw unknownOp(calls, call, 'counter', fs);
    const addend = addendOf(calls, call);
    if (addend === 0n || (addend === undefined && calls.fate[call] === CRASHED)) continue;
    let readValue = 0n;
    if (addend === undefined) {
      const value = asInteger(calls.output[call]!);
      if (value === undefined) {
        const description = `op ${index} read ${formatValue(calls.output[call]!)} from a counter`;
        throw new ModelMismatch(index, `${description}; expected an integer`);
      }
      readValue = value;
      lastRead.observe(0, returns[call]!);
    }
    const isFixing = addend === undefined && mayFixInitial?.[call] === 1;
    const key = addend === undefined ? `read ${readValue} ${isFixing}` : `add ${addend}`;
    op[call] = getOrInsert(numbers, key, () => {
      readValues.push(readValue);
      fixesInitial.push(isFixing);
      return addends.push(addend) - 1;
    });
  }

  const isRead = (opId: number): boolean => addends[opId] === undefined;
  const automaton = new MemoizedAutomaton<Sum>(
    {
      initial: { isRelative: initial === undefined, value: initial ?? 0n },
      ops: addends.length,
      successors(sum, opId) {
        const addend = addends[opId];
        if (addend !== undefined) return [{ ...sum, value: sum.value + addend }];
        if (sum.isRelative)
          return [fixesInitial[opId] === true ? { isRelative: false, value: readValues[opId]! } : sum];
        return readValues[opId] === sum.value ? [sum] : [];
      },
      readOnly: (opId) => isRead(opId) && fixesInitial[opId] === false,
      total: (opId) => !isRead(opId),
      describe: ({ isRelative, value }) => (isRelative ? `an unknown value plus ${value}` : String(value)),
    },
    new KeyedStates(({ isRelative, value }) => (isRelative ? `${value}` : value)),
  );
  const matters = new Int32Array(addends.length).fill(rules.dropUnobservable ? lastRead.of(0) : ALWAYS);
  if (rules.dropUnobservable && lastRead.of(0) === NEVER_OBSERVED) op.fill(UNCONSTRAINED);
  return { automaton, op, matters, events: calls.events };
}

/** Flags the calls invoked before any read returned. Flags every call if the rules disallow using real-time order. */
function callsBeforeFirstRead(calls: Calls, { dropUnobservable }: Rules): Uint8Array {
  const isEarly = new Uint8Array(calls.length).fill(1);
  let hasRead = false;
  for (const event of calls.events) {
    const call = event >>> 1;
    if ((event & 1) === 0) isEarly[call] = hasRead ? 0 : 1;
    else hasRead ||= dropUnobservable && calls.f[call] === 'read';
  }
  return isEarly;
}

const counterWords: Words = {
  noun(calls, call) {
    if (calls.f[call] !== 'read') return `${calls.f[call]}${amountOf(calls, call)}`;
    return calls.fate[call] === RETURNED ? `read of ${formatValue(calls.output[call]!)}` : 'read';
  },
  past(calls, call) {
    if (calls.f[call] === 'read') return `read ${formatValue(calls.output[call]!)}`;
    const addend = addendOf(calls, call)!;
    return addend < 0n ? `subtracted ${-addend}` : `added ${addend}`;
  },
};

const amountOf = ({ input }: Calls, call: number): string =>
  input[call] === null ? '' : ` of ${formatValue(input[call]!)}`;
