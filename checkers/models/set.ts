/** Set: a collection with add, remove, membership tests, and full reads. */

import { elementsIn, formatValue, isArray, valuesEqual } from '../../history/value.ts';
import { addTo } from '../group-by.ts';
import { ALWAYS, type Automaton, ILLEGAL, type Problem, UNCONSTRAINED } from './automaton.ts';
import { type Calls, CRASHED, RETURNED } from './calls.ts';
import { LastReturns } from './last-returns.ts';
import { type Model, ModelMismatch, unknownOp, type Words } from './model.ts';
import { OpNumbers } from './op-numbers.ts';
import { decideGrowOnlySet } from './polynomial/set.ts';
import { spansOf } from './polynomial/spans.ts';
import { allRules, type Rules } from './search-rules.ts';
import { ValueNumbers } from './value-numbers.ts';
import { VectorStates, Vectors, ZEROS } from './vectors.ts';

const fs: readonly string[] = ['add', 'remove', 'contains', 'read'];

// Call kinds.
/** Added the element, which may already have been present. */
export const ADD = 0;
/** Removed the element, which may already have been absent. */
export const REMOVE = 1;
/** Added the element, which was absent. */
export const ADD_MISSING = 2;
/** Removed the element, which was present. */
export const REMOVE_PRESENT = 3;
/** Found the element present and changed nothing. */
export const PRESENT = 4;
/** Found the element absent and changed nothing. */
export const MISSING = 5;
/** Read all elements. */
export const READ = 6;
/** Read a result with a duplicate element, which no set can return. */
export const IMPOSSIBLE = 7;

/** The kind and element of each call on a set. */
export interface SetCalls {
  /** One of the kinds above, or UNCONSTRAINED. */
  readonly kind: Int8Array;
  /** The element's number, or -1 if the kind has no element. */
  readonly element: Int32Array;
  /** The elements that each READ returned. */
  readonly read: ReadonlyMap<number, readonly number[]>;
  readonly elements: ValueNumbers;
}

/**
 * Creates a set model. `contains` returns a boolean or the pair `[element, boolean]`, and `read` returns all elements
 * as a list or set in any order. If `add` or `remove` returns a boolean other than the element itself, that says
 * whether it changed the set. Any other result is ignored. If there are no reads, each element is checked
 * independently.
 */
export function set(): Model {
  return {
    name: 'set',
    summary: 'A set with add, remove, contains, and reads of all elements.',
    options: {},
    fs,
    words: setWords,
    compile: (calls, rules = allRules) => compile(calls, setCallsOf(calls), rules),
    decide: decideGrowOnlySet,
    parts(calls) {
      const { kind, element } = setCallsOf(calls);
      if (kind.includes(READ) || kind.includes(IMPOSSIBLE)) return undefined;
      const parts = new Map<number, number[]>();
      for (let call = 0; call < calls.length; call++) {
        if (kind[call] === UNCONSTRAINED) continue;
        addTo(parts, element[call]!, call);
      }
      return [...parts.values()];
    },
  };
}

/** Classifies the calls. Throws a ModelMismatch if a call is not a valid set op. */
export function setCallsOf(calls: Calls): SetCalls {
  const { length, invocation } = calls;
  const elements = new ValueNumbers();
  const kind = new Int8Array(length).fill(UNCONSTRAINED);
  const element = new Int32Array(length).fill(-1);
  const read = new Map<number, number[]>();
  for (let call = 0; call < length; call++) {
    const f = calls.f[call]!;
    const index = invocation[call]!;
    if (!fs.includes(f)) throw unknownOp(calls, call, 'set', fs);
    const crashed = calls.fate[call] === CRASHED;
    if (f === 'read') {
      if (crashed) continue;
      const members = elementsIn(calls.output[call]!);
      if (members === undefined) {
        const description = `op ${index} read ${formatValue(calls.output[call]!)} from a set`;
        throw new ModelMismatch(index, `${description}; expected a list or a set of all elements`);
      }
      const numbers = members.map((value) => elements.of(value));
      const isSet = new Set(numbers).size === numbers.length;
      kind[call] = isSet ? READ : IMPOSSIBLE;
      if (isSet) read.set(call, numbers);
      continue;
    }
    if (crashed && f === 'contains') continue;
    const result = crashed ? undefined : booleanResultOf(calls, call);
    if (f === 'contains' && result === undefined) {
      const description = `op ${index}, contains of ${formatValue(calls.input[call]!)}, returned ${formatValue(calls.output[call]!)}`;
      throw new ModelMismatch(index, `${description}; expected true or false`);
    }
    element[call] = elements.of(calls.input[call]!);
    if (f === 'contains') kind[call] = result === true ? PRESENT : MISSING;
    else if (f === 'add') kind[call] = result === undefined ? ADD : result ? ADD_MISSING : PRESENT;
    else kind[call] = result === undefined ? REMOVE : result ? REMOVE_PRESENT : MISSING;
  }
  return { kind, element, read, elements };
}

