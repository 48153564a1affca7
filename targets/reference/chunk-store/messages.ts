/** Messages and durable records. They are type aliases, because an interface is not assignable to `Json`. */

import type { Body, Json } from '../../../node-contract/message.ts';
import type { MessageTable, NoFields } from '../../shared/handlers.ts';

export type Key = string | number;

/** Identifies a client request, and thereby its record, across retries. */
export type Origin = { readonly client: string; readonly id: number };

export type FileRecord = Origin & { readonly value: Json };

/** The nodes that a block's records flow through, starting with the primary. */
export type Pipeline = readonly string[];

/** `round` distinguishes the attempts of one request. */
export type Reading = Origin & { readonly round: number };
/** `length` is null while the block is open. */
export type LocatedBlock = {
  readonly block: number;
  readonly length: number | null;
  readonly nodes: readonly string[];
};

/** An entry in the name node's log. */
export type Edit =
  | { readonly does: 'add'; readonly key: Key; readonly block: number; readonly pipeline: Pipeline }
  | { readonly does: 'close'; readonly block: number; readonly length: number };

export type Messages = MessageTable<{
  /**
   * Requests a file's last block for writing. If that block is closed, the name node allocates a new one. `refused` names
   * a block whose primary has refused an append.
   */
  open: { key: Key; refused: number | null };
  opened: { key: Key; block: number; pipeline: Pipeline };
  /** Requests the locations of all of a file's blocks, or only of `block`. */
  locate: { key: Key; block?: number; reading: Reading };
  located: { reading: Reading; blocks: readonly LocatedBlock[] };

  /** Requests blocks from a data node. The reply omits any block that the node cannot serve. */
  'read-blocks': { blocks: readonly (readonly [block: number, length: number | null])[]; reading: Reading };
  content: { reading: Reading; blocks: readonly (readonly [block: number, records: readonly FileRecord[]])[] };

  /** Sent to a block's primary, which replies once the whole pipeline has the record, or refuses it. */
  'append-record': { block: number; pipeline: Pipeline; record: FileRecord };
  appended: { origin: Origin };
  refused: { block: number; origin: Origin };

  /** Carries records from `offset` on down the pipeline. An `ack` travels back up with the replicated length. */
  packet: { block: number; pipeline: Pipeline; offset: number; records: readonly FileRecord[] };
  ack: { block: number; length: number };

  /** Sent by a data node on every tick. Renews its leases on the listed blocks. */
  heartbeat: { leases: readonly number[] };
  /** Lists a data node's replicas and their lengths. A starting name node requests it with `ask-report`. */
  report: { replicas: readonly (readonly [block: number, length: number])[] };
  'ask-report': NoFields;

  /** The primary's notices that a block is full, or that its pipeline is unresponsive. */
  full: { block: number };
  stalled: { block: number };
  /** Notifies a primary that the block accepts no more records. */
  closed: { block: number };

  /** Orders a data node to make its replica read-only and report its final length. */
  seal: { block: number };
  /** `isWhole` is false if a crash may have truncated the replica. */
  sealed: { block: number; length: number; isWhole: boolean };

  /** Orders a data node to copy a closed block to the node `to`, which confirms with `copied`. */
  replicate: { block: number; length: number; to: string };
  copy: { block: number; records: readonly FileRecord[] };
  copied: { block: number; length: number };
}>;

export type ChunkStoreMessage = Messages[keyof Messages];

/** Also covers client requests and replies. */
export type ChunkStoreBody = ChunkStoreMessage | (Body & { readonly type: string });
