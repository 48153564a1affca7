/** Multi-register: a set of keyed registers that atomic transactions read and write. */

import { entriesOf, formatValue, isArray, nameOf, type Value, valuesEqual } from '../../history/value.ts';
import { addTo, getOrInsert } from '../group-by.ts';
import { ALWAYS, type Automaton, ILLEGAL, type Problem, UNCONSTRAINED } from './automaton.ts';
import { type Calls, CRASHED, RETURNED } from './calls.ts';
import { InitialValues, isUnknown, unknownValue } from './initial-values.ts';
import { LastReturns, NEVER_OBSERVED } from './last-returns.ts';
import { type Model, ModelMismatch, unknownOp, type Words } from './model.ts';
import { ABSENT, PairTable } from './pair-table.ts';
import { spansOf } from './polynomial/spans.ts';
import { allRules, type Rules } from './search-rules.ts';
import { ValueNumbers } from './value-numbers.ts';
import { VectorStates, Vectors, ZEROS } from './vectors.ts';

const fs: readonly string[] = ['txn'];

export interface MultiRegisterOptions {
  /**
   * A map of initial values. Keys that are missing from it start at nil. If the map is omitted, or a value is
   * `unknownValue`, the history is linearizable if it is so for some choice of the unknown values.
   */
  readonly initial?: Value;
  /** Whether a read of nil is allowed in any state, as in Knossos's models. Default: false. */
  readonly nilReadIsUnknown?: boolean;
}

/**
 * Creates a model whose `txn` ops are lists of `[read k v]` and `[write k v]` (or `r` and `w`). A transaction runs
 * atomically and in order, so it reads its own writes. Read results are taken from the completion. Registers that no
 * transaction connects are checked independently. Throws a TypeError if `initial` is not a map, nil, or `unknownValue`.
 */
export function multiRegister(options: MultiRegisterOptions = {}): Model {
  if (options.initial === null) return multiRegister({ ...options, initial: {} });
  if (isUnknown(options.initial)) {
    const { initial: _, ...others } = options;
    return multiRegister(others);
  }
  const given = options.initial === undefined ? undefined : entriesOf(options.initial);
  if (options.initial !== undefined && given === undefined) {
    throw new TypeError(
      `invalid initial value ${formatValue(options.initial)} for multi-register; expected a map from keys to values`,
    );
  }
  return {
    name: 'multi-register',
    summary: 'Keyed registers that atomic transactions read and write.',
    options,
    infersInitial: given === undefined || given.some(([, value]) => isUnknown(value)),
    fs,
    words: multiRegisterWords,
    compile: (calls, rules = allRules) => new Compilation(calls, options, rules).problem(),
    parts: (calls) => partsOf(calls, options),
  };
}

/**
 * A transaction's external reads (`guards`) and final writes (`leaves`), as flat lists of key and value numbers sorted
 * by key.
 */
interface Transaction {
  guards: readonly number[];
  leaves: readonly number[];
  /** Whether the transaction's reads contradict each other or its own writes. */
  readonly isImpossible: boolean;
}

interface Transactions {
  readonly keys: readonly Value[];
  readonly values: ValueNumbers;
  /** One transaction per call. */
  readonly all: readonly Transaction[];
}

function transactionsOf(calls: Calls, { nilReadIsUnknown = false }: MultiRegisterOptions): Transactions {
  const keyNumbers = new ValueNumbers();
  const keys: Value[] = [];
  const values = new ValueNumbers();
  const all: Transaction[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'txn') throw unknownOp(calls, call, 'multi-register', fs);
    const micros = microOpsOf(calls, call);
    const crashed = calls.fate[call] === CRASHED;
    const guards = new Map<number, number>();
    const leaves = new Map<number, number>();
    let isImpossible = false;
    for (const { isRead, key, value } of micros) {
      const at = keyNumbers.of(key);
      keys[at] = key;
      if (!isRead) {
        leaves.set(at, values.of(value));
        continue;
      }
      if (crashed || (nilReadIsUnknown && value === null)) continue;
      const seen = values.of(value);
      const known = leaves.get(at) ?? guards.get(at);
      if (known === undefined) guards.set(at, seen);
      else if (known !== seen) isImpossible = true;
    }
    all.push({ guards: pairsOf(guards), leaves: pairsOf(leaves), isImpossible });
  }
  return { keys, values, all };
}

const pairsOf = (map: ReadonlyMap<number, number>): number[] => [...map].sort(([a], [b]) => a - b).flat();

