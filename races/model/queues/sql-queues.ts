/** The job queues that keep their data in SQL tables. */

import type { SqlRequest } from '../../../harness/recording/decoded-request.ts';
import { argumentOf, insertedValueOf, jsonFieldOf, payloadText } from './payloads.ts';

export interface SqlQueue {
  readonly library: string;
  /** Tables with some of their columns. One of them identifies the library, and the text before its name is the prefix. */
  readonly signatures: readonly (readonly [table: string, ...columns: string[]])[];
  /** The patterns of its other tables and of its functions, without the prefix. */
  readonly names?: readonly string[];
  /** Matches the partitions that its statements name in place of their table. */
  readonly partitions?: RegExp;
  /** The schema that it creates for itself by default, with its dot. */
  readonly ownSchema?: string;
  /** Matches the tables in which a worker registers itself, its queues, or its schedules only at its start. */
  readonly registries?: RegExp;
  readonly losesJobOnKill?: true;
  /** Matches the name of a channel or an advisory lock, in a statement without tables or in its first parameter. */
  readonly signals?: RegExp;
  /** Returns the task's name if one of the library's statements enqueues. It is `task` if the name cannot be read. */
  taskOf?(request: SqlRequest): string | undefined;
}

const parametersText = ({ parameters }: SqlRequest): string => parameters.map(payloadText).join(' ');

/** Returns a `taskOf` for a library that stores the name in a column, unless the task is wrapped by Active Job. */
function insertInto(table: string, column: string): (request: SqlRequest) => string | undefined {
  const insert = new RegExp(`\\binsert\\s+into\\s[^(]*${table}\\b`, 'i');
  return (request) => {
    if (!insert.test(request.sql)) return undefined;
    return jsonFieldOf(parametersText(request), 'job_class') ?? insertedValueOf(request, column) ?? 'task';
  };
}

function pgBossTaskOf({ sql, parameters }: SqlRequest): string | undefined {
  // A retry deletes the job and inserts it again.
  if (!/INSERT INTO \S+\.j/.test(sql) || /DELETE FROM|UPDATE \S+\.|CREATE /.test(sql)) return undefined;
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

const namesAfter = (start: string, endings: string): readonly string[] =>
  endings.split(' ').map((each) => start + each);

export const sqlQueues: readonly SqlQueue[] = [
  {
    library: 'Celery',
    signatures: [
      ['django_celery_beat_periodictask', 'task', 'total_run_count'],
      ['django_celery_results_taskresult', 'task_id', 'date_done'],
      ['celery_taskmeta', 'task_id', 'date_done'],
      ['kombu_message', 'visible', 'payload', 'queue_id'],
    ],
    names: ['django_celery_beat_*', 'django_celery_results_*', 'celery_tasksetmeta', 'kombu_queue'],
  },
  {
    library: 'Django Q',
    signatures: [['django_q_task', 'func', 'hook', 'stopped']],
    names: ['django_q_ormq'],
    taskOf: ({ sql }) => (/^insert into \W?django_q_ormq/i.test(sql) ? 'task' : undefined),
  },
  { library: 'Dramatiq', signatures: [['django_dramatiq_task', 'status', 'message_data']] },
  {
    library: 'Procrastinate',
    signatures: [['procrastinate_jobs', 'task_name', 'queueing_lock']],
    names: namesAfter('procrastinate_', 'events periodic_defers workers *()'),
    registries: /^procrastinate_workers$/,
    signals: /\bprocrastinate_/,
    taskOf: procrastinateTaskOf,
  },
  {
    library: 'pg-boss',
    signatures: [
      ['job', 'singleton_key', 'singleton_on', 'keep_until'],
      ['job', 'singletonkey', 'singletonon', 'keepuntil'],
    ],
    names: ['archive', 'queue', 'schedule', 'subscription', 'version', 'bam', 'create_queue()', 'delete_queue()'],
    partitions: /^(?:job_common|j[\da-f]{56})$/,
    ownSchema: 'pgboss.',
    registries: /^pgboss\.(?:version|queue|schedule|subscription)$/,
    signals: /\bpgboss\./,
    taskOf: pgBossTaskOf,
  },
  {
    library: 'graphile-worker',
    signatures: [
      ['_private_jobs', 'job_queue_id', 'task_id', 'revision', 'flags'],
      ['known_crontabs', 'identifier', 'known_since', 'last_execution'],
    ],
    names: ['_private_*', 'jobs', 'job_queues', 'tasks', 'migrations', '*_job()', '*_jobs()'],
    ownSchema: 'graphile_worker.',
    // Its jobs refer to their tasks by ids that a worker remembers.
    registries: /^graphile_worker\./,
    signals: /\b(?:jobs:insert|worker:migrate)\b/,
    taskOf: graphileTaskOf,
  },
  {
    library: 'Vendure',
    signatures: [
      ['job_record', 'queueName', 'settledAt', 'isSettled'],
      ['scheduled_task_record', 'taskId', 'lockedAt', 'lastExecutedAt'],
    ],
    names: ['job_record_buffer'],
    registries: /^scheduled_task_record$/,
    taskOf: insertInto('job_record', 'queueName'),
  },
  {
    library: 'GoodJob',
    signatures: [['good_jobs', 'serialized_params', 'performed_at']],
    names: namesAfter('good_job_', 'batches executions processes settings'),
    registries: /^good_job_processes$/,
    signals: /\bgood_job/,
    taskOf: insertInto('good_jobs', 'job_class'),
  },
  {
    library: 'Solid Queue',
    signatures: [['solid_queue_jobs', 'class_name', 'finished_at']],
    names: namesAfter('solid_queue_', '*_executions batches pauses processes recurring_tasks semaphores'),
    registries: /^solid_queue_(?:processes|recurring_tasks)$/,
    // It marks such a job as failed.
    losesJobOnKill: true,
    taskOf: insertInto('solid_queue_jobs', 'class_name'),
  },
  {
    library: 'delayed_job',
    signatures: [['delayed_jobs', 'handler', 'run_at', 'locked_by', 'failed_at']],
    taskOf: delayedJobTaskOf,
  },
  {
    library: 'Que',
    signatures: [['que_jobs', 'job_class', 'error_count']],
    names: ['que_lockers', 'que_values'],
    registries: /^que_lockers$/,
    signals: /\bque_(?:listener|state)|\bpg_advisory_unlock\(v\.i\)/,
    taskOf: insertInto('que_jobs', 'job_class'),
  },
  {
    library: 'Oban',
    signatures: [['oban_jobs', 'worker', 'max_attempts', 'attempted_at']],
    names: ['oban_peers', 'oban_producers'],
    signals: /\.oban_/,
    taskOf: insertInto('oban_jobs', 'worker'),
  },
  {
    library: 'River',
    signatures: [['river_job', 'kind', 'args', 'finalized_at']],
    names: namesAfter('river_', 'leader queue client client_queue migration job_state_in_bitmask()'),
    signals: /\briver_(?:insert|control|leadership)\b/,
    taskOf: insertInto('river_job', 'kind'),
  },
];
