/** Messages and durable records. They are type aliases, because an interface is not assignable to `Json`. */
import type { Body } from '../../../node-contract/message.ts';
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

/**
 * A client's write, forwarded to one of the key's replicas. Only the incarnation `life` executes it, because a later
 * one could not recognize a duplicate.
 */
export type Forward = {
  readonly type: 'forward';
  readonly life: number;
  readonly number: number;
  readonly client: string;
  readonly request: Request;
};

/** Acknowledges a `Forward`. */
export type Taken = { readonly type: 'taken'; readonly number: number };

/**
 * Replicates all of the coordinator's versions of a key. `hint` names the replica that the receiver substitutes for.
 */
export type Store = {
  readonly type: 'store';
  readonly number: number;
  readonly key: Scalar;
  readonly versions: readonly Version[];
  readonly hint: string | null;
};
export type Stored = { readonly type: 'stored'; readonly number: number };

export type Fetch = { readonly type: 'fetch'; readonly number: number; readonly key: Scalar };
export type Fetched = { readonly type: 'fetched'; readonly number: number; readonly versions: readonly Version[] };

/** Read repair for a replica that returned stale versions. */
export type Repair = { readonly type: 'repair'; readonly key: Scalar; readonly versions: readonly Version[] };

/** Transfers a hinted key to its owner. `epoch` identifies the sender's view of the ring. */
export type HandOff = {
  readonly type: 'hand-off';
  readonly key: Scalar;
  readonly versions: readonly Version[];
  readonly epoch: number;
};
/** Confirms that a handoff is durable, and echoes its `epoch`. */
export type HandedOff = {
  readonly type: 'handed-off';
  readonly key: Scalar;
  readonly digest: number;
  readonly epoch: number;
};

/** An administrator's request to change the ring. */
export type RingChange = { readonly type: 'join' | 'leave'; readonly node: string };

/**
 * Merkle tree hashes, each with its key range and tree index. Also gossips the sender's incarnation and view of the
 * ring.
 */
export type CompareHashes = {
  readonly type: 'compare';
  readonly life: number;
  readonly changes: Changes;
  readonly hashes: readonly (readonly [range: number, at: number, hash: number])[];
};
/** The sender's objects in the differing leaves. The receiver replies with any versions that the sender lacks. */
export type ExchangeObjects = {
  readonly type: 'exchange';
  readonly epoch: number;
  readonly leaves: readonly (readonly [range: number, at: number])[];
  readonly objects: readonly (readonly [Scalar, readonly Version[]])[];
};

export type DynamoMessage =
  | Forward
  | Taken
  | Store
  | Stored
  | Fetch
  | Fetched
  | Repair
  | HandOff
  | HandedOff
  | RingChange
  | CompareHashes
  | ExchangeObjects;

/** Also covers client requests and replies. */
export type DynamoBody = DynamoMessage | (Body & { readonly type: string });
