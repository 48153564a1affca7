import { systemOf } from '../../shared/disk-fault-handling.ts';
import { bugs } from './bugs.ts';
import { correct, neverFlushed } from './config.ts';
import { guaranteesWith } from './guarantees.ts';
import { invariants } from './invariants.ts';
import { LogBroker } from './log-broker.ts';

export const logBroker = systemOf(LogBroker, {
  name: 'log-broker',
  summary: 'Kafka: replicated partitions with idempotent producers, transactions, and Raft controllers.',
  sources: [
    'Jay Kreps, Neha Narkhede, Jun Rao: Kafka: a Distributed Messaging System for Log Processing (NetDB 2011)',
    'KIP-101, KIP-279: alter replication protocol to use leader epoch rather than high watermark for truncation',
    'KIP-98: exactly once delivery and transactional messaging',
    'KIP-966: eligible leader replicas',
    'Jack Vanlightly: The Kafka Replication Protocol with KIP-966 (2023, github.com/Vanlightly/kafka-tlaplus)',
  ],
  services: ['log', 'stream'],
  defaultWorkload: 'kafka',
  configure: correct,
  bugs,
  options: [
    {
      name: 'acks',
      values: ['all', '1'],
      summary: 'Whether a record is acknowledged once all in-sync replicas have it, or once the leader has it.',
      field: 'acks',
    },
    {
      name: 'min.insync.replicas',
      values: ['2', '1'],
      summary: 'The smallest ISR with which a leader commits records.',
      field: 'minInsyncReplicas',
    },
    {
      name: 'unclean.leader.election.enable',
      values: ['false', 'true'],
      summary: 'Whether an out-of-sync replica may be elected if no other is available.',
      field: 'uncleanLeaderElection',
    },
    {
      name: 'enable.idempotence',
      values: ['true', 'false'],
      summary: 'Whether the leader deduplicates retried records.',
      field: 'enableIdempotence',
    },
    {
      name: 'log.flush.interval.messages',
      values: ['1', neverFlushed],
      summary:
        "Whether each record is synced before it is acknowledged, or syncing is left to the OS (Kafka's default).",
      field: 'flushIntervalMessages',
    },
  ],
  tuningParameters: [
    {
      name: 'num.partitions',
      summary: 'partitions in the topic',
      field: 'partitions',
      default: 4,
      min: 1,
      max: 100,
    },
    {
      name: 'records-per-fetch',
      summary: 'maximum records per partition in a fetch reply',
      field: 'recordsPerFetch',
      default: 500,
      min: 1,
      max: 100_000,
    },
  ],
  invariants,
  guarantees: guaranteesWith({}),
  guaranteesWith,
  countedCoveragePoints: { elections: 'became-leader', conflicts: ['log-truncated'] },
  triggers: [
    {
      name: 'election',
      summary: 'A broker has just learned that it leads a partition, and its followers may not know yet.',
      condition: { coveragePoint: 'became-leader' },
    },
  ],
  coveragePoints: {
    'became-leader': 'A broker became the leader of a partition.',
    'broker-fenced': 'The active controller fenced a broker whose session had timed out.',
    'log-truncated': "A follower removed records that diverged from the leader's log (KIP-101).",
    'not-enough-replicas': 'A leader rejected a record because too few replicas were in sync.',
    'record-deduplicated': 'A leader deduplicated a retried record (KIP-98).',
    'request-retried': 'A broker resent an unanswered client request.',
    'transaction-aborted': 'A client was notified that its transaction was aborted (KIP-98).',
    'transaction-timed-out': 'The coordinator aborted a transaction that timed out (KIP-98).',
    unavailable: 'A request timed out and was rejected without effect.',
  },
});
