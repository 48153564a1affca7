/** Registers: a single value with read, write, and optionally compare-and-set. */

import { formatValue, isPair, Literal, type Value, valuesEqual } from '../../history/value.ts';
import { addTo } from '../group-by.ts';
import { ALWAYS, type Automaton, ILLEGAL, type Problem, UNCONSTRAINED } from './automaton.ts';
import { type Calls, CRASHED, REFUSED } from './calls.ts';
import { inferInitialValue } from './infer-initial-value.ts';
import { isUnknown } from './initial-values.ts';
import { type Decision, type Model, ModelMismatch, unknownOp } from './model.ts';
import { decideRegister, linearizationOfRegister } from './polynomial/register.ts';
import { spansOf } from './polynomial/spans.ts';
import { findUnproduced } from './polynomial/unproduced.ts';
import { registerWords } from './register-wording.ts';
import { allRules, type Rules } from './search-rules.ts';
import { ValueNumbers } from './value-numbers.ts';

export interface RegisterOptions {
  /** The initial value, or `unknownValue` to infer it. Default: null (nil). */
  readonly initial?: Value;
  /** Whether a read of nil is allowed in any state, as in Knossos's models. Default: false. */
  readonly nilReadIsUnknown?: boolean;
}

/** Creates a register model with `read` and `write`. */
export function register(options: RegisterOptions = {}): Model {
  return registerModel('register', 'A single value with read and write.', ['read', 'write'], options);
}

/** Creates a register model with `read`, `write`, and `cas`. The value of a cas is the pair `[expected, new]`. */
export function casRegister(options: RegisterOptions = {}): Model {
  const summary = 'A single value with read, write, and compare-and-set.';
  return registerModel('cas-register', summary, ['read', 'write', 'cas'], options);
}

// Op kinds. A read requires the value `expects`, a write stores `writes`, and a cas does both. A refused cas (DIFFERS)
// requires any value other than `expects`.
const READ = 0;
const WRITE = 1;
const CAS = 2;
const DIFFERS = 3;

function registerModel(name: string, summary: string, fs: readonly string[], options: RegisterOptions): Model {
  const { nilReadIsUnknown = false } = options;
  const infersInitial = isUnknown(options.initial);
  const beginningWith = (initial: Value | undefined): Model =>
    registerModel(name, summary, fs, { nilReadIsUnknown, ...(initial === undefined ? {} : { initial }) });
  return {
    name,
    summary,
    options,
    fs,
    words: registerWords,
    isRegister: true,
    infersInitial,
    beginningWith,
    decide(calls) {
      if (!infersInitial) return decideKnown(calls, options, fs);
      if (!supportsAll(calls, fs)) return undefined;
      const { value, witnesses } = inferInitialValue(calls, nilReadIsUnknown, true);
      const decision = decideKnown(calls, { ...options, initial: value === undefined ? unobservedInitial : value }, fs);
      if (decision === undefined || decision.linearizable) return decision;
      // Include the witnesses. Without them the core could imply another initial value and be linearizable.
      const core = [...new Set([...decision.core, ...witnesses])].sort((a, b) => a - b);
      return value === undefined ? undefined : { linearizable: false, core };
    },
    compile(calls, rules = allRules) {
      const parsed = parse(calls, name, fs, options, rules);
      if (rules.dropUnobservable) dropUnobservable(parsed);
      if (rules.mergeUnobserved) mergeUnobserved(parsed);
      return problemOf(parsed, rules.dropUnobservable);
    },
  };
}

/** A placeholder for an undetermined initial value, under the assumption that no call observed it. */
const unobservedInitial = new Literal('a value that nothing saw');

/** Decides a register whose initial value is known. */
function decideKnown(calls: Calls, options: RegisterOptions, fs: readonly string[]): Decision | undefined {
  const { initial = null, nilReadIsUnknown = false } = options;
  const isInitial = (value: Value): boolean => valuesEqual(value, initial) || (nilReadIsUnknown && value === null);
  const decision = decideRegister(calls, options, fs);
  if (decision === undefined)
    return supportsAll(calls, fs) ? findUnproduced(calls, registerWords, isInitial) : undefined;
  if (!decision.linearizable) return decision;
  return { linearizable: true, order: () => linearizationOfRegister(calls, options, fs)! };
}

const supportsAll = ({ f, input }: Calls, fs: readonly string[]): boolean =>
  f.every((name, call) => fs.includes(name) && (name !== 'cas' || isPair(input[call]!)));

/** The calls, as op kinds and value numbers. */
interface Parsed {
  readonly calls: Calls;
  readonly values: ValueNumbers;
  initial: number;
  /** Whether the initial value is undetermined. If so, `initial` is a wildcard that the first observation resolves. */
  readonly isUndetermined: boolean;
  /** Flags the calls that may observe the initial value. */
  readonly maySeeInitial: Uint8Array;
  /** READ, WRITE, CAS, DIFFERS, or UNCONSTRAINED. */
  readonly kind: Int8Array;
  /** The value's number, or -1 if the kind has none. */
  readonly expects: Int32Array;
  readonly writes: Int32Array;
}

