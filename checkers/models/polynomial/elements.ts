/** Groups the calls on a queue, stack, or bag by element, pairing each put with the take that returned its value. */
import { nameOf, type Value } from '../../../history/value.ts';
import { type Calls, CRASHED, REFUSED } from '../calls.ts';
import { ValueNumbers } from '../value-numbers.ts';
import { type Spans, spansOf } from './spans.ts';

/** The names of a container's two ops. `take` returns the removed element or an empty marker. */
export interface ContainerOpNames {
  readonly put: string;
  readonly take: string;
}

/** The element of a take that found the container empty. */
export const EMPTY = -1;
/** The element of a crashed take. It may have removed an element that no call returned, or had no effect. */
export const CRASHED_TAKE = -2;
const DROPPED = -3;

export interface Elements extends Spans {
  readonly events: Int32Array;
  readonly count: number;
  /**
   * Each element's put, in invocation order. A crashed put is included only if its element was returned. Any other can
   * be removed from a linearization, together with any crashed take of its element.
   */
  readonly put: Int32Array;
  /** The take that returned each element, or -1. */
  readonly take: Int32Array;
  /** Each call's element, or EMPTY, CRASHED_TAKE, or a lower number if the call is omitted. */
  readonly elementOf: Int32Array;
  /** The crashed takes, in invocation order. */
  readonly crashedTakes: Int32Array;
}

/**
 * Pairs puts with takes in linear time. Returns one of:
 * - The elements.
 * - The calls of a contradiction that applies to every container: a value was returned twice, before it was inserted,
 *   or without being inserted.
 * - Undefined, if a returned value was inserted more than once, an inserted value is an empty marker (nil, "empty", or
 *   :empty), or a call is refused or unsupported. Values that are never returned may repeat.
 */
export function elementsOf(calls: Calls, opNames: ContainerOpNames): Elements | readonly number[] | undefined {
  const { length, fate, f, input, output, events } = calls;
  const values = new ValueNumbers();
  const numberOf = new Int32Array(length);
  const isPut = new Uint8Array(length);
  const crashedTakes: number[] = [];
  for (let call = 0; call < length; call++) {
    if (fate[call] === REFUSED) return undefined;
    if (f[call] === opNames.put) {
      if (isEmptyMarker(input[call]!)) return undefined;
      isPut[call] = 1;
      numberOf[call] = values.of(input[call]!);
    } else if (f[call] !== opNames.take) {
      return undefined;
    } else if (fate[call] === CRASHED) {
      crashedTakes.push(call);
      numberOf[call] = CRASHED_TAKE;
    } else {
      numberOf[call] = isEmptyMarker(output[call]!) ? EMPTY : values.of(output[call]!);
    }
  }

  const spans = spansOf(calls);
  const putOf = new Int32Array(values.count).fill(-1);
  const takeOf = new Int32Array(values.count).fill(-1);
  const repeated = new Uint8Array(values.count);
  for (let call = 0; call < length; call++) {
    if (isPut[call] === 0) continue;
    const value = numberOf[call]!;
    if (putOf[value] === -1) putOf[value] = call;
    else repeated[value] = 1;
  }
  let contradiction: number[] | undefined;
  for (const event of events) {
    const call = event >>> 1;
    const value = numberOf[call]!;
    if ((event & 1) === 0 || isPut[call] === 1 || value < 0) continue;
    if (repeated[value] === 1) return undefined;
    const put = putOf[value]!;
    const earlierTake = takeOf[value]!;
    takeOf[value] = call;
    if (contradiction !== undefined) continue;
    if (put < 0) contradiction = [call];
    else if (earlierTake >= 0) contradiction = [put, earlierTake, call];
    else if (spans.returned[call]! < spans.invoked[put]!) contradiction = [put, call];
  }
  if (contradiction !== undefined) return contradiction.sort((a, b) => a - b);

  const elementOf = numberOf;
  const put: number[] = [];
  const take: number[] = [];
  for (let call = 0; call < length; call++) {
    if (isPut[call] === 0) continue;
    const takenBy = takeOf[numberOf[call]!]!;
    if (fate[call] === CRASHED && takenBy < 0) {
      elementOf[call] = DROPPED;
      continue;
    }
    const element = put.push(call) - 1;
    take.push(takenBy);
    elementOf[call] = element;
  }
  take.forEach((call, element) => {
    if (call >= 0) elementOf[call] = element;
  });
  return {
    events,
    count: put.length,
    put: Int32Array.from(put),
    take: Int32Array.from(take),
    elementOf,
    crashedTakes: Int32Array.from(crashedTakes),
    ...spans,
  };
}

export const isEmptyMarker = (value: Value): boolean => value === null || nameOf(value) === 'empty';
