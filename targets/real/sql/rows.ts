/** Maps the ops of the `rows` service to SQL. Each decision rests on a predicate, not on a row that exists. */

import type { Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { rowTables } from '../../../node-contract/services/rows.ts';
import { preconditionFailed } from '../ops.ts';
import type { Query } from './client.ts';

type Keyed<Rest> = readonly [key: Json, rest: Rest];

/** Inserts a row into one of two tables, unless either has a row for the key. No constraint spans both. */
async function insert([key, ids]: Keyed<readonly Json[]>, query: Query): Promise<Outcome> {
  const id = JSON.stringify(key);
  for (const table of rowTables) {
    const { count } = await query(`SELECT element FROM rows_${table} WHERE id = ?`, id);
    if (count > 0) return preconditionFailed;
  }
  const tableIndex = ids[0] === null ? 1 : 0;
  await query(`INSERT INTO rows_${rowTables[tableIndex]} VALUES (?, ?)`, id, JSON.stringify(ids[tableIndex]));
  return { type: 'ok' };
}

/**
 * Inserts the next number. Most servers do not expose a transaction's position in the serial order, and faults change
 * their clocks. The timestamp is therefore ftest's own, in microseconds. It is taken after the read, so that it follows
 * the timestamps of all rows that the read saw.
 */
async function add(query: Query): Promise<Outcome> {
  const { rows } = await query('SELECT MAX(val) AS highest FROM numbered');
  const row = { val: Number(rows[0]?.highest ?? 0) + 1, sts: Math.round(performance.now() * 1000) };
  await query('INSERT INTO numbered VALUES (?, ?)', row.val, row.sts);
  return { type: 'ok', value: row };
}

async function readNumbered(query: Query): Promise<Outcome> {
  const { rows } = await query('SELECT val, sts FROM numbered ORDER BY sts, val');
  return { type: 'ok', value: rows.map(({ val, sts }) => ({ val: Number(val), sts: Number(sts) })) };
}

/** Looks up each row with a separate statement, in the requested order. */
async function find([key, requested]: Keyed<readonly Json[]>, query: Query): Promise<Outcome> {
  const found: Json[] = [];
  for (const row of requested) {
    const statement = 'SELECT element FROM sequenced WHERE id = ? AND element = ?';
    found.push((await query(statement, JSON.stringify(key), JSON.stringify(row))).count > 0 ? row : null);
  }
  return { type: 'ok', value: [key, found] };
}

export async function rows({ f, value }: ServiceOp, query: Query): Promise<Outcome> {
  if (f === 'insert') return insert(value as Keyed<readonly Json[]>, query);
  if (f === 'add') return add(query);
  if (f === 'read') return value === null ? readNumbered(query) : find(value as Keyed<readonly Json[]>, query);
  await query('INSERT INTO sequenced VALUES (?, ?)', ...(value as Keyed<Json>).map((part) => JSON.stringify(part)));
  return { type: 'ok' };
}