/**
 * Returns the call's boolean result, given alone or after the element. Returns undefined if there is none, or if an add
 * or remove just echoed a boolean element.
 */
function booleanResultOf({ f, input, output }: Calls, call: number): boolean | undefined {
  const target = input[call]!;
  const result = output[call]!;
  if (typeof result === 'boolean') return result === target && f[call] !== 'contains' ? undefined : result;
  if (!isArray(result) || result.length !== 2 || !valuesEqual(result[0]!, target)) return undefined;
  return typeof result[1] === 'boolean' ? result[1] : undefined;
}

/**
 * Compiles the calls. A crashed add matters until the last call that found its element present, and a crashed remove
 * until the last call that found it absent. If the op is linearized later or never observed, removing it affects the
 * element only until its next add or remove, and no call observes it in between.
 *
 * Elements that no call observes are omitted. This does not depend on real-time order.
 */
function compile(calls: Calls, { kind, element, read, elements }: SetCalls, rules: Rules): Problem {
  const returns = spansOf(calls).returned;
  const present = new LastReturns(elements.count);
  const missing = new LastReturns(elements.count);
  const isObserved = new Uint8Array(elements.count).fill(read.size > 0 ? 1 : 0);
  for (let call = 0; call < calls.length; call++) {
    const target = element[call]!;
    const callKind = kind[call];
    if (callKind === PRESENT || callKind === REMOVE_PRESENT) present.observe(target, returns[call]!);
    if (callKind === MISSING || callKind === ADD_MISSING) missing.observe(target, returns[call]!);
    if (target >= 0 && callKind !== ADD && callKind !== REMOVE) isObserved[target] = 1;
  }
  observeReads(read, returns, present, missing, elements.count);

  const ops = new OpNumbers();
  const sets = new SetStates(elements.count);
  const op = new Int32Array(calls.length).fill(UNCONSTRAINED);
  for (let call = 0; call < calls.length; call++) {
    const target = element[call]!;
    if (kind[call] === UNCONSTRAINED) continue;
    if (rules.mergeUnobserved && target >= 0 && isObserved[target] === 0) continue;
    op[call] = ops.of(kind[call]!, kind[call] === READ ? sets.with(read.get(call)!) : target);
  }
  const observableUntil = new Int32Array(ops.count).fill(ALWAYS);
  for (let opId = 0; rules.dropUnobservable && opId < ops.count; opId++) {
    if (ops.kind(opId) === ADD) observableUntil[opId] = present.of(ops.argument(opId));
    if (ops.kind(opId) === REMOVE) observableUntil[opId] = missing.of(ops.argument(opId));
  }
  const automaton = new SetAutomaton(ops, sets, elements);
  return { automaton, op, matters: observableUntil, events: calls.events };
}

/** Records the last read that included each element and the last that lacked it, scanning from the latest read. */
function observeReads(
  read: SetCalls['read'],
  returns: Int32Array,
  present: LastReturns,
  missing: LastReturns,
  elements: number,
): void {
  const lastFirst = [...read].sort(([one], [other]) => returns[other]! - returns[one]!);
  let neverMissed: readonly number[] = Array.from({ length: elements }, (_, element) => element);
  for (const [call, members] of lastFirst) {
    const memberSet = new Set(members);
    for (const element of members) present.observe(element, returns[call]!);
    for (const element of neverMissed) if (!memberSet.has(element)) missing.observe(element, returns[call]!);
    neverMissed = neverMissed.filter((element) => memberSet.has(element));
  }
}

/** Interned sets, stored as vectors with a 1 for each member. */
class SetStates {
  private readonly vectors: Vectors;
  private readonly states = new VectorStates();

