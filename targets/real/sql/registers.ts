/**
 * Registers and transactions, with one row per key. A written register holds JSON. A list holds JSON elements, each
 * preceded by a comma, so an append is a single statement that does not depend on earlier reads.
 */

import type { Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import type { MicroOp } from '../../../node-contract/services/txn.ts';
import type { Options } from '../guarantees.ts';
import { preconditionFailed } from '../ops.ts';
import { padded } from '../padding.ts';
import type { Query } from './client.ts';

const idOf = (key: unknown): string => JSON.stringify(key);

async function read(query: Query, key: unknown): Promise<Json> {
  const { rows } = await query('SELECT value FROM registers WHERE id = ?', idOf(key));
  const text = rows[0]?.value as string | undefined;
  if (text === undefined) return null;
  return JSON.parse(text.startsWith(',') ? `[${text.slice(1)}]` : text) as Json;
}

/** Updates or inserts a row. If two transactions insert the same row, the primary key rejects the second. */
async function write(query: Query, key: unknown, value: string, change: string, first = value): Promise<void> {
  const { count } = await query(`UPDATE registers SET value = ${change} WHERE id = ?`, value, idOf(key));
  if (count === 0) await query('INSERT INTO registers VALUES (?, ?)', idOf(key), first);
}

const set = (query: Query, key: unknown, value: unknown, options: Options): Promise<void> =>
  write(query, key, padded(JSON.stringify(value), options), '?');

/** Pads only a list's first element, so that the size does not multiply. */
function append(query: Query, key: unknown, element: unknown, options: Options): Promise<void> {
  const text = `,${JSON.stringify(element)}`;
  return write(query, key, text, 'value || ?', padded(text, options));
}

export async function register({ f, key, value }: ServiceOp, query: Query, options: Options = {}): Promise<Outcome> {
  if (f === 'read') return { type: 'ok', value: await read(query, key) };
  if (f === 'write') {
    await set(query, key, value, options);
    return { type: 'ok' };
  }
  const [from, to] = (value as readonly unknown[]).map((each) => padded(JSON.stringify(each), options)) as [
    string,
    string,
  ];
  const { count } = await query('UPDATE registers SET value = ? WHERE id = ? AND value = ?', to, idOf(key), from);
  return count === 1 ? { type: 'ok' } : preconditionFailed;
}

export async function txn({ value }: ServiceOp, query: Query, options: Options = {}): Promise<Outcome> {
  const completed: MicroOp[] = [];
  for (const microOp of value as readonly MicroOp[]) {
    const [f, key, argument] = microOp;
    if (f === 'append') await append(query, key, argument, options);
    else if (f === 'w') await set(query, key, argument, options);
    completed.push(f === 'r' ? [f, key, await read(query, key)] : microOp);
  }
  return { type: 'ok', value: completed };
}
