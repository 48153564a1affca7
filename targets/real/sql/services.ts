/**
 * Maps set, counter, and bank ops to SQL. Numbers may arrive as strings, because CockroachDB's INT has 64 bits and pg
 * does not convert those.
 */

import type { ServerDefinition } from '../../../harness/systems/server-definition.ts';
import type { Transfer } from '../../../node-contract/services/bank.ts';
import { preconditionFailed } from '../ops.ts';
import { clientFactory, type ExecuteOp, type Query } from './client.ts';
import type { SqlAccess } from './connection.ts';
import { register, txn } from './registers.ts';
import { rows } from './rows.ts';

const set: ExecuteOp = async ({ f, key = null, value }, query) => {
  const id = JSON.stringify(key);
  if (f === 'read') {
    const { rows } = await query('SELECT element FROM elements WHERE id = ?', id);
    return { type: 'ok', value: rows.map(({ element }) => JSON.parse(element as string)) };
  }
  await query('INSERT INTO elements VALUES (?, ?)', id, JSON.stringify(value));
  return { type: 'ok' };
};

const counter: ExecuteOp = async ({ f, key = null, value }, query) => {
  const id = JSON.stringify(key);
  if (f === 'read') {
    const { rows } = await query('SELECT value FROM counters WHERE id = ?', id);
    return { type: 'ok', value: Number(rows[0]?.value ?? 0) };
  }
  const delta = value as number;
  const { count } = await query('UPDATE counters SET value = value + ? WHERE id = ?', delta, id);
  if (count === 0) await query('INSERT INTO counters VALUES (?, ?)', id, delta);
  return { type: 'ok' };
};

/** Transfers by read-modify-write, as an application that computes balances outside the database would. */
const bank: ExecuteOp = async ({ f, value }, query) => {
  if (f === 'read') {
    const { rows } = await query('SELECT id, balance FROM accounts');
    return { type: 'ok', value: Object.fromEntries(rows.map(({ id, balance }) => [id, Number(balance)])) };
  }
  const { from, to, amount } = value as Transfer;
  const [fromBalance, toBalance] = [await balanceOf(from as number, query), await balanceOf(to as number, query)];
  if (fromBalance < amount) return preconditionFailed;
  await query('UPDATE accounts SET balance = ? WHERE id = ?', fromBalance - amount, from as number);
  await query('UPDATE accounts SET balance = ? WHERE id = ?', toBalance + amount, to as number);
  return { type: 'ok' };
};

async function balanceOf(account: number, query: Query): Promise<number> {
  const { rows } = await query('SELECT balance FROM accounts WHERE id = ?', account);
  return Number(rows[0]?.balance);
}

/** Returns the client factories for all SQL services. */
export const clientsOf = (access: SqlAccess): ServerDefinition['clients'] => ({
  txn: clientFactory(access, txn),
  register: clientFactory(access, register),
  bank: clientFactory(access, bank),
  set: clientFactory(access, set),
  counter: clientFactory(access, counter),
  rows: clientFactory(access, rows),
});
