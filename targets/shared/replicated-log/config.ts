/** Configuration shared by all leader-based replicated logs. */
import type { StateMachine } from '../machines/machine.ts';

/**
 * How queries are served. Only `confirm` is linearizable.
 *
 * - `confirm`: the leader first confirms its leadership with a quorum (ReadIndex, Ongaro 2014, §6.4).
 * - `lease`: the leader relies on a wall-clock lease (§6.4.1).
 * - `leader-state`: any node that believes it is the leader answers from local state.
 * - `any-state`: every node answers from local state.
 */
export type ReadMode = 'confirm' | 'lease' | 'leader-state' | 'any-state';

export interface ReplicatedLogConfig {
  readonly machine: StateMachine;
  /** The maximum interval between a leader's messages. */
  readonly heartbeatMs: number;
  /** The number of applied entries between snapshots. */
  readonly snapshotThreshold: number;
  /** The number of entries retained behind a snapshot, for followers that lag slightly. */
  readonly snapshotTail: number;
  /** The number of client sessions above which idle ones are evicted. */
  readonly sessionsMax: number;
  /** The retry interval. A request is resent once it has been unanswered for a full interval. */
  readonly retryMs: number;
  /** The number of retry intervals after which a request that cannot have taken effect fails as unavailable. */
  readonly unavailableAfterRetries: number;
  /** The number of retry intervals after which a request is dropped. Its client has timed out by then. */
  readonly forgottenAfterRetries: number;
  /** Whether a node ignores candidates for the minimum election timeout after hearing from a leader. */
  readonly leaderStickiness: boolean;
  /** Whether a leader steps down if no quorum responds for a full election timeout. */
  readonly checkQuorum: boolean;
  readonly readMode: ReadMode;
  /** The enabled bug, if any. The shared code implements `duplicate-apply`, which disables deduplication. */
  readonly bug: string | null;
}
