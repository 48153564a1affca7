/**
 * Registers, each stored as JSON under one key. A write is a put, a read is a single-key range, and a cas is a
 * transaction that compares the stored value.
 */

import { errorCodes } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { dispatch } from '../ops.ts';
import { padded } from '../padding.ts';
import { asRead, clientFactory, isSerializable, type OpContext } from './client.ts';
import { decode, encode, type RangeAnswer, type TxnAnswer } from './gateway.ts';

const keyOf = ({ key }: ServiceOp): string => encode(`register/${JSON.stringify(key)}`);
const asJson = (value: unknown, options: OpContext['options']): string =>
  encode(padded(JSON.stringify(value), options));

async function read(op: ServiceOp, context: OpContext): Promise<Outcome> {
  const argument = { key: keyOf(op), serializable: isSerializable(context) };
  const { kvs = [] } = await asRead<RangeAnswer>(context.gateway.call('kv/range', argument, context.signal));
  const stored = kvs[0]?.value;
  return { type: 'ok', value: stored === undefined ? null : JSON.parse(decode(stored)) };
}

async function write(op: ServiceOp, { gateway, signal, options }: OpContext): Promise<Outcome> {
  await gateway.call('kv/put', { key: keyOf(op), value: asJson(op.value, options) }, signal);
  return { type: 'ok', value: op.value };
}

/** Compares and sets. An unwritten key matches no value, not even null. */
async function cas(
  op: ServiceOp,
  { gateway, signal, options }: OpContext,
  encodeExpected: typeof asJson,
): Promise<Outcome> {
  const [from, to] = op.value as readonly [unknown, unknown];
  const key = keyOf(op);
  const argument = {
    compare: [{ key, target: 'VALUE', value: encodeExpected(from, options) }],
    success: [{ request_put: { key, value: asJson(to, options) } }],
  };
  const { succeeded = false } = (await gateway.call('kv/txn', argument, signal)) as TxnAnswer;
  if (succeeded) return { type: 'ok', value: op.value };
  return { type: 'fail', value: op.value, error: errorCodes.preconditionFailed.name };
}

/** Creates a factory of register clients. `encodeExpected` encodes the expected value of a cas. */
export const registerFactory = (encodeExpected: typeof asJson) =>
  clientFactory(dispatch({ read, write, cas: (op, context) => cas(op, context, encodeExpected) }));

export const openRegister = registerFactory(asJson);