function parse(
  calls: Calls,
  name: string,
  fs: readonly string[],
  options: RegisterOptions,
  { dropUnobservable }: Rules,
): Parsed {
  const { length } = calls;
  const values = new ValueNumbers();
  const kind = new Int8Array(length).fill(UNCONSTRAINED);
  const expects = new Int32Array(length).fill(-1);
  const writes = new Int32Array(length).fill(-1);
  for (let call = 0; call < length; call++) {
    const f = calls.f[call]!;
    const outcome = calls.fate[call]!;
    const input = calls.input[call]!;
    if (!fs.includes(f)) throw unknownOp(calls, call, name, fs);
    if (f === 'read') {
      const output = calls.output[call]!;
      if (outcome === CRASHED || (output === null && options.nilReadIsUnknown === true)) continue;
      kind[call] = READ;
      expects[call] = values.of(output);
    } else if (f === 'write') {
      kind[call] = WRITE;
      writes[call] = values.of(input);
    } else {
      if (!isPair(input)) {
        const index = calls.invocation[call]!;
        throw new ModelMismatch(
          index,
          `op ${index} is a cas of ${formatValue(input)}; expected a pair [expected, new]`,
        );
      }
      const [expected, replacement] = input;
      expects[call] = values.of(expected);
      if (outcome === REFUSED) {
        kind[call] = DIFFERS;
        continue;
      }
      kind[call] = CAS;
      writes[call] = values.of(replacement);
      if (expects[call] === writes[call]) kind[call] = outcome === CRASHED ? UNCONSTRAINED : READ;
    }
  }
  const maySeeInitial = new Uint8Array(length);
  if (!isUnknown(options.initial)) {
    const initial = values.of(options.initial ?? null);
    return { calls, values, initial, isUndetermined: false, maySeeInitial, kind, expects, writes };
  }
  const { value, overwrittenAt } = inferInitialValue(calls, options.nilReadIsUnknown === true, dropUnobservable);
  if (value !== undefined)
    return { calls, values, initial: values.of(value), isUndetermined: false, maySeeInitial, kind, expects, writes };
  maySeeInitial.fill(1);
  calls.events.forEach((event, position) => {
    if ((event & 1) === 0 && position >= overwrittenAt) maySeeInitial[event >>> 1] = 0;
  });
  return {
    calls,
    values,
    initial: values.placeholder('an unknown value'),
    isUndetermined: true,
    maySeeInitial,
    kind,
    expects,
    writes,
  };
}

/**
 * Drops crashed ops that write a value that no successful read returns and no successful or crashed cas expects. Only a
 * write can follow such an op in a linearization, so it can be removed. A refused cas can observe any value, so nothing
 * is dropped if there is one.
 */
function dropUnobservable({ calls, kind, expects, writes, values }: Parsed): void {
  const observers = new Int32Array(values.count);
  const crashedWriters = new Map<number, number[]>();
  for (let call = 0; call < calls.length; call++) {
    if (kind[call] === DIFFERS) return;
    if (kind[call] === READ || kind[call] === CAS) observers[expects[call]!]!++;
    if (calls.fate[call] !== CRASHED || (kind[call] !== WRITE && kind[call] !== CAS)) continue;
    addTo(crashedWriters, writes[call]!, call);
  }
  const unobserved = [...crashedWriters.keys()].filter((value) => observers[value] === 0);
  for (let value = unobserved.pop(); value !== undefined; value = unobserved.pop()) {
    for (const call of crashedWriters.get(value) ?? []) {
      if (kind[call] === CAS && --observers[expects[call]!]! === 0) unobserved.push(expects[call]!);
      kind[call] = UNCONSTRAINED;
    }
  }
}

/** Merges the values that no call expects, not even a refused cas, because no op can distinguish them. */
function mergeUnobserved(parsed: Parsed): void {
  const { calls, kind, expects, writes, values } = parsed;
  const observed = new Uint8Array(values.count + 1);
  for (let call = 0; call < calls.length; call++) {
    if (kind[call] !== UNCONSTRAINED && expects[call]! >= 0) observed[expects[call]!] = 1;
  }
  const unreadValue = values.placeholder('a value that nothing reads');
  const merged = (value: number): number => (value < 0 || observed[value] === 1 ? value : unreadValue);
  for (let call = 0; call < calls.length; call++) writes[call] = merged(writes[call]!);
  if (!parsed.isUndetermined) parsed.initial = merged(parsed.initial);
}

