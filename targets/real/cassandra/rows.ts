/** Maps ops to CQL. A register is one row, and a set has one row per element. Keys and values are stored as JSON. */

import { errorCodes, type Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { preconditionFailed } from '../ops.ts';
import type { Connection, Level } from './connection.ts';

export const schema = [
  "CREATE KEYSPACE IF NOT EXISTS ftest WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}",
  'CREATE TABLE IF NOT EXISTS ftest.registers (key text PRIMARY KEY, value text)',
  'CREATE TABLE IF NOT EXISTS ftest.sets (key text, element text, PRIMARY KEY (key, element))',
];

/** Executes an op. At `serial`, every write has a condition, which makes it a lightweight transaction. */
export type ExecuteOp = (op: ServiceOp, connection: Connection, level: Level) => Promise<Outcome>;

const text = (value: unknown): string => JSON.stringify(value ?? null);

export const register: ExecuteOp = async ({ f, key, value }, { execute }, level) => {
  if (f === 'read') {
    const { rows } = await execute(level, 'SELECT value FROM ftest.registers WHERE key = ?', text(key));
    return { type: 'ok', value: JSON.parse(rows[0]?.value ?? 'null') };
  }
  const update = 'UPDATE ftest.registers SET value = ? WHERE key = ?';
  if (level !== 'serial') {
    // Plain writes bypass Paxos, so a conditional update would not be atomic with respect to them.
    if (f === 'cas') return { type: 'fail', error: errorCodes.notSupported.name };
    await execute(level, update, text(value), text(key));
    return { type: 'ok' };
  }
  // JSON text is never empty, so a write's condition always holds.
  const [condition, compared, written] =
    f === 'write' ? ['!=', '', text(value)] : ['=', ...((value as readonly Json[]).map(text) as [string, string])];
  const answer = await execute('quorum', `${update} IF value ${condition} ?`, written, text(key), compared);
  return answer.wasApplied() ? { type: 'ok' } : preconditionFailed;
};

export const set: ExecuteOp = async ({ f, key, value }, { execute }, level) => {
  if (f === 'read') {
    const { rows } = await execute(level, 'SELECT element FROM ftest.sets WHERE key = ?', text(key));
    return { type: 'ok', value: rows.map(({ element }) => JSON.parse(element)) };
  }
  const insert = 'INSERT INTO ftest.sets (key, element) VALUES (?, ?)';
  if (level === 'serial') await execute('quorum', `${insert} IF NOT EXISTS`, text(key), text(value));
  else await execute(level, insert, text(key), text(value));
  return { type: 'ok' };
};
