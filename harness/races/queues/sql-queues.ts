/** The job queues that keep their data in SQL tables, with their default schemas. */

import { matcherOf } from '../../../checkers/serial/generated-values.ts';
import type { SqlRequest } from '../../statements/decoded-request.ts';
import type { Footprint } from '../../statements/footprint.ts';
import { argumentOf, insertedValueOf, jsonFieldOf, payloadText } from './payloads.ts';

interface SqlQueue {
  readonly library: string;
  /** The patterns of its tables and functions. */
  readonly names: readonly string[];
  /** Matches the name of a channel or an advisory lock, in a statement without tables or in its first parameter. */
  readonly signals?: RegExp;
  /** Further evidence that a statement needs, if an application could have a table of the same name. */
  readonly evidence?: RegExp;
  /** Returns the task's name if one of the library's statements enqueues. It is `task` if the name cannot be read. */
  taskOf?(request: SqlRequest): string | undefined;
}

const parametersText = ({ parameters }: SqlRequest): string => parameters.map(payloadText).join(' ');

/** Returns a `taskOf` for a library that stores the name in a column, unless the task is wrapped by Active Job. */
function insertInto(table: string, column: string): (request: SqlRequest) => string | undefined {
  const insert = new RegExp(`\\binsert\\s+into\\s[^(]*\\b${table}\\b`, 'i');
  return (request) => {
    if (!insert.test(request.sql)) return undefined;
    return jsonFieldOf(parametersText(request), 'job_class') ?? insertedValueOf(request, column) ?? 'task';
  };
}

function pgBossTaskOf({ sql, parameters }: SqlRequest): string | undefined {
  // A retry deletes the job and inserts it again.
  if (!/INSERT INTO pgboss\.j/.test(sql) || /DELETE FROM|UPDATE pgboss|CREATE /.test(sql)) return undefined;
  const first = payloadText(parameters[0]);
  const given = first.startsWith('[') ? jsonFieldOf(first, 'name') : payloadText(parameters[1]);
  const name = /'([^']+)' as name/.exec(sql)?.[1] ?? given;
  return name?.startsWith('__pgboss__') ? undefined : name;
}

function graphileTaskOf(request: SqlRequest): string | undefined {
  if (/\badd_jobs\(/.test(request.sql)) return jsonFieldOf(parametersText(request), 'identifier') ?? 'task';
  // Its cron passes the jobs that are due as JSON.
  if (/\badd_job\(\s*specs\.task\b/.test(request.sql)) return jsonFieldOf(parametersText(request), 'task') ?? 'task';
  return argumentOf(request, /^add_job$/, 0);
}

function procrastinateTaskOf(request: SqlRequest): string | undefined {
  const jobs = argumentOf(request, /^procrastinate_defer_jobs/, 0);
  // Each job is a record that starts with the queue and the task.
  if (jobs !== undefined) return /\([^,]*,([^,]+)/.exec(jobs)?.[1] ?? 'task';
  return argumentOf(request, /^procrastinate_defer_job/, 1);
}

function delayedJobTaskOf(request: SqlRequest): string | undefined {
  const yaml = insertedValueOf(request, 'handler');
  if (yaml === undefined) return undefined;
  const match = /(?:job_class: |method_name: :)([\w:]+)/.exec(yaml) ?? /!ruby\/\w+:([\w:]+)/.exec(yaml);
  return match?.[1] ?? 'task';
}

export const sqlQueues: readonly SqlQueue[] = [
  {
    library: 'Celery',
    names: ['django_celery_beat_*', 'django_celery_results_*', 'celery_taskmeta', 'celery_tasksetmeta', 'kombu_*'],
  },
  {
    library: 'Django Q',
    names: ['django_q_task', 'django_q_ormq'],
    taskOf: ({ sql }) => (/^insert into \W?django_q_ormq/i.test(sql) ? 'task' : undefined),
  },
  { library: 'Dramatiq', names: ['django_dramatiq_task'] },
  { library: 'Procrastinate', names: ['procrastinate_*'], signals: /\bprocrastinate_/, taskOf: procrastinateTaskOf },
  { library: 'pg-boss', names: ['pgboss.*'], signals: /\bpgboss\./, taskOf: pgBossTaskOf },
  {
    library: 'graphile-worker',
    names: ['graphile_worker.*'],
    signals: /\b(?:jobs:insert|worker:migrate)\b/,
    taskOf: graphileTaskOf,
  },
  {
    library: 'Vendure',
    names: ['job_record', 'job_record_buffer', 'scheduled_task_record'],
    // A worker claims a job by setting only its state.
    evidence:
      /\b(?:queueName|settledAt|bufferId|taskId|lockedAt|JobRecord|job_record_buffer)\b|\b(?:progress|attempts|SET ["`]state)\b.*\bupdatedAt\b/,
    taskOf: insertInto('job_record', 'queueName'),
  },
  {
    library: 'GoodJob',
    names: ['good_jobs', 'good_job_*'],
    signals: /\bgood_job/,
    taskOf: insertInto('good_jobs', 'job_class'),
  },
  { library: 'Solid Queue', names: ['solid_queue_*'], taskOf: insertInto('solid_queue_jobs', 'class_name') },
  {
    library: 'delayed_job',
    names: ['delayed_jobs'],
    evidence: /\b(?:handler|locked_by)\b|delayed_jobs["`]\./,
    taskOf: delayedJobTaskOf,
  },
  {
    library: 'Que',
    names: ['que_jobs', 'que_lockers', 'que_values'],
    signals: /\bque_(?:listener|state)|\bpg_advisory_unlock\(v\.i\)/,
    taskOf: insertInto('que_jobs', 'job_class'),
  },
  {
    library: 'Oban',
    names: ['oban_jobs', 'oban_peers', 'oban_producers'],
    signals: /\.oban_/,
    taskOf: insertInto('oban_jobs', 'worker'),
  },
  {
    library: 'River',
    names: ['river_job', 'river_leader', 'river_queue', 'river_client', 'river_client_queue', 'river_migration'],
    signals: /\briver_(?:insert|control|leadership)\b/,
    taskOf: insertInto('river_job', 'kind'),
  },
];

/** The owner of a commit whose tables need evidence, which its text cannot provide. No data is ignored because of it. */
const unidentified: SqlQueue = { library: 'SQL', names: [] };

const owners = sqlQueues.map((queue) => ({ queue, owns: matcherOf(queue.names) }));

/** PostgreSQL's own catalogs and functions, such as advisory locks, are nobody's data. */
const isBuiltIn = (name: string): boolean => /^pg_|^information_schema\.|^(?:to_regclass|sha224)\(/.test(name);

/** Returns the library that owns everything that the statement uses. */
export function sqlQueueOf({ sql, parameters }: SqlRequest, { verb, reads, writes }: Footprint): SqlQueue | undefined {
  const names = [...reads, ...writes].filter((name) => !isBuiltIn(name));
  if (names.length === 0) {
    if (!/listen|notify|advisory|regclass/i.test(sql)) return undefined;
    const text = `${sql} ${payloadText(parameters[0])}`;
    return sqlQueues.find(({ signals }) => signals?.test(text));
  }
  const queue = owners.find(({ owns }) => names.every(owns))?.queue;
  if (queue?.evidence === undefined || queue.evidence.test(sql)) return queue;
  return verb === 'commit' ? unidentified : undefined;
}