function problemOf(parsed: Parsed, expire: boolean): Problem {
  const { calls, values, initial, isUndetermined, maySeeInitial, kind, expects, writes } = parsed;
  const automaton = new RegisterAutomaton(initial, values, isUndetermined ? initialCandidates(parsed) : undefined);
  const op = new Int32Array(calls.length).fill(UNCONSTRAINED);
  for (let call = 0; call < calls.length; call++) {
    if (kind[call] === UNCONSTRAINED) continue;
    const isWrite = kind[call] === WRITE;
    const onlyExpects = kind[call] === READ || kind[call] === DIFFERS;
    const [expected, written] = [isWrite ? -1 : expects[call]!, onlyExpects ? -1 : writes[call]!];
    op[call] = automaton.opOf(kind[call]!, expected, written, onlyExpects && maySeeInitial[call] === 1);
  }
  const observableUntil = new Int32Array(automaton.ops).fill(ALWAYS);
  if (expire && !kind.includes(DIFFERS)) {
    const lastObserved = lastObservations(parsed);
    for (let call = 0; call < calls.length; call++) {
      if (kind[call] === WRITE || kind[call] === CAS) observableUntil[op[call]!] = lastObserved[writes[call]!]!;
    }
  }
  return { automaton, op, matters: observableUntil, events: calls.events };
}

/**
 * Returns, for each value, the position of the last return of a call that expects it. This is ALWAYS if such a call
 * crashed, and -1 if there is none.
 */
function lastObservations({ calls, values, kind, expects }: Parsed): Int32Array {
  const returnOf = spansOf(calls).returned;
  const last = new Int32Array(values.count).fill(-1);
  for (let call = 0; call < calls.length; call++) {
    const expected = expects[call]!;
    if (kind[call] === UNCONSTRAINED || expected < 0) continue;
    if (last[expected]! < returnOf[call]!) last[expected] = returnOf[call]!;
  }
  return last;
}

/**
 * Returns the candidates for the initial value: each value that an early call observed, plus one that no call expects.
 */
function initialCandidates({ calls, values, kind, expects, maySeeInitial }: Parsed): number[] {
  const candidates = new Set([values.placeholder('a value that no op expects')]);
  for (let call = 0; call < calls.length; call++) {
    if (maySeeInitial[call] === 1 && (kind[call] === READ || kind[call] === CAS)) candidates.add(expects[call]!);
  }
  return [...candidates];
}

/**
 * The register automaton. If the initial value is undetermined, the initial state is a wildcard that the first
 * observation resolves.
 */
class RegisterAutomaton implements Automaton {
  readonly initial: number;
  private readonly values: ValueNumbers;
  private readonly kind: number[] = [];
  private readonly expects: number[] = [];
  private readonly writes: number[] = [];
  private readonly maySeeInitial: boolean[] = [];
  private readonly opIds = new Map<number, number>();
  /** The candidates for the initial value, or undefined if it is known. */
  private readonly possibleInitials: readonly number[] | undefined;

  constructor(initial: number, values: ValueNumbers, possibleInitials?: readonly number[]) {
    this.initial = initial;
    this.values = values;
    this.possibleInitials = possibleInitials;
    this.branching =
      possibleInitials === undefined ? undefined : (op) => this.kind[op] === DIFFERS && this.maySeeInitial[op] === true;
  }

  get ops(): number {
    return this.kind.length;
  }

  /** Interns an op. `maySeeInitial` says whether it may observe, and so determine, the initial value. */
  opOf(kind: number, expects: number, writes: number, maySeeInitial: boolean): number {
    const key = (((expects + 1) * (this.values.count + 1) + writes + 1) * 4 + kind) * 2 + (maySeeInitial ? 1 : 0);
    let op = this.opIds.get(key);
    if (op === undefined) {
      op = this.kind.length;
      this.opIds.set(key, op);
      this.kind.push(kind);
      this.expects.push(expects);
      this.writes.push(writes);
      this.maySeeInitial.push(maySeeInitial);
    }
    return op;
  }

  step(state: number, op: number): number {
    if (this.possibleInitials !== undefined && state === this.initial) return this.firstStep(op);
    switch (this.kind[op]) {
      case READ:
        return state === this.expects[op] ? state : ILLEGAL;
      case WRITE:
        return this.writes[op]!;
      case CAS:
        return state === this.expects[op] ? this.writes[op]! : ILLEGAL;
      default:
        return state !== this.expects[op] ? state : ILLEGAL;
    }
  }

  /**
   * Steps from the wildcard state. An op invoked after a completed write can come first only in an excerpt, where it
   * may observe any value.
   */
  private firstStep(op: number): number {
    const isWrite = this.kind[op] === WRITE || this.kind[op] === CAS;
    if (isWrite) return this.writes[op]!;
    return this.maySeeInitial[op] === true ? this.expects[op]! : this.initial;
  }

  /** A refused cas branches to every initial value but one. Undefined if the value is known, to speed up the search. */
  readonly branching: ((op: number) => boolean) | undefined;

  branches(state: number, op: number): readonly number[] {
    const refused = this.expects[op]!;
    if (this.possibleInitials === undefined || state !== this.initial) return state === refused ? [] : [state];
    return this.possibleInitials.filter((value) => value !== refused);
  }

  readOnly(op: number): boolean {
    return this.maySeeInitial[op] === false && (this.kind[op] === READ || this.kind[op] === DIFFERS);
  }

  total(op: number): boolean {
    return this.kind[op] === WRITE;
  }

  overwrites(op: number): boolean {
    return this.kind[op] === WRITE;
  }

  describe(state: number): string {
    return this.values.describe(state);
  }
}
