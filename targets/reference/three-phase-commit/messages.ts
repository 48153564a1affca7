/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */

import type { Body } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Decision } from '../two-phase-commit/messages.ts';

/** The states of a site that has voted yes and does not know the decision. Before voting, a site is in `initial`. */
export type Undecided = 'wait' | 'precommit';

/** A transaction sequence number for each coordinator incarnation. */
export type SequenceNumbers = readonly (readonly [life: string, number: number])[];

export type Messages = MessageTable<{
  'vote-request': {
    tx: string;
    /** The name by which clients can inspect the transaction. */
    name: Scalar;
    /** The nodes that must vote no. */
    against: readonly string[];
  };

  vote: { tx: string; vote: 'yes' | 'no' };

  precommit: { tx: string };

  acknowledge: { tx: string };

  decide: { tx: string; decision: Decision };

  /** A site's message to itself. It is queued behind the sync, so it signals that the decision is durable. */
  'decision-durable': { tx: string; decision: Decision };

  /** A new coordinator's request for the state of each operational site. */
  poll: { tx: string };

  state: { tx: string; state: Undecided };

  /** A recovering site's request for the decision. */
  inquire: { tx: string };

  /** The reply to `inquire` from a site that is also recovering and undecided. */
  standing: { tx: string; state: Undecided };

  /** Asks for permission to forget the decisions of transactions up to `upTo`. */
  'may-forget': { batch: string; upTo: SequenceNumbers };

  /** Grants a `may-forget`: the sender has none of those transactions open. */
  forgettable: { batch: string };
}>;

export type ThreePhaseMessage = Messages[keyof Messages];

/** A protocol message, or a client request or reply. */
export type ThreePhaseBody = ThreePhaseMessage | (Body & { readonly type: string });

/** A logged state change. The latest record for a transaction wins. */
export type StateRecord = { readonly tx: string; readonly name: Scalar | null; readonly state: Undecided };

/** A logged decision. A site that voted no or never voted records an abort. */
export type DecisionRecord = {
  readonly tx: string;
  readonly name: Scalar | null;
  readonly vote: 'yes' | 'no' | null;
  readonly decision: Decision;
};

export type LogRecord = StateRecord | DecisionRecord;

/** The state that results from all log records before `next`. */
export type Checkpoint = {
  readonly next: number;
  readonly undecided: readonly StateRecord[];
  readonly decided: readonly DecisionRecord[];
  /** The highest forgotten transaction numbers. */
  readonly forgotten: SequenceNumbers;
};
