/** The search's view of an object: a transition function over states and ops that are numbered with small integers. */

/** The op number of a call that constrains nothing. The search skips it. */
export const UNCONSTRAINED = -1;

/** The result of a step that is not allowed in the given state. */
export const ILLEGAL = -1;

/**
 * A compiled model. States and ops are numbered from 0. Calls share an op number if they have the same `f`, input, and
 * result, and the same process if that matters.
 */
export interface Automaton {
  readonly initial: number;
  /** The number of distinct ops. */
  readonly ops: number;
  /** Returns the state after `op`, or ILLEGAL. Must be pure. Not called for branching ops. */
  step(state: number, op: number): number;
  /** Whether `op` can have several successor states. If absent, no op can. */
  readonly branching?: ((op: number) => boolean) | undefined;
  /** Returns the distinct successor states of a branching op, or an empty list if it is illegal. Must be pure. */
  branches?(state: number, op: number): readonly number[];
  /** Whether `op` leaves the state unchanged in every state in which it is legal. */
  readOnly(op: number): boolean;
  /** Whether `op` is legal in every state and reveals nothing about it, like a write or an enqueue. */
  total(op: number): boolean;
  /**
   * Whether `op` is total and always produces the same state, like a write. It hides the effect of the preceding op.
   */
  overwrites(op: number): boolean;
  /** Returns the approximate memory of the states so far, if that can grow large. */
  bytes?(): number;
  /** Formats a state for explanations. */
  describe(state: number): string;
}

/** A position after every event. */
export const ALWAYS = 0x7fffffff;

/** The compiled calls on one object, which are the input to the search. */
export interface Problem {
  readonly automaton: Automaton;
  /** Each call's op, or UNCONSTRAINED. */
  readonly op: Int32Array;
  /**
   * For each op, the position of the last event that can observe its effect, or ALWAYS. After that position, a crashed
   * op can be removed from any linearization.
   */
  readonly matters: Int32Array;
  /** The invocations and returns in order, encoded as `2 * call`, plus 1 for a return. Crashed calls have no return. */
  readonly events: Int32Array;
  /** Whether ops change only parts of the state, so that old crashed ops combine into very many states. */
  readonly hasManyStates?: boolean;
}

/** Returns the states that an op can produce, or an empty list if it is illegal. */
export function statesAfter(automaton: Automaton, state: number, op: number): readonly number[] {
  if (automaton.branching?.(op) === true) return automaton.branches!(state, op);
  const next = automaton.step(state, op);
  return next === ILLEGAL ? [] : [next];
}
