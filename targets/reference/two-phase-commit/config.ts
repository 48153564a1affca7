/** Two-phase commit configuration. `correct` holds the defaults, and each bug overrides some of them. */
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { ShardedService } from './sharded-services.ts';

/** The protocol rules that a node can be configured to break, one at a time. See bugs.ts. */
export type BugName =
  | DiskBugName
  | 'unilateral-abort'
  | 'unilateral-commit'
  | 'prepare-not-durable'
  | 'decision-not-logged'
  | 'commit-before-all-votes'
  | 'early-lock-release'
  | 'forgets-prepared-on-restart'
  | 'lost-decision-presumed-commit'
  | 'ends-before-acknowledged'
  | 'votes-yes-when-unknown'
  | 'no-read-locks';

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
