/** The file in the store that sets the order of a target's next search. No problem with it can fail a search. */

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolder } from '../../engine/runs/writable.ts';
import { writeAtomically } from '../../harness/support/write-atomically.ts';
import { isRecord } from '../../reports/explain/field-text.ts';
import { fileName } from '../../reports/store/store.ts';
import { emptyOrderState, type OrderState } from '../model/order-state.ts';

const format = 1;

/** A search cannot distinguish a removed route from one that it has not used, so only the oldest are dropped. */
const entriesMax = 10_000;

const hasEntries = (table: unknown, field: string, isItem: (item: unknown) => boolean): boolean =>
  isRecord(table) &&
  Object.values(table).every((entry) => {
    const items = isRecord(entry) && Number.isSafeInteger(entry.search) && entry[field];
    return Array.isArray(items) && items.every(isItem);
  });

const newestOf = (table: Readonly<Record<string, { readonly search: number }>>): object =>
  Object.fromEntries(
    Object.entries(table)
      .sort(([, a], [, b]) => b.search - a.search)
      .slice(0, entriesMax),
  );

export class OrderFile {
  readonly path: string;
  readonly #notify: (message: string) => void;

  constructor(store: string, target: string, notify: (message: string) => void) {
    // With the extension .json, it could count among the source files on which migrated data and harvests depend.
    this.path = join(store, 'race-order', `${fileName(target)}.state`);
    this.#notify = notify;
  }

  read(): OrderState {
    const state = this.#load();
    if (typeof state !== 'string') return state;
    this.#notify(`${this.path} ${state}, so this search uses the default order and replaces the file`);
    return emptyOrderState;
  }

  /** Reads the file again, because a search of other tests may have ended meanwhile. */
  add(update: OrderState): void {
    if (Object.keys(update.pairs).length === 0) return;
    const loaded = this.#load();
    const earlier = typeof loaded === 'string' ? emptyOrderState : loaded;
    const routes = newestOf({ ...earlier.routes, ...update.routes });
    const pairs = newestOf({ ...earlier.pairs, ...update.pairs });
    try {
      makeFolder(dirname(this.path));
      writeAtomically(this.path, `${JSON.stringify({ format, routes, pairs })}\n`);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      this.#notify(`cannot write ${this.path} (${code}), so this search does not affect the order of the next`);
    }
  }

  /** Returns the predicate of a sentence if the file cannot be used. */
  #load(): OrderState | string {
    let state: unknown;
    try {
      state = JSON.parse(readFileSync(this.path, 'utf8'));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== undefined) return code === 'ENOENT' ? emptyOrderState : `cannot be read (${code})`;
    }
    if (!isRecord(state) || typeof state.format !== 'number') return 'is damaged';
    if (state.format !== format) return `has the unknown format ${state.format}`;
    const isIntact =
      hasEntries(state.routes, 'statements', (item) => typeof item === 'string') &&
      hasEntries(state.pairs, 'turns', Number.isSafeInteger);
    return isIntact ? (state as unknown as OrderState) : 'is damaged';
  }
}
