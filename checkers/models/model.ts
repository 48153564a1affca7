/** Models are sequential specifications of objects. A model compiles an object's calls into an Automaton. */
import { withArticle } from '../../history/display.ts';
import type { Value } from '../../history/value.ts';
import type { Problem } from './automaton.ts';
import type { Calls } from './calls.ts';
import type { Rules } from './search-rules.ts';

/** Options shared by the built-in models. */
export interface ModelOptions {
  /**
   * The object's initial value, or `unknownValue` to infer it. If the history has keys, a map gives one value per key.
   */
  readonly initial?: Value;
  /** Whether a read of nil is allowed in any state, as in Knossos's models. Default: false. */
  readonly nilReadIsUnknown?: boolean;
}

/**
 * The sequential specification of an object, such as a register or a queue, against which a history is checked. Use a
 * built-in model, or create one with `defineModel`.
 */
export interface Model {
  /** The model's name, such as `cas-register`. */
  readonly name: string;
  /** A one-line description for listings. */
  readonly summary: string;
  /**
   * The options that the model was created with. A worker thread recreates the model from these and its name. Absent
   * for custom models.
   * @internal
   */
  readonly options?: ModelOptions;
  /**
   * Whether the initial value is inferred from the calls, in which case a subset of them may imply a different one.
   * @internal
   */
  readonly infersInitial?: boolean;
  /** Whether a call's client may be inferred from other calls of the same process. @internal */
  readonly infersOwners?: boolean;
  /**
   * Whether the object holds a single value that each write replaces. If so, `words.expects` and `words.leaves` must
   * fully describe every call.
   * @internal
   */
  readonly isRegister?: boolean;
  /** The names of the supported ops. */
  readonly fs: readonly string[];
  /** The wording of calls in explanations. @internal */
  readonly words: Words;
  /**
   * Compiles the calls into an automaton that is valid only for those calls.
   *
   * @throws ModelMismatch if the model does not support a call
   * @internal
   */
  compile(calls: Calls, rules?: Rules): Problem;
  /**
   * Returns the same model with another initial value, or with the default one if `initial` is undefined. Absent if the
   * model does not support per-key initial values.
   * @internal
   */
  beginningWith?(initial: Value | undefined): Model;
  /**
   * Splits the object into parts that can be checked independently (P-compositionality; Horn and Kroening 2015). Each
   * part lists its call numbers in ascending order. Returns undefined if the object cannot be split.
   * @internal
   */
  parts?(calls: Calls): readonly (readonly number[])[] | undefined;
  /**
   * Decides linearizability in polynomial time. Returns undefined if the algorithm does not apply to these calls, or if
   * a call is unsupported.
   * @internal
   */
  decide?(calls: Calls): Decision | undefined;
}

/** A linearizability result that was found without a search. */
export type Decision =
  | {
      readonly linearizable: true;
      /** Returns a linearization, as call numbers. */
      order?(): ArrayLike<number>;
    }
  | {
      readonly linearizable: false;
      /** A small, not necessarily minimal, set of calls that are not linearizable on their own, in ascending order. */
      readonly core: readonly number[];
      /** The call at whose return the violation becomes certain, if known. */
      readonly call?: number;
    };

/** Describes a model's calls in explanations. */
export interface Words {
  /** Returns a noun phrase, such as `write of 5` in "process 3's write of 5". */
  noun(calls: Calls, call: number): string;
  /** Returns a past-tense phrase, such as `wrote 5` in "process 3 wrote 5". Not called for crashed calls. */
  past(calls: Calls, call: number): string;
  /**
   * Returns the value that the object must hold for the call to succeed, or undefined if it needs none or was refused.
   */
  expects?(calls: Calls, call: number): Value | undefined;
  /** Returns the value that the call writes if it takes effect, or undefined if it writes none. */
  leaves?(calls: Calls, call: number): Value | undefined;
  /** Whether state descriptions name the object itself ("a lock held by process 1") rather than its contents. */
  readonly describesObject?: boolean;
  /** Returns a sentence that proves the calls impossible by a counting argument, or undefined if there is none. */
  tally?(calls: Calls): string | undefined;
}

/** Thrown if a history contains a call that the model does not support. */
export class ModelMismatch extends Error {
  override readonly name = 'ModelMismatch';
  /** The index of the call's invocation in the history. */
  readonly index: number;

  constructor(index: number, message: string) {
    super(message);
    this.index = index;
  }
}

/** Creates the error for a call whose `f` the model does not support. */
export function unknownOp({ invocation, f }: Calls, call: number, model: string, fs: readonly string[]): ModelMismatch {
  const index = invocation[call]!;
  const what = `op ${index} is ${withArticle(f[call]!)}`;
  return new ModelMismatch(
    index,
    `${what}, but the ${model} model supports only ${fs.join(', ')}; choose another model`,
  );
}

/**
 * Checks the calls on one object for linearizability. Stops after `budget` configurations or when `shouldContinue` returns false.
 * Returns undefined unless the calls are proven linearizable.
 */
export type Linearizer = (
  model: Model,
  calls: Calls,
  budget: number,
  shouldContinue: () => boolean,
) => Linearized | undefined;

export interface Linearized {
  /** Returns the calls in linearization order, or undefined if the order is not available. */
  order(): ArrayLike<number> | undefined;
}
