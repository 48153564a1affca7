import { beforeAll, expect, test } from 'vitest';
import { matcherOf } from '../../checkers/serial/generated-values.ts';
import { loadSqlParser } from '../sql/sql-parser.ts';
import { redisFootprintOf } from '../statements/redis-footprint.ts';
import { SqlFootprints } from '../statements/sql-footprint.ts';
import { losesJobOnKill, type QueueUse, queuePlacesOf, queueUseOf } from './queues.ts';

beforeAll(loadSqlParser);

function ofRedis(line: string): QueueUse | undefined {
  const [command = '', ...parameters] = line.split(' ');
  const request = { protocol: 'redis', command, parameters } as const;
  return queueUseOf(request, redisFootprintOf(request, 'cache'));
}

const ofSql = (sql: string, parameters: readonly string[] = []): QueueUse | undefined =>
  queueUseOf({ protocol: 'postgres', sql, parameters }, new SqlFootprints('postgres').of(sql));

const jid = `"jid":"${'a1'.repeat(12)}"`;

test.each([
  ['LPUSH mail {"body":"","headers":{"task":"credit"},"properties":{"delivery_tag":"1"}}', 'Celery', 'credit'],
  ['ZREM unacked_index 1', 'Celery', undefined],
  ['HSET rq:job:1 description shop.credit(1)', 'RQ', 'shop.credit'],
  ['EVALSHA 0 1 dramatiq enqueue {"actor_name":"credit"}', 'Dramatiq', 'credit'],
  ['EVALSHA 0 3 bull:credit:meta bull:credit:id bull:credit:delayed', 'BullMQ', 'credit'],
  ['BZPOPMIN bull:credit:marker 5', 'BullMQ', undefined],
  [`lpush queue:default {"class":"Wrapper","wrapped":"Credit",${jid}}`, 'Sidekiq', 'Credit'],
  [`lpush queue:default {"class":"Credit",${jid},"retry_count":0}`, 'Sidekiq', undefined],
  ['BRPOP mail mail\x06\x163 1', 'Celery', undefined],
  ['SET rq:clean_started_registry:default 1', 'RQ', undefined],
  ['ZADD rq:cron_schedulers 1 a', 'RQ', undefined],
  ['EVALSHA 0 3 bull:credit:meta-paused bull:credit:id bull:credit:delayed', 'BullMQ', 'credit'],
  ['hincrby j|250214|8:43 Credit|p 1', 'Sidekiq', undefined],
  ['expire h|Shop::Credit-14-8:3 60', 'Sidekiq', undefined],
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
  'MULTI',
])("%s is the application's command", (line) => {
  expect(ofRedis(line)).toBeUndefined();
});

test.each([
  'SELECT * FROM jobs FOR UPDATE SKIP LOCKED',
  'UPDATE job_record SET salary = 1',
  'UPDATE river_levels SET level = 1',
  'INSERT INTO ledger SELECT id FROM pgboss.job',
  'SELECT pg_advisory_lock(1)',
  'COMMIT',
])("%s is the application's statement", (sql) => {
  expect(ofSql(sql)).toBeUndefined();
});

test.each([
  [['cache unacked_index', 'cache unacked'], 'Celery'],
  [['cache processes', 'cache worker1:*:*'], 'Sidekiq'],
  [['cache rq:job:*', 'cache balance'], undefined],
  [[], undefined],
])('an EXEC that writes %j belongs to %s', (writes, library) => {
  const use = queueUseOf({ protocol: 'redis', command: 'EXEC', parameters: [] }, { verb: 'commit', reads: [], writes });
  expect(use?.library).toBe(library);
});

test('only the data of identified libraries is ignored', () => {
  const places = ['cache unacked', 'django_celery_results_taskresult', 'cache stat:processed', 'jobs'];
  expect(places.filter(matcherOf(queuePlacesOf(['Celery', 'Redis'])))).toEqual(places.slice(0, 2));
});

test("Sidekiq's heartbeats are named after their node", () => {
  const isIgnored = matcherOf(queuePlacesOf(['Sidekiq'], ['worker1']));
  expect(['cache worker1:*:*', 'cache cart:*:*'].map(isIgnored)).toEqual([true, false]);
});

test('Sidekiq loses the job of a killed worker', () => {
  expect(['Celery', 'Sidekiq', 'Redis'].filter(losesJobOnKill)).toEqual(['Sidekiq']);
});
