/** Multi-Paxos configuration. `correct` follows the papers, and each bug overrides part of it. */

import type { StateMachine } from '../../shared/machines/machine.ts';
import type { ReplicatedLogConfig } from '../../shared/replicated-log/config.ts';
import type { BugName } from './bugs.ts';

export interface PaxosConfig extends ReplicatedLogConfig {
  /** Inclusive bounds on how long a node waits for a leader before it starts phase 1. */
  readonly leaderTimeoutMinMs: number;
  readonly leaderTimeoutMaxMs: number;
  /** Inclusive bounds on how long a preempted proposer waits before it tries a higher ballot. */
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  readonly maxPValuesPerMessage: number;
  readonly bug: BugName | null;
}

/** Written as one literal without spreads, because every step reads it and objects of a single shape are faster. */
export const correct = (machine: StateMachine): PaxosConfig => ({
  machine,
  leaderTimeoutMinMs: 150,
  leaderTimeoutMaxMs: 300,
  backoffMinMs: 10,
  backoffMaxMs: 60,
  heartbeatMs: 50,
  maxPValuesPerMessage: 64,
  snapshotThreshold: 200,
  snapshotTail: 20,
  sessionsMax: 1000,
  retryMs: 250,
  unavailableAfterRetries: 4,
  forgottenAfterRetries: 40,
  leaderStickiness: true,
  checkQuorum: true,
  readMode: 'confirm',
  bug: null,
});
