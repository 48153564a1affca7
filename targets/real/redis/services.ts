/** Maps the ops of each service to Redis's commands. */

import type { ServerDefinition } from '../../../harness/systems/server-definition.ts';
import type { Json } from '../../../node-contract/message.ts';
import type { ServiceOp } from '../../../node-contract/service.ts';
import type { MicroOp } from '../../../node-contract/services/txn.ts';
import { preconditionFailed } from '../ops.ts';
import { clientFactory } from './client.ts';
import { runAtomically } from './connection.ts';

const parse = (text: string | null): Json => (text === null ? null : JSON.parse(text));

const nameOf = (kind: string, { key = null }: Pick<ServiceOp, 'key'>): string => `${kind}/${JSON.stringify(key)}`;

/** An unwritten key matches no value, not even null. */
const compareAndSet = `if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[2])
return 1`;

const openRegister = clientFactory(async (redis, op) => {
  const key = nameOf('register', op);
  if (op.f === 'read') return { type: 'ok', value: parse(await redis.get(key)) };
  if (op.f === 'write') {
    await redis.set(key, JSON.stringify(op.value));
    return { type: 'ok' };
  }
  const [from, to] = (op.value as readonly unknown[]).map((value) => JSON.stringify(value)) as [string, string];
  const isDone = (await redis.eval(compareAndSet, 1, key, from, to)) === 1;
  return isDone ? { type: 'ok' } : preconditionFailed;
});

const openSet = clientFactory(async (redis, op) => {
  const key = nameOf('set', op);
  if (op.f === 'read') {
    return { type: 'ok', value: (await redis.smembers(key)).map((element) => JSON.parse(element)) };
  }
  await redis.sadd(key, JSON.stringify(op.value));
  return { type: 'ok' };
});

const openCounter = clientFactory(async (redis, op) => {
  const key = nameOf('counter', op);
  if (op.f === 'read') return { type: 'ok', value: Number(await redis.get(key)) };
  await redis.incrby(key, op.value as number);
  return { type: 'ok' };
});

const openQueue = clientFactory(async (redis, { f, value }) => {
  if (f === 'dequeue') return { type: 'ok', value: parse(await redis.lpop('queue')) };
  await redis.rpush('queue', JSON.stringify(value));
  return { type: 'ok' };
});

type StreamReply = readonly [
  readonly [stream: string, entries: readonly [readonly [id: string, fields: readonly string[]]]],
];

const openWorkQueue = clientFactory(async (redis, { f, value }) => {
  if (f === 'enqueue') {
    await redis.xadd('stream', '*', 'element', JSON.stringify(value));
    return { type: 'ok' };
  }
  await redis.xgroup('CREATE', 'stream', 'workers', '0', 'MKSTREAM').catch((error: Error) => {
    if (!error.message.startsWith('BUSYGROUP')) throw error;
  });
  const reply = await redis.xreadgroup('GROUP', 'workers', 'worker', 'COUNT', 1, 'STREAMS', 'stream', '>');
  if (reply === null) return { type: 'ok', value: null };
  const [[, [[id, [, element]]]]] = reply as unknown as StreamReply;
  // The element has been delivered even if this fails.
  await redis.xack('stream', 'workers', id).catch(() => {});
  return { type: 'ok', value: parse(element!) };
});

/** A read does not say whether its key is a list or a register, so it reads both. */
function commandsOf([f, key, value]: MicroOp): readonly (readonly string[])[] {
  const [list, field] = [nameOf('list', { key }), JSON.stringify(key)];
  if (f === 'append') return [['rpush', list, JSON.stringify(value)]];
  if (f === 'w') return [['hset', 'registers', field, JSON.stringify(value)]];
  return [
    ['lrange', list, '0', '-1'],
    ['hget', 'registers', field],
  ];
}

const openTxn = clientFactory(async (redis, op) => {
  const microOps = op.value as readonly MicroOp[];
  const replies = await runAtomically(redis, microOps.flatMap(commandsOf));
  const value = microOps.map((microOp) => {
    const [f, key] = microOp;
    const [list, register] = replies.splice(0, commandsOf(microOp).length) as [string[], string | null];
    return f === 'r' ? [f, key, list.length > 0 ? list.map(parse) : parse(register)] : microOp;
  });
  return { type: 'ok', value };
});

export const clients: ServerDefinition['clients'] = {
  register: openRegister,
  set: openSet,
  counter: openCounter,
  queue: openQueue,
  'work-queue': openWorkQueue,
  txn: openTxn,
};
