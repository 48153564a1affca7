/** Finds the changes in Redis by comparing two dumps. Each field of a hash and each item of a collection is a row. */

import { keyPatternOf } from '../../../application/statements/redis-footprint.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import type { IdColumn } from '../../serial/generated-values.ts';
import type { Change, Row } from '../../serial/outcome.ts';
import { dumpRedis } from './redis-dump.ts';
import type { Store } from './store.ts';

interface Entry {
  readonly id: string;
  readonly key: string;
  /** The key together with the number of its database. */
  readonly fullKey: string;
  readonly kind: string;
  /** On the clock of `performance`. Infinite if the key does not expire. */
  readonly expiresAtMs: number;
  readonly row: Row;
}

type Entries = ReadonlyMap<string, Entry>;

export class RedisStore implements Store {
  readonly idColumns: Record<string, IdColumn> = {};
  readonly #name: string;
  readonly #url: URL;
  #markedAtMs = 0;
  #marked: Entries = new Map();
  /** The entries of the latest sample, and those that have expired since the mark. */
  #sampled: Entries = new Map();

  constructor(name: string, url: string) {
    this.#name = name;
    this.#url = new URL(url);
  }

  async mark(): Promise<void> {
    this.#markedAtMs = performance.now();
    this.#marked = await this.#entries();
    this.#sampled = this.#marked;
  }

  async sample(): Promise<void> {
    const current = await this.#entries();
    const keys = new Set([...current.values()].map(({ fullKey }) => fullKey));
    const nowMs = performance.now();
    const expired = [...this.#sampled].filter(
      ([, { fullKey, expiresAtMs }]) => expiresAtMs <= nowMs && !keys.has(fullKey),
    );
    this.#sampled = new Map([...expired, ...current]);
  }

  async changes(): Promise<readonly Change[]> {
    await this.sample();
    const entries = [...new Map([...this.#marked, ...this.#sampled]).values()];
    const collections = new Set(
      [...this.#sampled.values()].flatMap(({ fullKey, kind }) => (kind === 'string' ? [] : fullKey)),
    );
    return [
      ...entries.flatMap((entry) => this.#changeOf(entry, collections.has(entry.fullKey)) ?? []),
      ...this.#reorderings(),
    ];
  }

  #tableOf(key: string): string {
    return `${this.#name} ${keyPatternOf(key)}`;
  }

  #changeOf({ id, key, expiresAtMs }: Entry, isItem: boolean): Change | undefined {
    const [before, after] = [this.#marked.get(id), this.#sampled.get(id)];
    if (JSON.stringify(before?.row) === JSON.stringify(after?.row)) return undefined;
    const table = this.#tableOf(key);
    // Queues number their jobs with a counter.
    if (/:\d{1,8}$/.test(key)) this.idColumns[`${table}.key`] = { table, isPrimaryKey: true };
    const change = { table, key: id, ...(before && { before: before.row }), ...(after && { after: after.row }) };
    if (expiresAtMs === Infinity) return change;
    const lifetimeMs = Math.min(expiresAtMs, before?.expiresAtMs ?? Infinity) - this.#markedAtMs;
    return { ...change, expires: true, lifetimeMs, ...(isItem && { isItem }) };
  }

  /** Returns a change for each list whose remaining items have moved. New items have no order, like the new rows of a table. */
  #reorderings(): readonly Change[] {
    const listsIn = (entries: Entries, others: Entries) =>
      groupBy(
        [...entries.values()].filter(({ id, kind }) => kind === 'list' && others.has(id)),
        ({ fullKey }) => fullKey,
      );
    const formerLists = listsIn(this.#marked, this.#sampled);
    return [...listsIn(this.#sampled, this.#marked)].flatMap(([fullKey, items]) => {
      const former = formerLists.get(fullKey) ?? items;
      if (items.every(({ id }, index) => id === former[index]?.id)) return [];
      const { key } = items[0]!;
      const rowOf = (list: readonly Entry[]): Row => ({ key, order: list.map(({ row }) => row.value!) });
      return { table: this.#tableOf(key), key: fullKey, before: rowOf(former), after: rowOf(items) };
    });
  }

  async #entries(): Promise<Entries> {
    const entries = new Map<string, Entry>();
    const repeats = new Map<string, number>();
    const nowMs = performance.now();
    for (const [database, key, kind, lifetimeMs, field, value] of await dumpRedis(this.#name, this.#url)) {
      const item = JSON.stringify([database, key, field === true ? value : field]);
      repeats.set(item, (repeats.get(item) ?? 0) + 1);
      const id = `${item} ${repeats.get(item)}`;
      // A field's name becomes a part of the value's path, so that a generated value in one field does not hide the others.
      const isNamed = typeof field === 'string' && /^[a-z_]{1,24}$/i.test(field) && keyPatternOf(field) === field;
      const content = isNamed ? { value: { [field]: value } } : { ...(typeof field === 'string' && { field }), value };
      const expires = lifetimeMs >= 0;
      entries.set(id, {
        id,
        key,
        fullKey: `${database} ${key}`,
        kind,
        expiresAtMs: expires ? nowMs + lifetimeMs : Infinity,
        row: { key, ...content, expires },
      });
    }
    return entries;
  }
}
