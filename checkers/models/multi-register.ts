/** Multi-register: a set of keyed registers that atomic transactions read and write. */

import { entriesOf, formatValue, isArray, nameOf, type Value, valuesEqual } from '../../history/value.ts';
import { addTo, getOrInsert } from '../group-by.ts';
import { ALWAYS, type Automaton, ILLEGAL, type Problem, UNCONSTRAINED } from './automaton.ts';
import { type Calls, CRASHED, RETURNED } from './calls.ts';
import { InitialValues, isUnknown, unknownValue } from './initial-values.ts';
import { LastReturns, NEVER_OBSERVED } from './last-returns.ts';
import { type Model, ModelMismatch, type ModelOptions, unknownOp, type Words } from './model.ts';
import { ABSENT, PairTable } from './pair-table.ts';
import { spansOf } from './polynomial/spans.ts';
import { allRules, type Rules } from './search-rules.ts';
import { ValueNumbers } from './value-numbers.ts';
import { VectorStates, Vectors, ZEROS } from './vectors.ts';

const fs: readonly string[] = ['txn'];

/**
 * Creates a model whose `txn` ops are lists of `[read k v]` and `[write k v]` (or `r` and `w`). A transaction runs
 * atomically and in order, so it reads its own writes. Read results are taken from the completion. Registers that no
 * transaction connects are checked independently.
 *
 * Keys that are missing from the map `initial` start at nil. If the map is omitted, or a value is `unknownValue`, the
 * history is linearizable if it is so for some choice of the unknown values. Throws a TypeError if `initial` is not a
 * map, nil, or `unknownValue`.
 */
export function multiRegister(options: ModelOptions = {}): Model {
  if (options.initial === null) return multiRegister({ ...options, initial: {} });
  if (isUnknown(options.initial)) {
    const { initial: _, ...withoutInitial } = options;
    return multiRegister(withoutInitial);
  }
  const givenValues = options.initial === undefined ? undefined : entriesOf(options.initial);
  if (options.initial !== undefined && givenValues === undefined) {
    throw new TypeError(
      `invalid initial value ${formatValue(options.initial)} for multi-register; expected a map from keys to values`,
    );
  }
  return {
    name: 'multi-register',
    summary: 'Keyed registers that atomic transactions read and write.',
    options,
    infersInitial: givenValues === undefined || givenValues.some(([, value]) => isUnknown(value)),
    fs,
    words: multiRegisterWords,
    compile: (calls, rules = allRules) => new Compilation(calls, options, rules).problem(),
    parts: (calls) => partsOf(calls, options),
  };
}

/**
 * A transaction's external reads (`reads`) and final writes (`writes`), as flat lists of key and value numbers sorted
 * by key.
 */
interface Transaction {
  reads: readonly number[];
  writes: readonly number[];
  /** Whether the transaction's reads contradict each other or its own writes. */
  readonly isImpossible: boolean;
}

interface Transactions {
  readonly keys: readonly Value[];
  readonly values: ValueNumbers;
  /** One transaction per call. */
  readonly transactions: readonly Transaction[];
}

function transactionsOf(calls: Calls, { nilReadIsUnknown = false }: ModelOptions): Transactions {
  const keyNumbers = new ValueNumbers();
  const keys: Value[] = [];
  const values = new ValueNumbers();
  const transactions: Transaction[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'txn') throw unknownOp(calls, call, 'multi-register', fs);
    const callMicroOps = microOpsOf(calls, call);
    const crashed = calls.fate[call] === CRASHED;
    const reads = new Map<number, number>();
    const writes = new Map<number, number>();
    let isImpossible = false;
    for (const { isRead, key, value } of callMicroOps) {
      const keyId = keyNumbers.of(key);
      keys[keyId] = key;
      if (!isRead) {
        writes.set(keyId, values.of(value));
        continue;
      }
      if (crashed || (nilReadIsUnknown && value === null)) continue;
      const readValue = values.of(value);
      const known = writes.get(keyId) ?? reads.get(keyId);
      if (known === undefined) reads.set(keyId, readValue);
      else if (known !== readValue) isImpossible = true;
    }
    transactions.push({ reads: pairsOf(reads), writes: pairsOf(writes), isImpossible });
  }
  return { keys, values, transactions };
}

const pairsOf = (map: ReadonlyMap<number, number>): number[] => [...map].sort(([a], [b]) => a - b).flat();

export interface MicroOp {
  readonly isRead: boolean;
  readonly key: Value;
  readonly value: Value;
}

/**
 * Returns the micro-ops of the completion, which must match those invoked, or of the invocation if the call crashed.
 */
