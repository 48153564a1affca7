/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */

import type { Body, Json } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
import type { Answer, Forward } from '../../shared/replicated-log/log-clients.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import type { Relay } from '../../shared/stand-in.ts';

/**
 * A proposal ⟨ballot, slot, command⟩, called a pvalue in Paxos Made Moderately Complex (§2.2). A null command is a
 * no-op. See ballot.ts for the encoding of ballots; 0 is lower than every real ballot.
 */
export type PValue = { readonly ballot: number; readonly slot: number; readonly command: Command | null };

/** The state after applying every slot up to and including `slot`. */
export type Snapshot = { readonly slot: number; readonly state: Json };

export type Messages = MessageTable<{
  /** Phase 1a, covering every slot from `from` onward. */
  prepare: { ballot: number; from: number };

  /**
   * Phase 1b: a promise to accept nothing below `ballot`. `accepted` holds the acceptor's proposals from the requested
   * slot onward. If some of those slots were compacted, `snapshot` replaces them.
   */
  promise: { ballot: number; accepted: readonly PValue[]; snapshot: Snapshot | null };

  /**
   * Phase 2a for consecutive slots starting at `first`, or a heartbeat if `pvalues` is empty. All slots up to `chosen`
   * are chosen, and all slots up to `last` have been sent to this follower. The reply echoes `round`, which the leader
   * uses to confirm reads.
   */
  accept: { ballot: number; first: number; pvalues: readonly PValue[]; chosen: number; last: number; round: number };

  /**
   * Phase 2b. Acknowledges the request's slots, `first` to `last` (none if `last < first`).
   *
   * `through` is a cumulative acknowledgement that makes up for lost replies: every slot up to it is accepted in this
   * ballot or known to be chosen. `lacks` is true if the leader has sent the slot after `through` but it has not arrived.
   */
  accepted: { ballot: number; first: number; last: number; through: number; lacks: boolean; round: number };

  /** Rejects a request with a stale ballot. `ballot` is the acceptor's current promise. */
  preempted: { ballot: number };

  /** A snapshot for a follower that needs slots which the leader has compacted. The reply is `accepted`. */
  'catch-up': { ballot: number; snapshot: Snapshot; round: number };
}>;

export type PaxosMessage = Messages[keyof Messages] | Forward | Answer | Relay;

/** A protocol message, or a client request or reply. */
export type PaxosBody = PaxosMessage | (Body & { readonly type: string });
