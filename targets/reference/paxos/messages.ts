/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */
import type { Body, Json } from '../../../node-contract/message.ts';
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

/** Phase 1a, covering every slot from `from` onward. */
export type Prepare = { readonly type: 'prepare'; readonly ballot: number; readonly from: number };

/**
 * Phase 1b: a promise to accept nothing below `ballot`. `accepted` holds the acceptor's proposals from the requested
 * slot onward. If some of those slots were compacted, `snapshot` replaces them.
 */
export type PromiseReply = {
  readonly type: 'promise';
  readonly ballot: number;
  readonly accepted: readonly PValue[];
  readonly snapshot: Snapshot | null;
};

/**
 * Phase 2a for consecutive slots starting at `first`, or a heartbeat if `pvalues` is empty. All slots up to `chosen`
 * are chosen, and all slots up to `last` have been sent to this follower. The reply echoes `round`, which the leader
 * uses to confirm reads.
 */
export type Accept = {
  readonly type: 'accept';
  readonly ballot: number;
  readonly first: number;
  readonly pvalues: readonly PValue[];
  readonly chosen: number;
  readonly last: number;
  readonly round: number;
};

/**
 * Phase 2b. Acknowledges the request's slots, `first` to `last` (none if `last < first`).
 *
 * `through` is a cumulative acknowledgement that makes up for lost replies: every slot up to it is accepted in this
 * ballot or known to be chosen. `lacks` is true if the leader has sent the slot after `through` but it has not arrived.
 */
export type Accepted = {
  readonly type: 'accepted';
  readonly ballot: number;
  readonly first: number;
  readonly last: number;
  readonly through: number;
  readonly lacks: boolean;
  readonly round: number;
};

/** Rejects a request with a stale ballot. `ballot` is the acceptor's current promise. */
export type Preempted = { readonly type: 'preempted'; readonly ballot: number };

/** A snapshot for a follower that needs slots which the leader has compacted. The reply is `Accepted`. */
export type Catchup = {
  readonly type: 'catch-up';
  readonly ballot: number;
  readonly snapshot: Snapshot;
  readonly round: number;
};

export type PaxosMessage = Prepare | PromiseReply | Accept | Accepted | Preempted | Catchup | Forward | Answer | Relay;

/** A protocol message, or a client request or reply. */
export type PaxosBody = PaxosMessage | (Body & { readonly type: string });