function microOpsOf(calls: Calls, call: number): readonly MicroOp[] {
  const invoked = microOps(calls, call, calls.input[call]!, 'is a txn of');
  if (calls.fate[call] === CRASHED) return invoked;
  const completed = microOps(calls, call, calls.output[call]!, 'is a txn that returned');
  const isSame =
    completed.length === invoked.length &&
    completed.every(({ isRead, key, value }, index) => {
      const original = invoked[index]!;
      return (
        isRead === original.isRead && valuesEqual(key, original.key) && (isRead || valuesEqual(value, original.value))
      );
    });
  if (isSame) return completed;
  const index = calls.invocation[call]!;
  throw new ModelMismatch(
    index,
    `op ${index} is a txn whose completion has different reads and writes from its invocation`,
  );
}

function microOps(calls: Calls, call: number, value: Value, verb: string): readonly MicroOp[] {
  const index = calls.invocation[call]!;
  const refuse = (): never => {
    const expected = 'expected a list of [read key value] and [write key value]';
    throw new ModelMismatch(index, `op ${index} ${verb} ${formatValue(value)}; ${expected}`);
  };
  if (!isArray(value)) return refuse();
  return value.map((microOp) => {
    if (!isArray(microOp)) return refuse();
    const f = nameOf(microOp[0]);
    const isRead = f === 'read' || f === 'r';
    const isWrite = f === 'write' || f === 'w';
    if ((!isRead || microOp.length !== 2) && (microOp.length !== 3 || (!isRead && !isWrite))) return refuse();
    return { isRead, key: microOp[1]!, value: microOp[2] ?? null };
  });
}

/** Iterates over a flat list of key and value pairs. */
function forEachPair(pairs: readonly number[], visitor: (key: number, value: number) => void): void {
  for (let i = 0; i < pairs.length; i += 2) visitor(pairs[i]!, pairs[i + 1]!);
}

/** Groups the calls by connected component of keys. Keys that are never read do not connect transactions. */
function partsOf(calls: Calls, options: ModelOptions): readonly (readonly number[])[] | undefined {
  const { keys, transactions } = transactionsOf(calls, options);
  if (transactions.some(({ isImpossible }) => isImpossible)) return undefined;
  const isRead = new Uint8Array(keys.length);
  for (const { reads } of transactions) forEachPair(reads, (key) => (isRead[key] = 1));
  const parents = Int32Array.from({ length: keys.length }, (_, key) => key);
  const rootOf = (key: number): number => {
    while (parents[key] !== key) {
      parents[key] = parents[parents[key]!]!;
      key = parents[key]!;
    }
    return key;
  };
  const keysOf = ({ reads, writes }: Transaction): number[] => {
    const touchedKeys: number[] = [];
    forEachPair(reads, (key) => touchedKeys.push(key));
    forEachPair(writes, (key) => isRead[key] === 1 && touchedKeys.push(key));
    return touchedKeys;
  };
  for (const transaction of transactions) {
    const [first, ...otherKeys] = keysOf(transaction);
    for (const other of otherKeys) parents[rootOf(other)] = rootOf(first!);
  }
  const parts = new Map<number, number[]>();
  transactions.forEach((transaction, call) => {
    const [first] = keysOf(transaction);
    if (first === undefined) return;
    addTo(parts, rootOf(first), call);
  });
  return parts.size === 1 && [...parts.values()][0]!.length === calls.length ? undefined : [...parts.values()];
}

/** The state of a register that has not been written and whose initial value is still undetermined. */
const UNDETERMINED = 0;

class Compilation {
  private readonly calls: Calls;
  private readonly options: ModelOptions;
  private readonly rules: Rules;
  private readonly keys: readonly Value[];
  private readonly values: ValueNumbers;
  private readonly transactions: readonly Transaction[];
  private readonly returns: Int32Array;
  /** For each key and value, the last return of a transaction that reads it. */
  private readonly lastReads: LastReturns;
  private readonly pairIds = new PairTable();
  private pairCount = 0;

  constructor(calls: Calls, options: ModelOptions, rules: Rules) {
    this.calls = calls;
    this.options = options;
    this.rules = rules;
    const { keys, values, transactions } = transactionsOf(calls, options);
    this.keys = keys;
    this.values = values;
    this.transactions = transactions;
    this.returns = spansOf(calls).returned;
    for (const { reads } of transactions) forEachPair(reads, (key, value) => this.internPair(key, value));
    this.lastReads = new LastReturns(this.pairCount);
    transactions.forEach(({ reads }, call) => {
      forEachPair(reads, (key, value) => this.lastReads.observe(this.internPair(key, value), this.returns[call]!));
    });
  }

