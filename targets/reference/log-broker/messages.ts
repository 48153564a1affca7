/** Messages and durable records. They are type aliases, because an interface is not assignable to `Json`. */

import type { Body, Json } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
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

/** A follower's position in a partition. All records before `offset` are on its disk. */
export type FetchPosition = {
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly offset: number;
  /** The epoch of the record before `offset`, or 0 if there is none. */
  readonly lastEpoch: number;
  readonly highWatermark: number;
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

export type Polled = { readonly [key: string]: readonly (readonly [offset: number, value: Json])[] };

export type Messages = MessageTable<{
  /** Sent by each broker to the active controller. */
  heartbeat: { brokerEpoch: number };

  /** Requests new records for all partitions that the receiver leads. `id` increases, even across restarts. */
  fetch: { id: number; brokerEpoch: number; positions: readonly FetchPosition[] };

  'fetch-reply': { id: number; partitions: readonly Fetched[] };

  /**
   * A leader's message to itself. Sends wait for earlier syncs, so its arrival proves that the log is durable up to
   * `offset`.
   */
  flushed: { partition: number; leaderEpoch: number; offset: number };

  /** Sends a record to a leader on behalf of a client. `id` is the `msg_id` of the client's request. */
  produce: { client: string; id: number; partition: number; record: Omit<Record, 'epoch'> };

  'produce-reply': {
    client: string;
    id: number;
    offset: number;
    /** The result, if the record was a command to the coordinator. */
    result: Json;
  };

  /** Requests the records of each key, starting at the given offset. */
  consume: { client: string; id: number; partition: number; offsets: { readonly [key: string]: number } };

  'consume-reply': { client: string; id: number; partition: number; msgs: Polled };

  /** Requests a partition's next records for a member of the consumer group. */
  process: { id: number; partition: number; offset: number };

  'process-reply': {
    id: number;
    partition: number;
    records: readonly (readonly [offset: number, key: string, msg: Json])[];
    /** The offset at which the member should continue. */
    next: number;
  };

  /** The coordinator's request to write a transaction marker to a partition. */
  mark: { partition: number; transaction: string; commits: boolean };

  /** Confirms that the marker is committed. */
  'mark-reply': { partition: number; transaction: string };
}>;

export type BrokerMessage = Messages[keyof Messages];

/** Also covers Raft messages, and client requests and replies. */
export type BrokerBody = BrokerMessage | RaftBody | (Body & { readonly type: string });
