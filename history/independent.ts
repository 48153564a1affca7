/** Jepsen's independent objects: the value of each client op is a tuple `[key value]`. */
import { type History, okCode } from './history.ts';
import { HistoryBuilder } from './history-builder.ts';
import { isArray, isPair, Keyword, nameOf, type Value, valuesEqual } from './value.ts';

/**
 * Whether every client op has a `[key value]` tuple. EDN does not mark tuples, so this is a heuristic. Every invocation
 * must be a pair whose key is a scalar, or a vector that is not beside a micro-op. An ok must repeat the key or be nil,
 * and a `cas` must be `[key [from to]]` or `[key from to]`. This excludes plain register histories.
 */
export function isIndependent(history: History): boolean {
  const invocations = history.clientInvocations();
  if (invocations.length === 0) return false;
  for (const i of invocations) {
    const tuple = tupleOf(history, i);
    if (tuple === undefined || history.keyIds[i] !== -1) return false;
    const completion = history.completionOf(i);
    // A fail or info completion may have any value, such as :timed-out.
    if (completion < 0 || history.types[completion] !== okCode || history.value(completion) === null) continue;
    const completed = tupleOf(history, completion);
    if (completed === undefined || !valuesEqual(tuple[0], completed[0])) return false;
  }
  return true;
}

type Tuple = readonly [Value, Value];

function tupleOf(history: History, i: number): Tuple | undefined {
  const tuple = history.f(i) === 'cas' ? casTupleOf(history.value(i)) : pairOf(history.value(i));
  if (tuple === undefined) return undefined;
  const [key, inner] = tuple;
  const isKey = key !== null && (typeof key !== 'object' || key instanceof Keyword || isVectorKey(key, inner));
  return isKey ? tuple : undefined;
}

/** Distinguishes a vector key from a transaction of two micro-ops. */
const isVectorKey = (key: Value, inner: Value): boolean => isArray(key) && key.length > 0 && !isMicroOp(inner);

const isMicroOp = (value: Value): boolean => isArray(value) && value.length > 1 && nameOf(value[0]) !== undefined;

/** `[key [from to]]`, or `[key from to]`. */
function casTupleOf(value: Value): Tuple | undefined {
  if (!isArray(value)) return undefined;
  const [key = null, from = null, to = null] = value;
  if (value.length === 3) return [key, [from, to]];
  return value.length === 2 && isArray(from) && from.length === 2 ? [key, from] : undefined;
}

/**
 * Splits each client's `[key value]` tuple into the key and the value. A completion without a matching tuple gets its
 * invocation's key and a null value. Other lines are unchanged.
 */
export function splitIndependent(history: History): History {
  const builder = new HistoryBuilder();
  for (let i = 0; i < history.length; i++) {
    const op = history.op(i);
    const tuple = history.isClient(i) ? splitOf(history, i) : undefined;
    builder.copy(history, i, tuple === undefined ? op : { ...op, key: tuple[0], value: tuple[1] });
  }
  return history.rebuilt(builder);
}

function splitOf(history: History, i: number): Tuple | undefined {
  const invocation = history.invocationOf(i);
  const tuple = partsOf(history, i);
  if (invocation < 0) return tuple;
  const invoked = partsOf(history, invocation);
  if (invoked === undefined) return tuple;
  return tuple !== undefined && valuesEqual(tuple[0], invoked[0]) ? tuple : [invoked[0], null];
}

const partsOf = (history: History, i: number): Tuple | undefined =>
  (history.f(i) === 'cas' ? casTupleOf(history.value(i)) : undefined) ?? pairOf(history.value(i));

const pairOf = (value: Value): Tuple | undefined => (isPair(value) ? value : undefined);
