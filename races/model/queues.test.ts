import { beforeAll, expect, test } from 'vitest';
import { loadSqlParser } from '../../application/sql/sql-parser.ts';
import { keyPatternOf, redisFootprintOf } from '../../application/statements/redis-footprint.ts';
import { SqlFootprints } from '../../application/statements/sql-footprint.ts';
import { matcherOf } from '../serial/generated-values.ts';
import { losesJobOnKill, QueueRecognizer, queuePlacesOf } from './queues.ts';

beforeAll(loadSqlParser);

const withTables = (tables = {}) =>
  new QueueRecognizer(() => [new Map(Object.entries(tables).map(([name, columns]) => [name, columns.split(' ')]))]);

function ofRedis(line, queues = withTables()) {
  const [command, ...parameters] = line.split(' ');
  const request = { protocol: 'redis', command, parameters };
  return queues.useOf(request, redisFootprintOf(request, 'cache'));
}

const ofSql = (sql, parameters = [], queues = withTables()) =>
  queues.useOf({ protocol: 'postgres', sql, parameters }, new SqlFootprints('postgres').of(sql));

const isIgnored = (place, queues) => matcherOf(queuePlacesOf(queues.installations, ['worker1']))(place);

const uuid = '01234567-89ab-cdef-0123-456789abcdef';
const bullScript = (prefix, meta = 'meta') =>
  `EVALSHA 0 4 ${[meta, 'id', 'delayed', 'wait'].map((key) => `${prefix}:credit:${key}`).join(' ')}`;
const jid = `"jid":"${'a1'.repeat(12)}"`;

const kombuMessage = '{"body":"","headers":{"task":"credit"},"routing_key":"mail","delivery_tag":"1"}';

test.each([
  ['Celery', `LPUSH mail ${kombuMessage}`, 'ZREM unacked_index 1', 'celery'],
  ['Celery', `LPUSH shop:mail ${kombuMessage}`, 'HDEL shop:unacked 1', 'shop:cart'],
  ['RQ', 'HSET rq:job:1 origin default description credit(1)', 'ZADD rq:cron_schedulers 1 a', 'cart'],
  [
    'Dramatiq',
    `EVALSHA 0 1 shop enqueue 1767225600000 mail ${uuid} {"actor_name":"credit"}`,
    'LLEN shop:mail',
    'shop:cart',
  ],
  ['BullMQ', bullScript('bull', 'meta-paused'), 'HGETALL bull:credit:1', 'bull:ferdinand:weight'],
  ['BullMQ', bullScript('{shop}:jobs'), 'HGETALL {shop}:jobs:credit:1', '{shop}:jobs:total'],
  ['Sidekiq', `lpush queue:mail {"class":"Wrapper","wrapped":"credit",${jid}}`, 'hincrby j|250214|8:43 p 1', 'queue:x'],
  ['Sidekiq', `lpush shop:queue:mail {"class":"credit",${jid}}`, 'llen shop:queue:mail', 'schedule'],
])('%s owns its keys only after %s', (library, enqueue, later, otherKey) => {
  const queues = withTables();
  const place = `cache ${keyPatternOf(later.split(' ')[1])}`;
  expect([ofRedis(later, queues), isIgnored(place, queues)]).toEqual([undefined, false]);
  expect(ofRedis(enqueue, queues)).toEqual({ library, task: 'credit' });
  expect([ofRedis(later, queues), isIgnored(place, queues)]).toEqual([{ library }, true]);
  expect([ofRedis(`INCR ${otherKey}`, queues), isIgnored(`cache ${otherKey}`, queues)]).toEqual([undefined, false]);
  expect(ofRedis(later, new QueueRecognizer(() => [], queues.installations))).toEqual({ library });
});

test.each([
  ['delayed_job', 'delayed_jobs', 'handler run_at locked_by failed_at', 'delayed_jobs'],
  ['Vendure', 'job_record', 'queueName settledAt isSettled', 'job_record'],
  ['Solid Queue', 'shop_solid_queue_jobs', 'class_name finished_at', 'shop_solid_queue_ready_executions'],
  ['pg-boss', 'shop.job', 'singleton_key singleton_on keep_until', 'shop.archive'],
  ['Oban', 'shop.oban_jobs', 'worker max_attempts attempted_at', 'shop.oban_peers'],
])('%s is identified by the columns of %s', (library, table, columns, used) => {
  const [real, namesake] = [columns, 'id handler'].map((each) => withTables({ [used]: 'id', [table]: each }));
  expect([ofSql(`DELETE FROM ${used}`, [], real), isIgnored(used, real)]).toEqual([{ library }, true]);
  expect([ofSql(`DELETE FROM ${used}`, [], namesake), isIgnored(used, namesake)]).toEqual([undefined, false]);
  expect(isIgnored('shop.orders', real)).toBe(false);
});

const binaryArray = { hex: `${'00'.repeat(23)}06${Buffer.from('credit').toString('hex')}` };

