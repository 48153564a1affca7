/** The evidence in a linearizability verdict. It is plain JSON, which the reports and the terminal render. */

import type { Value } from '../../history/value.ts';
import type { Verdict } from '../checker.ts';
import type { Explained } from '../explained.ts';

/** The result of a linearizability check, with a counterexample for each key that fails. */
export interface LinearizableVerdict extends Verdict {
  /** The number of independent objects checked. */
  readonly keys: number;
  /** The number of client ops in the history, including failed ones. */
  readonly ops: number;
  /** The objects that are not linearizable, earliest violation first. At most ten. */
  readonly failures: readonly KeyFailure[];
  /** The total number of failures. Present only if `failures` is truncated. */
  readonly failureCount?: number;
  /** The objects that could not be decided within the limits on configurations, memory, and time. */
  readonly undecided: readonly { readonly key: Value; readonly reason: string }[];
  /** A linearization of each linearizable object. Present only with the `linearization` option. */
  readonly linearizations?: readonly Linearization[];
}

/** A legal sequential order of the ops on one object. */
export interface Linearization {
  /** The object's key, or null if the workload has a single object. */
  readonly key: Value;
  /** The ops' invocation lines in linearization order. Crashed ops that did not take effect are omitted. */
  readonly order: readonly number[];
  /** The object's state after each op, for the first 2,000 ops. */
  readonly states: readonly string[];
}

/** The counterexample for one object that is not linearizable. Lines are zero-based indexes into the history. */
export interface KeyFailure extends Explained {
  /** The object's key, or null if the workload has a single object. */
  readonly key: Value;
  /** The completion line of the op that could not be linearized. */
  readonly completion: number;
  /**
   * The invocation lines of a minimal non-linearizable sub-history: removing any one op makes it linearizable. Empty if
   * the search for it exceeded its budget.
   */
  readonly minimal: readonly number[];
  /**
   * The invocation lines to show to users, in ascending order: ops that contradict each other whatever the nearby ops
   * did, plus the latest ops that may have written the values they observed. Unlike `minimal`, this includes the write
   * whose value a stale read returned. Absent if the search exceeded its budget or the conflict has more than ten ops.
   */
  readonly conflict?: readonly number[];
  /**
   * The smallest range of lines found that shows the violation regardless of earlier ops. If the earlier history cannot
   * be summarized, this is just the range that the conflicting ops span.
   */
  readonly window: Stretch;
  /**
   * The ops that `prefix`, `configurations`, and `paths` are computed from:
   * - `history`: the whole history up to `completion`.
   * - `window`: only `window`, starting from any state that earlier ops could have produced.
   * - `core`: a few ops, treated as a standalone history.
   */
  readonly basis: 'history' | 'window' | 'core';
  /** The invocation lines of the longest linearizable prefix found, in linearization order. At most the last 100. */
  readonly prefix: readonly number[];
  /** The object's possible states just before the violation, each with the reason why it fails. At most twenty. */
  readonly configurations: readonly {
    readonly state: string;
    /** The invocation lines of the ops that were pending and not yet linearized. */
    readonly pending: readonly number[];
    readonly whyDead: string;
  }[];
  /** The longest distinct partial linearizations, longest first. At most twenty. */
  readonly paths: readonly Path[];
  /**
   * A possible initial value. Present if the op observed a value that no op had written, before any write had
   * completed.
   */
  readonly firstValue?: Value;
  /** The kind of violation. Present if the object is a register and the op observed a stale or unwritten value. */
  readonly clash?: Clash;
}

/** An op that observed a register value that was stale or had never been written. */
export interface Clash {
  /**
   * The reason why the value could not be observed:
   * - `overwritten`: another op wrote or observed a newer value, and completed before this op began.
   * - `never-written`: no op had written the value.
   * - `failed-write`: only a failed op had written the value.
   */
  readonly kind: 'overwritten' | 'never-written' | 'failed-write';
  /** The invocation line of the op that cannot be linearized. */
  readonly op: number;
  /** For `overwritten`, the invocation line of the op that wrote or observed the newer value. */
  readonly by?: number;
}

/** An inclusive range of history lines. */
export interface Stretch {
  readonly from: number;
  readonly to: number;
}

/** A partial linearization, and the op that cannot come next. */
export interface Path {
  /** The number of leading steps omitted. A path keeps only its last 100 steps. */
  readonly skipped: number;
  /** The object's state before the first of `steps`. */
  readonly start: string;
  /** Each op's invocation line and the state after it, in order. */
  readonly steps: readonly { readonly op: number; readonly state: string }[];
  /** The invocation line of the op that cannot be linearized next, and the reason. */
  readonly dies: { readonly op: number; readonly why: string };
}
