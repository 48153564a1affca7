/**
 * Finds the changes in all databases of a PostgreSQL server. A session sees only one database, so each that has tables gets a store
 * of its own. Tables keep their names, because statements do not name their database either.
 */

import { sqlStateOf, usingPostgres } from '../../../application/sql/postgres-client.ts';
import type { Change, Row } from '../../serial/outcome.ts';
import { PostgresStore } from './postgres.ts';
import { ServerBarrier } from './postgres-barrier.ts';
import { hasTables, type ListedDatabase } from './postgres-schema.ts';
import { queryOf } from './postgres-session.ts';
import type { OmittedData, Sequences, Store } from './store.ts';

/** Each takes two of the server's connections, of which there are 100 by default. */
const otherDatabasesMax = 16;

/** Distinguishes the rows of tables that have the same name in several databases. */
const databaseColumn = '(database)';

/** The server refuses these statements unless all sessions leave the database within five seconds. */
const exclusiveUse =
  /\b(?:drop\s+database(?:\s+if\s+exists)?|alter\s+database(?=\s+\S+\s+rename)|create\s+database\s[^;]*?\btemplate)[\s=]+(?:["']([^"']+)|([^\s;]+))/i;

interface OtherDatabase {
  readonly name: string;
  readonly store: PostgresStore;
  readonly sessions: AbortController;
  /** Whether it had no tables at the latest mark. */
  isNew: boolean;
}

function labelled({ table, key, before, after }: Change, database: string): Change {
  const label = (row: Row): Row => ({ ...row, [databaseColumn]: database });
  return {
    table,
    ...(key && { key: `${key.slice(0, -1)},${JSON.stringify(database)}]` }),
    ...(before && { before: label(before) }),
    ...(after && { after: label(after) }),
  };
}

export class PostgresServer implements Store {
  readonly barrier = new ServerBarrier(() => this.#stores.map(({ barrier }) => barrier));
  readonly sequences: Sequences = {
    read: () => this.#readSequences(),
    advanceTo: (values) => this.#advanceSequences(values),
    moveToRange: (offset) => this.#moveSequences(offset),
  };
  readonly #url: string;
  readonly #signal: AbortSignal;
  /** The store of the URL's database. */
  readonly #main: PostgresStore;
  /** Both maps are by the id of the database, because a name can be used again. */
  readonly #others = new Map<number, OtherDatabase>();
  /** The number of inserted rows at the time when a database was found to have no tables. */
  readonly #empty = new Map<number, string>();
  readonly #omittedIds = new Set<number>();

  static async open(url: string, signal: AbortSignal): Promise<PostgresServer> {
    const server = new PostgresServer(url, signal, await PostgresStore.open(url, signal));
    await server.#discover();
    return server;
  }

  private constructor(url: string, signal: AbortSignal, main: PostgresStore) {
    this.#url = url;
    this.#signal = signal;
    this.#main = main;
  }

  get schemas(): NonNullable<Store['schemas']> {
    return this.#stores.flatMap(({ schemas }) => schemas);
  }

  get idColumns(): Store['idColumns'] {
    return Object.assign({}, ...this.#stores.toReversed().map(({ idColumns }) => idColumns));
  }

  async mark(): Promise<void> {
    await Promise.all([this.#main.mark(), this.#discover()]);
    await this.#inOthers((other) => {
      other.isNew = false;
      return other.store.mark();
    });
  }

  async changes(): Promise<readonly Change[]> {
    const ofMain = await this.#main.changes();
    await this.#discover();
    const ofOthers = await this.#inOthers(async (other) => ({
      ...other,
      changes: await (other.isNew ? other.store.allRows() : other.store.changes()),
    }));
    const distinct = ofOthers.flatMap(({ name, store, changes }) => {
      const namesakes = new Set(this.#stores.flatMap((each) => (each === store ? [] : each.tableNames)));
      return changes.map((change) => (namesakes.has(change.table) ? labelled(change, name) : change));
    });
    return [...ofMain, ...distinct];
  }

  async omitted(): Promise<readonly OmittedData[]> {
    const databases = (await this.#main.otherDatabases()).filter(({ id }) => this.#omittedIds.has(id));
    return [
      ...(await this.#main.omitted()),
      ...(await this.#inOthers(({ store }) => store.omitted())).flat(),
      ...databases.map(({ name }): OmittedData => ({ name, reason: 'other-database' })),
    ];
  }

  /** Leaves a database that the statement drops, renames, or copies. */
  makeWayFor(statement: string): void {
    if (this.#others.size === 0) return;
    const [, quoted, plain] = exclusiveUse.exec(statement) ?? [];
    for (const [id, { name, sessions }] of this.#others) {
      if (name !== (quoted ?? plain?.toLowerCase())) continue;
      this.#others.delete(id);
      this.#omittedIds.add(id);
      sessions.abort();
    }
  }

  get #stores(): readonly PostgresStore[] {
    return [this.#main, ...[...this.#others.values()].map(({ store }) => store)];
  }

  /** Has no result for a database that is left meanwhile. */
  async #inOthers<Result>(work: (other: OtherDatabase) => Promise<Result>): Promise<readonly Result[]> {
    const results = [...this.#others.values()].map((other) =>
      work(other).then(
        (result) => [result],
        (error) => (other.sessions.signal.aborted ? [] : Promise.reject(error)),
      ),
    );
    return (await Promise.all(results)).flat();
  }

  /** Opens the databases that have got tables. A session may report its inserts only when it ends. */
  async #discover(): Promise<void> {
    for (const database of await this.#main.otherDatabases()) {
      const { id, isInUse, insertedRows } = database;
      const isStillEmpty = !isInUse && this.#empty.get(id) === insertedRows;
      if (isStillEmpty || this.#others.has(id) || this.#omittedIds.has(id)) continue;
      try {
        await this.#open(database);
      } catch (error) {
        if (sqlStateOf(error) === undefined) throw error;
        this.#omittedIds.add(id);
      }
    }
  }

  async #open({ id, name, insertedRows }: ListedDatabase): Promise<void> {
    const url = new URL(`/${encodeURI(name)}`, this.#url).href;
    if (!(await usingPostgres(url, (client) => hasTables(queryOf(client)), this.#signal))) {
      this.#empty.set(id, insertedRows);
    } else if (this.#others.size >= otherDatabasesMax) {
      this.#omittedIds.add(id);
    } else {
      const sessions = new AbortController();
      this.#signal.addEventListener('abort', () => sessions.abort());
      this.#others.set(id, {
        name,
        sessions,
        store: await PostgresStore.open(url, sessions.signal, `${name}.`),
        isNew: true,
      });
    }
  }

  async #readSequences(): ReturnType<Sequences['read']> {
    const ofMain = await this.#main.sequences.read();
    return Object.assign({}, ofMain, ...(await this.#inOthers(({ store }) => store.sequences.read())));
  }

  async #advanceSequences(values: Readonly<Record<string, string>>): Promise<void> {
    await this.#discover();
    await this.#main.sequences.advanceTo(values);
    await this.#inOthers(({ store }) => store.sequences.advanceTo(values));
  }

  async #moveSequences(offset: number): Promise<void> {
    await this.#discover();
    await this.#main.sequences.moveToRange(offset);
    await this.#inOthers(({ store }) => store.sequences.moveToRange(offset));
  }
}