test.each([
  ['INSERT INTO river_job(args, kind) SELECT unnest($1::jsonb[]), unnest($2::text[])', '{credit,other}'],
  [
    `WITH given AS (SELECT unnest($1::bigint[]) AS id, unnest($2::text[]) AS kind)
      INSERT INTO river_job(id, kind) SELECT coalesce(nullif(id, 0), nextval('river_job_id_seq'::regclass)), kind FROM given
      ON CONFLICT (unique_key) WHERE river_job_state_in_bitmask(unique_states, state) DO NOTHING`,
    binaryArray,
  ],
])("River's task is read from an array: %#", (sql, kinds) => {
  expect(ofSql(sql, ['{}', kinds])).toEqual({ library: 'River', task: 'credit' });
});

test.each([
  [`lpush queue:default {"class":"Credit",${jid},"retry_count":0}`, 'Sidekiq', undefined],
  ['BRPOP mail mail\x06\x163 1', 'Celery', undefined],
  ['incrby stat:processed 1', 'Redis', undefined],
  ['BRPOP queue:x 0', 'Redis', undefined],
  ['XREADGROUP GROUP g c BLOCK 0 STREAMS s >', 'Redis', undefined],
])('%s belongs to %s', (line, library, task) => {
  expect(ofRedis(line)).toEqual({ library, task });
});

test.each([
  ['INSERT INTO pgboss.job (id, name) SELECT $1, $2', ['1', 'credit'], 'pg-boss', 'credit'],
  ['INSERT INTO pgboss.job (id, name) SELECT $1, $2', ['1', '__pgboss__send-it'], 'pg-boss', undefined],
  ["SELECT graphile_worker.add_job('credit', $1)", ['{}'], 'graphile-worker', 'credit'],
  ['SELECT * FROM procrastinate_defer_jobs_v1($1)', ['{"(default,credit,0)"}'], 'Procrastinate', 'credit'],
  ['INSERT INTO "job_record"("createdAt", "queueName") VALUES (now(), $1)', ['credit'], 'Vendure', 'credit'],
  ['INSERT INTO delayed_jobs (handler) VALUES ($1)', ['--- !ruby/object:Credit {}'], 'delayed_job', 'Credit'],
  ['INSERT INTO "public"."oban_jobs" ("worker") VALUES ($1)', ['Credit'], 'Oban', 'Credit'],
  ['INSERT INTO good_job_executions (job_class) VALUES ($1)', ['Credit'], 'GoodJob', undefined],
  ["SELECT pg_advisory_xact_lock(sha224('')); DELETE FROM pgboss.archive", [], 'pg-boss', undefined],
  ['SELECT * FROM "graphile_worker".add_job(identifier => $1::text)', ['credit'], 'graphile-worker', 'credit'],
  ['SELECT "graphile_worker".add_job( specs.task, $1)', ['[{"task":"credit"}]'], 'graphile-worker', 'credit'],
  ['UPDATE "job_record" SET "state" = $1, "updatedAt" = now() WHERE "id" IN ($2)', [], 'Vendure', undefined],
  [
    "SELECT pg_advisory_unlock(('x' || substr(md5($1), 1, 16))::bit(64)::bigint)",
    ['good_jobs-1'],
    'GoodJob',
    undefined,
  ],
  ['SELECT pg_advisory_unlock(v.i) FROM (VALUES (1)) v (i)', [], 'Que', undefined],
  ['SELECT pg_temp.lock_and_update_priorities($1, j) FROM public.que_jobs j', [], 'Que', undefined],
  ['SELECT pg_notify($1, p) FROM json_array_elements_text($2) p', ['public.oban_insert'], 'Oban', undefined],
  ['LISTEN good_job', [], 'GoodJob', undefined],
])('%s with %j belongs to %s', (sql, parameters, library, task) => {
  expect(ofSql(sql, parameters)).toEqual({ library, task });
});

test.each([
  'LPUSH queue:x {"class":"Credit"}',
  'INCRBY stat:x 1',
  'ZADD schedule 1 meeting',
  'SET bull:7:weight 900',
  'HSET cart:7:0123456789ab total 1',
  'DEL rq:job:1 balance',
  'XREAD STREAMS s 0',
  'EVAL script 0',
  'LPUSH celery stalk',
  'SET huey.redis.x 1',
  'SET django_q:x:q 1',
  'MULTI',
])("%s is the application's command", (line) => {
  expect(ofRedis(line)).toBeUndefined();
});

test.each([
  'SELECT * FROM jobs FOR UPDATE SKIP LOCKED',
  'UPDATE river_levels SET level = 1',
  'INSERT INTO ledger SELECT id FROM pgboss.job',
  'SELECT pg_advisory_lock(1)',
  'COMMIT',
])("%s is the application's statement", (sql) => {
  expect(ofSql(sql)).toBeUndefined();
});

test("Sidekiq's heartbeats are named after their node", () => {
  const queues = withTables();
  ofRedis('hset worker1:7:0123456789ab beat 1', queues);
  expect(['cache worker1:*:*', 'cache cart:*:*'].map((place) => isIgnored(place, queues))).toEqual([true, false]);
});

test('some queues lose the job of a killed worker', () => {
  expect(['Celery', 'Sidekiq', 'Solid Queue', 'Oban'].filter(losesJobOnKill)).toEqual(['Sidekiq', 'Solid Queue']);
});
