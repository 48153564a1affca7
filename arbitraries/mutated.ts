/** Mutates histories, to test that a checker notices the changes that matter. */
import fc from 'fast-check';
import { History } from '../history/history.ts';
import { isArray, nameOf, type Value } from '../history/value.ts';
import { boundedArray } from './lists.ts';
import { readable } from './readable.ts';

/**
 * A kind of change that `mutated` can make.
 *
 * - `reads`: changes the value that a successful op observed.
 * - `swaps`: exchanges the values that two successful ops with the same `f` observed.
 * - `drops`: removes an op's invocation and completion.
 * - `fates`: turns `ok` into `fail`, or `fail` into `info`.
 * - `moves`: exchanges two adjacent entries of different clients.
 */
export type Mutation = 'reads' | 'swaps' | 'drops' | 'fates' | 'moves';

/** Options for `mutated`. */
export interface MutationOptions {
  /** The maximum number of changes per history. Defaults to 2. */
  readonly changesMax?: number;
  /** The kinds of change to choose from. Defaults to all of them. */
  readonly mutations?: readonly Mutation[];
}

interface Change {
  readonly mutation: Mutation;
  /** Selects the entry to change, modulo the number of candidates. */
  readonly at: number;
  readonly other: number;
}

/**
 * Applies one or more changes to each history that `histories` generates. Completions stay paired with their
 * invocations, and writes still return the value that they were given. A change that does not apply is skipped, and a
 * mutated history may still be valid.
 *
 * Shrinks toward fewer changes at earlier entries, and shrinks the underlying history too. Each change takes linear
 * time.
 */
export function mutated(histories: fc.Arbitrary<History>, options: MutationOptions = {}): fc.Arbitrary<History> {
  const change = fc.record({
    mutation: fc.constantFrom(...(options.mutations ?? (Object.keys(mutators) as Mutation[]))),
    at: fc.nat({ max: 0xffff }),
    other: fc.nat({ max: 0xffff }),
  });
  const changes = boundedArray(change, 1, options.changesMax ?? 2);
  return fc
    .tuple(histories, fc.noBias(changes))
    .map(([history, all]) => readable(all.reduce((soFar, one) => mutators[one.mutation](soFar, one), history)));
}

const mutators: Readonly<Record<Mutation, (history: History, change: Change) => History>> = {
  reads: withReadChanged,
  swaps: withReadsSwapped,
  drops: withoutOp,
  fates: withOutcomeChanged,
  moves: withLinesSwapped,
};

/** Ops that observe nothing: their completion only echoes their input. */
const writeOnlyOps = new Set(['write', 'w', 'cas', 'enqueue', 'add', 'remove', 'push', 'put', 'append']);

/** Whether entry `i` is a successful op that observed a value, directly or in a micro-op. */
function observesValue(history: History, i: number): boolean {
  if (!history.isClient(i) || history.type(i) !== 'ok') return false;
  if (history.f(i) === 'txn')
    return isArray(history.value(i)) && readIndexes(history.value(i) as readonly Value[]).length > 0;
  return !writeOnlyOps.has(history.f(i));
}

/** Returns the indexes of the read micro-ops. */
const readIndexes = (microOps: readonly Value[]): number[] =>
  [...microOps.keys()].filter((at) => {
    const microOp = microOps[at];
    return isArray(microOp) && microOp.length === 3 && ['r', 'read'].includes(nameOf(microOp[0]) ?? '');
  });

const linesWhere = (history: History, matches: (i: number) => boolean): number[] =>
  Array.from({ length: history.length }, (_, i) => i).filter(matches);

const pick = <T>(items: ArrayLike<T>, at: number): T | undefined => items[at % items.length];

const withValue = (history: History, values: ReadonlyMap<number, Value>): History =>
  History.from([...history.ops()].map((op) => (values.has(op.index) ? { ...op, value: values.get(op.index)! } : op)));

