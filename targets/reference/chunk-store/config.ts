/** The store's configuration. Each bug overrides part of `correct`. */

import type { BugName } from './bugs.ts';

export interface ChunkStoreConfig {
  /** Whether the pipeline acknowledges a record once it is on disk (`hsync`) or in memory (`hflush`), as in HDFS. */
  readonly flush: 'hsync' | 'hflush';
  /** The desired number of replicas per block. */
  readonly replication: number;
  /** The number of records per block. A full block is closed. */
  readonly blockSize: number;
  readonly editsPerCheckpoint: number;
  /** The interval between heartbeats and timeout checks. The fields below are measured in these ticks. */
  readonly tickMs: number;
  /** How long a lease lasts without renewal, and how long a silent data node counts as alive. */
  readonly leaseTicks: number;
  /** How long a primary waits for its pipeline before it abandons the block. */
  readonly stalledTicks: number;
  /** How long the name node waits for the remaining replicas before it closes a sealed block. */
  readonly sealTicks: number;
  /** The interval between block reports, and between scans for under-replicated blocks. */
  readonly reportTicks: number;
  /** The delay before the first retry. Later retries back off exponentially. */
  readonly retryTicks: number;
  /** The age at which a request fails, if it definitely had no effect. */
  readonly unavailableTicks: number;
  /** The age at which a request is dropped without a reply. Its client has timed out long before. */
  readonly forgottenTicks: number;
  readonly bug: BugName | null;
}

export const correct: ChunkStoreConfig = {
  flush: 'hsync',
  replication: 3,
  blockSize: 16,
  editsPerCheckpoint: 50,
  tickMs: 100,
  leaseTicks: 10,
  stalledTicks: 3,
  sealTicks: 2,
  reportTicks: 10,
  retryTicks: 3,
  unavailableTicks: 30,
  forgottenTicks: 100,
  bug: null,
};