interface MicroOp {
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
  const done = microOps(calls, call, calls.output[call]!, 'is a txn that returned');
  const isSame =
    done.length === invoked.length &&
    done.every(({ isRead, key, value }, at) => {
      const before = invoked[at]!;
      return isRead === before.isRead && valuesEqual(key, before.key) && (isRead || valuesEqual(value, before.value));
    });
  if (isSame) return done;
  const index = calls.invocation[call]!;
  throw new ModelMismatch(
    index,
    `op ${index} is a txn whose completion has different reads and writes from its invocation`,
  );
}

function microOps(calls: Calls, call: number, value: Value, what: string): readonly MicroOp[] {
  const index = calls.invocation[call]!;
  const refuse = (): never => {
    const expected = 'expected a list of [read key value] and [write key value]';
    throw new ModelMismatch(index, `op ${index} ${what} ${formatValue(value)}; ${expected}`);
  };
  if (!isArray(value)) return refuse();
  return value.map((micro) => {
    if (!isArray(micro)) return refuse();
    const f = nameOf(micro[0]);
    const isRead = f === 'read' || f === 'r';
    const isWrite = f === 'write' || f === 'w';
    if ((!isRead || micro.length !== 2) && (micro.length !== 3 || (!isRead && !isWrite))) return refuse();
    return { isRead, key: micro[1]!, value: micro[2] ?? null };
  });
}

/** Iterates over a flat list of key and value pairs. */
function visit(pairs: readonly number[], see: (key: number, value: number) => void): void {
  for (let i = 0; i < pairs.length; i += 2) see(pairs[i]!, pairs[i + 1]!);
}

/** Groups the calls by connected component of keys. Keys that are never read do not connect transactions. */
function partsOf(calls: Calls, options: MultiRegisterOptions): readonly (readonly number[])[] | undefined {
  const { keys, all } = transactionsOf(calls, options);
  if (all.some(({ isImpossible }) => isImpossible)) return undefined;
  const isRead = new Uint8Array(keys.length);
  for (const { guards } of all) visit(guards, (key) => (isRead[key] = 1));
  const parents = Int32Array.from({ length: keys.length }, (_, key) => key);
  const rootOf = (key: number): number => {
    while (parents[key] !== key) {
      parents[key] = parents[parents[key]!]!;
      key = parents[key]!;
    }
    return key;
  };
  const keysOf = ({ guards, leaves }: Transaction): number[] => {
    const found: number[] = [];
    visit(guards, (key) => found.push(key));
    visit(leaves, (key) => isRead[key] === 1 && found.push(key));
    return found;
  };
  for (const transaction of all) {
    const [first, ...others] = keysOf(transaction);
    for (const other of others) parents[rootOf(other)] = rootOf(first!);
  }
  const parts = new Map<number, number[]>();
  all.forEach((transaction, call) => {
    const [first] = keysOf(transaction);
    if (first === undefined) return;
    addTo(parts, rootOf(first), call);
  });
  return parts.size === 1 && [...parts.values()][0]!.length === calls.length ? undefined : [...parts.values()];
}

/** The state of a register that has not been written and whose initial value is still undetermined. */
const OPEN = 0;

class Compilation {
  private readonly calls: Calls;
  private readonly options: MultiRegisterOptions;
  private readonly rules: Rules;
  private readonly keys: readonly Value[];
  private readonly values: ValueNumbers;
  private readonly all: readonly Transaction[];
  private readonly returns: Int32Array;
  /** For each key and value, the last return of a transaction that reads it. */
  private readonly looks: LastReturns;
  private readonly placeOf = new PairTable();
  private places = 0;

  constructor(calls: Calls, options: MultiRegisterOptions, rules: Rules) {
    this.calls = calls;
    this.options = options;
    this.rules = rules;
    const { keys, values, all } = transactionsOf(calls, options);
    this.keys = keys;
    this.values = values;
    this.all = all;
    this.returns = spansOf(calls).returned;
    for (const { guards } of all) visit(guards, (key, value) => this.placeFor(key, value));
    this.looks = new LastReturns(this.places);
    all.forEach(({ guards }, call) => {
      visit(guards, (key, value) => this.looks.observe(this.placeFor(key, value), this.returns[call]!));
    });
  }

