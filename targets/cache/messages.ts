/** What the nodes say to each other, and what the store writes down. Types, not interfaces: all of it must be JSON. */
import type { Body, Json } from '../../protocol/message.ts';
import type { Origin } from '../outstanding-requests.ts';

export type Key = string | number;

/** A value as the store has it. Versions of a key count up; 0 is that of a key which was never written. */
export type Row = { readonly version: number; readonly value: Json };

/** From the node that a client asked to the cache server of the key, and the answer. */
export type Get = { readonly type: 'get'; readonly key: Key; readonly origin: Origin };
export type Hit = { readonly type: 'hit'; readonly origin: Origin; readonly row: Row };
/**
 * A miss. With a lease the node is to bring the value; without one (null) another node is doing so, or something else
 * stands in the way.
 */
export type Miss = { readonly type: 'miss'; readonly key: Key; readonly origin: Origin; readonly lease: number | null };

/** To the store, and the answer. */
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

/** The value for the cache, which takes it if the lease still counts. */
export type Fill = { readonly type: 'fill'; readonly key: Key; readonly lease: number | null; readonly row: Row };

/** A client's write, for the store; it may come several times. */
export type Write = { readonly type: 'store'; readonly key: Key; readonly value: Json; readonly origin: Origin };
export type Written = { readonly type: 'stored'; readonly origin: Origin };

/** From the store to the cache server, until it answers: what it has of the key is older than this version. */
export type Invalidate = { readonly type: 'invalidate'; readonly key: Key; readonly version: number };
export type Invalidated = { readonly type: 'invalidated'; readonly key: Key; readonly version: number };

/**
 * From a cache server to the store, of a value whose time to live is over; and the answer, which comes only where the server
 * has heard all invalidations of the key. The time is that of the server's clock.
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

/** Everything else comes from clients, or goes to them. */
export type CacheBody = CacheMessage | (Body & { readonly type: string });
