/** Exercises the servers from a node. Each probe gets `connect` for PostgreSQL and `open` for Redis. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitsForLock } from './hermitage.js';

export { hermitage } from './hermitage.js';

const codeOf = (statement) =>
  statement.then(
    () => 'ok',
    (error) => error.code,
  );

const evaluate = async (client, expression) => (await client.query(`SELECT ${expression} AS value`)).rows[0].value;

/** Returns the milliseconds that the work takes, and its result. */
async function timed(work) {
  const begunMs = Date.now();
  const result = await work();
  return [Date.now() - begunMs, result];
}

/** The second transaction closes the cycle, and the first does not look for it in time. */
async function deadlock(connect, timeoutMs) {
  const [observer, first, second] = [await connect(), await connect(), await connect()];
  await first.query("SET deadlock_timeout = '1h'; BEGIN; SELECT pg_advisory_xact_lock(1)");
  await second.query(`SET deadlock_timeout = ${timeoutMs}; BEGIN; SELECT pg_advisory_xact_lock(2)`);
  const survivor = codeOf(first.query('SELECT pg_advisory_xact_lock(2); COMMIT'));
  await waitsForLock(observer, first, survivor);
  return timed(() => Promise.all([survivor, codeOf(second.query('SELECT pg_advisory_xact_lock(1)'))]));
}

/** Returns the duration and the result of each kind of wait, with limits of `ms`. */
export async function postgresWaits({ connect }, ms) {
  const [holder, locker, sleeper, idler] = [await connect(), await connect(), await connect(), await connect()];
  await holder.query('SELECT pg_advisory_lock(3)');
  await locker.query(`SET lock_timeout = ${ms}`);
  return {
    deadlock: await deadlock(connect, ms),
    sleep: await timed(() => codeOf(holder.query(`SELECT pg_sleep(${ms / 1000})`))),
    lock: await timed(() => codeOf(locker.query('SELECT pg_advisory_lock(3)'))),
    statement: await timed(async () => {
      await sleeper.query(`SET statement_timeout = ${ms}`);
      return codeOf(sleeper.query('SELECT pg_sleep(3600)'));
    }),
    idle: await timed(async () => {
      const ended = once(idler, 'error');
      await idler.query(`BEGIN; SET idle_in_transaction_session_timeout = ${ms}`);
      return (await ended)[0].code;
    }),
  };
}

export async function notifications({ connect }) {
  const [listener, sender] = [await connect(), await connect()];
  const payloads = [];
  listener.on('notification', ({ payload }) => payloads.push(payload));
  await listener.query('LISTEN news');
  await sender.query("BEGIN; NOTIFY news, 'undone'; ROLLBACK");
  await sender.query("BEGIN; NOTIFY news, 'a'; NOTIFY news, 'a'; NOTIFY news, 'b'; COMMIT");
  await sender.query("NOTIFY news, 'last'");
  while (!payloads.includes('last')) await once(listener, 'notification');
  return payloads;
}

/** Returns how far each server's clock is ahead of the node's. */
export async function skews({ connect, open }) {
  const [client, redis] = [await connect(), open()];
  const postgresMs = (await evaluate(client, 'now()')) - Date.now();
  const [seconds, microseconds] = await redis.time();
  return [postgresMs, seconds * 1000 + microseconds / 1000 - Date.now()];
}

export async function randomValues({ connect, open }) {
  const [client, redis] = [await connect(), open()];
  await redis.sadd('set', ...Array.from({ length: 1000 }, (_, i) => `member ${i}`));
  return [await evaluate(client, 'random()'), await evaluate(client, 'gen_random_uuid()'), await redis.spop('set', 5)];
}

const errorOf = (reply) => reply.catch(({ message }) => message.split(' ')[0]);

export async function redisExpiry({ open }) {
  const [redis, subscriber] = [open(), open()];
  await redis.config('SET', 'notify-keyspace-events', 'Ex');
  await subscriber.subscribe('__keyevent@0__:expired');
  const expired = once(subscriber, 'message');
  await redis.multi().set('kept', 1, 'PX', 20).persist('kept').set('long', 1, 'EX', 3600).exec();
  await redis.set('short', 1, 'PX', 20);
  return {
    // No command touches the key, so the server's background cycle must find it.
    expired: (await expired)[1],
    values: await redis.mget('kept', 'short', 'long'),
    locks: [await redis.set('long', 2, 'NX'), await redis.set('short', 2, 'NX')],
  };
}

export async function redisTransactions({ open }) {
  const [redis, other] = [open(), open()];
  const watched = async (meanwhile) => {
    await redis.watch('watched');
    await meanwhile();
    return (await redis.multi().incr('watched').exec())?.[0][1] ?? null;
  };
  const partial = await redis.multi().set('text', 'a').incr('text').append('text', 'b').exec();
  return {
    undisturbed: await watched(() => other.get('watched')),
    disturbed: await watched(() => other.incr('watched')),
    partial: partial.map(([error, reply]) => error?.message.split(' ')[0] ?? reply),
    malformed: await errorOf(redis.multi().set('text', 'c').get().exec()),
    text: await redis.get('text'),
  };
}

export async function redisScripts({ open }) {
  const clients = [open(), open(), open()];
  const [redis] = clients;
  const increment = "return redis.call('SET', KEYS[1], (redis.call('GET', KEYS[1]) or 0) + 1)";
  const hash = await redis.script('LOAD', increment);
  await Promise.all(clients.flatMap((client) => [1, 2, 3].map(() => client.evalsha(hash, 1, 'scripted'))));
  await redis.eval("redis.call('SET', 'half', 'done') error('stop')", 0).catch(() => {});
  await redis.script('FLUSH');
  return { values: await redis.mget('scripted', 'half'), flushed: await errorOf(redis.evalsha(hash, 1, 'scripted')) };
}

export async function redisBlocking({ open }) {
  const redis = open();
  const replies = [];
  const commands = [
    ['BLPOP', 'jobs', 0],
    ['BLMOVE', 'jobs', 'active', 'LEFT', 'RIGHT', 0],
    ['BZPOPMIN', 'ranks', 0],
    ['XREAD', 'BLOCK', 0, 'STREAMS', 'log', '$'],
  ];
  for (const command of commands) {
    replies.push(open().call(...command));
    while (!(await redis.info('clients')).includes(`blocked_clients:${replies.length}`)) await sleep(1);
  }
  await redis.multi().rpush('jobs', 'a', 'b').zadd('ranks', 2, 'y', 1, 'x').xadd('log', '1-1', 'k', 'v').exec();
  return (await Promise.all(replies)).map((reply) => [reply].flat(5).join(' '));
}

/** Returns the duration and the result of each kind of wait, with limits of `ms`. */
export async function redisWaits({ open }, ms) {
  const redis = open();
  await redis.ping();
  return {
    pop: await timed(() => redis.blpop('empty', ms / 1000)),
    ttl: await timed(async () => {
      await redis.set('lease', 1, 'PX', ms);
      while (await redis.exists('lease')) await sleep(ms / 50);
      return redis.ttl('lease');
    }),
  };
}

export const sql = async ({ connect }, text) => (await (await connect()).query({ text, rowMode: 'array' })).rows;

export const command = ({ open }, words) => open().call(...words);
