/** Links each call on a register to its source: the unique call that wrote the value it expects. */
import { isPair } from '../../../history/value.ts';
import { type Calls, CRASHED, REFUSED } from '../calls.ts';
import type { RegisterOptions } from '../register.ts';
import { ValueNumbers } from '../value-numbers.ts';
import { NEVER, type Spans, spansOf } from './spans.ts';

/** A call that constrains nothing: a crashed read, or a read of nil with `nilReadIsUnknown`. */
export const IGNORED = 0;
export const READ = 1;
export const WRITE = 2;
export const CAS = 3;

/** The source of a call that expects no value, such as a write. */
export const NOTHING_EXPECTED = -1;
/** The source of a call that expects a value that no call writes. */
export const NO_WRITER = -2;
const SEVERAL_WRITERS = -3;

export interface RegisterCalls extends Spans {
  readonly length: number;
  /** Each call's kind: IGNORED, READ, WRITE, or CAS. A cas(a, a) counts as a read of a. */
  readonly kind: Uint8Array;
  /**
   * Each call's source, or NOTHING_EXPECTED or NO_WRITER. The initial value has the source `length`, and acts as a write
   * that precedes all calls.
   */
  readonly source: Int32Array;
  readonly events: Int32Array;
}

/**
 * Finds each call's source in linear time. Returns undefined if a call is refused or not in `fs`, or if a needed call
 * (see `markNeeded`) expects a value with several writers. The initial value counts as one writer. Other values may
 * repeat.
 */
export function registerCallsOf(
  calls: Calls,
  { initial = null, nilReadIsUnknown = false }: RegisterOptions,
  fs: readonly string[],
): RegisterCalls | undefined {
  const { length, fate, f, input, output } = calls;
  const values = new ValueNumbers();
  const kind = new Uint8Array(length);
  const expects = new Int32Array(length).fill(NOTHING_EXPECTED);
  const writes = new Int32Array(length);
  const initialId = values.of(initial);
  for (let call = 0; call < length; call++) {
    const name = f[call]!;
    if (fate[call] === REFUSED || !fs.includes(name)) return undefined;
    const crashed = fate[call] === CRASHED;
    if (name === 'read') {
      if (crashed || (nilReadIsUnknown && output[call] === null)) continue;
      kind[call] = READ;
      expects[call] = values.of(output[call]!);
    } else if (name === 'write') {
      kind[call] = WRITE;
      writes[call] = values.of(input[call]!);
    } else {
      const pair = input[call];
      if (!isPair(pair)) return undefined;
      expects[call] = values.of(pair[0]);
      writes[call] = values.of(pair[1]);
      kind[call] = expects[call] === writes[call] ? READ : CAS;
    }
  }

  const producer = new Int32Array(values.count).fill(NO_WRITER);
  producer[initialId] = length;
  for (let call = 0; call < length; call++) {
    if (kind[call] === WRITE || kind[call] === CAS) {
      producer[writes[call]!] = producer[writes[call]!] === NO_WRITER ? call : SEVERAL_WRITERS;
    }
  }
  for (let call = 0; call < length; call++) {
    if (kind[call] === READ || kind[call] === CAS) expects[call] = producer[expects[call]!]!;
  }
  const register = { length, kind, source: expects, events: calls.events, ...spansOf(calls) };
  return isUnambiguous(register) ? register : undefined;
}

function isUnambiguous(register: RegisterCalls): boolean {
  const { length, source } = register;
  const needed = new Uint8Array(length + 1);
  markNeeded(register, NEVER, needed, new Int32Array(length));
  for (let call = 0; call < length; call++) if (needed[call] === 1 && source[call] === SEVERAL_WRITERS) return false;
  return true;
}

/**
 * Flags the calls that must have taken effect given the returns before `limit`: those that returned and, transitively,
 * their sources. `neededBy` records which call requires each source. The other calls can be removed from any
 * linearization, because needed calls depend only on needed calls. Linear time.
 */
export function markNeeded(
  { length, kind, source, returned }: RegisterCalls,
  limit: number,
  needed: Uint8Array,
  neededBy: Int32Array,
): void {
  needed.fill(0);
  needed[length] = 1;
  for (let call = 0; call < length; call++) {
    if (returned[call]! >= limit || kind[call] === IGNORED) continue;
    needed[call] = 1;
    for (
      let dependent = call, from = source[dependent]!;
      from >= 0 && needed[from] === 0;
      dependent = from, from = source[dependent]!
    ) {
      needed[from] = 1;
      neededBy[from] = dependent;
    }
  }
}
