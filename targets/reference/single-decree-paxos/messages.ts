/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */

import type { Body, Json } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Relay } from '../../shared/stand-in.ts';

/**
 * A numbered proposal (Paxos Made Simple, §2.2). Ballots are encoded as in paxos/ballot.ts: they are totally ordered,
 * no two nodes share one, and 0 is lower than all of them.
 */
export type Proposal = { readonly ballot: number; readonly value: Json };

/** An acceptor's durable state for one instance (§2.2). */
export type AcceptorRecord = { readonly promised: number; readonly accepted: Proposal | null };

export type Messages = MessageTable<{
  /** Phase 1a. `instance` is the client's key, and each key is decided independently. */
  prepare: { instance: Scalar; ballot: number };

  /** Phase 1b: a promise to accept nothing below `ballot`, with the highest-ballot proposal accepted so far. */
  promise: { instance: Scalar; ballot: number; accepted: Proposal | null };

  /** Phase 2a. */
  accept: { instance: Scalar; ballot: number; value: Json };

  /** Phase 2b. It is sent to the proposer, which is the distinguished learner for its own ballot (§2.3). */
  accepted: { instance: Scalar; ballot: number };

  /** Rejects a request with a stale ballot. `ballot` is the acceptor's current promise (§2.2). */
  preempted: { instance: Scalar; ballot: number };

  /** Announces a chosen value to the other learners (§2.3). */
  decided: { instance: Scalar; ballot: number; value: Json };
}>;

export type SingleDecreeMessage = Messages[keyof Messages] | Relay;

/** A protocol message, or a client request or reply. */
export type SingleDecreeBody = SingleDecreeMessage | (Body & { readonly type: string });
