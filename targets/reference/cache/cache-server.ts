/**
 * An in-memory cache server (Nishtala et al., Scaling Memcache at Facebook, 2013).
 *
 * On a miss, the server grants one node a lease to fill the key from the store. An invalidation revokes the lease,
 * because the holder may already have read the old value. The TTL counts from the grant, which precedes the read from
 * the store, so a delayed fill cannot increase staleness.
 */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { CacheConfig } from './config.ts';
import type { CacheBody, Key, Messages, Row } from './messages.ts';

export interface Entry {
  readonly row: Row;
  /** The start of the entry's TTL. */
  readonly sinceMs: number;
}

export interface Lease {
  readonly key: Key;
  readonly number: number;
  readonly grantedMs: number;
}

/** Exceeds the number of leases that one incarnation can grant. */
const leasesPerIncarnation = 1e9;

/** The placeholder lease that permits a fill when leases are disabled. */
const noLease = 0;

export class CacheServer {
  readonly #config: CacheConfig;
  readonly #out: Outbox<CacheBody>;
  readonly #storeId: string;
  /** In insertion order, which is also eviction order. */
  readonly #entries = new Map<Key, Entry>();
  readonly #leases = new Map<Key, Lease>();
  #lastLease = 0;
  /** The node's wall clock. */
  nowMs = 0;
  /** The latest lease, fill, and invalidation, exposed for the invariants. */
  granted: Lease | undefined;
  filled: (Entry & { readonly key: Key; readonly lease: number | null }) | undefined;
  invalidated: Messages['invalidate'] | undefined;

  constructor(config: CacheConfig, out: Outbox<CacheBody>, storeId: string) {
    this.#config = config;
    this.#out = out;
    this.#storeId = storeId;
  }

  /** Starts a new range of lease numbers. Earlier leases must not match, because their revocations were forgotten. */
  start(incarnation: number): void {
    this.#lastLease = incarnation * leasesPerIncarnation;
  }

  onGet(src: string, { key, origin }: Messages['get']): void {
    const entry = this.#entries.get(key);
    const { ttlMs, expired } = this.#config;
    if (entry !== undefined && (this.nowMs - entry.sinceMs < ttlMs || expired === 'kept')) {
      this.#out.cover('hit');
      if (this.#config.bug === 'renews-on-hit') this.#entries.set(key, { ...entry, sinceMs: this.nowMs });
      this.#out.send(src, { type: 'hit', origin, row: entry.row });
      return;
    }
    if (entry !== undefined) this.#out.cover('expired');
    if (entry !== undefined && expired === 'renewed') {
      this.#out.send(this.#storeId, { type: 'renew', key, askedMs: this.nowMs });
      this.#out.send(src, { type: 'miss', key, origin, lease: null });
      return;
    }
    this.#entries.delete(key);
    this.#out.send(src, { type: 'miss', key, origin, lease: this.#grant(key) });
  }

  /** Restarts the TTL from when the renewal was requested, because the reply may have been delayed. */
  onRenewed({ key, askedMs }: Messages['renewed']): void {
    const entry = this.#entries.get(key);
    if (entry !== undefined && entry.sinceMs < askedMs) this.#entries.set(key, { ...entry, sinceMs: askedMs });
  }

  /** Grants a lease, or returns null if another node holds one. */
  #grant(key: Key): number | null {
    if (this.#config.leases === 'none') return noLease;
    const current = this.#leases.get(key);
    if (current !== undefined && this.nowMs - current.grantedMs < this.#config.leaseMs) {
      this.#out.cover('lease-refused');
      return null;
    }
    const lease = { key, number: ++this.#lastLease, grantedMs: this.nowMs };
    this.#leases.set(key, lease);
    this.granted = lease;
    return lease.number;
  }

  onFill({ key, lease: number, row }: Messages['fill']): void {
    const { bug } = this.#config;
    const lease = this.#leases.get(key);
    const isValid = lease !== undefined && lease.number === number;
    if (!isValid && number !== noLease) {
      this.#out.cover('late-fill');
      if (bug !== 'fills-without-lease') return;
    }
    this.#leases.delete(key);
    const sinceMs = isValid ? lease.grantedMs : this.nowMs;
    this.#entries.set(key, { row, sinceMs });
    this.filled = { key, row, sinceMs, lease: number };
    if (this.#entries.size > this.#config.entriesMax) this.#entries.delete(this.#entries.keys().next().value as Key);
  }

  onInvalidate(src: string, message: Messages['invalidate']): void {
    const { key, version } = message;
    this.#entries.delete(key);
    if (this.#config.bug !== 'lease-survives') this.#leases.delete(key);
    this.invalidated = message;
    this.#out.send(src, { type: 'invalidated', key, version });
  }
}