  problem(): Problem {
    const { calls, rules, transactions, keys, values } = this;
    const isRead = new Uint8Array(keys.length);
    for (const { reads } of transactions) forEachPair(reads, (key) => (isRead[key] = 1));
    const firstOverwritten = this.firstOverwritten();
    const invokedAt = spansOf(calls).invoked;
    const initial = this.initialValues(isRead, firstOverwritten, invokedAt);
    const unreadValue = values.placeholder('a value that nothing reads');
    const trackedCount = rules.mergeUnobserved ? isRead.reduce((count, flag) => count + flag, 0) : keys.length;
    const registers = new Registers(keys, values, initial, trackedCount);
    const op = new Int32Array(calls.length).fill(UNCONSTRAINED);
    const lastRelevant: number[] = [];
    for (let call = 0; call < calls.length; call++) {
      const { reads, isImpossible } = transactions[call]!;
      const writes = this.simplified(transactions[call]!, isRead, unreadValue);
      if (!isImpossible && reads.length === 0 && writes.length === 0) continue;
      const observableUntil = this.lastObserved(transactions[call]!.writes);
      if (rules.dropUnobservable && calls.fate[call] === CRASHED && observableUntil === NEVER_OBSERVED) continue;
      const determines: number[] = [];
      forEachPair(reads, (key) => {
        if (initial[key] === UNDETERMINED && invokedAt[call]! < firstOverwritten[key]!) determines.push(key);
      });
      op[call] = registers.opOf({ reads, writes, determines, isImpossible });
      lastRelevant[op[call]!] = observableUntil;
    }
    const observableUntilByOp = new Int32Array(registers.ops).fill(ALWAYS);
    if (rules.dropUnobservable) observableUntilByOp.set(lastRelevant);
    return { automaton: registers, op, matters: observableUntilByOp, events: calls.events, hasManyStates: true };
  }

  /**
   * Returns the transaction's writes without those that restore the value it read. With `mergeUnobserved`, also drops
   * keys that are never read and replaces unread values with `unreadValue`.
   */
  private simplified({ reads, writes }: Transaction, isRead: Uint8Array, unreadValue: number): number[] {
    const readValues = new Map<number, number>();
    forEachPair(reads, (key, value) => readValues.set(key, value));
    const kept: number[] = [];
    forEachPair(writes, (key, value) => {
      if (readValues.get(key) === value) return;
      if (!this.rules.mergeUnobserved) kept.push(key, value);
      else if (isRead[key] === 1) kept.push(key, this.pairIds.get(key, value) === ABSENT ? unreadValue : value);
    });
    return kept;
  }

  /**
   * Returns the last position at which any of the written values is read. A crashed transaction that is linearized
   * later can be removed, because nothing reads its registers before they are written again.
   */
  private lastObserved(writes: readonly number[]): number {
    let observableUntil = NEVER_OBSERVED;
    forEachPair(writes, (key, value) => {
      const pairId = this.pairIds.get(key, value);
      if (pairId !== ABSENT) observableUntil = Math.max(observableUntil, this.lastReads.of(pairId));
    });
    return observableUntil;
  }

  /**
   * Returns, for each key, the position by which its initial value has certainly been overwritten. This is ALWAYS if no
   * write returns, or if the rules disallow using real-time order.
   */
  private firstOverwritten(): Int32Array {
    const first = new Int32Array(this.keys.length).fill(ALWAYS);
    if (!this.rules.dropUnobservable) return first;
    this.transactions.forEach(({ writes }, call) => {
      forEachPair(writes, (key) => {
        if (first[key]! > this.returns[call]!) first[key] = this.returns[call]!;
      });
    });
    return first;
  }

  /**
   * Returns each key's initial value as its number plus 1, or UNDETERMINED. Only reads invoked before the first write returned
   * can observe an initial value.
   * - If there are no such reads, the value is irrelevant.
   * - If one of them returned a value that nothing writes, that is the initial value.
   * - If they all returned the same value, it is safe to assume that one, because no read could have seen any other.
   * - Otherwise the first read to be linearized determines it.
   */
  private initialValues(isRead: Uint8Array, firstOverwritten: Int32Array, invokedAt: Int32Array): Int32Array {
    const { keys, values, transactions, options } = this;
    const givenValues = options.initial === undefined ? undefined : new InitialValues(options.initial);
    const firstValues = keys.map((key) => (givenValues === undefined ? unknownValue : (givenValues.of(key) ?? null)));
    const isGiven = (key: number): boolean => !isUnknown(firstValues[key]);
    if (keys.every((_, key) => isGiven(key))) return Int32Array.from(firstValues, (value) => values.of(value) + 1);
    const isWritten = new PairTable();
    for (const { writes } of transactions) forEachPair(writes, (key, value) => isWritten.set(key, value, 1));
    const none = -1;
    const candidate = new Int32Array(keys.length).fill(none);
    const isCertain = new Uint8Array(keys.length);
    const hasSeveral = new Uint8Array(keys.length);
    transactions.forEach(({ reads }, call) => {
      forEachPair(reads, (key, value) => {
        if (invokedAt[call]! >= firstOverwritten[key]! || isCertain[key] === 1) return;
        if (isWritten.get(key, value) === ABSENT) isCertain[key] = 1;
        else if (candidate[key] !== none && candidate[key] !== value) hasSeveral[key] = 1;
        candidate[key] = value;
      });
    });
    const unknown = values.placeholder('unknown');
    return candidate.map((value, key) => {
      if (isGiven(key)) return values.of(firstValues[key]!) + 1;
      if (hasSeveral[key] === 1 && isCertain[key] === 0) return UNDETERMINED;
      if (value !== none) return value + 1;
      return isRead[key] === 1 || !this.rules.mergeUnobserved ? unknown + 1 : UNDETERMINED;
    });
  }

