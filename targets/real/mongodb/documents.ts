/** Maps ops to documents. Each register, list, set, counter, and account is one document. */

import type { ClientSession, Collection } from 'mongodb';
import type { Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import type { Transfer } from '../../../node-contract/services/bank.ts';
import type { MicroOp } from '../../../node-contract/services/txn.ts';
import { preconditionFailed } from '../ops.ts';

export interface Stored {
  readonly _id: string;
  readonly value: Json;
}

/** A service's collection, and the session in which the op runs. */
export interface Documents {
  readonly collection: Collection<Stored>;
  readonly session: ClientSession;
}

/** Executes an op. If it runs in a transaction, the caller commits only when the outcome is `ok`. */
export type ExecuteOp = (op: ServiceOp, documents: Documents) => Promise<Outcome>;

export const idOf = (key: unknown): string => JSON.stringify(key ?? null);

async function read({ collection, session }: Documents, key: unknown): Promise<Json | undefined> {
  return (await collection.findOne({ _id: idOf(key) }, { session }))?.value;
}

async function change({ collection, session }: Documents, key: unknown, update: object): Promise<void> {
  await collection.updateOne({ _id: idOf(key) }, update, { session, upsert: true });
}

/**
 * Builds an update that always modifies the document. No-op updates are not replicated, so a deposed primary would
 * acknowledge them.
 */
const updateTo = (value: unknown): object => ({ $set: { value }, $inc: { version: 1 } });

export const register: ExecuteOp = async ({ f, key, value }, documents) => {
  if (f === 'read') return { type: 'ok', value: (await read(documents, key)) ?? null };
  if (f === 'write') {
    await change(documents, key, updateTo(value));
    return { type: 'ok' };
  }
  const [from, to] = value as readonly [Json, Json];
  const { collection, session } = documents;
  const filter = { _id: idOf(key), value: from };
  const { matchedCount } = await collection.updateOne(filter, updateTo(to), { session });
  return matchedCount === 1 ? { type: 'ok' } : preconditionFailed;
};

export const set: ExecuteOp = async ({ f, key, value }, documents) => {
  if (f === 'read') return { type: 'ok', value: (await read(documents, key)) ?? [] };
  await change(documents, key, { $push: { value } });
  return { type: 'ok' };
};

export const counter: ExecuteOp = async ({ f, key, value }, documents) => {
  if (f === 'read') return { type: 'ok', value: (await read(documents, key)) ?? 0 };
  await change(documents, key, { $inc: { value } });
  return { type: 'ok' };
};

export const txn: ExecuteOp = async ({ value }, documents) => {
  const completed: MicroOp[] = [];
  for (const microOp of value as readonly MicroOp[]) {
    const [f, key, argument] = microOp;
    if (f === 'append') await change(documents, key, { $push: { value: argument } });
    else if (f === 'w') await change(documents, key, { $set: { value: argument } });
    completed.push(f === 'r' ? [f, key, (await read(documents, key)) ?? null] : microOp);
  }
  return { type: 'ok', value: completed };
};

/** Transfers by read-modify-write, as an application that computes balances outside the database would. */
export const bank: ExecuteOp = async ({ f, value }, documents) => {
  if (f === 'read') {
    const accounts = await documents.collection.find({}, { session: documents.session }).toArray();
    return { type: 'ok', value: Object.fromEntries(accounts.map(({ _id: id, value: balance }) => [id, balance])) };
  }
  const { from, to, amount } = value as Transfer;
  const [fromBalance, toBalance] = [(await read(documents, from)) as number, (await read(documents, to)) as number];
  if (fromBalance < amount) return preconditionFailed;
  await change(documents, from, { $set: { value: fromBalance - amount } });
  await change(documents, to, { $set: { value: toBalance + amount } });
  return { type: 'ok' };
};
