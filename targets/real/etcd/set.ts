/**
 * Sets, stored as one key per element under the set's prefix. A read is one range request, so it sees a single
 * revision.
 */

import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { dispatch } from '../ops.ts';
import { asRead, clientFactory, isSerializable, type OpContext } from './client.ts';
import { decode, encode, prefixEnd, type RangeAnswer } from './gateway.ts';

const prefixOf = ({ key = null }: ServiceOp): string => `set/${JSON.stringify(key)}/`;

async function add(op: ServiceOp, { gateway, signal }: OpContext): Promise<Outcome> {
  const element = JSON.stringify(op.value);
  await gateway.call('kv/put', { key: encode(prefixOf(op) + element), value: encode(element) }, signal);
  return { type: 'ok', value: op.value };
}

/** Returns the elements in insertion order. */
async function read(op: ServiceOp, context: OpContext): Promise<Outcome> {
  const prefix = prefixOf(op);
  const argument = {
    key: encode(prefix),
    range_end: encode(prefixEnd(prefix)),
    serializable: isSerializable(context),
    sort_order: 'ASCEND',
    sort_target: 'CREATE',
  };
  const { kvs = [] } = await asRead<RangeAnswer>(context.gateway.call('kv/range', argument, context.signal));
  return { type: 'ok', value: kvs.map(({ value = '' }) => JSON.parse(decode(value))) };
}

export const openSet = clientFactory(dispatch({ add, write: add, read }));
