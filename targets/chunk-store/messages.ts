/** What the nodes say to each other, and what they write down. Types, not interfaces: all of it must be JSON. */
import type { Body, Json } from '../../protocol/message.ts';

export type Key = string | number;

/** A client's request at the node that it asked: a record is known by it, however often it is sent. */
export type Origin = { readonly client: string; readonly id: number };

/** What clients append to files. */
export type FileRecord = Origin & { readonly value: Json };

/** The nodes through which the records of a block pass, the primary first. */
export type Pipeline = readonly string[];

/**
 * Of a file to be written: the block at its end, a new one where the last is closed. `refused` names a block whose primary
 * takes nothing more.
 */
export type Open = { readonly type: 'open'; readonly key: Key; readonly refused: number | null };
export type Opened = {
  readonly type: 'opened';
  readonly key: Key;
  readonly block: number;
  readonly pipeline: Pipeline;
};

/** `round` tells the attempts of one request apart. */
export type Reading = Origin & { readonly round: number };
/** Of a file to be read: all its blocks, or only that one. */
export type Locate = { readonly type: 'locate'; readonly key: Key; readonly block?: number; readonly reading: Reading };
export type Located = { readonly type: 'located'; readonly reading: Reading; readonly blocks: readonly LocatedBlock[] };
/** The length is null while the block is written. */
export type LocatedBlock = {
  readonly block: number;
  readonly length: number | null;
  readonly nodes: readonly string[];
};

/** To a data node, which gives what it has of these blocks, and leaves out those of which that is not enough. */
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

/** To the primary of a block, which answers when the whole pipeline has the record, or that it takes no more. */
export type Append = {
  readonly type: 'append-record';
  readonly block: number;
  readonly pipeline: Pipeline;
  readonly record: FileRecord;
};
export type Appended = { readonly type: 'appended'; readonly origin: Origin };
export type Refused = { readonly type: 'refused'; readonly block: number; readonly origin: Origin };

/** Down the pipeline: records of a block from `offset` on; and up again: all have so many. */
export type Packet = {
  readonly type: 'packet';
  readonly block: number;
  readonly pipeline: Pipeline;
  readonly offset: number;
  readonly records: readonly FileRecord[];
};
export type Ack = { readonly type: 'ack'; readonly block: number; readonly length: number };

/** From data nodes with each tick. It renews the leases on these blocks. */
export type Heartbeat = { readonly type: 'heartbeat'; readonly leases: readonly number[] };
/** Each replica that a data node has, with its length; and the question for it, with which a name node begins. */
export type Report = {
  readonly type: 'report';
  readonly replicas: readonly (readonly [block: number, length: number])[];
};
export type AskReport = { readonly type: 'ask-report' };

/** The primary says that a block is full, or that its pipeline does not answer. */
export type Full = { readonly type: 'full'; readonly block: number };
export type Stalled = { readonly type: 'stalled'; readonly block: number };
/** To a primary: the block takes no more records. */
export type Closed = { readonly type: 'closed'; readonly block: number };

/** The name node ends the writing of a block; the replica will never be longer. */
export type Seal = { readonly type: 'seal'; readonly block: number };
/** Not whole is a replica that may have lost its end in a crash. */
export type Sealed = {
  readonly type: 'sealed';
  readonly block: number;
  readonly length: number;
  readonly isWhole: boolean;
};

/** The name node has a closed block copied to another node, which then says that it has it. */
export type Replicate = {
  readonly type: 'replicate';
  readonly block: number;
  readonly length: number;
  readonly to: string;
};
export type Copy = { readonly type: 'copy'; readonly block: number; readonly records: readonly FileRecord[] };
export type Copied = { readonly type: 'copied'; readonly block: number; readonly length: number };

/** Entries of the name node's log. */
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

/** Everything else comes from clients, or goes to them. */
export type ChunkStoreBody = ChunkStoreMessage | (Body & { readonly type: string });
