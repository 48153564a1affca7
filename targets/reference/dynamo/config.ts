/** Dynamo's configuration. `correct` follows the papers, and each bug overrides part of it. */

import type { BugName } from './bugs.ts';

export interface DynamoConfig {
  /** A register holds one value, so it implies last-write-wins. */
  readonly service: 'siblings' | 'register';
  /** N: the number of replicas per key. */
  readonly replicas: number;
  /** R and W: the number of replicas that must respond to a read and to a write. Both are capped at N. */
  readonly readQuorum: number;
  readonly writeQuorum: number;
  /** Whether nodes further down the preference list substitute for unresponsive replicas. */
  readonly quorums: 'sloppy' | 'strict';
  /** Whether concurrent writes are all kept, or only the one with the latest timestamp. */
  readonly conflicts: 'siblings' | 'last-write-wins';
  /** The number of ring positions per node. */
  readonly virtualNodes: number;
  /** The interval between checks of pending requests. A node that has not replied by the second check is suspected. */
  readonly lookMs: number;
  /** The number of checks after which a request times out. */
  readonly givenUpAfterLooks: number;
  /** Inclusive bounds on the interval between rounds of hinted handoff and Merkle tree comparison. */
  readonly repairMinMs: number;
  readonly repairMaxMs: number;
  readonly bug: BugName | null;
}

export const correct: DynamoConfig = {
  service: 'siblings',
  replicas: 3,
  readQuorum: 2,
  writeQuorum: 2,
  quorums: 'sloppy',
  conflicts: 'siblings',
  virtualNodes: 8,
  lookMs: 100,
  givenUpAfterLooks: 10,
  repairMinMs: 500,
  repairMaxMs: 700,
  bug: null,
};
