/** Custom models, defined by a step function. */

import {
  formatValue,
  Keyword,
  Literal,
  Tagged,
  type Value,
  ValueMap,
  ValueSet,
  valueKey,
} from '../../history/value.ts';
import { getOrInsert } from '../group-by.ts';
import { ALWAYS } from './automaton.ts';
import { type Calls, CRASHED, REFUSED, RETURNED } from './calls.ts';
import { HashedStates, KeyedStates, MemoizedAutomaton, type StateNumbers } from './memoized-automaton.ts';
import { type Model, unknownOp, type Words } from './model.ts';

/** The value that a model's `step` returns if the call is not allowed in the given state. */
export const illegal: unique symbol = Symbol('illegal');

/** A call from the history, as passed to a custom model. */
export interface ObservedCall {
  /** The op's name, such as `read`. */
  readonly f: string;
  /** The value of the invocation. */
  readonly input: Value;
  /** The call's result, or null if it did not return. */
  readonly output: Value;
  /**
   * The call's outcome:
   * - `returned`: the call succeeded with `output`.
   * - `crashed`: the result is unknown. The step must apply the call's effect and allow for any result.
   * - `refused`: a cas failed because the state differed from the expected one. Occurs only with `observeFailedCas`.
   */
  readonly fate: 'returned' | 'crashed' | 'refused';
  /** The calling process, or null unless the model sets `looksAtProcess`. */
  readonly process: number | null;
}

interface Definition<State> {
  /** The model's name, used in messages. */
  readonly name: string;
  /** A one-line description for listings. */
  readonly summary?: string;
  /** The names of the supported ops. */
  readonly fs: readonly string[];
  /** The initial state. */
  readonly init: State;
  /**
   * Returns a string that is equal for two states exactly when they are equal. Default: a serialization of the whole
   * state, which must then consist of plain values, Maps, and Sets.
   */
  key?(state: State): string;
  /**
   * Whether two states are equal. An alternative to `key`. Without `hash`, each new state is compared with all others.
   */
  equal?(one: State, other: State): boolean;
  /** Returns a hash that is the same for equal states. Requires `equal`. */
  hash?(state: State): number;
  /** Formats a state for explanations. Default: the state's key, or `String(state)` if `equal` is given. */
  describe?(state: State): string;
  /** Whether steps depend on the calling process. Default: false. */
  readonly looksAtProcess?: boolean;
  /** Whether the call leaves the state unchanged whenever it is legal. An optimization hint. Default: false. */
  readOnly?(call: ObservedCall): boolean;
  /** Whether the call is legal in every state, with the same result. An optimization hint. Default: false. */
  total?(call: ObservedCall): boolean;
  /** Whether the call is total and always produces the same state. An optimization hint. Default: false. */
  overwrites?(call: ObservedCall): boolean;
  /** Custom wording for calls in explanations. */
  readonly words?: Words;
}

/**
 * The definition of a custom model. A deterministic model has `step`, which returns the next state or `illegal`. A
 * nondeterministic one has `steps`, which returns all possible next states, or an empty list if the call is illegal.
 */
export type ModelDefinition<State> = Definition<State> &
  (
    | { step(state: State, call: ObservedCall): State | typeof illegal; readonly steps?: never }
    | { steps(state: State, call: ObservedCall): readonly State[]; readonly step?: never }
  );

/**
 * Defines a custom model from a sequential specification. The step function must be pure, must not mutate its state
 * argument, and must handle crashed calls.
 *
 * Three optional hints speed up the search. An incorrect hint causes incorrect verdicts.
 * - `readOnly`: in every state, the call is either illegal or leaves the state unchanged.
 * - `total`: the call is legal in every state, and its result does not depend on the state.
 * - `overwrites`: the call is total and produces the same state regardless of the previous one.
 *
 * @throws TypeError if the definition lacks `fs`, does not have exactly one of `step` and `steps`, has both `key` and
 * `equal`, or has `hash` without `equal`. A check throws a TypeError if a step returns undefined or mutates its state,
 * or if a state is not a plain value and the model has neither `key` nor `equal`.
 */
export function defineModel<State>(definition: ModelDefinition<State>): Model {
  const { name, fs, summary = 'A custom model.', words = defaultWords } = definition;
  if (!Array.isArray(fs)) throw new TypeError(`the model ${name} has no fs; set fs to the list of its op names`);
  if (definition.step === undefined && definition.steps === undefined) {
    throw new TypeError(`the model ${name} has neither step nor steps; define one of them`);
  }
  if (definition.step !== undefined && definition.steps !== undefined) {
    throw new TypeError(`the model ${name} has both step and steps; remove one of them`);
  }
  if (definition.key !== undefined && definition.equal !== undefined) {
    throw new TypeError(`the model ${name} has both key and equal; remove one of them`);
  }
  if (definition.hash !== undefined && definition.equal === undefined) {
    throw new TypeError(`the model ${name} has hash without equal; add equal, or use key instead`);
  }
  return {
    name,
    summary,
    fs,
    words,
    compile(calls) {
      const { ops, op } = opsOf(calls, definition);
      const { readOnly, total, overwrites, init } = definition;
      const automaton = new MemoizedAutomaton<State>(
        {
          initial: init,
          ops: ops.length,
          successors: (state, opId) => checkedSuccessors(definition, state, ops[opId]!),
          branching: () => definition.steps !== undefined,
          readOnly: (opId) => readOnly?.(ops[opId]!) === true,
          total: (opId) => total?.(ops[opId]!) === true,
          overwrites: (opId) => overwrites?.(ops[opId]!) === true,
          describe: (state) => describe(definition, state),
        },
        statesOf(definition),
      );
      return { automaton, op, matters: new Int32Array(ops.length).fill(ALWAYS), events: calls.events };
    },
  };
}

