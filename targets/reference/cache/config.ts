/** Cache configuration. `correct` holds the defaults, and each bug overrides some of them. */

import type { BugName } from './bugs.ts';

export interface CacheConfig {
  /** How long a value may be served, measured from when its lease was granted. */
  readonly ttlMs: number;
  /**
   * The fate of a value whose TTL has expired. `renewed` restarts the TTL if the store has no invalidation pending for
   * the key, so freshness depends on invalidations alone. `kept` disables the TTL.
   */
  readonly expired: 'dropped' | 'renewed' | 'kept';
  /** With `none`, the cache accepts a fill from any node. */
  readonly leases: 'granted' | 'none';
  /** How long a lease stays exclusive if its holder does not fill the key. */
  readonly leaseMs: number;
  /** The capacity of each cache server. The oldest entry is evicted first. */
  readonly entriesMax: number;
  /** The retry interval for requests and invalidations. */
  readonly retryMs: number;
  /** The number of retry intervals after which a read fails as temporarily unavailable. */
  readonly unavailableAfterRetries: number;
  /** The number of retry intervals after which a write is dropped. Its client has timed out by then. */
  readonly forgottenAfterRetries: number;
  readonly bug: BugName | null;
}

export const correct: CacheConfig = {
  ttlMs: 1900,
  expired: 'dropped',
  leases: 'granted',
  leaseMs: 500,
  entriesMax: 1000,
  retryMs: 250,
  unavailableAfterRetries: 4,
  forgottenAfterRetries: 40,
  bug: null,
};
