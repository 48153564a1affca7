/** The broker's configuration, using Kafka's names if they exist. */

import type { ServiceName } from '../../../node-contract/service.ts';
import type { BugName } from './bugs.ts';

/** Kafka's default for `log.flush.interval.messages`, which leaves syncing to the operating system. */
export const neverFlushed = '9223372036854775807';

export interface BrokerConfig {
  /** Whether a record is acknowledged once all in-sync replicas have it, or once the leader has it. */
  readonly acks: 'all' | '1';
  readonly minInsyncReplicas: '2' | '1';
  readonly uncleanLeaderElection: 'false' | 'true';
  readonly enableIdempotence: 'true' | 'false';
  readonly flushIntervalMessages: '1' | typeof neverFlushed;
  /** The number of partitions in the only topic. */
  readonly partitions: number;
  /** Whether the consumer group and transactions are enabled. */
  readonly coordinates: boolean;
  readonly replicationFactor: number;
  /** The maximum number of records per partition in a fetch reply. */
  readonly recordsPerFetch: number;
  /** The interval between timeout checks. The fields below are measured in these ticks. */
  readonly tickMs: number;
  /** How long the controller waits for a heartbeat before it fences a broker. */
  readonly sessionTicks: number;
  /** How long a follower may lag before it is removed from the ISR. */
  readonly lagTicks: number;
  /** The interval between retries. */
  readonly retryTicks: number;
  /** The age at which a request fails, if it definitely had no effect. */
  readonly unavailableTicks: number;
  /** The age at which a request is dropped without a reply. Its client has timed out long before. */
  readonly forgottenTicks: number;
  /** The timeout after which an open transaction is aborted, and an idle member is removed from the group. */
  readonly transactionTicks: number;
  readonly bug: BugName | null;
}

/** A single object literal, because every step reads it and JavaScript engines are faster with one object shape. */
export const correct = (service: ServiceName): BrokerConfig => ({
  acks: 'all',
  minInsyncReplicas: '2',
  uncleanLeaderElection: 'false',
  enableIdempotence: 'true',
  flushIntervalMessages: '1',
  partitions: 4,
  coordinates: service === 'stream',
  replicationFactor: 3,
  recordsPerFetch: 500,
  tickMs: 100,
  sessionTicks: 5,
  lagTicks: 5,
  retryTicks: 3,
  unavailableTicks: 10,
  forgottenTicks: 100,
  transactionTicks: 20,
  bug: null,
});