  private internPair(key: number, value: number): number {
    const known = this.pairIds.get(key, value);
    if (known !== ABSENT) return known;
    this.pairIds.set(key, value, this.pairCount);
    return this.pairCount++;
  }
}

interface RegistersOp extends Readonly<Transaction> {
  /** The keys whose initial value this op's reads determine, if they are still UNDETERMINED. */
  readonly determines: readonly number[];
}

/**
 * The multi-register automaton. A state is a vector with each register's value number plus 1, or UNDETERMINED. An op invoked
 * after a completed write can find that register UNDETERMINED only in an excerpt, and then leaves it UNDETERMINED.
 */
class Registers implements Automaton {
  readonly initial: number;
  private readonly keys: readonly Value[];
  private readonly values: ValueNumbers;
  private readonly trackedCount: number;
  private readonly vectors: Vectors;
  private readonly states = new VectorStates();
  private readonly opList: RegistersOp[] = [];
  private readonly opIds = new Map<string, number>();
  private readonly steps = new PairTable();

  /** `trackedCount` is the number of registers that an op must write to overwrite the whole state. */
  constructor(keys: readonly Value[], values: ValueNumbers, initial: Int32Array, trackedCount: number) {
    this.keys = keys;
    this.values = values;
    this.trackedCount = trackedCount;
    this.vectors = new Vectors(keys.length);
    let vector = ZEROS;
    initial.forEach((item, key) => {
      vector = this.vectors.with(vector, key, item);
    });
    this.initial = this.states.of(vector);
  }

  get ops(): number {
    return this.opList.length;
  }

  opOf(op: RegistersOp): number {
    const key = `${op.isImpossible} ${op.reads} ${op.determines} ${op.writes}`;
    return getOrInsert(this.opIds, key, () => this.opList.push(op) - 1);
  }

  step(state: number, op: number): number {
    const known = this.steps.get(state, op);
    if (known !== ABSENT) return known;
    const vector = this.applyTo(this.states.vector(state), this.opList[op]!);
    const next = vector === ILLEGAL ? ILLEGAL : this.states.of(vector);
    this.steps.cache(state, op, next);
    return next;
  }

  bytes(): number {
    return this.vectors.bytes;
  }

  readOnly(op: number): boolean {
    const { writes, determines, isImpossible } = this.opList[op]!;
    return isImpossible || (writes.length === 0 && determines.length === 0);
  }

  total(op: number): boolean {
    const { reads, isImpossible } = this.opList[op]!;
    return !isImpossible && reads.length === 0;
  }

  overwrites(op: number): boolean {
    return this.total(op) && this.opList[op]!.writes.length === this.trackedCount * 2;
  }

  describe(state: number): string {
    const texts: string[] = [];
    this.vectors.visit(this.states.vector(state), (key, item) => {
      if (texts.push(`${formatValue(this.keys[key]!)} ${this.values.describe(item - 1)}`) < listedMax) return true;
      texts.push('…');
      return false;
    });
    return `{${texts.join(', ')}}`;
  }

  private applyTo(vector: number, { reads, writes, determines, isImpossible }: RegistersOp): number {
    if (isImpossible) return ILLEGAL;
    for (let i = 0; i < reads.length; i += 2) {
      const item = this.vectors.at(vector, reads[i]!);
      if (item === UNDETERMINED) {
        if (determines.includes(reads[i]!)) vector = this.vectors.with(vector, reads[i]!, reads[i + 1]! + 1);
      } else if (item !== reads[i + 1]! + 1) return ILLEGAL;
    }
    for (let i = 0; i < writes.length; i += 2) vector = this.vectors.with(vector, writes[i]!, writes[i + 1]! + 1);
    return vector;
  }
}

/** The maximum number of registers in a state's description. */
const listedMax = 20;

const multiRegisterWords: Words = {
  noun: (calls, call) =>
    `transaction ${formatValue(calls.fate[call] === RETURNED ? calls.output[call]! : calls.input[call]!)}`,
  past: (calls, call) => `executed ${formatValue(calls.output[call]!)}`,
};
