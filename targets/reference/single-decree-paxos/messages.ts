/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Relay } from '../../shared/stand-in.ts';

/**
 * A numbered proposal (Paxos Made Simple, §2.2). Ballots are encoded as in paxos/ballot.ts: they are totally ordered,
 * no two nodes share one, and 0 is lower than all of them.
 */
export type Proposal = { readonly ballot: number; readonly value: Json };

/** An acceptor's durable state for one instance (§2.2). */
export type AcceptorRecord = { readonly promised: number; readonly accepted: Proposal | null };

/** Phase 1a. `instance` is the client's key, and each key is decided independently. */
export type Prepare = { readonly type: 'prepare'; readonly instance: Scalar; readonly ballot: number };

/** Phase 1b: a promise to accept nothing below `ballot`, with the highest-ballot proposal accepted so far. */
export type PromiseReply = {
  readonly type: 'promise';
  readonly instance: Scalar;
  readonly ballot: number;
  readonly accepted: Proposal | null;
};

/** Phase 2a. */
export type Accept = {
  readonly type: 'accept';
  readonly instance: Scalar;
  readonly ballot: number;
  readonly value: Json;
};

/** Phase 2b. It is sent to the proposer, which is the distinguished learner for its own ballot (§2.3). */
export type Accepted = { readonly type: 'accepted'; readonly instance: Scalar; readonly ballot: number };

/** Rejects a request with a stale ballot. `ballot` is the acceptor's current promise (§2.2). */
export type Preempted = { readonly type: 'preempted'; readonly instance: Scalar; readonly ballot: number };

/** Announces a chosen value to the other learners (§2.3). */
export type Decided = {
  readonly type: 'decided';
  readonly instance: Scalar;
  readonly ballot: number;
  readonly value: Json;
};

export type SingleDecreeMessage = Prepare | PromiseReply | Accept | Accepted | Preempted | Decided | Relay;

/** A protocol message, or a client request or reply. */
export type SingleDecreeBody = SingleDecreeMessage | (Body & { readonly type: string });