  constructor(elements: number) {
    this.vectors = new Vectors(elements);
  }

  has(state: number, element: number): boolean {
    return this.vectors.at(this.states.vector(state), element) === 1;
  }

  withMembership(state: number, element: number, isMember: boolean): number {
    return this.states.of(this.vectors.with(this.states.vector(state), element, isMember ? 1 : 0));
  }

  /** Returns the id of the vector with these elements, which is not a state number. */
  with(elements: readonly number[]): number {
    return elements.reduce((vector, element) => this.vectors.with(vector, element, 1), ZEROS);
  }

  vector(state: number): number {
    return this.states.vector(state);
  }

  /** Returns the first `limit` elements. */
  elements(state: number, limit: number): number[] {
    const members: number[] = [];
    this.vectors.visit(this.states.vector(state), (element) => members.push(element) < limit);
    return members;
  }
}

/** The maximum number of elements in a state's description. */
const listedMax = 20;

class SetAutomaton implements Automaton {
  readonly initial = 0;
  private readonly opNumbers: OpNumbers;
  private readonly states: SetStates;
  private readonly names: ValueNumbers;

  constructor(ops: OpNumbers, states: SetStates, names: ValueNumbers) {
    this.opNumbers = ops;
    this.states = states;
    this.names = names;
  }

  get ops(): number {
    return this.opNumbers.count;
  }

  step(state: number, op: number): number {
    const argument = this.opNumbers.argument(op);
    switch (this.opNumbers.kind(op)) {
      case ADD:
        return this.states.withMembership(state, argument, true);
      case REMOVE:
        return this.states.withMembership(state, argument, false);
      case ADD_MISSING:
        return this.states.has(state, argument) ? ILLEGAL : this.states.withMembership(state, argument, true);
      case REMOVE_PRESENT:
        return this.states.has(state, argument) ? this.states.withMembership(state, argument, false) : ILLEGAL;
      case PRESENT:
        return this.states.has(state, argument) ? state : ILLEGAL;
      case MISSING:
        return this.states.has(state, argument) ? ILLEGAL : state;
      case READ:
        return this.states.vector(state) === argument ? state : ILLEGAL;
      default:
        return ILLEGAL;
    }
  }

  readOnly(op: number): boolean {
    return this.opNumbers.kind(op) >= PRESENT;
  }

  total(op: number): boolean {
    return this.opNumbers.kind(op) <= REMOVE;
  }

  /** An add or remove determines the whole state only if there is just one element. */
  overwrites(op: number): boolean {
    return this.total(op) && this.names.count === 1;
  }

  describe(state: number): string {
    const listed = this.states.elements(state, listedMax + 1);
    const texts = listed.slice(0, listedMax).map((element) => this.names.describe(element));
    return `#{${texts.join(' ')}${listed.length > listedMax ? ' …' : ''}}`;
  }
}

const setWords: Words = {
  noun(calls, call) {
    if (calls.f[call] !== 'read') return `${calls.f[call]} of ${formatValue(calls.input[call]!)}`;
    return calls.fate[call] === RETURNED ? `read of ${formatValue(calls.output[call]!)}` : 'read';
  },
  past(calls, call) {
    const target = formatValue(calls.input[call]!);
    if (calls.f[call] === 'read') return `read ${formatValue(calls.output[call]!)}`;
    const result = booleanResultOf(calls, call);
    if (calls.f[call] === 'contains') return `found ${target} ${result === true ? 'present' : 'missing'}`;
    if (result === false)
      return calls.f[call] === 'add' ? `found ${target} already present` : `found no ${target} to remove`;
    const verb = calls.f[call] === 'add' ? 'added' : 'removed';
    return result === true ? `${verb} ${target}, which changed the set` : `${verb} ${target}`;
  },
  expects(calls, call) {
    if (calls.f[call] === 'read' || calls.fate[call] !== RETURNED) return undefined;
    const isPresent = booleanResultOf(calls, call) === (calls.f[call] !== 'add');
    return isPresent ? calls.input[call]! : undefined;
  },
  leaves(calls, call) {
    const adds = calls.f[call] === 'add' && (calls.fate[call] !== RETURNED || booleanResultOf(calls, call) !== false);
    return adds ? calls.input[call]! : undefined;
  },
};
