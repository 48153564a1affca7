/** Sequential specifications of shared objects. */
import fc from 'fast-check';
import type { Value } from '../history/value.ts';

/** A client's request to a sequential object. */
export interface Asked {
  /** The name of the op, such as `write`. */
  readonly f: string;
  /** The op's argument, or null if it has none. */
  readonly value: Value;
}

/** The result of applying an op to a sequential object. */
export interface Done<State> {
  /** The object's state after the op. */
  readonly state: State;
  /** The value that the op returns. */
  readonly value: Value;
}

/** The sequential specification of an object, from which `objectHistories` generates concurrent histories. */
export interface SequentialObject<State> {
  /** The state before the first op. */
  readonly initial: State;
  /** Generates the requests that clients make. */
  readonly asks: fc.Arbitrary<Asked>;
  /**
   * Applies a request from `process`. Returns undefined to refuse it, in which case the op fails and the state is
   * unchanged. Must not mutate `state`.
   */
  apply(state: State, input: Asked, process: number): Done<State> | undefined;
}

const valueMax = 4;

const value = fc.nat({ max: valueMax });

const request = (f: string, values: fc.Arbitrary<Value> = fc.constant(null)): fc.Arbitrary<Asked> =>
  values.map((argument) => ({ f, value: argument }));

function register(requests: fc.Arbitrary<Asked>): SequentialObject<Value> {
  return {
    initial: null,
    asks: requests,
    apply(state, { f, value: argument }) {
      if (f === 'read') return { state, value: state };
      if (f === 'write') return { state: argument, value: argument };
      const [expected, replacement] = argument as readonly [Value, Value];
      return state === expected ? { state: replacement, value: argument } : undefined;
    },
  };
}

const readOrWrite = fc.oneof(request('read'), request('write', value));

/** A queue, stack, or bag. `indexToTake` selects the element to remove. Taking from an empty collection returns nil. */
const collection = (
  put: string,
  take: string,
  indexToTake: (length: number) => number,
): SequentialObject<readonly Value[]> => ({
  initial: [],
  asks: fc.oneof(request(take), request(put, value)),
  apply(elements, { f, value: argument }) {
    if (f === put) return { state: [...elements, argument], value: argument };
    if (elements.length === 0) return { state: elements, value: null };
    const takenIndex = indexToTake(elements.length);
    return { state: elements.filter((_, index) => index !== takenIndex), value: elements[takenIndex]! };
  },
});

const set: SequentialObject<readonly Value[]> = {
  initial: [],
  asks: fc.oneof(request('read'), request('contains', value), request('add', value), request('remove', value)),
  apply(elements, { f, value: argument }) {
    if (f === 'read') return { state: elements, value: elements };
    if (f === 'contains') return { state: elements, value: elements.includes(argument) };
    const otherElements = elements.filter((element) => element !== argument);
    return { state: f === 'add' ? [...otherElements, argument] : otherElements, value: argument };
  },
};

const counter: SequentialObject<number> = {
  initial: 0,
  asks: fc.oneof(request('read'), request('add', value)),
  apply(sum, { f, value: argument }) {
    return f === 'read' ? { state: sum, value: sum } : { state: sum + (argument as number), value: argument };
  },
};

const kv: SequentialObject<string> = {
  initial: '',
  asks: fc.oneof(
    request('get'),
    request('put', fc.constantFrom('a', 'b')),
    request('append', fc.constantFrom('a', 'b')),
  ),
  apply(text, { f, value: argument }) {
    if (f === 'get') return { state: text, value: text };
    return { state: f === 'put' ? (argument as string) : text + (argument as string), value: argument };
  },
};

interface Lock {
  /** The process that holds the lock. */
  readonly owner: number | undefined;
  /** The most recently issued fencing token. */
  readonly fence: number;
}

/** A non-blocking, non-reentrant lock: an acquire fails while the lock is held. */
const lock = (owned: boolean, fenced: boolean): SequentialObject<Lock> => ({
  initial: { owner: undefined, fence: 0 },
  asks: fc.oneof(request('acquire'), request('release')),
  apply({ owner, fence }, { f }, process) {
    if (f === 'acquire') {
      if (owner !== undefined) return undefined;
      return { state: { owner: process, fence: fence + 1 }, value: fenced ? fence + 1 : null };
    }
    if (owner === undefined || (owned && owner !== process)) return undefined;
    return { state: { owner: undefined, fence }, value: null };
  },
});

/**
 * The built-in objects, named after the models that check them. Numeric arguments range from 0 to 4 so that they
 * repeat.
 */
export const sequentialObjects = {
  register: register(readOrWrite),
  'cas-register': register(fc.oneof(readOrWrite, request('cas', fc.tuple(value, value)))),
  mutex: lock(false, false),
  'owner-mutex': lock(true, false),
  'fenced-mutex': lock(true, true),
  'fifo-queue': collection('enqueue', 'dequeue', () => 0),
  'unordered-queue': collection('enqueue', 'dequeue', (length) => length >>> 1),
  stack: collection('push', 'pop', (length) => length - 1),
  set,
  counter,
  kv,
} as const;

/** The name of a built-in sequential object. */
export type ObjectName = keyof typeof sequentialObjects;
