/**
 * The statements of a scripted application, and the data in memory on which they act. Each statement is atomic. A handler sends one
 * with `yield*`, so that a trial can stop the handler there.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Verb } from '../../../harness/recording/decoded-request.ts';
import type { Json } from '../../../history/value.ts';
import type { Statement } from '../../model/trial.ts';
import type { Change, Row } from '../../serial/outcome.ts';

export type ScriptedStatement = Omit<Statement, 'from' | 'isFromWorker' | 'during' | 'isAfterReply'>;

interface Delivery {
  readonly database: Database;
  readonly isResponseLost: boolean;
}

export type Work<Result = void> = Generator<ScriptedStatement, Result, Delivery>;

/** Each table has one value, which starts as 0, and any number of inserted rows. */
export class Database {
  readonly #values = new Map<string, Json>();
  readonly #inserted: Change[] = [];
  readonly #lifetimesMs: Readonly<Record<string, number>>;
  #marked = { values: new Map<string, Json>(), insertedCount: 0 };

  constructor(lifetimesMs: Readonly<Record<string, number>> = {}) {
    this.#lifetimesMs = lifetimesMs;
  }

  get(table: string): Json {
    return this.#values.get(table) ?? 0;
  }

  set(table: string, value: Json): void {
    this.#values.set(table, value);
  }

  insert(table: string, after: Row, sent?: Change['sent']): void {
    const lifetimeMs = this.#lifetimesMs[table];
    this.#inserted.push({ table, after, ...(sent && { sent }), ...(lifetimeMs && { expires: true, lifetimeMs }) });
  }

  count(table: string): number {
    return this.#inserted.filter((row) => row.table === table).length;
  }

  mark(): void {
    this.#marked = { values: new Map(this.#values), insertedCount: this.#inserted.length };
  }

  /** Returns the changes since the last call of `mark`. */
  changes(): readonly Change[] {
    const updates = [...this.#values].map(([table, value]): Change => {
      const before = { value: this.#marked.values.get(table) ?? 0 };
      const lifetimeMs = this.#lifetimesMs[table];
      return { table, key: '[1]', before, after: { value }, ...(lifetimeMs && { expires: true, lifetimeMs }) };
    });
    return [
      ...updates.filter(({ before, after }) => !isDeepStrictEqual(before, after)),
      ...this.#inserted.slice(this.#marked.insertedCount),
    ];
  }
}

/** Returns a statement with a site such as `UPDATE accounts`. Yielding it has no effect on the data. */
export function statement(verb: Verb, table: string, fields: Partial<Statement> = {}): ScriptedStatement {
  const isRead = verb === 'select';
  return {
    protocol: 'postgres',
    site: `${verb.toUpperCase()} ${table}`,
    verb,
    reads: isRead ? [table] : [],
    writes: isRead ? [] : [table],
    commits: !isRead,
    ...fields,
  };
}

export function* read(table: string): Work<number> {
  const { database } = yield statement('select', table);
  return Number(database.get(table));
}

export function* count(table: string): Work<number> {
  const { database } = yield statement('select', table);
  return database.count(table);
}

export function* write(table: string, value: Json): Work {
  const { database } = yield statement('update', table);
  database.set(table, value);
}

/** Returns the new value. */
export function* add(table: string, amount = 1, fields: Partial<Statement> = {}): Work<number> {
  const { database } = yield statement('update', table, fields);
  const value = Number(database.get(table)) + amount;
  database.set(table, value);
  return value;
}

/** Sets the value to 1, and returns whether it was 0. */
export function* claim(table: string): Work<boolean> {
  const { database } = yield statement('update', table);
  const wasFree = database.get(table) === 0;
  database.set(table, 1);
  return wasFree;
}

export function* insert(table: string, row: Row = { item: 'book' }): Work {
  const { database } = yield statement('insert', table);
  database.insert(table, row);
}

/** Calls the stand-in `partner`, and returns whether its response has arrived. */
export function* call(path: string, { isDeduplicated = false } = {}): Work<boolean> {
  const { database, isResponseLost } = yield statement('call', 'partner', { protocol: 'http', site: `POST ${path}` });
  const sent = { protocol: 'http', host: 'partner', response: '' } as const;
  if (!isDeduplicated) database.insert('partner', { method: 'POST', path, body: {} }, sent);
  return !isResponseLost;
}

/** Leaves the row of a mail in the stand-in `inbox`. */
export function* sendMail(to = 'ann'): Work {
  const { database } = yield statement('call', 'inbox', { protocol: 'http' });
  database.insert('inbox', { to, subject: 'Hello' }, { protocol: 'smtp' });
}

const queueKeys = { Celery: 'cache celery', Sidekiq: 'cache queue:default' };

export function* enqueue(task: string, library: keyof typeof queueKeys = 'Celery'): Work {
  const { database } = yield statement('insert', queueKeys[library], { protocol: 'redis', queue: { library, task } });
  database.insert(queueKeys[library], { task });
}
