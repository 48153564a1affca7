/** The settings of the cache. `correct` is the protocol as it should be; a bug changes some of it. */

/** Rules that a node can be made to break, one at a time; bugs.ts says what each means. */
export type Mistake =
  | 'fills-without-lease'
  | 'lease-survives'
  | 'renews-on-hit'
  | 'invalidates-once'
  | 'invalidates-first'
  | 'never-syncs';

export interface CacheConfig {
  /** How long the cache gives a value, counted from when its lease was granted. */
  readonly ttlMs: number;
  /**
   * What becomes of a value after its time to live. One that is `renewed` gets it anew where the store has no
   * invalidation of it outstanding: then nothing but invalidations keeps values fresh. One that is `kept` has no time to live.
   */
  readonly expired: 'dropped' | 'renewed' | 'kept';
  /** Without leases the cache takes a value from whoever brings one. */
  readonly leases: 'granted' | 'none';
  /** A node that has a lease and brings nothing for this long loses it to the next. */
  readonly leaseMs: number;
  /** Values that a cache server holds; the one that was put there first goes first. */
  readonly entriesMax: number;
  /** Nodes look this often at what they wait for. */
  readonly retryMs: number;
  /** After so many looks a read is given up: temporarily unavailable. */
  readonly unavailableAfterRetries: number;
  /** After so many looks nothing more is done for a write; its client has long given up. */
  readonly forgottenAfterRetries: number;
  readonly mistake: Mistake | null;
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
  mistake: null,
};
