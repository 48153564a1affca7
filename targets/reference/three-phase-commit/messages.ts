/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */
import type { Body } from '../../../node-contract/message.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Decision } from '../two-phase-commit/messages.ts';

/** The states of a site that has voted yes and does not know the decision. Before voting, a site is in `initial`. */
export type Undecided = 'wait' | 'precommit';

export type VoteRequest = {
  readonly type: 'vote-request';
  readonly tx: string;
  /** The name by which clients can inspect the transaction. */
  readonly name: Scalar;
  /** The nodes that must vote no. */
  readonly against: readonly string[];
};

export type Vote = { readonly type: 'vote'; readonly tx: string; readonly vote: 'yes' | 'no' };

export type Precommit = { readonly type: 'precommit'; readonly tx: string };

export type Acknowledge = { readonly type: 'acknowledge'; readonly tx: string };

export type Decide = { readonly type: 'decide'; readonly tx: string; readonly decision: Decision };

/** A site's message to itself. It is queued behind the sync, so it signals that the decision is durable. */
export type DecisionDurable = { readonly type: 'decision-durable'; readonly tx: string; readonly decision: Decision };

/** A new coordinator's request for the state of each operational site. */
export type Poll = { readonly type: 'poll'; readonly tx: string };

export type State = { readonly type: 'state'; readonly tx: string; readonly state: Undecided };

/** A recovering site's request for the decision. */
export type Inquire = { readonly type: 'inquire'; readonly tx: string };

/** The reply to `Inquire` from a site that is also recovering and undecided. */
export type Standing = { readonly type: 'standing'; readonly tx: string; readonly state: Undecided };

/** A transaction sequence number for each coordinator incarnation. */
export type SequenceNumbers = readonly (readonly [life: string, number: number])[];

/** Asks for permission to forget the decisions of transactions up to `upTo`. */
export type MayForget = { readonly type: 'may-forget'; readonly batch: string; readonly upTo: SequenceNumbers };

/** Grants a `MayForget`: the sender has none of those transactions open. */
export type Forgettable = { readonly type: 'forgettable'; readonly batch: string };

export type ThreePhaseMessage =
  | VoteRequest
  | Vote
  | Precommit
  | Acknowledge
  | Decide
  | DecisionDurable
  | Poll
  | State
  | Inquire
  | Standing
  | MayForget
  | Forgettable;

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
