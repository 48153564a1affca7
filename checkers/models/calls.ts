/** The calls on one object. A call is an invocation paired with its outcome. */
import type { Value } from '../../history/value.ts';

/** The call took effect and returned `output`. */
export const RETURNED = 0;
/** The call ended with `info` or never completed. It may take effect at any time after its invocation, or never. */
export const CRASHED = 1;
/** The call was rejected because the state differed from the expected one, which counts as an observation. */
export const REFUSED = 2;

/** The calls on one object, stored as parallel arrays that are indexed by call number. */
export interface Calls {
  readonly length: number;
  /** Each call's invocation line, in ascending order. */
  readonly invocation: Int32Array;
  /** Each call's completion line, or -1 if it has none. */
  readonly completion: Int32Array;
  /** Each call's outcome: RETURNED, CRASHED, or REFUSED. */
  readonly fate: Uint8Array;
  /** The process that made each call. */
  readonly process: Int32Array;
  readonly f: readonly string[];
  readonly input: readonly Value[];
  /** Each call's result, or null if it did not return. */
  readonly output: readonly Value[];
  /** The invocations and returns in order, encoded as `2 * call`, plus 1 for a return. Crashed calls have no return. */
  readonly events: Int32Array;
}

export const noCalls: Calls = {
  length: 0,
  invocation: new Int32Array(0),
  completion: new Int32Array(0),
  fate: new Uint8Array(0),
  process: new Int32Array(0),
  f: [],
  input: [],
  output: [],
  events: new Int32Array(0),
};

/** Returns the selected calls and their events, renumbered from 0. */
export function selectCalls(calls: Calls, selected: readonly number[]): Calls {
  return splitCalls(calls, [selected])[0]!;
}

/** Truncates the events after this call's return and drops calls invoked later. Call numbers are preserved. */
export function callsUntilReturn(calls: Calls, call: number): Calls {
  const events = calls.events.subarray(0, calls.events.indexOf(call * 2 + 1) + 1);
  const length = events.reduce((count, event) => count + (1 - (event & 1)), 0);
  return {
    length,
    invocation: calls.invocation.subarray(0, length),
    completion: calls.completion.subarray(0, length),
    fate: calls.fate.subarray(0, length),
    process: calls.process.subarray(0, length),
    f: calls.f.slice(0, length),
    input: calls.input.slice(0, length),
    output: calls.output.slice(0, length),
    events,
  };
}

/** Splits the calls into disjoint parts, each renumbered from 0. Linear time. */
export function splitCalls(calls: Calls, parts: readonly (readonly number[])[]): Calls[] {
  const partOf = new Int32Array(calls.length).fill(-1);
  const numberOf = new Int32Array(calls.length);
  parts.forEach((part, index) => {
    part.forEach((call, number) => {
      partOf[call] = index;
      numberOf[call] = number;
    });
  });
  const events: number[][] = parts.map(() => []);
  for (const event of calls.events) {
    const part = partOf[event >>> 1]!;
    if (part >= 0) events[part]!.push(numberOf[event >>> 1]! * 2 + (event & 1));
  }
  return parts.map((selected, index) => ({
    length: selected.length,
    invocation: Int32Array.from(selected, (call) => calls.invocation[call]!),
    completion: Int32Array.from(selected, (call) => calls.completion[call]!),
    fate: Uint8Array.from(selected, (call) => calls.fate[call]!),
    process: Int32Array.from(selected, (call) => calls.process[call]!),
    f: selected.map((call) => calls.f[call]!),
    input: selected.map((call) => calls.input[call]!),
    output: selected.map((call) => calls.output[call]!),
    events: Int32Array.from(events[index]!),
  }));
}
