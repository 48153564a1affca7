/** Adapts a state machine with arbitrary states to an Automaton by interning the states and memoizing the steps. */
import { addTo, getOrInsert } from '../group-by.ts';
import { type Automaton, ILLEGAL } from './automaton.ts';
import { ABSENT, PairTable } from './pair-table.ts';

/** A state machine with numbered ops. See `Automaton` for the meaning of the op predicates, which default to false. */
export interface Machine<State> {
  readonly initial: State;
  readonly ops: number;
  /** Returns the op's successor states: none if it is illegal, and at most one unless it is branching. */
  successors(state: State, op: number): readonly State[];
  /** A cheap test for steps that the search need not try. They count as illegal, and are not memoized. */
  prunes?(state: State, op: number): boolean;
  /** Returns the approximate memory of a state. */
  bytesOf?(state: State): number;
  branching?(op: number): boolean;
  readOnly?(op: number): boolean;
  total?(op: number): boolean;
  overwrites?(op: number): boolean;
  describe(state: State): string;
}

/** Interns states as consecutive integers from 0. */
export interface StateNumbers<State> {
  of(state: State): number;
  state(number: number): State;
}

/** Interns states by key. */
export class KeyedStates<State> implements StateNumbers<State> {
  private readonly keyOf: (state: State) => string | number | bigint;
  private readonly numbers = new Map<string | number | bigint, number>();
  private readonly states: State[] = [];

  constructor(keyOf: (state: State) => string | number | bigint) {
    this.keyOf = keyOf;
  }

  of(state: State): number {
    return getOrInsert(this.numbers, this.keyOf(state), () => this.states.push(state) - 1);
  }

  state(number: number): State {
    return this.states[number]!;
  }
}

/** Interns states by hash and equality. `equal` is called only for states with the same hash. */
export class HashedStates<State> implements StateNumbers<State> {
  private readonly hashOf: (state: State) => number;
  private readonly equal: (one: State, other: State) => boolean;
  private readonly buckets = new Map<number, number[]>();
  private readonly states: State[] = [];

  constructor(hashOf: (state: State) => number, equal: (one: State, other: State) => boolean) {
    this.hashOf = hashOf;
    this.equal = equal;
  }

  of(state: State): number {
    const hash = this.hashOf(state);
    const known = this.buckets.get(hash)?.find((number) => this.equal(this.states[number]!, state));
    if (known !== undefined) return known;
    const number = this.states.push(state) - 1;
    addTo(this.buckets, hash, number);
    return number;
  }

  state(number: number): State {
    return this.states[number]!;
  }
}

/** A memoizing automaton. Its memory grows with the number of states reached and steps tried. */
export class MemoizedAutomaton<State> implements Automaton {
  readonly initial: number;
  readonly ops: number;
  private readonly machine: Machine<State>;
  private readonly numbers: StateNumbers<State>;
  /** Maps a state and an op to the next state or, for a branching op, to an index into `lists`. */
  private readonly steps = new PairTable();
  private readonly lists: number[][] = [];
  private highestState = 0;
  private stateBytes = 0;

  constructor(machine: Machine<State>, numbers: StateNumbers<State>) {
    this.machine = machine;
    this.numbers = numbers;
    this.initial = numbers.of(machine.initial);
    this.ops = machine.ops;
  }

  bytes(): number {
    return this.stateBytes;
  }

  step(state: number, op: number): number {
    if (this.machine.prunes?.(this.numbers.state(state), op) === true) return ILLEGAL;
    const known = this.steps.get(state, op);
    if (known !== ABSENT) return known;
    const next = this.successors(state, op)[0] ?? ILLEGAL;
    this.steps.cache(state, op, next);
    return next;
  }

  branching(op: number): boolean {
    return this.machine.branching?.(op) === true;
  }

  branches(state: number, op: number): readonly number[] {
    const known = this.steps.get(state, op);
    if (known !== ABSENT) return this.lists[known]!;
    const list = [...new Set(this.successors(state, op))];
    this.steps.set(state, op, this.lists.push(list) - 1);
    return list;
  }

  readOnly(op: number): boolean {
    return this.machine.readOnly?.(op) === true;
  }

  total(op: number): boolean {
    return this.machine.total?.(op) === true;
  }

  overwrites(op: number): boolean {
    return this.machine.overwrites?.(op) === true;
  }

  describe(state: number): string {
    return this.machine.describe(this.numbers.state(state));
  }

  private successors(state: number, op: number): number[] {
    return this.machine.successors(this.numbers.state(state), op).map((next) => {
      const number = this.numbers.of(next);
      if (number > this.highestState) this.stateBytes += this.machine.bytesOf?.(next) ?? 0;
      this.highestState = Math.max(this.highestState, number);
      return number;
    });
  }
}
