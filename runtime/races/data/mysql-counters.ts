/** The AUTO_INCREMENT counters of MySQL and MariaDB, and the sequences of MariaDB. */

import { sequenceRange } from '../../../checkers/serial/generated-values.ts';
import { mysqlErrorNumberOf } from '../../../harness/sql/mysql-client.ts';
import { userSchemas } from '../../../harness/sql/mysql-syntax.ts';
import { type Query, quotedNameOf, type Table, type TableName, tableName } from './mysql-schema.ts';
import type { Sequences } from './store.ts';

/** A counter that cannot be moved is harmless, because new keys are also recognized by their columns. */
const unlessRefused = (work: Promise<unknown>): Promise<unknown> =>
  work.catch((error) => (mysqlErrorNumberOf(error) === undefined ? Promise.reject(error) : undefined));

export class MysqlCounters implements Sequences {
  readonly #query: Query;
  readonly #readTables: () => Promise<readonly Table[]>;

  constructor(query: Query, readTables: () => Promise<readonly Table[]>) {
    this.#query = query;
    this.#readTables = readTables;
  }

  async read(): Promise<Readonly<Record<string, string>>> {
    const rows = await this.#query<TableName & { value: string }>(
      `SELECT ${tableName}, CAST(auto_increment - 1 AS CHAR) AS value FROM information_schema.tables
      WHERE ${userSchemas} AND auto_increment > 1`,
    );
    return Object.fromEntries(rows.map((row) => [quotedNameOf(row), row.value]));
  }

  async advanceTo(values: Readonly<Record<string, string>>): Promise<void> {
    const tables = (await this.#readTables()).filter(({ quotedName }) => Object.hasOwn(values, quotedName));
    await this.#advance(new Map(tables.map((table) => [table, BigInt(values[table.quotedName]!)])));
  }

  async moveToRange(offset: number): Promise<void> {
    const { start, perSequence, sequences } = sequenceRange;
    const valueAt = (index: number): bigint => BigInt(start + offset + perSequence * (index % sequences));
    const tables = (await this.#readTables()).filter(({ counter }) => counter !== undefined);
    await this.#advance(new Map(tables.map((table, i) => [table, valueAt(i)])));
    const named = await this.#query<TableName>(
      `SELECT ${tableName} FROM information_schema.tables WHERE ${userSchemas} AND table_type = 'SEQUENCE' ORDER BY 1, 2`,
    );
    for (const [i, sequence] of named.entries()) {
      const [name, value] = [quotedNameOf(sequence), valueAt(tables.length + i)];
      await unlessRefused(
        this.#query(
          `SELECT SETVAL(${name}, ${value}) FROM ${name} WHERE maximum_value > ${value + BigInt(perSequence)}`,
        ),
      );
    }
  }

  /**
   * While it is tempting to use ALTER TABLE, that waits for every transaction that has read the table, and many drivers always
   * have one open. A row that is inserted and rolled back moves the counter too.
   */
  async #advance(values: ReadonlyMap<Table, bigint>): Promise<void> {
    const behind = async (): Promise<readonly (readonly [Table, bigint])[]> => {
      const current = await this.read();
      return [...values].filter(([{ quotedName }, value]) => BigInt(current[quotedName] ?? 0) < value);
    };
    // A trigger could write to a table without transactions.
    const inserts = (await behind())
      .filter(([{ counter, hasTransactions, hasTriggers }]) => counter && hasTransactions && !hasTriggers)
      .map(([{ quotedName, counter }, value]) => `INSERT IGNORE INTO ${quotedName} (${counter}) VALUES (${value})`);
    await unlessRefused(this.#query(['BEGIN', ...inserts].join('; ')));
    await this.#query('ROLLBACK; SET lock_wait_timeout = 1');
    for (const [{ quotedName }, value] of await behind())
      await unlessRefused(this.#query(`ALTER TABLE ${quotedName} AUTO_INCREMENT = ${value + 1n}`));
    await this.#query('SET lock_wait_timeout = 60');
  }
}
