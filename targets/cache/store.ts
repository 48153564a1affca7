/**
 * The store behind the cache: one node with a log on disk. It carries out each write once, however often it comes, and
 * tells the cache servers what is no longer true, until they have heard it.
 */
import type { Json } from '../../protocol/message.ts';
import type { Outbox } from '../../protocol/outbox.ts';
import type { CacheConfig } from './config.ts';
import type { CacheBody, Invalidated, Key, LoggedWrite, Query, Renew, Row, Write } from './messages.ts';

const logName = 'writes';

const nothing: Row = { version: 0, value: null };

export class Store {
  readonly #config: CacheConfig;
  readonly #out: Outbox<CacheBody>;
  readonly #serverOf: (key: Key) => string;
  readonly #rows = new Map<Key, Row>();
  /** By client, its last write. */
  readonly #written = new Map<string, number>();
  /** By key, the version of which its cache server has not heard. A crash forgets them: see `restore`. */
  readonly #unheard = new Map<Key, number>();
  /** The last write, for invariants. */
  last: { readonly key: Key; readonly row: Row } | undefined;

  constructor(config: CacheConfig, out: Outbox<CacheBody>, serverOf: (key: Key) => string) {
    this.#config = config;
    this.#out = out;
    this.#serverOf = serverOf;
  }

  /** Invalidations that a crash has cut short are made up for by the time to live, or else are all sent again. */
  restore(writes: readonly Json[]): void {
    for (const write of writes as readonly LoggedWrite[]) this.#apply(write);
    if (this.#config.expired === 'dropped') return;
    for (const [key, { version }] of this.#rows) this.#unheard.set(key, version);
  }

  #apply({ key, value, client, id }: LoggedWrite): Row {
    const row = { version: (this.#rows.get(key)?.version ?? 0) + 1, value };
    this.#rows.set(key, row);
    this.#written.set(client, id);
    this.last = { key, row };
    return row;
  }

  onQuery(src: string, { key, origin, lease }: Query): void {
    this.#out.send(src, { type: 'found', key, origin, lease, row: this.#rows.get(key) ?? nothing });
  }

  onWrite(src: string, { key, value, origin }: Write): void {
    const { client, id } = origin;
    const { mistake } = this.#config;
    if (id > (this.#written.get(client) ?? 0)) {
      const write: LoggedWrite = { key, value, client, id };
      const { version } = this.#apply(write);
      const entry = { type: 'append', log: logName, entries: [write] } as const;
      if (mistake === 'never-syncs') this.#out.writeLazily(entry);
      else this.#out.write(entry);
      if (mistake !== 'invalidates-first') this.#invalidate(key, version);
    }
    this.#out.send(src, { type: 'stored', origin });
  }

  #invalidate(key: Key, version: number): void {
    if (this.#config.mistake !== 'invalidates-once') this.#unheard.set(key, version);
    this.#out.send(this.#serverOf(key), { type: 'invalidate', key, version });
  }

  onInvalidated({ key, version }: Invalidated): void {
    if ((this.#unheard.get(key) ?? 0) <= version) this.#unheard.delete(key);
  }

  onRenew(src: string, { key, askedMs }: Renew): void {
    if (!this.#unheard.has(key)) this.#out.send(src, { type: 'renewed', key, askedMs });
  }

  get isWaiting(): boolean {
    return this.#unheard.size > 0;
  }

  sayAgain(): void {
    for (const [key, version] of this.#unheard) this.#invalidate(key, version);
  }
}

export { logName as storeLog };
