/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */

import type { Body, Json } from '../../../node-contract/message.ts';
import type { MessageTable } from '../../shared/handlers.ts';
import type { Origin } from '../../shared/outstanding-requests.ts';

export type Key = string | number;

/** A versioned value. Versions increase per key, and 0 means that the key was never written. */
export type Row = { readonly version: number; readonly value: Json };

/** An entry of the store's log. */
export type LoggedWrite = { readonly key: Key; readonly value: Json; readonly client: string; readonly id: number };

export type Messages = MessageTable<{
  /** A lookup, sent to the key's cache server. The reply is a `hit` or a `miss`. */
  get: { key: Key; origin: Origin };
  hit: { origin: Origin; row: Row };
  /**
   * A miss. With a lease, the receiver should fill the key. The lease is null if another node holds it or the entry is
   * being renewed.
   */
  miss: { key: Key; origin: Origin; lease: number | null };

  /** A read from the store. The reply is `found`. */
  query: { key: Key; origin: Origin; lease: number | null };
  found: { key: Key; origin: Origin; lease: number | null; row: Row };

  /** Offers a value to the cache, which accepts it if the lease is still valid. */
  fill: { key: Key; lease: number | null; row: Row };

  /** A client's write, forwarded to the store. It may arrive more than once. */
  store: { key: Key; value: Json; origin: Origin };
  stored: { origin: Origin };

  /** Tells a cache server that the key has changed to `version`. The store resends it until it is acknowledged. */
  invalidate: { key: Key; version: number };
  invalidated: { key: Key; version: number };

  /**
   * Asks the store to renew an expired value. The store replies only if the cache server has acknowledged every
   * invalidation of the key. `askedMs` is read from the cache server's clock.
   */
  renew: { key: Key; askedMs: number };
  renewed: { key: Key; askedMs: number };
}>;

export type CacheMessage = Messages[keyof Messages];

/** A protocol message, or a client request or reply. */
export type CacheBody = CacheMessage | (Body & { readonly type: string });
