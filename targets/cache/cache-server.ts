/**
 * A cache server: values by key, in memory. On a miss it gives a lease to one node, which is to bring the value from the
 * store. An invalidation ends the lease, for what the node brings may have been read before (Nishtala and others, Scaling
 * Memcache at Facebook, 2013). A value is given for a limited time, which counts from the lease: from then on the store
 * has had it, so that it does not matter how long it was on its way.
 */
import type { Outbox } from '../../protocol/outbox.ts';
import type { CacheConfig } from './config.ts';
import type { CacheBody, Fill, Get, Invalidate, Key, Renewed, Row } from './messages.ts';

/** What a cache server has of a key. */
export interface Entry {
  readonly row: Row;
  /** When it begins to age. */
  readonly sinceMs: number;
}

export interface Lease {
  readonly key: Key;
  readonly number: number;
  readonly grantedMs: number;
}

/** More than one life of a node grants. */
const leasesPerLife = 1e9;

/** In place of a lease, where there are none: the node is to bring the value. */
const noLease = 0;

export class CacheServer {
  readonly #config: CacheConfig;
  readonly #out: Outbox<CacheBody>;
  readonly #storeId: string;
  /** In the order in which they were put there. */
  readonly #entries = new Map<Key, Entry>();
  readonly #leases = new Map<Key, Lease>();
  #lastLease = 0;
  /** The node's wall clock. */
  nowMs = 0;
  /** The last lease, what was last put there and with which, and of which version it was last told, for invariants. */
  granted: Lease | undefined;
  filled: (Entry & { readonly key: Key; readonly lease: number | null }) | undefined;
  invalidated: Invalidate | undefined;

  constructor(config: CacheConfig, out: Outbox<CacheBody>, storeId: string) {
    this.#config = config;
    this.#out = out;
    this.#storeId = storeId;
  }

  /** A lease of an earlier life must not count: what happened since then is not known. */
  start(incarnation: number): void {
    this.#lastLease = incarnation * leasesPerLife;
  }

  onGet(src: string, { key, origin }: Get): void {
    const entry = this.#entries.get(key);
    const { ttlMs, expired } = this.#config;
    if (entry !== undefined && (this.nowMs - entry.sinceMs < ttlMs || expired === 'kept')) {
      this.#out.mark('hit');
      if (this.#config.mistake === 'renews-on-hit') this.#entries.set(key, { ...entry, sinceMs: this.nowMs });
      this.#out.send(src, { type: 'hit', origin, row: entry.row });
      return;
    }
    if (entry !== undefined) this.#out.mark('expired');
    if (entry !== undefined && expired === 'renewed') {
      this.#out.send(this.#storeId, { type: 'renew', key, askedMs: this.nowMs });
      this.#out.send(src, { type: 'miss', key, origin, lease: null });
      return;
    }
    this.#entries.delete(key);
    this.#out.send(src, { type: 'miss', key, origin, lease: this.#grant(key) });
  }

  /** Counted from the question, as from a lease: the answer may have been long on its way. */
  onRenewed({ key, askedMs }: Renewed): void {
    const entry = this.#entries.get(key);
    if (entry !== undefined && entry.sinceMs < askedMs) this.#entries.set(key, { ...entry, sinceMs: askedMs });
  }

  /** Null while another node has the lease: it will bring the value. */
  #grant(key: Key): number | null {
    if (this.#config.leases === 'none') return noLease;
    const current = this.#leases.get(key);
    if (current !== undefined && this.nowMs - current.grantedMs < this.#config.leaseMs) {
      this.#out.mark('lease-refused');
      return null;
    }
    const lease = { key, number: ++this.#lastLease, grantedMs: this.nowMs };
    this.#leases.set(key, lease);
    this.granted = lease;
    return lease.number;
  }

  onFill({ key, lease: number, row }: Fill): void {
    const { mistake } = this.#config;
    const lease = this.#leases.get(key);
    const counts = lease !== undefined && lease.number === number;
    if (!counts && number !== noLease) {
      this.#out.mark('late-fill');
      if (mistake !== 'fills-without-lease') return;
    }
    this.#leases.delete(key);
    const sinceMs = counts ? lease.grantedMs : this.nowMs;
    this.#entries.set(key, { row, sinceMs });
    this.filled = { key, row, sinceMs, lease: number };
    if (this.#entries.size > this.#config.entriesMax) this.#entries.delete(this.#entries.keys().next().value as Key);
  }

  onInvalidate(src: string, message: Invalidate): void {
    const { key, version } = message;
    this.#entries.delete(key);
    if (this.#config.mistake !== 'lease-survives') this.#leases.delete(key);
    this.invalidated = message;
    this.#out.send(src, { type: 'invalidated', key, version });
  }
}
