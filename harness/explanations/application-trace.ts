/** The steps of an application's failing run, and their cause. In results, credentials are masked, but nothing is escaped. */

import type { CallingFrame, DecodedRequest, ResultRows, StatementResult, Verb } from '../recording/decoded-request.ts';

/** An event in the run of an application. */
export interface ApplicationStep {
  /** A `statement` is a SQL statement, a Redis command, or a call of another service. A `message` gets no response. */
  readonly kind:
    | 'request'
    | 'reply'
    | 'statement'
    | 'hold'
    | 'release'
    | 'crash'
    | 'restart'
    | 'fault'
    | 'message'
    | 'file'
    | 'log';
  /** Milliseconds since the trace began. A statement is placed at a time at which its server had it, if there is one. */
  readonly atMs: number;
  /** The time at which a statement was sent. Absent in `races`, whose statements are placed at their arrival. */
  readonly sentMs?: number;
  /** Set if an experiment has made the statement wait. @internal */
  readonly isDelayed?: true;
  /** The index of the request that it belongs to, if that is known. In `races`, a retry has the index 1. */
  readonly request?: number;
  /** Set if that index is a job's, which any worker may run. @internal */
  readonly isOfJob?: true;
  /** The node of the application. It is empty for a fault other than a crash. */
  readonly node: string;
  /** The receiver of a statement. */
  readonly to?: string;
  /** Identifies the connection of a statement among those of its node. */
  readonly connection?: number;
  /** Identifies the explicit transaction of a statement within the run. */
  readonly transaction?: number;
  /** The statement with its parameters, the request, or the reply. For a hold or a release, the statement that waits. */
  readonly text: string;
  /** The exact statement. Only the search for a cause sees it, because `shownStep` removes it. @internal */
  readonly decoded?: DecodedRequest;
  /** A statement's text without its values. */
  readonly site?: string;
  /** The kind of a statement. Runs that were stored by version 0.4 or earlier lack it. */
  readonly verb?: Verb;
  /** Present if the statement ends its transaction. */
  readonly ends?: 'commit' | 'rollback';
  /** The tables and keys that a statement reads. */
  readonly reads?: readonly string[];
  /** The tables and keys that it writes. A commit has those of its transaction. */
  readonly writes?: readonly string[];
  /** The response to a statement. Only the simulator records it. */
  readonly response?: string;
  /** The outcome that a database has reported in that response. */
  readonly result?: StatementResult;
  /** Set if the message or the response never arrived, or if the write was not durable. */
  readonly isLost?: true;
  /** The time at which the server sent that response. */
  readonly respondedMs?: number;
  /** The first rows that a SQL statement returned. */
  readonly rows?: ResultRows;
  /** Set if a hold or a release applies to the statement's response. */
  readonly isResponse?: true;
  /** Set if the statement waited for a lock. */
  readonly waitedForLock?: true;
  /** A phrase such as `this response never arrived`. */
  readonly note?: string;
  /** The line that issued the step, such as `orders.ts:41`: the application's innermost, or else the framework's. */
  readonly source?: string;
  /** The calling frames without those of drivers and ORMs, the innermost first. */
  readonly frames?: readonly CallingFrame[];
}

/** A well-known kind of bug. */
export type BugPattern = 'lost-update' | 'check-before-insert' | 'write-skew' | 'writes-without-transaction';

/** One of the few steps that explain a failure, shortened for a terminal. */
export interface CauseStep {
  /** Its index among all steps. Absent for a statement that only another run has sent. */
  readonly index?: number;
  /** Its request or node, and its transaction, such as `request 2, T1`. It is empty for a fault. */
  readonly actor: string;
  /** The statement or the fault. */
  readonly text: string;
  /** The part of the response that matters. */
  readonly result?: string;
  /** The frames that matter, the innermost first. */
  readonly frames: readonly CallingFrame[];
}

/** The explanation of a failure. Its sentences refer to `steps` by letters: (a) is the first. */
export interface Cause {
  /** Whether an experiment has made the failure disappear. Otherwise the steps show only what happened. */
  readonly isConfirmed: boolean;
  /** Present only if the steps and the experiment prove it. */
  readonly pattern?: BugPattern;
  /** The sentences before the steps. They name the pattern. */
  readonly summary: string;
  /** The steps, in their order. */
  readonly steps: readonly CauseStep[];
  /** The sentences after the steps, which say what the experiments showed. */
  readonly evidence: string;
  /** The pairs of steps whose order decides the outcome, as indexes among all steps. */
  readonly conflicts: readonly { readonly from: number; readonly to: number }[];
  /** The number of statements that `steps` leaves out. */
  readonly foldedStatements: number;
  /** The manual's section on the pattern's usual fixes, relative to the ftest package. */
  readonly fixes?: string;
}

/** The content of a stored run's `steps.json`. @internal */
export interface ApplicationTrace {
  /** The title of each request, such as `POST /orders`. The request with the index 0 is called request 1. */
  readonly requests: readonly string[];
  readonly steps: readonly ApplicationStep[];
}

/** Returns the letter by which sentences refer to a step of a cause. */
export const letterOf = (position: number): string => String.fromCharCode('a'.charCodeAt(0) + position);

/** The result of a changed run. It may be neither, as when the run is unknown or fails another check. */
export interface ChangedRun {
  readonly hasPassed: boolean;
  readonly hasFailed: boolean;
  readonly steps: readonly ApplicationStep[];
}

export const inconclusive: ChangedRun = { hasPassed: false, hasFailed: false, steps: [] };
