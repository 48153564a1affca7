/** Messages and durable records. They are type aliases, because an interface is not assignable to `Json`. */

import type { Body } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
import type { Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Changes } from './placement.ts';
import type { Version } from './versions.ts';

/** A key's durable record. It is overwritten with null once the key has been handed off. */
export type ObjectRecord = {
  readonly versions: readonly Version[];
  /** The actor id under which this node issues dots for the key. */
  readonly server: string;
  /** The replicas on whose behalf this node holds the key. Empty if it owns the key. */
  readonly hints: readonly string[];
};

/** An administrator's request to change the ring. */
export type RingChange = { readonly type: 'join' | 'leave'; readonly node: string };

export type Messages = MessageTable<{
  /**
   * A client's write, forwarded to one of the key's replicas. Only the incarnation `life` executes it, because a later
   * one could not recognize a duplicate.
   */
  forward: { life: number; number: number; client: string; request: Request };

  /** Acknowledges a `forward`. */
  taken: { number: number };

  /**
   * Replicates all of the coordinator's versions of a key. `hint` names the replica that the receiver substitutes for.
   */
  store: { number: number; key: Scalar; versions: readonly Version[]; hint: string | null };
  stored: { number: number };

  fetch: { number: number; key: Scalar };
  fetched: { number: number; versions: readonly Version[] };

  /** Read repair for a replica that returned stale versions. */
  repair: { key: Scalar; versions: readonly Version[] };

  /** Transfers a hinted key to its owner. `epoch` identifies the sender's view of the ring. */
  'hand-off': { key: Scalar; versions: readonly Version[]; epoch: number };
  /** Confirms that a handoff is durable, and echoes its `epoch`. */
  'handed-off': { key: Scalar; digest: number; epoch: number };

  /**
   * Merkle tree hashes, each with its key range and tree index. Also gossips the sender's incarnation and view of the
   * ring.
   */
  compare: { life: number; changes: Changes; hashes: readonly (readonly [range: number, at: number, hash: number])[] };
  /** The sender's objects in the differing leaves. The receiver replies with any versions that the sender lacks. */
  exchange: {
    epoch: number;
    leaves: readonly (readonly [range: number, at: number])[];
    objects: readonly (readonly [Scalar, readonly Version[]])[];
  };
}>;

export type DynamoMessage = Messages[keyof Messages] | RingChange;

/** Also covers client requests and replies. */
export type DynamoBody = DynamoMessage | (Body & { readonly type: string });
