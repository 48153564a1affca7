/** The interfaces through which `ftest check` pairs a workload with a consistency model and a checker. */
import type { Verdict } from '../checkers/checker.ts';
import type { ModelOptions } from '../checkers/models/model.ts';
import type { PropertyOptions } from '../checkers/properties/property.ts';
import type { History } from '../history/history.ts';
import type { Spelling } from './options.ts';

/** Search limits and progress callbacks for one check. */
export interface SearchLimits {
  readonly observeFailedCas: boolean;
  /**
   * The search budget: configurations per object, or edge visits for transactions. Defaults to the checker's own limit.
   */
  readonly budget?: number;
  readonly workers?: number;
  /** Whether the checker must run on this thread and return a verdict instead of a promise. */
  readonly isSynchronous?: boolean;
  /** Whether to return a legal order of the ops, if one is found. */
  readonly linearization: boolean;
  /** Whether to explain a violation. A string omits evidence that the explanation does not use. Default: true. */
  readonly evidence?: boolean | 'explanation' | 'story';
  /** Called periodically with the work done and the total, in an unspecified unit. */
  readonly onProgress: (done: number, total: number) => void;
  /** Polled periodically. Once it returns true, anything undecided is reported as unknown. */
  readonly isOverdue: () => boolean;
}

/** Facts about the system that the caller supplies in addition to the history. */
export interface SuppliedFacts {
  readonly objects: ModelOptions;
  readonly transactions: {
    readonly sequentialKeys?: boolean;
    readonly linearizableKeys?: boolean;
    readonly writesFollowReads?: boolean;
    readonly inference?: boolean;
  };
  readonly properties?: PropertyOptions;
  /** How error messages name options. Default: by their command-line flags. */
  readonly spelling?: Spelling;
}

/** A workload whose histories can be checked. */
export interface CheckableWorkload {
  readonly name: string;
  /** Single objects, multi-key transactions, or a workload with its own property checker. */
  readonly kind: 'object' | 'transactions' | 'classic';
  readonly summary: string;
  readonly fs: readonly string[];
  /** The supported consistency models. Empty if the workload defines its own properties. */
  readonly models: readonly string[];
  /** Creates a checker for `models`, or for the strongest model if none is given. Throws BadInput for invalid options. */
  createChecker(models: readonly string[], facts: SuppliedFacts): HistoryChecker;
}

/** A checker that is configured for one workload and consistency model. */
export interface HistoryChecker {
  readonly workload: string;
  /** The consistency model, or null if the workload defines its own properties. */
  readonly model: string | null;
  /** The phrase that follows "checked for" in reports, such as "linearizability". */
  readonly property: string;
  /** The phrase that follows a subject such as "key 7" in reports, such as "is not linearizable". */
  readonly breach: string;
  /** Whether the checker depends on real-time order between processes. */
  readonly realTime: boolean;
  /** The supported op names. */
  readonly fs: readonly string[];
  /** Checks a history. Throws ModelMismatch for an unsupported op. */
  check(history: History, limits: SearchLimits): Verdict | Promise<Verdict>;
  /** Returns an invalid verdict's anomalies and the models that they rule out. */
  ruledOut(verdict: Verdict): RuledOut;
}

export interface RuledOut {
  /** The anomalies found, using Elle's names if they exist. */
  readonly anomalies: readonly string[];
  /** The weakest models that are ruled out. `alsoNot` lists the stronger ones. */
  readonly not: readonly string[];
  readonly alsoNot: readonly string[];
}
