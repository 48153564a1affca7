import type { Candidate, Entry } from '../corpus/entry.ts';

/** One way of choosing runs. */
export interface Strategy {
  /** Strategies with the same name share a row of the summary. */
  readonly name: string;
  /** Its share of the search's cost, relative to the others. It may change as the search goes on. */
  readonly weight: number;
  /** The number of ordinary runs that a strategy of weight 1 makes before this one begins. Default: 0. */
  readonly delay?: number;
  /**
   * Set if its runs are added to the rounds, and no other strategy learns from them. It then costs only its share of the time, because the
   * others make the same runs with and without it.
   */
  readonly isIsolated?: boolean;
  /** Why it cannot make any run, as a clause for the summary. */
  readonly whyUnavailable?: string | undefined;
  /** Returns undefined if it has no run to offer until further results are known. */
  propose(): Candidate | undefined;
  /** Receives each run of any strategy that has new features, and that shares its discoveries. */
  onNovelRun?(entry: Entry): void;
}

/** The part that a strategy has had in a search. */
export interface StrategySummary {
  /** Such as `episodes`. */
  readonly strategy: string;
  readonly runs: number;
  /** The number of coverage features that its runs were the first to reach. */
  readonly newFeatures: number;
  /** The number of faults that hit a node at a chosen I/O site or system call. */
  readonly aimedFaults: number;
  /** Why the search could not use it. */
  readonly whyUnavailable?: string;
}
