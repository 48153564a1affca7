/** Raft configuration. `correct` follows Ongaro's dissertation, and each bug overrides part of it. */
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { StateMachine } from '../../shared/machines/machine.ts';
import type { ReplicatedLogConfig } from '../../shared/replicated-log/config.ts';

/** The protocol rules that a node can be configured to break, one at a time. See bugs.ts. */
export type BugName =
  | DiskBugName
  | 'no-log-check'
  | 'commit-old-term'
  | 'forgets-vote'
  | 'ack-before-sync'
  | 'split-vote-double'
  | 'no-truncate'
  | 'snapshot-loses-tail'
  | 'read-index-before-noop'
  | 'duplicate-apply'
  | 'minority-quorum'
  | 'commit-beyond-match'
  | 'truncate-without-conflict'
  | 'change-before-noop'
  | 'overlapping-changes'
  | 'snapshot-forgets-members';

export interface RaftConfig extends ReplicatedLogConfig {
  /** Inclusive bounds on how long a follower waits for a leader before it campaigns. */
  readonly electionTimeoutMinMs: number;
  readonly electionTimeoutMaxMs: number;
  readonly maxEntriesPerMessage: number;
  /** Whether new entries are sent immediately instead of with the next heartbeat. */
  readonly sendsAtOnce: boolean;
  /** §9.6: whether a node checks that it could win an election before it increments its term. */
  readonly preVote: boolean;
  /** §6.4: whether a new leader appends a no-op entry, which commits all earlier entries. */
  readonly noOp: boolean;
  readonly bug: BugName | null;
}

/** Written as one literal without spreads, because every step reads it and objects of a single shape are faster. */
export const correct = (machine: StateMachine): RaftConfig => ({
  machine,
  electionTimeoutMinMs: 150,
  electionTimeoutMaxMs: 300,
  heartbeatMs: 50,
  maxEntriesPerMessage: 64,
  sendsAtOnce: true,
  snapshotThreshold: 200,
  snapshotTail: 20,
  sessionsMax: 1000,
  retryMs: 250,
  unavailableAfterRetries: 4,
  forgottenAfterRetries: 40,
  preVote: true,
  leaderStickiness: true,
  checkQuorum: true,
  noOp: true,
  reads: 'confirm',
  bug: null,
});