  problem(): Problem {
    const { calls, rules, all, keys, values } = this;
    const isRead = new Uint8Array(keys.length);
    for (const { guards } of all) visit(guards, (key) => (isRead[key] = 1));
    const firstOverwritten = this.firstOverwritten();
    const invokedAt = spansOf(calls).invoked;
    const initial = this.initialValues(isRead, firstOverwritten, invokedAt);
    const other = values.anonymous('a value that nothing reads');
    const tracked = rules.mergeUnobserved ? isRead.reduce((count, one) => count + one, 0) : keys.length;
    const registers = new Registers(keys, values, initial, tracked);
    const op = new Int32Array(calls.length).fill(UNCONSTRAINED);
    const matters: number[] = [];
    for (let call = 0; call < calls.length; call++) {
      const { guards, isImpossible } = all[call]!;
      const leaves = this.simplified(all[call]!, isRead, other);
      if (!isImpossible && guards.length === 0 && leaves.length === 0) continue;
      const until = this.seenUntil(all[call]!.leaves);
      if (rules.dropUnobservable && calls.fate[call] === CRASHED && until === NEVER_OBSERVED) continue;
      const opens: number[] = [];
      visit(guards, (key) => {
        if (initial[key] === OPEN && invokedAt[call]! < firstOverwritten[key]!) opens.push(key);
      });
      op[call] = registers.opOf({ guards, leaves, opens, isImpossible });
      matters[op[call]!] = until;
    }
    const mattersOfOp = new Int32Array(registers.ops).fill(ALWAYS);
    if (rules.dropUnobservable) mattersOfOp.set(matters);
    return { automaton: registers, op, matters: mattersOfOp, events: calls.events, hasManyStates: true };
  }

  /**
   * Returns the transaction's writes without those that restore the value it read. With `mergeUnobserved`, also drops
   * keys that are never read and replaces unread values with `other`.
   */
  private simplified({ guards, leaves }: Transaction, isRead: Uint8Array, other: number): number[] {
    const found = new Map<number, number>();
    visit(guards, (key, value) => found.set(key, value));
    const simple: number[] = [];
    visit(leaves, (key, value) => {
      if (found.get(key) === value) return;
      if (!this.rules.mergeUnobserved) simple.push(key, value);
      else if (isRead[key] === 1) simple.push(key, this.placeOf.get(key, value) === ABSENT ? other : value);
    });
    return simple;
  }

  /**
   * Returns the last position at which any of the written values is read. A crashed transaction that is linearized
   * later can be removed, because nothing reads its registers before they are written again.
   */
  private seenUntil(leaves: readonly number[]): number {
    let until = NEVER_OBSERVED;
    visit(leaves, (key, value) => {
      const place = this.placeOf.get(key, value);
      if (place !== ABSENT) until = Math.max(until, this.looks.of(place));
    });
    return until;
  }

  /**
   * Returns, for each key, the position by which its initial value has certainly been overwritten. This is ALWAYS if no
   * write returns, or if the rules disallow using real-time order.
   */
  private firstOverwritten(): Int32Array {
    const first = new Int32Array(this.keys.length).fill(ALWAYS);
    if (!this.rules.dropUnobservable) return first;
    this.all.forEach(({ leaves }, call) => {
      visit(leaves, (key) => {
        if (first[key]! > this.returns[call]!) first[key] = this.returns[call]!;
      });
    });
    return first;
  }

  /**
   * Returns each key's initial value as its number plus 1, or OPEN. Only reads invoked before the first write returned
   * can observe an initial value.
   * - If there are no such reads, the value is irrelevant.
   * - If one of them returned a value that nothing writes, that is the initial value.
   * - If they all returned the same value, it is safe to assume that one, because no read could have seen any other.
   * - Otherwise the first read to be linearized determines it.
   */
  private initialValues(isRead: Uint8Array, firstOverwritten: Int32Array, invokedAt: Int32Array): Int32Array {
    const { keys, values, all, options } = this;
    const given = options.initial === undefined ? undefined : new InitialValues(options.initial);
    const firstValues = keys.map((key) => (given === undefined ? unknownValue : (given.of(key) ?? null)));
    const isGiven = (key: number): boolean => !isUnknown(firstValues[key]);
    if (keys.every((_, key) => isGiven(key))) return Int32Array.from(firstValues, (value) => values.of(value) + 1);
    const isWritten = new PairTable();
    for (const { leaves } of all) visit(leaves, (key, value) => isWritten.set(key, value, 1));
    const none = -1;
    const candidate = new Int32Array(keys.length).fill(none);
    const isCertain = new Uint8Array(keys.length);
    const hasSeveral = new Uint8Array(keys.length);
    all.forEach(({ guards }, call) => {
      visit(guards, (key, value) => {
        if (invokedAt[call]! >= firstOverwritten[key]! || isCertain[key] === 1) return;
        if (isWritten.get(key, value) === ABSENT) isCertain[key] = 1;
        else if (candidate[key] !== none && candidate[key] !== value) hasSeveral[key] = 1;
        candidate[key] = value;
      });
    });
    const unknown = values.anonymous('unknown');
    return candidate.map((value, key) => {
      if (isGiven(key)) return values.of(firstValues[key]!) + 1;
      if (hasSeveral[key] === 1 && isCertain[key] === 0) return OPEN;
      if (value !== none) return value + 1;
      return isRead[key] === 1 || !this.rules.mergeUnobserved ? unknown + 1 : OPEN;
    });
  }