function withReadChanged(history: History, { at, other }: Change): History {
  const line = pick(
    linesWhere(history, (i) => observesValue(history, i)),
    at,
  );
  if (line === undefined) return history;
  const value = history.value(line);
  if (history.f(line) !== 'txn') return withValue(history, new Map([[line, nearbyValue(value, other)]]));
  const microOps = value as readonly Value[];
  const place = pick(readIndexes(microOps), other)!;
  const [f, key, found] = microOps[place] as readonly [Value, Value, Value];
  const changedOps = microOps.with(place, [f, key, nearbyValue(found, other >>> 4)]);
  return withValue(history, new Map([[line, changedOps]]));
}

/** Returns a value that is similar to `value`. `way` selects among the variants. */
function nearbyValue(value: Value, way: number): Value {
  if (typeof value === 'boolean') return !value;
  if (typeof value === 'number') return way % 2 === 0 ? value - 1 : value + 1;
  if (typeof value === 'string') return way % 2 === 0 && value !== '' ? value.slice(1) : `${value}a`;
  if (!isArray(value) || value.length === 0) return isArray(value) ? [0] : 1;
  switch (way % 4) {
    case 0:
      return value.slice(0, -1);
    case 1:
      return value.slice(1);
    case 2:
      return value.length === 1 ? [value[0]!, value[0]!] : value.toReversed();
    default:
      return [...value, 0];
  }
}

function withReadsSwapped(history: History, { at, other }: Change): History {
  const lines = linesWhere(history, (i) => observesValue(history, i) && history.f(i) !== 'txn');
  const one = pick(lines, at);
  if (one === undefined) return swappedMicroOps(history, at, other);
  const alike = lines.filter((i) => history.fIds[i] === history.fIds[one] && history.keyIds[i] === history.keyIds[one]);
  const two = pick(alike, other)!;
  const values = [
    [one, history.value(two)],
    [two, history.value(one)],
  ] as const;
  return withValue(history, new Map(values));
}

/** Exchanges the results of two reads of the same key, which may be in different transactions. */
function swappedMicroOps(history: History, at: number, other: number): History {
  const reads = linesWhere(history, (i) => observesValue(history, i)).flatMap((line) => {
    const microOps = history.value(line) as readonly Value[];
    return readIndexes(microOps).map((place) => ({ line, place, microOp: microOps[place] as readonly Value[] }));
  });
  const one = pick(reads, at);
  if (one === undefined) return history;
  const two = pick(
    reads.filter(({ microOp }) => microOp[1] === one.microOp[1]),
    other,
  )!;
  const put = (from: History, to: typeof one, found: Value): History => {
    const [f, key] = to.microOp;
    const microOps = (from.value(to.line) as readonly Value[]).with(to.place, [f!, key!, found]);
    return withValue(from, new Map([[to.line, microOps]]));
  };
  return put(put(history, one, two.microOp[2]!), two, one.microOp[2]!);
}

function withoutOp(history: History, { at }: Change): History {
  const invocation = pick(history.clientInvocations(), at);
  if (invocation === undefined) return history;
  const completion = history.completionOf(invocation);
  return History.from([...history.ops()].filter(({ index }) => index !== invocation && index !== completion));
}

function withOutcomeChanged(history: History, { at }: Change): History {
  const line = pick(
    linesWhere(history, (i) => history.isClient(i) && (history.type(i) === 'ok' || history.type(i) === 'fail')),
    at,
  );
  if (line === undefined || history.invocationOf(line) < 0) return history;
  const value = history.value(history.invocationOf(line));
  const type = history.type(line) === 'ok' ? 'fail' : 'info';
  const process = history.process(line);
  // After an `info`, the client must continue under a new process number.
  const successor = type === 'info' ? history.processes.reduce((most, one) => Math.max(most, one), 0) + 1 : process;
  return History.from(
    [...history.ops()].map((op) => {
      if (op.index === line) return { ...op, type, value };
      return op.index > line && op.process === process ? { ...op, process: successor } : op;
    }),
  );
}

function withLinesSwapped(history: History, { at }: Change): History {
  const line = pick(
    linesWhere(history, (i) => i + 1 < history.length && history.processes[i] !== history.processes[i + 1]),
    at,
  );
  if (line === undefined) return history;
  const ops = [...history.ops()];
  [ops[line], ops[line + 1]] = [ops[line + 1]!, ops[line]!];
  return History.from(ops);
}
