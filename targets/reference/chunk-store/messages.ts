/** Messages and durable records. They are type aliases, because an interface is not assignable to `Json`. */
import type { Body, Json } from '../../../node-contract/message.ts';

export type Key = string | number;

/** Identifies a client request, and thereby its record, across retries. */
export type Origin = { readonly client: string; readonly id: number };

export type FileRecord = Origin & { readonly value: Json };

/** The nodes that a block's records flow through, starting with the primary. */
export type Pipeline = readonly string[];

/**
 * Requests a file's last block for writing. If that block is closed, the name node allocates a new one. `refused` names
 * a block whose primary has refused an append.
 */
export type Open = { readonly type: 'open'; readonly key: Key; readonly refused: number | null };
export type Opened = {
  readonly type: 'opened';
  readonly key: Key;
  readonly block: number;
  readonly pipeline: Pipeline;
};

/** `round` distinguishes the attempts of one request. */
export type Reading = Origin & { readonly round: number };
/** Requests the locations of all of a file's blocks, or only of `block`. */
export type Locate = { readonly type: 'locate'; readonly key: Key; readonly block?: number; readonly reading: Reading };
export type Located = { readonly type: 'located'; readonly reading: Reading; readonly blocks: readonly LocatedBlock[] };
/** `length` is null while the block is open. */
export type LocatedBlock = {
  readonly block: number;
  readonly length: number | null;
  readonly nodes: readonly string[];
};

/** Requests blocks from a data node. The reply omits any block that the node cannot serve. */
export type Read = {
  readonly type: 'read-blocks';
  readonly blocks: readonly (readonly [block: number, length: number | null])[];
  readonly reading: Reading;
};
export type Content = {
  readonly type: 'content';
  readonly reading: Reading;
  readonly blocks: readonly (readonly [block: number, records: readonly FileRecord[]])[];
};

/** Sent to a block's primary, which replies once the whole pipeline has the record, or refuses it. */
export type Append = {
  readonly type: 'append-record';
  readonly block: number;
  readonly pipeline: Pipeline;
  readonly record: FileRecord;
};
export type Appended = { readonly type: 'appended'; readonly origin: Origin };
export type Refused = { readonly type: 'refused'; readonly block: number; readonly origin: Origin };

/** Carries records from `offset` on down the pipeline. An `Ack` travels back up with the replicated length. */
export type Packet = {
  readonly type: 'packet';
  readonly block: number;
  readonly pipeline: Pipeline;
  readonly offset: number;
  readonly records: readonly FileRecord[];
};
export type Ack = { readonly type: 'ack'; readonly block: number; readonly length: number };

/** Sent by a data node on every tick. Renews its leases on the listed blocks. */
export type Heartbeat = { readonly type: 'heartbeat'; readonly leases: readonly number[] };
/** Lists a data node's replicas and their lengths. A starting name node requests it with `AskReport`. */
export type Report = {
  readonly type: 'report';
  readonly replicas: readonly (readonly [block: number, length: number])[];
};
export type AskReport = { readonly type: 'ask-report' };

/** The primary's notices that a block is full, or that its pipeline is unresponsive. */
export type Full = { readonly type: 'full'; readonly block: number };
export type Stalled = { readonly type: 'stalled'; readonly block: number };
/** Notifies a primary that the block accepts no more records. */
export type Closed = { readonly type: 'closed'; readonly block: number };

/** Orders a data node to make its replica read-only and report its final length. */
export type Seal = { readonly type: 'seal'; readonly block: number };
/** `isWhole` is false if a crash may have truncated the replica. */
export type Sealed = {
  readonly type: 'sealed';
  readonly block: number;
  readonly length: number;
  readonly isWhole: boolean;
};

/** Orders a data node to copy a closed block to the node `to`, which confirms with `Copied`. */
export type Replicate = {
  readonly type: 'replicate';
  readonly block: number;
  readonly length: number;
  readonly to: string;
};
export type Copy = { readonly type: 'copy'; readonly block: number; readonly records: readonly FileRecord[] };
export type Copied = { readonly type: 'copied'; readonly block: number; readonly length: number };

/** An entry in the name node's log. */
export type Edit =
  | { readonly does: 'add'; readonly key: Key; readonly block: number; readonly pipeline: Pipeline }
  | { readonly does: 'close'; readonly block: number; readonly length: number };

export type ChunkStoreMessage =
  | Open
  | Opened
  | Locate
  | Located
  | Read
  | Content
  | Append
  | Appended
  | Refused
  | Packet
  | Ack
  | Heartbeat
  | Report
  | AskReport
  | Full
  | Stalled
  | Closed
  | Seal
  | Sealed
  | Replicate
  | Copy
  | Copied;

/** Also covers client requests and replies. */
export type ChunkStoreBody = ChunkStoreMessage | (Body & { readonly type: string });
