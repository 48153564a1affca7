/** The MapReduce configuration. Each bug overrides part of `correct`. */

import type { BugName } from './bugs.ts';

export interface MapReduceConfig {
  /** Whether a restarted master resumes unfinished jobs from its log, or marks them as failed. */
  readonly masterFailure: 'recovers' | 'aborts';
  /** R: the number of reduce tasks and output files per job. */
  readonly partitions: number;
  /** The maximum number of pairs per shuffle message. */
  readonly pairsPerPart: number;
  /** The maximum duration of a task once its input has arrived. */
  readonly taskMsMax: number;
  /** The interval between timeout checks. The `Ticks` fields are measured in these ticks. */
  readonly tickMs: number;
  /** How long a task runs before a backup is started (§3.6). */
  readonly backupTicks: number;
  /** How long a worker may be silent before it is marked as failed. */
  readonly silentTicks: number;
  /** The number of fetch attempts before a reducer reports its input as lost. */
  readonly fetchesMax: number;
  /** The age at which a read fails as temporarily unavailable. */
  readonly unavailableTicks: number;
  /** The age at which a request is dropped without a reply. Its client has timed out long before. */
  readonly forgottenTicks: number;
  readonly bug: BugName | null;
}

export const correct: MapReduceConfig = {
  masterFailure: 'recovers',
  partitions: 2,
  pairsPerPart: 100,
  taskMsMax: 100,
  tickMs: 200,
  backupTicks: 1,
  silentTicks: 4,
  fetchesMax: 3,
  unavailableTicks: 5,
  forgottenTicks: 50,
  bug: null,
};
