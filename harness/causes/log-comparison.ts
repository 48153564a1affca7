/** The difference between the logs of a failing run and those of similar runs that pass. */
export interface LogComparison {
  /** The number of passing runs that were compared. */
  readonly passingRuns: number;
  /** The first line of each kind that those runs lack, from the first fault on. */
  readonly lines: readonly {
    readonly node: string;
    /** Nanoseconds since the load began. */
    readonly atNs: number;
    readonly text: string;
  }[];
}
