/**
 * Finds the changes in one database of PostgreSQL without copying its data. One session keeps a snapshot, and later lists the row versions
 * that some transaction has deleted, replaced, or locked. Another lists the current ones.
 */

import { connectPostgres } from '../../../application/sql/postgres-client.ts';
import { parseJson } from '../../../application/values/exact-json.ts';
import type { Change, Row } from '../../serial/outcome.ts';
import { PostgresBarrier } from './postgres-barrier.ts';
import {
  type ListedDatabase,
  readOmitted,
  readOtherDatabases,
  readSchema,
  type Schema,
  type Table,
} from './postgres-schema.ts';
import { PostgresSequences } from './postgres-sequences.ts';
import { type Query, queryOf } from './postgres-session.ts';
import type { OmittedData, Store } from './store.ts';

interface RowVersion {
  readonly table: number;
  readonly location: string;
  readonly isRecent: boolean;
  readonly json: string;
}

interface ChangedVersions {
  readonly tables: readonly Table[];
  readonly gone: readonly RowVersion[];
  readonly added: readonly RowVersion[];
}

/** PostgreSQL plans a long UNION in quadratic time. */
const tablesPerQuery = 50;

/** Fewer `extra_float_digits` would round. */
const sessionSettings = `SET idle_in_transaction_session_timeout = 0; SET statement_timeout = 0; SET lock_timeout = 60000;
  SET extra_float_digits = 1; SET plan_cache_mode = force_generic_plan`;

/** Returns the queries for the row versions that may have changed since the transaction `$1`. */
function selectsOf(tables: readonly Table[]): readonly string[] {
  // This is evaluated for every row, and a cast through text would take most of the time.
  const isRecent = 'age(xmin) <= age($1::xid)';
  // xmax may also number a group of transactions. The check of a foreign key sets it for ever.
  const mayBeGone = "xmax::text::int8 NOT BETWEEN mxid_age('1') + 2 AND $1::xid::text::int8 - 1";
  const selects = tables.map(
    ({ quotedName }, index) =>
      `SELECT ${index} AS table, ctid::text || xmin AS location, ${isRecent} AS "isRecent", to_json(ftest_row)::text AS json
        FROM ONLY ${quotedName} AS ftest_row WHERE (NOT xmax = 0 AND ${mayBeGone}) OR ${isRecent}`,
  );
  return Array.from({ length: Math.ceil(selects.length / tablesPerQuery) }, (_, index) =>
    selects.slice(index * tablesPerQuery, (index + 1) * tablesPerQuery).join(' UNION ALL '),
  );
}

function changesOf({ tables, gone, added }: ChangedVersions): readonly Change[] {
  const changes = new Map<string, Change>();
  const add = (side: 'before' | 'after', { table, location, json }: RowVersion): void => {
    const { name, key: columns } = tables[table] as Table;
    const row = parseJson(json) as Row;
    const key = columns && JSON.stringify(columns.map((column) => row[column]));
    const id = `${name} ${key ?? `${table} ${location}`}`;
    changes.set(id, { ...changes.get(id), table: name, ...(key && { key }), [side]: row });
  };
  for (const version of gone) add('before', version);
  for (const version of added) add('after', version);
  return [...changes.values()];
}

export class PostgresStore {
  readonly sequences: PostgresSequences;
  readonly barrier: PostgresBarrier;
  readonly #past: Query;
  readonly #present: Query;
  #schema: Schema | undefined;
  /** The oldest transaction that the snapshot may not see. Undefined if there is no snapshot. */
  #horizon: string | undefined;

  /** @param prefix Makes the names of its sequences unique within the server. */
  static async open(url: string, signal: AbortSignal, prefix = ''): Promise<PostgresStore> {
    const connect = async (): Promise<Query> => queryOf(await connectPostgres(url, signal));
    const store = new PostgresStore(await connect(), await connect(), prefix);
    for (const query of [store.#past, store.#present]) await query(sessionSettings);
    // This fills the sessions' caches, which a checkpoint then includes.
    await store.mark();
    await store.changes();
    await store.barrier.readDefinitions();
    await store.sequences.read();
    return store;
  }

  private constructor(past: Query, present: Query, prefix: string) {
    this.#past = past;
    this.#present = present;
    this.sequences = new PostgresSequences(present, prefix);
    this.barrier = new PostgresBarrier(present, () => this.#readTables());
  }

  get schemas(): NonNullable<Store['schemas']> {
    return this.#schema === undefined ? [] : [this.#schema.columns];
  }

  get idColumns(): Store['idColumns'] {
    return this.#schema?.idColumns ?? {};
  }

  get tableNames(): readonly string[] {
    return this.#schema?.tables.map(({ name }) => name) ?? [];
  }

  async mark(): Promise<void> {
    const [snapshot] = await this.#past<{
      horizon: string;
    }>(`${this.#horizon === undefined ? '' : 'ROLLBACK;'} BEGIN ISOLATION LEVEL REPEATABLE READ;
      SELECT txid_snapshot_xmin(txid_current_snapshot()) AS horizon`);
    this.#horizon = snapshot?.horizon;
  }

  async changes(): Promise<readonly Change[]> {
    // The locks of the first session must end early, or the second could queue behind a statement that waits for them.
    const versions = await this.#compareSnapshots(() => this.#past('ROLLBACK'));
    await this.#present('ROLLBACK');
    return changesOf(versions);
  }

  /** Returns every row as a new one. */
  async allRows(): Promise<readonly Change[]> {
    const tables = await this.#readTables();
    const selects = tables.map(
      ({ quotedName }, index) =>
        `SELECT ${index} AS table, ctid::text AS location, to_json(ftest_row)::text AS json FROM ONLY ${quotedName} AS ftest_row`,
    );
    return changesOf({ tables, gone: [], added: await this.#present<RowVersion>(selects.join('; ')) });
  }

  otherDatabases(): Promise<readonly ListedDatabase[]> {
    return readOtherDatabases(this.#present);
  }

  omitted(): Promise<readonly OmittedData[]> {
    return readOmitted(this.#present);
  }

  async #readTables(): Promise<readonly Table[]> {
    this.#schema = await readSchema(this.#present, this.#schema);
    return this.#schema.tables;
  }

  /** Leaves both sessions in their transactions. `afterPast` is called once the old snapshot has been read. */
  async #compareSnapshots(afterPast?: () => Promise<unknown>): Promise<ChangedVersions> {
    await this.#present('BEGIN ISOLATION LEVEL REPEATABLE READ');
    const tables = await this.#readTables();
    // In this order, a version that both snapshots see and the first list has is in the second list too.
    const before = await this.#versionsIn(this.#past, tables);
    await afterPast?.();
    const after = await this.#versionsIn(this.#present, tables);
    this.#horizon = undefined;
    return {
      tables,
      gone: [...before].flatMap(([id, version]) => (after.has(id) ? [] : version)),
      added: [...after].flatMap(([id, version]) => (version.isRecent && !before.has(id) ? version : [])),
    };
  }

  async #versionsIn(query: Query, tables: readonly Table[]): Promise<ReadonlyMap<string, RowVersion>> {
    const versions: RowVersion[] = [];
    for (const select of selectsOf(tables)) {
      for (const version of await query.prepared<RowVersion>(select, `'${this.#horizon}'`)) versions.push(version);
    }
    return new Map(versions.map((version) => [`${version.table} ${version.location}`, version]));
  }
}
