/** Two-phase commit configuration. `correct` holds the defaults, and each bug overrides some of them. */

import type { BugName } from './bugs.ts';
import type { ShardedService } from './sharded-services.ts';

export interface CommitConfig {
  readonly offer: ShardedService;
  /** The interval at which a node checks its open transactions. The `...Ticks` fields count these intervals. */
  readonly tickMs: number;
  /** How long a coordinator waits for the steps to execute, including lock waits, before it aborts. */
  readonly executionTicks: number;
  /** How long a coordinator waits for votes before it aborts. */
  readonly votingTicks: number;
  /** How long a participant keeps an unprepared transaction before it aborts unilaterally. */
  readonly unvotedTicks: number;
  /** The interval at which a prepared participant asks for the decision and a coordinator resends a commit. */
  readonly repeatTicks: number;
  /** The maximum number of attempts for a transaction that keeps being wounded. */
  readonly attemptsMax: number;
  /** The minimum number of log records between checkpoints. It rises to the number of remembered transactions. */
  readonly checkpointRecords: number;
  /** The maximum number of finished transactions to remember. */
  readonly verdictsMax: number;
  readonly bug: BugName | null;
}

export const correct = (offer: ShardedService): CommitConfig => ({
  offer,
  tickMs: 100,
  executionTicks: 10,
  votingTicks: 5,
  unvotedTicks: 20,
  repeatTicks: 5,
  attemptsMax: 20,
  checkpointRecords: 1000,
  verdictsMax: 100_000,
  bug: null,
});
