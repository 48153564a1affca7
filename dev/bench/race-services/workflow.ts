/** A generated service with two steps, an effect and its record, which a crash must not separate. */

import { randomUUID } from 'node:crypto';
import type { Connection } from './connections.ts';
import type { Identity } from './service.ts';
import type { Dialect } from './values.ts';

export interface WorkflowDesign extends Identity {
  readonly database: Dialect;
  /** A `leased-job` claims its work for a minute, and counts its attempts. */
  readonly runner: 'request' | 'job' | 'leased-job';
  readonly effect: 'row' | 'count' | 'call';
  /** Only `atomic` is correct. It has a transaction, and gives its call an idempotency key. */
  readonly form: 'effect-first' | 'record-first' | 'atomic';
}

export const partnerHost = 'partner.example.com';

export type CallPartner = (path: string, idempotencyKey: string | undefined) => Promise<unknown>;

export class Workflow {
  readonly #design: WorkflowDesign;
  readonly #call: CallPartner;
  /** The table with a row for each piece of work. A job's count is a column of that row. */
  readonly #work: string;

  constructor(design: WorkflowDesign, call: CallPartner) {
    this.#design = design;
    this.#call = call;
    this.#work = workTableOf(design);
  }

  /** Resolves with a random text that the request has stored. */
  async serve(connection: Connection): Promise<string> {
    const { runner } = this.#design;
    const code = randomUUID();
    const insert = `INSERT INTO ${this.#work} (code, is_done) VALUES (?, ${Number(runner === 'request')})`;
    if (runner === 'request') await this.#perform(code, insert, connection);
    else await connection.send(insert, code);
    return code;
  }

  async poll(connection: Connection): Promise<void> {
    const isLeased = this.#design.runner === 'leased-job';
    const isDue = `is_done = 0${isLeased ? ' AND (busy_until IS NULL OR busy_until < now())' : ''}`;
    const lease = `UPDATE ${this.#work} SET busy_until = now() + INTERVAL '1' MINUTE, rounds = rounds + 1 WHERE code = ?`;
    for (const code of await connection.send(`SELECT code FROM ${this.#work} WHERE ${isDue}`)) {
      if (isLeased) await connection.send(lease, code!);
      await this.#perform(code!, `UPDATE ${this.#work} SET is_done = 1 WHERE code = ?`, connection);
    }
  }

  async #perform(code: string, record: string, connection: Connection): Promise<void> {
    const { form } = this.#design;
    if (form === 'atomic') await connection.send('BEGIN');
    if (form === 'record-first') await connection.send(record, code);
    await this.#takeEffect(code, connection);
    if (form !== 'record-first') await connection.send(record, code);
    if (form === 'atomic') await connection.send('COMMIT');
  }

  #takeEffect(code: string, { send }: Connection): Promise<unknown> {
    const { table, column, path, runner, effect, form } = this.#design;
    if (effect === 'call') return this.#call(`/v1/${path}`, form === 'atomic' ? code : undefined);
    if (effect === 'row') return send(`INSERT INTO ${table} (code, ${column}) VALUES (?, 1)`, code);
    return send(`UPDATE ${table} SET ${column} = ${column} + 1 WHERE code = ?`, runner === 'request' ? 'seed' : code);
  }
}

export function workTableOf({ name, table, runner, effect }: WorkflowDesign): string {
  return runner === 'request' || effect === 'row' ? `${name}_work` : table;
}

export function schemaOfWorkflow(design: WorkflowDesign): readonly string[] {
  const { table, column, database } = design;
  const work = workTableOf(design);
  const timeType = database === 'postgres' ? 'timestamptz' : 'datetime(6)';
  const common = `id serial PRIMARY KEY, code varchar(36), ${column} integer DEFAULT 0`;
  return [
    `CREATE TABLE ${work} (${common}, is_done integer, busy_until ${timeType}, rounds integer DEFAULT 0)`,
    ...(work === table ? [] : [`CREATE TABLE ${table} (${common})`, `INSERT INTO ${table} (code) VALUES ('seed')`]),
  ];
}
