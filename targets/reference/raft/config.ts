/** Raft configuration. `correct` follows Ongaro's dissertation, and each bug overrides part of it. */

import type { StateMachine } from '../../shared/machines/machine.ts';
import type { ReplicatedLogConfig } from '../../shared/replicated-log/config.ts';
import type { BugName } from './bugs.ts';

export interface RaftConfig extends ReplicatedLogConfig {
  /** Inclusive bounds on how long a follower waits for a leader before it campaigns. */
  readonly electionTimeoutMinMs: number;
  readonly electionTimeoutMaxMs: number;
  readonly maxEntriesPerMessage: number;
  /** §10.2.2: the minimum interval between batches of client requests, unless a batch is full. */
  readonly batchMs: number;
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
  batchMs: 25,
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
  readMode: 'confirm',
  bug: null,
});
