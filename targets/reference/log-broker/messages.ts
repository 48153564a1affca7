/** Messages and durable records. They are type aliases, because an interface is not assignable to `Json`. */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { RaftBody } from '../raft/messages.ts';

/**
 * A record in a partition. Its offset is its zero-based index in the log, and `epoch` is the leader epoch in which it
 * was appended. `producer` and `sequence` identify it across retries.
 */
export type Record = {
  readonly epoch: number;
  readonly producer: string;
  readonly sequence: number;
  readonly key: string;
  readonly value: Json;
  /** Null outside a transaction, and `open` inside one. `commit` and `abort` are transaction markers. */
  readonly transaction: null | 'open' | 'commit' | 'abort';
};

/** Sent by each broker to the active controller. */
export type Heartbeat = { readonly type: 'heartbeat'; readonly brokerEpoch: number };

/** A follower's position in a partition. All records before `offset` are on its disk. */
export type FetchPosition = {
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly offset: number;
  /** The epoch of the record before `offset`, or 0 if there is none. */
  readonly lastEpoch: number;
  readonly highWatermark: number;
};

/** Requests new records for all partitions that the receiver leads. `id` increases, even across restarts. */
export type Fetch = {
  readonly type: 'fetch';
  readonly id: number;
  readonly brokerEpoch: number;
  readonly positions: readonly FetchPosition[];
};

/**
 * The records from the requested position on. If the logs have diverged, the last epoch in which they may agree
 * instead.
 */
export type Fetched = {
  readonly partition: number;
  readonly records: readonly Record[];
  readonly highWatermark: number;
  readonly diverging: EpochEnd | null;
};

/** `endOffset` is one past the epoch's last record. */
export type EpochEnd = { readonly epoch: number; readonly endOffset: number };

export type FetchReply = { readonly type: 'fetch-reply'; readonly id: number; readonly partitions: readonly Fetched[] };

/**
 * A leader's message to itself. Sends wait for earlier syncs, so its arrival proves that the log is durable up to
 * `offset`.
 */
export type Flushed = {
  readonly type: 'flushed';
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly offset: number;
};

/** Sends a record to a leader on behalf of a client. `id` is the `msg_id` of the client's request. */
export type Produce = {
  readonly type: 'produce';
  readonly client: string;
  readonly id: number;
  readonly partition: number;
  readonly record: Omit<Record, 'epoch'>;
};

export type ProduceReply = {
  readonly type: 'produce-reply';
  readonly client: string;
  readonly id: number;
  readonly offset: number;
  /** The result, if the record was a command to the coordinator. */
  readonly result: Json;
};

/** Requests the records of each key, starting at the given offset. */
export type Consume = {
  readonly type: 'consume';
  readonly client: string;
  readonly id: number;
  readonly partition: number;
  readonly offsets: { readonly [key: string]: number };
};

export type ConsumeReply = {
  readonly type: 'consume-reply';
  readonly client: string;
  readonly id: number;
  readonly partition: number;
  readonly msgs: Polled;
};

export type Polled = { readonly [key: string]: readonly (readonly [offset: number, value: Json])[] };

/** Requests a partition's next records for a member of the consumer group. */
export type Process = {
  readonly type: 'process';
  readonly id: number;
  readonly partition: number;
  readonly offset: number;
};

export type ProcessReply = {
  readonly type: 'process-reply';
  readonly id: number;
  readonly partition: number;
  readonly records: readonly (readonly [offset: number, key: string, msg: Json])[];
  /** The offset at which the member should continue. */
  readonly next: number;
};

/** The coordinator's request to write a transaction marker to a partition. */
export type Mark = {
  readonly type: 'mark';
  readonly partition: number;
  readonly transaction: string;
  readonly commits: boolean;
};

/** Confirms that the marker is committed. */
export type MarkReply = { readonly type: 'mark-reply'; readonly partition: number; readonly transaction: string };

export type BrokerMessage =
  | Heartbeat
  | Fetch
  | FetchReply
  | Flushed
  | Produce
  | ProduceReply
  | Consume
  | ConsumeReply
  | Process
  | ProcessReply
  | Mark
  | MarkReply;

/** Also covers Raft messages, and client requests and replies. */
export type BrokerBody = BrokerMessage | RaftBody | (Body & { readonly type: string });