  private placeFor(key: number, value: number): number {
    const known = this.placeOf.get(key, value);
    if (known !== ABSENT) return known;
    this.placeOf.set(key, value, this.places);
    return this.places++;
  }
}

interface RegistersOp {
  readonly guards: readonly number[];
  readonly leaves: readonly number[];
  /** The keys whose initial value this op's reads determine, if they are still OPEN. */
  readonly opens: readonly number[];
  readonly isImpossible: boolean;
}

/**
 * The multi-register automaton. A state is a vector with each register's value number plus 1, or OPEN. An op invoked
 * after a completed write can find that register OPEN only in an excerpt, and then leaves it OPEN.
 */
class Registers implements Automaton {
  readonly initial: number;
  private readonly keys: readonly Value[];
  private readonly values: ValueNumbers;
  private readonly tracked: number;
  private readonly vectors: Vectors;
  private readonly states = new VectorStates();
  private readonly list: RegistersOp[] = [];
  private readonly known = new Map<string, number>();
  private readonly steps = new PairTable();

  /** `tracked` is the number of registers that an op must write to overwrite the whole state. */
  constructor(keys: readonly Value[], values: ValueNumbers, initial: Int32Array, tracked: number) {
    this.keys = keys;
    this.values = values;
    this.tracked = tracked;
    this.vectors = new Vectors(keys.length);
    let vector = ZEROS;
    initial.forEach((item, key) => {
      vector = this.vectors.with(vector, key, item);
    });
    this.initial = this.states.of(vector);
  }

  get ops(): number {
    return this.list.length;
  }

  opOf(op: RegistersOp): number {
    const key = `${op.isImpossible} ${op.guards} ${op.opens} ${op.leaves}`;
    return getOrInsert(this.known, key, () => this.list.push(op) - 1);
  }

  step(state: number, op: number): number {
    const known = this.steps.get(state, op);
    if (known !== ABSENT) return known;
    const vector = this.after(this.states.vector(state), this.list[op]!);
    const next = vector === ILLEGAL ? ILLEGAL : this.states.of(vector);
    this.steps.cache(state, op, next);
    return next;
  }

  bytes(): number {
    return this.vectors.bytes;
  }

  readOnly(op: number): boolean {
    const { leaves, opens, isImpossible } = this.list[op]!;
    return isImpossible || (leaves.length === 0 && opens.length === 0);
  }

  total(op: number): boolean {
    const { guards, isImpossible } = this.list[op]!;
    return !isImpossible && guards.length === 0;
  }

  overwrites(op: number): boolean {
    return this.total(op) && this.list[op]!.leaves.length === this.tracked * 2;
  }

  describe(state: number): string {
    const shown: string[] = [];
    this.vectors.visit(this.states.vector(state), (key, item) => {
      if (shown.push(`${formatValue(this.keys[key]!)} ${this.values.describe(item - 1)}`) < shownMax) return true;
      shown.push('…');
      return false;
    });
    return `{${shown.join(', ')}}`;
  }

  private after(vector: number, { guards, leaves, opens, isImpossible }: RegistersOp): number {
    if (isImpossible) return ILLEGAL;
    for (let i = 0; i < guards.length; i += 2) {
      const item = this.vectors.at(vector, guards[i]!);
      if (item === OPEN) {
        if (opens.includes(guards[i]!)) vector = this.vectors.with(vector, guards[i]!, guards[i + 1]! + 1);
      } else if (item !== guards[i + 1]! + 1) return ILLEGAL;
    }
    for (let i = 0; i < leaves.length; i += 2) vector = this.vectors.with(vector, leaves[i]!, leaves[i + 1]! + 1);
    return vector;
  }
}

/** The maximum number of registers in a state's description. */
const shownMax = 20;

const multiRegisterWords: Words = {
  noun: (calls, call) =>
    `transaction ${formatValue(calls.fate[call] === RETURNED ? calls.output[call]! : calls.input[call]!)}`,
  past: (calls, call) => `executed ${formatValue(calls.output[call]!)}`,
};
