/** Primary-backup configuration. `correct` holds the defaults, and each bug overrides some of them. */

import type { StateMachine } from '../../shared/machines/machine.ts';
import type { ReplicatedLogConfig } from '../../shared/replicated-log/config.ts';
import type { BugName } from './bugs.ts';

/** How many backups must have a write on disk before it is acknowledged: all, one, or none, respectively. */
export type Replication = 'synchronous' | 'semi-synchronous' | 'asynchronous';

export interface PrimaryBackupConfig extends ReplicatedLogConfig {
  readonly replication: Replication;
  /** Inclusive bounds on how long a node waits for a primary before it tries to take over. */
  readonly silenceMinMs: number;
  readonly silenceMaxMs: number;
  readonly maxEntriesPerMessage: number;
  readonly bug: BugName | null;
}

/** Written as one literal without spreads, because every step reads it and objects of a single shape are faster. */
export const correct = (machine: StateMachine): PrimaryBackupConfig => ({
  machine,
  replication: 'synchronous',
  silenceMinMs: 300,
  silenceMaxMs: 600,
  heartbeatMs: 100,
  maxEntriesPerMessage: 64,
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
