/** The statements of one action, from which the forms assemble their handlers. */

import type { Connection } from './connections.ts';
import { databaseNoise, generate } from './noise.ts';
import { type Action, isRefused, jobSlot } from './patterns.ts';
import type { Design, Handler } from './service.ts';
import { type Dialect, type ValueKind, valueKinds, valueToWrite } from './values.ts';

/** SQL expressions by the name of their column. */
type Assignments = Readonly<Record<string, string>>;

export class SqlAction {
  readonly table: string;
  readonly column: string;
  /** The name for its function, procedure, or trigger. */
  readonly routine: string;
  readonly dialect: Dialect;
  readonly #design: Design;
  readonly #action: Action;
  readonly #kind: ValueKind;

  constructor(design: Design, name: string, action: Action) {
    this.table = design.table;
    this.column = design.column;
    this.routine = `${design.name}_${name}`;
    this.dialect = design.database as Dialect;
    this.#design = design;
    this.#action = action;
    this.#kind = valueKinds[design.value]!;
  }

  /** Locks the parent row. The text follows SELECT or PERFORM. */
  get lock(): string {
    return `id FROM ${this.table}_owner WHERE id = 1 FOR UPDATE`;
  }

  get read(): string {
    const { slot, limit, clears } = this.#action;
    if (clears) return `DELETE FROM ${this.table}`;
    if (limit !== undefined) return `SELECT count(${this.column}) FROM ${this.#others}`;
    if (slot !== undefined) return `SELECT ${this.column} FROM ${this.table} WHERE id = ${slot}`;
    const grows = this.#kind.nextInSql !== undefined && this.#design.value !== 'balance';
    return grows
      ? `SELECT max(${this.column}) FROM ${this.table}`
      : `SELECT ${this.column} FROM ${this.table} ORDER BY id DESC LIMIT 1`;
  }

  get readType(): string {
    return this.#action.limit === undefined ? this.#kind.types[this.dialect]! : 'bigint';
  }

  get #others(): string {
    const { slot } = this.#action;
    return slot === undefined ? this.table : `${this.table} WHERE id NOT IN (${slot}, ${jobSlot})`;
  }

  /** Returns the new value, given an expression for the result of `read`. */
  valueInSql(seen: string): string {
    const { writes } = this.#action;
    return writes === 'same' ? seen : this.#kind.nextInSql!(writes === 'next' ? seen : 'NULL');
  }

  /** Returns a statement that decides and writes, given an expression for the result of `read`. */
  writeInSql(seen: string): string {
    const { limit } = this.#action;
    return this.write({ [this.column]: this.valueInSql(seen) }, limit === undefined ? undefined : `${seen} < ${limit}`);
  }

  write(given: Assignments, condition?: string): string {
    const { slot } = this.#action;
    if (slot === undefined) return this.#insert(given, condition);
    const assignments = this.#withGenerated(given).map(([column, value]) => `${column} = ${value}`);
    return `UPDATE ${this.table} SET ${assignments.join(', ')} WHERE id = ${slot}${condition ? ` AND ${condition}` : ''}`;
  }

  /** `value` replaces that of an existing row. Default: the inserted value. */
  upsert(given: Assignments, value?: string): string {
    const insert = this.#insert({ id: String(this.#action.slot), ...given });
    return this.dialect === 'postgres'
      ? `${insert} ON CONFLICT (id) DO UPDATE SET ${this.column} = ${value ?? `excluded.${this.column}`}`
      : `${insert} ON DUPLICATE KEY UPDATE ${this.column} = ${value ?? `VALUES(${this.column})`}`;
  }

  /** Returns a handler that reads, decides in the application, and sends the statement that `write` returns. */
  inApplication(write = (given: Assignments) => this.write(given), read = this.read): Handler {
    return async (connection: Connection) => {
      const [seen = null] = await connection.send(read);
      if (isRefused(this.#action, seen)) return false;
      const values = {
        [this.column]: valueToWrite(this.#kind, this.#action.writes, seen),
        ...generate(this.#design.noise),
      };
      const placeholders = Object.fromEntries(Object.keys(values).map((column) => [column, '?']));
      const [count] = await connection.send(write(placeholders), ...Object.values(values));
      return count !== '0';
    };
  }

  #insert(given: Assignments, condition?: string): string {
    const entries = this.#withGenerated(given);
    const into = `INSERT INTO ${this.table} (${entries.map(([column]) => column).join(', ')})`;
    const values = entries.map(([, value]) => value).join(', ');
    if (condition === undefined) return `${into} VALUES (${values})`;
    return `${into} SELECT ${values}${this.dialect === 'mysql' ? ' FROM DUAL' : ''} WHERE ${condition}`;
  }

  #withGenerated(given: Assignments): readonly (readonly string[])[] {
    const generated = this.#design.generatedColumns.map((name) => [name, databaseNoise[name]![this.dialect][1]]);
    return [...Object.entries(given), ...generated];
  }
}
