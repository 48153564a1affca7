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
export class QueryTable {
  private readonly search: BoundedSearch;
  private readonly model: Model;
  private readonly calls: Calls;
  /** The number of leading calls that are stand-ins for the earlier history. */
  private readonly standIns: number;
  private readonly untouched: boolean;
  /** The op of each call as observed, followed by the op of each call as crashed. */
  private readonly ops: Int32Array;
  private readonly problem: Problem;
  private readonly op: Int32Array;
  private readonly optional: Uint8Array;
  private readonly states: readonly number[] | undefined;

  constructor(search: BoundedSearch, model: Model, calls: Calls, standIns = 0, untouched = true) {
    this.search = search;
    this.model = model;
    this.calls = calls;
    this.standIns = standIns;
    this.untouched = untouched;
    const { automaton, op, events } = model.compile(withCrashedCopies(calls));
    this.ops = op;
    this.op = new Int32Array(calls.length);
    this.optional = new Uint8Array(calls.length);
    const matters = new Int32Array(automaton.ops).fill(ALWAYS);
    this.problem = { automaton, op: this.op, matters, events };
    this.states = reachableStates(automaton, op.subarray(0, standIns), untouched);
  }

  /** Whether the call constrains the order at all. */
  constrains(place: number): boolean {
    return this.ops[place] !== UNCONSTRAINED;
  }

  changes(place: number): boolean {
    return this.constrains(place) && !this.problem.automaton.readOnly(this.ops[place]!);
  }

  /** Whether the calls reach at most `most` states, in any order and with any repetition. */
  leadsToFew(most: number): boolean {
    return reachableStates(this.problem.automaton, this.ops.subarray(0, this.calls.length), true, most) !== undefined;
  }

  /** Runs a query. `roles` holds ABSENT, REQUIRED, or OPTIONAL for each call. */
  query(roles: Uint8Array): SearchResult['outcome'] {
    if (this.model.infersInitial === true || this.model.infersOwners === true) return this.queryRecompiled(roles);
    if (this.states === undefined) return 'exhausted';
    const { op, ops, optional, states, standIns } = this;
    const { length } = op;
    for (let place = 0; place < length; place++) {
      const role = place < standIns ? ABSENT : roles[place]!;
      op[place] = role === ABSENT ? UNCONSTRAINED : ops[role === REQUIRED ? place : length + place]!;
      optional[place] = role === OPTIONAL ? 1 : 0;
    }
    return this.search.query(this.problem, { states, optional });
  }

  private queryRecompiled(roles: Uint8Array): SearchResult['outcome'] {
    const { calls, standIns, untouched } = this;
    const kept: number[] = [];
    for (let place = 0; place < calls.length; place++)
      if (place < standIns || roles[place] !== ABSENT) kept.push(place);
    const part = selectCalls(calls, kept);
    const optional = Uint8Array.from(kept, (place) => (place >= standIns && roles[place] === OPTIONAL ? 1 : 0));
    // A model may assume that returned calls took effect, so optional calls are compiled as crashed.
    const { automaton, op } = this.model.compile(asCrashed(part, (place) => optional[place] === 1));
    const states = reachableStates(automaton, op.subarray(0, standIns), untouched);
    if (states === undefined) return 'exhausted';
    const matters = new Int32Array(automaton.ops).fill(ALWAYS);
    const own = op.slice().fill(UNCONSTRAINED, 0, standIns);
    return this.search.query({ automaton, op: own, matters, events: part.events }, { states, optional });
  }
}

/** Appends a crashed copy of each call. The copies have no events. */
function withCrashedCopies(calls: Calls): Calls {
  const { length, invocation, completion, fate, process, f, input, output, events } = calls;
  const doubled = <Column extends Int32Array | Uint8Array>(column: Column, into: Column): Column => {
    into.set(column);
    into.set(column, length);
    return into;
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
