/** The AUTO_INCREMENT counters of MySQL and MariaDB, and the sequences of MariaDB. One that cannot be moved stays as it is. */

import { isAccepted } from '../../../application/sql/mysql-client.ts';
import { userSchemas } from '../../../application/sql/mysql-syntax.ts';
import { type Counter, Counters } from './counter.ts';
import { type Query, quotedNameOf, type Schema, type Table, type TableName, tableName } from './mysql-schema.ts';

interface MysqlCounter extends Counter {
  /** Absent for a sequence. */
  readonly table?: Table;
}

export class MysqlCounters extends Counters<MysqlCounter> {
  readonly #query: Query;
  readonly #readSchema: () => Promise<Schema>;

  constructor(query: Query, readSchema: () => Promise<Schema>) {
    super();
    this.#query = query;
    this.#readSchema = readSchema;
  }

  /** A sequence shows only the end of the block that it has cached. All sessions share that block, so their numbers stay the same. */
  async disableCaches(): Promise<void> {
    for (const name of (await this.#readSchema()).sequences) await this.#alter(`SEQUENCE ${name} NOCACHE`);
  }

  protected async list(): Promise<readonly MysqlCounter[]> {
    const { tables, sequences } = await this.#readSchema();
    const nextValues = await this.#nextValuesOfTables();
    const counters = tables.flatMap((table): MysqlCounter[] => {
      const { quotedName: name, counter } = table;
      const next = nextValues.get(name) ?? 1n;
      return counter === undefined ? [] : [{ name, table, next, step: 1n, limit: counter.limit, isUsed: next > 1n }];
    });
    for (const name of sequences) counters.push(await this.#readSequence(name));
    return counters;
  }

  /**
   * While it is tempting to use ALTER TABLE, that waits for every transaction that has read the table, and many drivers always
   * have one open. A row that is inserted and rolled back moves the counter too.
   */
  protected async set(values: ReadonlyMap<MysqlCounter, bigint>): Promise<void> {
    // A trigger could write to a table without transactions.
    const inserts = [...values]
      .filter(([{ table }]) => table?.hasTransactions && !table.hasTriggers)
      .map(([{ name, table }, value]) => `INSERT IGNORE INTO ${name} (${table?.counter?.column}) VALUES (${value})`);
    await isAccepted(this.#query(['BEGIN', ...inserts].join('; ')));
    await this.#query('ROLLBACK');
    const nextValues = await this.#nextValuesOfTables();
    for (const [{ name, table }, value] of values) {
      if (table === undefined) await isAccepted(this.#query(`DO SETVAL(${name}, ${value})`));
      else if ((nextValues.get(name) ?? 1n) <= value) await this.#alter(`TABLE ${name} AUTO_INCREMENT = ${value + 1n}`);
    }
  }

  async #alter(change: string): Promise<void> {
    await isAccepted(this.#query(`SET lock_wait_timeout = 1; ALTER ${change}`));
    await this.#query('SET lock_wait_timeout = 60');
  }

  async #nextValuesOfTables(): Promise<ReadonlyMap<string, bigint>> {
    const rows = await this.#query<TableName & { value: string }>(
      `SELECT ${tableName}, CAST(auto_increment AS CHAR) AS value FROM information_schema.tables
      WHERE ${userSchemas} AND auto_increment > 1`,
    );
    return new Map(rows.map((row) => [quotedNameOf(row), BigInt(row.value)]));
  }

  async #readSequence(name: string): Promise<MysqlCounter> {
    const [row] = await this.#query<Record<'next' | 'start' | 'step' | 'bound', string | number>>(
      `SELECT next_not_cached_value AS next, start_value AS start, IF(increment = 0, 1, increment) AS step,
        IF(increment < 0, minimum_value, maximum_value) AS bound FROM ${name}`,
    );
    const { next, start, step, bound } = row!;
    return { name, next: BigInt(next), step: BigInt(step), limit: BigInt(bound), isUsed: next !== start };
  }
}
