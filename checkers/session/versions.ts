/** Interprets the calls on one register as reads and writes of versions. */
import { withArticle } from '../../history/display.ts';
import { formatValue, isPair, type Value } from '../../history/value.ts';
import { type Calls, CRASHED, RETURNED } from '../models/calls.ts';
import { ModelMismatch } from '../models/model.ts';
import type { RegisterOptions } from '../models/register.ts';
import { ValueNumbers } from '../models/value-numbers.ts';

/** The version of a call that read or wrote none. */
export const NONE = -1;

/** The version of a value that has several possible writers, counting the initial value as one. */
export const AMBIGUOUS = -2;

/** The version of a value that no call can have written. */
export const UNWRITTEN = -3;

/** The version of the initial value. */
export const INITIAL = 0;

/** The versions of a register, numbered from 0. A version is a value with a unique possible writer. */
export interface Versions {
  readonly calls: Calls;
  readonly count: number;
  /** The version that each call read or, for a cas, replaced. May also be NONE, AMBIGUOUS, or UNWRITTEN. */
  readonly read: Int32Array;
  /** The version that each call writes if it takes effect, or NONE or AMBIGUOUS. */
  readonly written: Int32Array;
  /** Each version's writer, or NONE for the initial version. */
  readonly writer: Int32Array;
  /** Each version's value. */
  readonly value: readonly Value[];
  /** The writers of the first ambiguous value that was read. Empty if there is none. */
  readonly ambiguous: readonly number[];
}

/**
 * Identifies the versions in linear time. `calls` must not include failed calls. A cas counts as a read and a write, or
 * only as a read if it does not change the value.
 *
 * @throws ModelMismatch if a call is not a read, write, or cas
 */
export function versionsOf(calls: Calls, { initial = null, nilReadIsUnknown = false }: RegisterOptions): Versions {
  const { length, f, fate, input, output } = calls;
  const numbers = new ValueNumbers();
  numbers.of(initial);
  const readIds = new Int32Array(length).fill(NONE);
  const writtenIds = new Int32Array(length).fill(NONE);
  const values: Value[] = [initial];
  const numberOf = (value: Value): number => {
    const id = numbers.of(value);
    values[id] = value;
    return id;
  };
  for (let call = 0; call < length; call++) {
    const [expected, replacement] = f[call] === 'cas' ? pairOf(calls, call) : [];
    if (f[call] === 'read') {
      const isIgnored = fate[call] === CRASHED || (nilReadIsUnknown && output[call] === null);
      if (!isIgnored) readIds[call] = numberOf(output[call]!);
    } else if (f[call] === 'write') {
      writtenIds[call] = numberOf(input[call]!);
    } else if (f[call] === 'cas') {
      const [from, to] = [numberOf(expected!), numberOf(replacement!)];
      if (fate[call] === RETURNED) readIds[call] = from;
      if (from !== to) writtenIds[call] = to;
    } else
      throw mismatch(calls, call, `${withArticle(f[call]!)}, but session guarantees support only read, write, and cas`);
  }

  const writerCounts = new Int32Array(numbers.count);
  const writer = new Int32Array(numbers.count).fill(NONE);
  writerCounts[INITIAL] = 1;
  writtenIds.forEach((id, call) => {
    if (id < 0) return;
    writerCounts[id]!++;
    writer[id] = call;
  });
  const first = readIds.find((id) => id >= 0 && writerCounts[id]! > 1);
  const ambiguous =
    first === undefined ? [] : Array.from(writtenIds.keys()).filter((call) => writtenIds[call] === first);
  const versionOf = (id: number): number =>
    id < 0 ? NONE : writerCounts[id] === 1 ? id : writerCounts[id] === 0 ? UNWRITTEN : AMBIGUOUS;
  return {
    calls,
    count: numbers.count,
    read: readIds.map(versionOf),
    written: writtenIds.map(versionOf),
    writer,
    value: values,
    ambiguous,
  };
}

function pairOf(calls: Calls, call: number): readonly Value[] {
  const input = calls.input[call]!;
  if (isPair(input)) return input;
  throw mismatch(calls, call, `a cas of ${formatValue(input)}; expected a pair [expected, new]`);
}

function mismatch({ invocation }: Calls, call: number, description: string): ModelMismatch {
  return new ModelMismatch(invocation[call]!, `op ${invocation[call]!} is ${description}`);
}
