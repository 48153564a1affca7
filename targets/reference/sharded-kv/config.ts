/** The sharded store's configuration. Each bug overrides part of `correct`. */

import { correct as correctRaft, type RaftConfig } from '../raft/config.ts';
import type { ShardedService } from '../two-phase-commit/sharded-services.ts';
import type { BugName } from './bugs.ts';

/** The inherited Raft settings apply to every group. */
export interface ShardedConfig extends Omit<RaftConfig, 'machine' | 'bug'> {
  readonly offer: ShardedService;
  readonly shards: number;
  /** The number of groups that store shards, excluding the configuration group. */
  readonly groups: number;
  /** The interval between shard moves. */
  readonly moveEveryMs: number;
  /**
   * The interval between a leader's scans for abandoned transactions, which are those still open since the previous
   * scan.
   */
  readonly lookEveryMs: number;
  /** Inclusive bounds on the delay before retrying a request, for example because its shard is moving. */
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  readonly triesMax: number;
  readonly bug: BugName | null;
}

export function correct(offer: ShardedService): ShardedConfig {
  const { machine: _, ...raft } = correctRaft(offer as never);
  return {
    ...raft,
    // Slower than Raft's defaults, because every group sends heartbeats even when it is idle.
    heartbeatMs: 100,
    electionTimeoutMinMs: 300,
    electionTimeoutMaxMs: 600,
    // A transaction makes several consecutive calls while it holds locks, and each would wait for a batch.
    batchMs: 0,
    offer,
    shards: 8,
    groups: 3,
    moveEveryMs: 1000,
    lookEveryMs: 200,
    retryMinMs: 5,
    retryMaxMs: 25,
    triesMax: 100,
    bug: null,
  };
}
