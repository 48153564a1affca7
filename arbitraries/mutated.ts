/** Mutates histories, to test that a checker notices the changes that matter. */
import fc from 'fast-check';
import { History } from '../history/history.ts';
import { isArray, nameOf, type Value } from '../history/value.ts';
import { boundedArray } from './lists.ts';
import { withReadableText } from './readable.ts';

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
  readonly selector: number;
  readonly secondSelector: number;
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
    selector: fc.nat({ max: 0xffff }),
    secondSelector: fc.nat({ max: 0xffff }),
  });
  const changes = boundedArray(change, 1, options.changesMax ?? 2);
  return fc
    .tuple(histories, fc.noBias(changes))
    .map(([history, changeList]) =>
      withReadableText(changeList.reduce((soFar, next) => mutators[next.mutation](soFar, next), history)),
    );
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
  [...microOps.keys()].filter((index) => {
    const microOp = microOps[index];
    return isArray(microOp) && microOp.length === 3 && ['r', 'read'].includes(nameOf(microOp[0]) ?? '');
  });

const linesWhere = (history: History, matches: (i: number) => boolean): number[] =>
  Array.from({ length: history.length }, (_, i) => i).filter(matches);

const pick = <T>(items: ArrayLike<T>, selector: number): T | undefined => items[selector % items.length];

const withValue = (history: History, values: ReadonlyMap<number, Value>): History =>
  History.from([...history.ops()].map((op) => (values.has(op.index) ? { ...op, value: values.get(op.index)! } : op)));

function withReadChanged(history: History, { selector, secondSelector }: Change): History {
  const line = pick(
    linesWhere(history, (i) => observesValue(history, i)),
    selector,
  );
  if (line === undefined) return history;
  const value = history.value(line);
  if (history.f(line) !== 'txn') return withValue(history, new Map([[line, nearbyValue(value, secondSelector)]]));
  const microOps = value as readonly Value[];
  const readIndex = pick(readIndexes(microOps), secondSelector)!;
  const [f, key, result] = microOps[readIndex] as readonly [Value, Value, Value];
  const changedOps = microOps.with(readIndex, [f, key, nearbyValue(result, secondSelector >>> 4)]);
  return withValue(history, new Map([[line, changedOps]]));
}

/** Returns a value that is similar to `value`. `variant` selects among the variants. */
function nearbyValue(value: Value, variant: number): Value {
  if (typeof value === 'boolean') return !value;
  if (typeof value === 'number') return variant % 2 === 0 ? value - 1 : value + 1;
  if (typeof value === 'string') return variant % 2 === 0 && value !== '' ? value.slice(1) : `${value}a`;
  if (!isArray(value) || value.length === 0) return isArray(value) ? [0] : 1;
  switch (variant % 4) {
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

function withReadsSwapped(history: History, { selector, secondSelector }: Change): History {
  const lines = linesWhere(history, (i) => observesValue(history, i) && history.f(i) !== 'txn');
  const first = pick(lines, selector);
  if (first === undefined) return swappedMicroOps(history, selector, secondSelector);
  const candidates = lines.filter(
    (i) => history.fIds[i] === history.fIds[first] && history.keyIds[i] === history.keyIds[first],
  );
  const second = pick(candidates, secondSelector)!;
  const values = [
    [first, history.value(second)],
    [second, history.value(first)],
  ] as const;
  return withValue(history, new Map(values));
}

/** Exchanges the results of two reads of the same key, which may be in different transactions. */
function swappedMicroOps(history: History, selector: number, secondSelector: number): History {
  const reads = linesWhere(history, (i) => observesValue(history, i)).flatMap((line) => {
    const microOps = history.value(line) as readonly Value[];
    return readIndexes(microOps).map((readIndex) => ({
      line,
      place: readIndex,
      microOp: microOps[readIndex] as readonly Value[],
    }));
  });
  const first = pick(reads, selector);
  if (first === undefined) return history;
  const second = pick(
    reads.filter(({ microOp }) => microOp[1] === first.microOp[1]),
    secondSelector,
  )!;
  const withResult = (source: History, read: typeof first, result: Value): History => {
    const [f, key] = read.microOp;
    const microOps = (source.value(read.line) as readonly Value[]).with(read.place, [f!, key!, result]);
    return withValue(source, new Map([[read.line, microOps]]));
  };
  return withResult(withResult(history, first, second.microOp[2]!), second, first.microOp[2]!);
}

function withoutOp(history: History, { selector }: Change): History {
  const invocation = pick(history.clientInvocations(), selector);
  if (invocation === undefined) return history;
  const completion = history.completionOf(invocation);
  return History.from([...history.ops()].filter(({ index }) => index !== invocation && index !== completion));
}

function withOutcomeChanged(history: History, { selector }: Change): History {
  const line = pick(
    linesWhere(history, (i) => history.isClient(i) && (history.type(i) === 'ok' || history.type(i) === 'fail')),
    selector,
  );
  if (line === undefined || history.invocationOf(line) < 0) return history;
  const value = history.value(history.invocationOf(line));
  const type = history.type(line) === 'ok' ? 'fail' : 'info';
  const process = history.process(line);
  // After an `info`, the client must continue under a new process number.
  const successor = type === 'info' ? history.processes.reduce((max, each) => Math.max(max, each), 0) + 1 : process;
  return History.from(
    [...history.ops()].map((op) => {
      if (op.index === line) return { ...op, type, value };
      return op.index > line && op.process === process ? { ...op, process: successor } : op;
    }),
  );
}

function withLinesSwapped(history: History, { selector }: Change): History {
  const line = pick(
    linesWhere(history, (i) => i + 1 < history.length && history.processes[i] !== history.processes[i + 1]),
    selector,
  );
  if (line === undefined) return history;
  const ops = [...history.ops()];
  [ops[line], ops[line + 1]] = [ops[line + 1]!, ops[line]!];
  return History.from(ops);
}
