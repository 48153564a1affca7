/** Answers repeated queries about which subsets of a few calls are contradictory. */
import type { Value } from '../../history/value.ts';
import { ALWAYS, type Problem, UNCONSTRAINED } from '../models/automaton.ts';
import { type Calls, CRASHED, selectCalls } from '../models/calls.ts';
import type { Model } from '../models/model.ts';
import type { BoundedSearch } from './evidence-budget.ts';
import { asCrashed, reachableStates } from './excerpt.ts';
import type { SearchResult } from './search.ts';

/**
 * A call's role in a query. An ABSENT call is omitted, a REQUIRED call took effect as observed, and an OPTIONAL call may
 * have taken effect any number of times, or never.
 */
export const ABSENT = 0;
export const REQUIRED = 1;
export const OPTIONAL = 2;

/**
 * Compiles the model once for all queries, with each call included twice: as observed and as crashed. This is sound
 * because other calls can only make a call's op distinguish more states. A model that infers a call's meaning from
 * other calls is recompiled for every query instead.
 */
export function queryTable(
  search: BoundedSearch,
  model: Model,
  calls: Calls,
  /** The number of leading calls that are placeholders for the earlier history. */
  placeholders = 0,
  mayBeInitial = true,
) {
  // `ops` holds the op of each call as observed, followed by the op of each call as crashed.
  const { automaton, op: ops, events } = model.compile(withCrashedCopies(calls));
  const op = new Int32Array(calls.length);
  const optional = new Uint8Array(calls.length);
  const matters = new Int32Array(automaton.ops).fill(ALWAYS);
  const problem: Problem = { automaton, op, matters, events };
  const states: readonly number[] | undefined = reachableStates(automaton, ops.subarray(0, placeholders), mayBeInitial);
  return { constrains, mutates, reachesAtMost, query };

  /** Whether the call constrains the order at all. */
  function constrains(index: number): boolean {
    return ops[index] !== UNCONSTRAINED;
  }

  function mutates(index: number): boolean {
    return constrains(index) && !problem.automaton.readOnly(ops[index]!);
  }

  /** Whether the calls reach at most `limit` states, in any order and with any repetition. */
  function reachesAtMost(limit: number): boolean {
    return reachableStates(problem.automaton, ops.subarray(0, calls.length), true, limit) !== undefined;
  }

  /** Runs a query. `roles` holds ABSENT, REQUIRED, or OPTIONAL for each call. */
  function query(roles: Uint8Array): SearchResult['outcome'] {
    if (model.infersInitial === true || model.infersOwners === true) return queryRecompiled(roles);
    if (states === undefined) return 'exhausted';
    const { length } = op;
    for (let index = 0; index < length; index++) {
      const role = index < placeholders ? ABSENT : roles[index]!;
      op[index] = role === ABSENT ? UNCONSTRAINED : ops[role === REQUIRED ? index : length + index]!;
      optional[index] = role === OPTIONAL ? 1 : 0;
    }
    return search.query(problem, { states, optional });
  }

  function queryRecompiled(roles: Uint8Array): SearchResult['outcome'] {
    const kept: number[] = [];
    for (let index = 0; index < calls.length; index++)
      if (index < placeholders || roles[index] !== ABSENT) kept.push(index);
    const keptCalls = selectCalls(calls, kept);
    const optional = Uint8Array.from(kept, (index) => (index >= placeholders && roles[index] === OPTIONAL ? 1 : 0));
    // A model may assume that returned calls took effect, so optional calls are compiled as crashed.
    const { automaton, op } = model.compile(asCrashed(keptCalls, (index) => optional[index] === 1));
    const states = reachableStates(automaton, op.subarray(0, placeholders), mayBeInitial);
    if (states === undefined) return 'exhausted';
    const matters = new Int32Array(automaton.ops).fill(ALWAYS);
    const queryOps = op.slice().fill(UNCONSTRAINED, 0, placeholders);
    return search.query({ automaton, op: queryOps, matters, events: keptCalls.events }, { states, optional });
  }
}

/** Appends a crashed copy of each call. The copies have no events. */
function withCrashedCopies(calls: Calls): Calls {
  const { length, invocation, completion, fate, process, f, input, output, events } = calls;
  const doubled = <Column extends Int32Array | Uint8Array>(column: Column, target: Column): Column => {
    target.set(column);
    target.set(column, length);
    return target;
  };
  const outcomes = new Uint8Array(length * 2).fill(CRASHED);
  outcomes.set(fate);
  return {
    length: length * 2,
    invocation: doubled(invocation, new Int32Array(length * 2)),
    completion: doubled(completion, new Int32Array(length * 2)),
    fate: outcomes,
    process: doubled(process, new Int32Array(length * 2)),
    f: f.concat(f),
    input: input.concat(input),
    output: output.concat(new Array<Value>(length).fill(null)),
    events,
  };
}