/** Deduplicates the calls into ops, and maps each call to its op number. */
function opsOf<State>(
  calls: Calls,
  { name, fs, looksAtProcess }: Definition<State>,
): { ops: ObservedCall[]; op: Int32Array } {
  const ops: ObservedCall[] = [];
  const numbers = new Map<string, number>();
  const op = new Int32Array(calls.length);
  for (let call = 0; call < calls.length; call++) {
    const f = calls.f[call]!;
    if (!fs.includes(f)) throw unknownOp(calls, call, name, fs);
    const input = calls.input[call]!;
    const output = calls.output[call]!;
    const fate = calls.fate[call] === CRASHED ? 'crashed' : calls.fate[call] === REFUSED ? 'refused' : 'returned';
    const process = looksAtProcess === true ? calls.process[call]! : null;
    const key = valueKey([f, input, output, fate, process]);
    op[call] = getOrInsert(numbers, key, () => ops.push({ f, input, output, fate, process }) - 1);
  }
  return { ops, op };
}

function checkedSuccessors<State>(
  definition: ModelDefinition<State>,
  state: State,
  call: ObservedCall,
): readonly State[] {
  const isUnchanged = mutationGuard(definition, state);
  const next = definition.step === undefined ? definition.steps(state, call) : definition.step(state, call);
  const context = `of the model ${definition.name}, called with ${call.f} of ${formatValue(call.input)},`;
  const method = definition.step === undefined ? 'steps' : 'step';
  if (next === undefined)
    throw new TypeError(`${method} ${context} returned undefined; expected ${expectedResults[method]}`);
  if (!isUnchanged())
    throw new TypeError(`${method} ${context} mutated its state argument; return a new state instead`);
  if (definition.step !== undefined) return next === illegal ? [] : [next as State];
  if (!Array.isArray(next))
    throw new TypeError(`${method} ${context} did not return a list; expected ${expectedResults[method]}`);
  return next as readonly State[];
}

const expectedResults = { step: 'a state or illegal', steps: 'a list of states' };

/** Returns a function that tests whether the state is still unmodified, as far as its key or hash can show. */
function mutationGuard<State>({ name, key, equal, hash }: Definition<State>, state: State): () => boolean {
  if (equal !== undefined) {
    const before = hash?.(state);
    return () => hash?.(state) === before;
  }
  const keyOf = key ?? ((each: State) => plainKey(name, each));
  const before = keyOf(state);
  return () => keyOf(state) === before;
}

function statesOf<State>({ name, key, equal, hash }: Definition<State>): StateNumbers<State> {
  if (equal !== undefined) return new HashedStates<State>(hash ?? (() => 0), equal);
  return new KeyedStates<State>(key ?? ((state) => plainKey(name, state)));
}

function describe<State>(definition: Definition<State>, state: State): string {
  if (definition.describe !== undefined) return definition.describe(state);
  if (definition.key !== undefined) return definition.key(state);
  return definition.equal === undefined ? plainKey(definition.name, state) : String(state);
}

/** Serializes a state that consists of plain values, Maps, and Sets. */
function plainKey(model: string, state: unknown): string {
  if (state === undefined) return 'undefined';
  if (typeof state === 'bigint') return `${state}n`;
  if (state instanceof Map) {
    const entries = [...state].map(([key, value]) => `${plainKey(model, key)} ${plainKey(model, value)}`);
    return `Map{${entries.sort().join(', ')}}`;
  }
  if (state instanceof Set) {
    const elements = [...state].map((element) => plainKey(model, element));
    return `Set{${elements.sort().join(' ')}}`;
  }
  if (Array.isArray(state)) return `[${Array.from(state, (item) => plainKey(model, item)).join(' ')}]`;
  if (isPlainObject(state)) {
    const entries = Object.entries(state).map(([key, value]) => `${JSON.stringify(key)} ${plainKey(model, value)}`);
    return `{${entries.sort().join(', ')}}`;
  }
  if (isValue(state)) return valueKey(state);
  throw new TypeError(`a state of the model ${model} is not a plain value; define key, or equal and hash`);
}

function isPlainObject(state: unknown): state is { readonly [key: string]: unknown } {
  if (typeof state !== 'object' || state === null) return false;
  const prototype: unknown = Object.getPrototypeOf(state);
  return prototype === Object.prototype || prototype === null;
}

function isValue(state: unknown): state is Value {
  if (state === null || ['string', 'number', 'boolean'].includes(typeof state)) return true;
  return [Keyword, Literal, Tagged, ValueMap, ValueSet].some((kind) => state instanceof kind);
}

const defaultWords: Words = {
  noun: ({ f, input, output, fate }, call) => {
    const inputText = input[call] === null ? '' : ` of ${formatValue(input[call]!)}`;
    const outputText =
      fate[call] === RETURNED && output[call] !== null ? `, returning ${formatValue(output[call]!)}` : '';
    return `${f[call]}${inputText}${outputText}`;
  },
  past: ({ f, input, output, fate }, call) => {
    const verb = fate[call] === REFUSED ? 'was refused' : 'performed';
    const inputText = input[call] === null ? '' : ` of ${formatValue(input[call]!)}`;
    const outputText =
      fate[call] === RETURNED && output[call] !== null ? `, which returned ${formatValue(output[call]!)}` : '';
    return `${verb} ${f[call]}${inputText}${outputText}`;
  },
};
