/**
 * The store behind the cache: a single node with a durable log. It deduplicates writes and resends each invalidation
 * until the cache server acknowledges it.
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { CacheConfig } from './config.ts';
import type { CacheBody, Key, LoggedWrite, Messages, Row } from './messages.ts';

export const storeLog = 'writes';

const unwrittenRow: Row = { version: 0, value: null };

export class Store {
  readonly #config: CacheConfig;
  readonly #out: Outbox<CacheBody>;
  readonly #serverOf: (key: Key) => string;
  readonly #rows = new Map<Key, Row>();
  /** The ID of each client's latest write. */
  readonly #lastWriteIds = new Map<string, number>();
  /** The unacknowledged invalidation of each key. These are lost in a crash; see `restore`. */
  readonly #pendingInvalidations = new Map<Key, number>();
  /** The latest write, exposed for the invariants. */
  last: { readonly key: Key; readonly row: Row } | undefined;

  constructor(config: CacheConfig, out: Outbox<CacheBody>, serverOf: (key: Key) => string) {
    this.#config = config;
    this.#out = out;
    this.#serverOf = serverOf;
  }

  /**
   * Replays the log. A crash loses pending invalidations, so all keys are invalidated again unless expiry covers it.
   */
  restore(writes: readonly Json[]): void {
    for (const write of writes as readonly LoggedWrite[]) this.#apply(write);
    if (this.#config.expired === 'dropped') return;
    for (const [key, { version }] of this.#rows) this.#pendingInvalidations.set(key, version);
  }

  #apply({ key, value, client, id }: LoggedWrite): Row {
    const row = { version: (this.#rows.get(key)?.version ?? 0) + 1, value };
    this.#rows.set(key, row);
    this.#lastWriteIds.set(client, id);
    this.last = { key, row };
    return row;
  }

  onQuery(src: string, { key, origin, lease }: Messages['query']): void {
    this.#out.send(src, { type: 'found', key, origin, lease, row: this.#rows.get(key) ?? unwrittenRow });
  }

  onWrite(src: string, { key, value, origin }: Messages['store']): void {
    const { client, id } = origin;
    const { bug } = this.#config;
    if (id > (this.#lastWriteIds.get(client) ?? 0)) {
      const write: LoggedWrite = { key, value, client, id };
      const { version } = this.#apply(write);
      const entry = { type: 'append', log: storeLog, entries: [write] } as const;
      if (bug === 'never-syncs') this.#out.writeLazily(entry);
      else this.#out.write(entry);
      if (bug !== 'invalidates-first') this.#invalidate(key, version);
    }
    this.#out.send(src, { type: 'stored', origin });
  }

  #invalidate(key: Key, version: number): void {
    if (this.#config.bug !== 'invalidates-once') this.#pendingInvalidations.set(key, version);
    this.#out.send(this.#serverOf(key), { type: 'invalidate', key, version });
  }

  onInvalidated({ key, version }: Messages['invalidated']): void {
    if ((this.#pendingInvalidations.get(key) ?? 0) <= version) this.#pendingInvalidations.delete(key);
  }

  onRenew(src: string, { key, askedMs }: Messages['renew']): void {
    if (!this.#pendingInvalidations.has(key)) this.#out.send(src, { type: 'renewed', key, askedMs });
  }

  get isWaiting(): boolean {
    return this.#pendingInvalidations.size > 0;
  }

  resendInvalidations(): void {
    for (const [key, version] of this.#pendingInvalidations) this.#invalidate(key, version);
  }
}
