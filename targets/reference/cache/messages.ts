/** Messages and durable records. They are type aliases because an interface is not assignable to `Json`. */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { Origin } from '../../shared/outstanding-requests.ts';

export type Key = string | number;

/** A versioned value. Versions increase per key, and 0 means that the key was never written. */
export type Row = { readonly version: number; readonly value: Json };

/** A lookup, sent to the key's cache server. The reply is a `Hit` or a `Miss`. */
export type Get = { readonly type: 'get'; readonly key: Key; readonly origin: Origin };
export type Hit = { readonly type: 'hit'; readonly origin: Origin; readonly row: Row };
/**
 * A miss. With a lease, the receiver should fill the key. The lease is null if another node holds it or the entry is
 * being renewed.
 */
export type Miss = { readonly type: 'miss'; readonly key: Key; readonly origin: Origin; readonly lease: number | null };

/** A read from the store. The reply is `Found`. */
export type Query = {
  readonly type: 'query';
  readonly key: Key;
  readonly origin: Origin;
  readonly lease: number | null;
};
export type Found = {
  readonly type: 'found';
  readonly key: Key;
  readonly origin: Origin;
  readonly lease: number | null;
  readonly row: Row;
};

/** Offers a value to the cache, which accepts it if the lease is still valid. */
export type Fill = { readonly type: 'fill'; readonly key: Key; readonly lease: number | null; readonly row: Row };

/** A client's write, forwarded to the store. It may arrive more than once. */
export type Write = { readonly type: 'store'; readonly key: Key; readonly value: Json; readonly origin: Origin };
export type Written = { readonly type: 'stored'; readonly origin: Origin };

/** Tells a cache server that the key has changed to `version`. The store resends it until it is acknowledged. */
export type Invalidate = { readonly type: 'invalidate'; readonly key: Key; readonly version: number };
export type Invalidated = { readonly type: 'invalidated'; readonly key: Key; readonly version: number };

/**
 * Asks the store to renew an expired value. The store replies only if the cache server has acknowledged every
 * invalidation of the key. `askedMs` is read from the cache server's clock.
 */
export type Renew = { readonly type: 'renew'; readonly key: Key; readonly askedMs: number };
export type Renewed = { readonly type: 'renewed'; readonly key: Key; readonly askedMs: number };

/** An entry of the store's log. */
export type LoggedWrite = { readonly key: Key; readonly value: Json; readonly client: string; readonly id: number };

export type CacheMessage =
  | Get
  | Hit
  | Miss
  | Query
  | Found
  | Fill
  | Write
  | Written
  | Invalidate
  | Invalidated
  | Renew
  | Renewed;

/** A protocol message, or a client request or reply. */
export type CacheBody = CacheMessage | (Body & { readonly type: string });
