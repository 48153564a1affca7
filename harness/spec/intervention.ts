/** An intervention changes one thing in a simulated run, to see whether its failure depends on that. */

/** Identifies a statement in any run that is the same up to that statement. */
export interface StatementPlace {
  readonly node: string;
  readonly site: string;
  readonly sentMs: number;
}

/** The statements of a request or a job, from one site to another. */
export interface Section {
  /** Absent if the section is in progress once, from the exclusion's start. */
  readonly start?: string | undefined;
  /** Absent if nothing has to wait for this section. */
  readonly end?: string | undefined;
  /** Whether its first statement waits while any section is in progress. */
  readonly waits: boolean;
  /** Whether it also ends with the transaction in which it starts. */
  readonly isInTransaction: boolean;
}

/** Keeps sections from overlapping. It applies to all their executions, because one race may occur many times in a run. */
export interface Exclusion {
  readonly type: 'exclusion';
  readonly sections: readonly Section[];
  /** The start of the first overlap. Up to that time, the run stays exactly the same. */
  readonly fromMs: number;
  /** A section that takes another path counts as ended after this time. */
  readonly limitMs: number;
  /** In a control run, a statement is executed at once, and only its response waits. */
  readonly isControl: boolean;
}

/** Leaves out the faults that begin at or after a time. */
export interface FewerFaults {
  readonly type: 'fewer-faults';
  readonly fromMs: number;
  /** Kills a statement's node instead, either before the server gets the statement, or once it has responded. */
  readonly crash?: StatementPlace & { readonly isAfter: boolean };
}

export type Intervention = Exclusion | FewerFaults;
