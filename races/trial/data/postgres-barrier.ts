/**
 * Makes transactions wait just before their commit, with a deferred trigger that needs one of ftest's advisory locks. They have
 * then done all their work and keep all their locks, as they do while a slow disk syncs.
 */

import { sqlStateOf } from '../../../application/sql/postgres-client.ts';
import type { WrittenTable } from '../../model/statement-interior.ts';
import type { Table } from './postgres-schema.ts';
import type { Query } from './postgres-session.ts';
import type { Waiters, WriteBarrier } from './store.ts';
import { type Definition, StoredCode } from './stored-code.ts';

/** The first half of the locks' keys: "ftes" in ASCII. The second half numbers the table. */
const lockClass = 0x66746573;

/** A replica's role keeps the application's event triggers from firing. Its `lock_timeout` must not apply to this wait. */
const createFunction = `SET LOCAL session_replication_role = replica; SET LOCAL lock_timeout = 1000;
  CREATE SCHEMA ftest_races;
  CREATE FUNCTION ftest_races.wait() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET lock_timeout = 0 AS
    'BEGIN PERFORM pg_advisory_xact_lock_shared(${lockClass}, TG_ARGV[0]::int); RETURN NULL; END'`;

/** Triggers fire in the order of their names, and this one must follow the application's. */
const createTrigger = (table: string, number: number): string =>
  `CREATE CONSTRAINT TRIGGER "~ftest" AFTER INSERT OR UPDATE OR DELETE ON ${table}
    INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION ftest_races.wait(${number})`;

/** Lower ids belong to PostgreSQL's own objects. */
const firstUserId = 16384;

/** The last part finds the functions that a table's triggers, defaults, and checks call. */
const definitionsQuery = `SELECT proname AS name, 'on-use' AS runs,
      CASE prosrc WHEN '' THEN substring(pg_get_functiondef(oid) FROM '\\n.*') ELSE prosrc END AS code
    FROM pg_proc WHERE oid >= ${firstUserId} AND probin IS NULL
  UNION ALL SELECT relname, CASE ev_type WHEN '1' THEN 'on-use' ELSE 'on-write' END, pg_get_ruledef(pg_rewrite.oid)
    FROM pg_rewrite JOIN pg_class ON pg_class.oid = ev_class WHERE pg_rewrite.oid >= ${firstUserId}
  UNION ALL SELECT relname, 'on-write', pg_get_expr(coalesce(polwithcheck, polqual), polrelid)
    FROM pg_policy JOIN pg_class ON pg_class.oid = polrelid WHERE coalesce(polwithcheck, polqual) IS NOT NULL
  UNION ALL SELECT relname, CASE WHEN tgdeferrable THEN 'on-commit' ELSE 'on-write' END, refobjid::regproc::text
    FROM pg_depend
    LEFT JOIN pg_trigger ON pg_trigger.oid = objid
    LEFT JOIN pg_attrdef ON pg_attrdef.oid = objid
    LEFT JOIN pg_constraint ON pg_constraint.oid = objid
    JOIN pg_class ON pg_class.oid = coalesce(tgrelid, adrelid, conrelid)
    WHERE refclassid = 'pg_proc'::regclass AND refobjid >= ${firstUserId}`;

/** The part of the barrier in one database. */
export class PostgresBarrier {
  readonly #query: Query;
  readonly #readTables: () => Promise<readonly Table[]>;
  #names: readonly string[] = [];

  constructor(query: Query, readTables: () => Promise<readonly Table[]>) {
    this.#query = query;
    this.#readTables = readTables;
  }

  readDefinitions(): Promise<readonly Definition[]> {
    return this.#query.prepared(definitionsQuery);
  }

  async prepare(written: readonly WrittenTable[]): Promise<void> {
    const tables = (await this.#readTables()).filter((table) => written.some(({ name }) => name === table.name));
    // The partitions of a table share its name.
    const names = [...new Set(tables.map(({ name }) => name))];
    const triggers = tables.map(({ name, quotedName }) => createTrigger(quotedName, names.indexOf(name)));
    try {
      await this.#query([createFunction, ...triggers].join('; '));
      this.#names = names;
    } catch (error) {
      if (sqlStateOf(error) === undefined) throw error;
    }
  }

  async close(): Promise<readonly string[]> {
    const locks = await this.#query<{ isTaken: boolean }>(
      `SELECT pg_try_advisory_lock(${lockClass}, number) AS "isTaken" FROM generate_series(0, ${this.#names.length - 1}) number`,
    );
    return this.#names.filter((_, number) => locks[number]?.isTaken);
  }

  /** The count covers the whole server. */
  async waiters(): Promise<Waiters> {
    const waits = await this.#query<{ classid: number; objid: number; isHere: boolean }>(
      `SELECT classid, objid, database = (SELECT oid FROM pg_database WHERE datname = current_database()) AS "isHere"
        FROM pg_locks WHERE NOT granted`,
    );
    const tables = waits
      .filter(({ classid, isHere }) => isHere && classid === lockClass)
      .map(({ objid }) => this.#names[objid]!);
    return { count: waits.length, tables };
  }

  async open(tables: readonly string[]): Promise<void> {
    const numbers = tables.map((table) => this.#names.indexOf(table)).filter((number) => number >= 0);
    await this.#query(`SELECT pg_advisory_unlock(${lockClass}, number) FROM unnest($1::int[]) number`, [numbers]);
  }
}

export class ServerBarrier implements WriteBarrier {
  readonly stopsAt = 'commit';
  /** These fail on a table whose deferred triggers have yet to fire. */
  readonly noticedBy =
    /\b(?:truncate|(?:alter|drop)\s+(?:table|index)|create\s+(?:unique\s+)?index|reindex|cluster)\s/i;
  readonly #listParts: () => readonly PostgresBarrier[];

  constructor(listParts: () => readonly PostgresBarrier[]) {
    this.#listParts = listParts;
  }

  async readCode(): Promise<StoredCode> {
    return new StoredCode((await this.#inAll((part) => part.readDefinitions())).flat());
  }

  async prepare(written: readonly WrittenTable[]): Promise<void> {
    await this.#inAll((part) => part.prepare(written));
  }

  async close(): Promise<readonly string[]> {
    return [...new Set((await this.#inAll((part) => part.close())).flat())];
  }

  async waiters(): Promise<Waiters> {
    const all = await this.#inAll((part) => part.waiters());
    // With the lowest count, every part has seen the statements that are counted.
    return { count: Math.min(...all.map(({ count }) => count)), tables: all.flatMap(({ tables }) => tables) };
  }

  async open(tables: readonly string[]): Promise<void> {
    await this.#inAll((part) => part.open(tables));
  }

  #inAll<Result>(work: (part: PostgresBarrier) => Promise<Result>): Promise<readonly Result[]> {
    return Promise.all(this.#listParts().map(work));
  }
}
