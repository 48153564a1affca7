/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */

import type { Body, Json } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
import type { Reply } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Step } from './steps.ts';

export type Decision = 'commit' | 'abort';

/**
 * A transaction's wound-wait timestamp, which it keeps across retries. A lower `clock` is older, and `id` breaks ties.
 */
export type Age = { readonly clock: number; readonly id: string };

export type Messages = MessageTable<{
  /** Asks a participant to acquire locks, execute the steps, and return their results. */
  execute: {
    tx: string;
    age: Age;
    /** The name by which clients can inspect the transaction. */
    name: Scalar | null;
    steps: readonly Step[];
    /** Whether this read-only part is the whole transaction, so that its locks can be released immediately. */
    isWhole: boolean;
  };

  executed: {
    tx: string;
    /** Identifies this execution by incarnation and counter, because a duplicate message can execute the steps again. */
    execution: string;
    results: readonly Json[];
  };

  /** Reports that a step failed. `reply` is the error for the client. */
  refused: { tx: string; reply: Reply };

  /** Reports that an older transaction took the locks. */
  wounded: { tx: string };

  /** Requests a vote on one specific execution of the steps. */
  prepare: { tx: string; execution: string };

  /** `read-only` is a yes from a participant that has no writes and does not need the decision. */
  vote: { tx: string; vote: 'yes' | 'no' | 'read-only' };

  decide: { tx: string; decision: Decision };

  /** Confirms that the commit is durable on a participant. Once all have confirmed, the coordinator may forget it. */
  acknowledge: { tx: string };

  /** Asks the coordinator for the decision. */
  inquire: { tx: string };
}>;

export type CommitMessage = Messages[keyof Messages];

/** A protocol message, or a client request or reply. */
export type CommitBody = CommitMessage | (Body & { readonly type: string });

/** A participant's yes vote, with the writes and locks that it needs to commit or abort after a crash. */
export type Prepared = {
  readonly type: 'prepared';
  readonly tx: string;
  readonly coordinator: string;
  readonly age: Age;
  readonly name: Scalar | null;
  readonly reads: readonly Scalar[];
  readonly writes: readonly (readonly [key: Scalar, value: Json])[];
  /** The write-locked keys, including any that were not written. */
  readonly locked: readonly Scalar[];
};

/** The decision, as logged by a participant. */
export type Decided = { readonly type: 'decided'; readonly tx: string; readonly decision: Decision };

/** The coordinator's commit decision. Aborts are presumed, so they are not logged. */
export type Committing = { readonly type: 'committing'; readonly tx: string; readonly participants: readonly string[] };

/** Records that every participant has acknowledged the commit. */
export type Ended = { readonly type: 'ended'; readonly tx: string };

export type LogRecord = Prepared | Decided | Committing | Ended;

/** A participant's vote on a finished transaction, and its outcome. */
export type Verdict = {
  readonly tx: string;
  readonly name: Scalar | null;
  readonly vote: 'yes' | 'no';
  readonly decision: Decision;
};

/** The state that results from all log records before `next`. */
export type Checkpoint = {
  readonly next: number;
  readonly contents: readonly (readonly [key: Scalar, value: Json])[];
  readonly prepared: readonly Prepared[];
  readonly committing: readonly Committing[];
  readonly verdicts: readonly Verdict[];
};
