/** The job queues that keep their data in Redis, with their default prefixes. */

import { jsonFieldOf, payloadText } from './payloads.ts';
import type { RedisCommand } from './redis-command.ts';

interface RedisQueue {
  readonly library: string;
  /** Matches the keys and channels whose name alone identifies the library. */
  readonly keys: RegExp;
  /** Matches the key patterns that one of its transactions writes, joined by spaces, if `keys` does not cover them. */
  readonly transactions?: RegExp;
  /** The patterns of all its keys. They apply only once the library has been identified. */
  readonly places: readonly string[];
  readonly losesJobOnKill?: true;
  /** Returns the pattern of the keys that are named after a worker's host. */
  placeOfHost?(host: string): string;
  /** Returns the task's name if the command is one with which this library enqueues. */
  taskOf(command: RedisCommand): string | undefined;
  /** Recognizes the library's commands on keys with ordinary names. */
  recognizes?(command: RedisCommand): boolean;
}

const lastValueOf = ({ values }: RedisCommand): string => payloadText(values.at(-1));

const keyOf = ({ keys }: RedisCommand): string => keys[0] ?? '';

const isKombuMessage = (text: string): boolean => text.startsWith('{"body":') && text.includes('"delivery_tag"');

const celery: RedisQueue = {
  library: 'Celery',
  transactions: /^unacked_index unacked(?: \S+)?$/,
  // Kombu separates a queue's name from its priority with two control characters.
  keys: /^(?:celery$|celery-task(?:set)?-meta-|chord-unlock-|_kombu\.|unacked_(?:index|mutex)$|redbeat:)|\cF\cV\d$|celery\.pidbox|\bceleryev\b/,
  places: [
    ...['celery', '*\x06\x16*', 'unacked', 'unacked_index', 'unacked_mutex', '_kombu.*'],
    ...['celery-task*-meta-*', 'chord-unlock-*', '*celery.pidbox*', 'celeryev*', 'redbeat:*'],
  ],
  taskOf(command) {
    if (command.name !== 'lpush') return undefined;
    const message = lastValueOf(command);
    const isNew = isKombuMessage(message) && !/"redelivered": ?true/.test(message);
    return isNew ? jsonFieldOf(message, 'task') : undefined;
  },
  recognizes(command) {
    // A worker waits for all priorities of a queue, whose first key is only the queue's name.
    if (command.name === 'brpop') return command.keys.some((key) => /\cF\cV\d$/.test(key));
    if (command.name.endsWith('push')) return isKombuMessage(lastValueOf(command));
    return keyOf(command) === 'unacked' && lastValueOf(command).includes('"delivery_tag"');
  },
};

const rq: RedisQueue = {
  library: 'RQ',
  keys: /^rq:(?:job|queue|worker|wip|finished|failed|deferred|scheduled|scheduler|canceled|result|execution|ready|rl|clean_\w+|suspended|pubsub|group|cron\w*)s?\b/,
  places: ['rq:*'],
  taskOf({ name, keys, values }) {
    if (!/^hm?set$/.test(name) || !keys[0]?.startsWith('rq:job:')) return undefined;
    const field = (wanted: string): string =>
      values.includes(wanted) ? payloadText(values[values.indexOf(wanted) + 1]) : '';
    const isNew = field('started_at') === '';
    return isNew ? /^[^(]+/.exec(field('description'))?.[0] : undefined;
  },
};

const dramatiq: RedisQueue = {
  library: 'Dramatiq',
  keys: /^dramatiq(?:-results)?(?::|$)/,
  places: ['dramatiq:*', 'dramatiq-results:*'],
  taskOf: (command) =>
    command.name === 'eval' && command.values[0] === 'enqueue'
      ? jsonFieldOf(lastValueOf(command), 'actor_name')
      : undefined,
};

/** Its messages are signed and encoded, so a task's name is not read. */
const djangoQ: RedisQueue = {
  library: 'Django Q',
  keys: /^(?::\d+:)?django_q:/,
  places: ['*django_q:*'],
  taskOf: (command) => (command.name === 'rpush' && keyOf(command).startsWith('django_q:') ? 'task' : undefined),
};

const huey: RedisQueue = {
  library: 'Huey',
  keys: /^huey\.[a-z]+\./,
  places: ['huey.*'],
  losesJobOnKill: true,
  taskOf(command) {
    if (!/^(?:lpush|zadd)$/.test(command.name) || !keyOf(command).startsWith('huey.redis.')) return undefined;
    // In the pickled message, the name follows the task's UUID, two opcodes, and a length.
    return /-[\da-f]{12}\x94\x8c.([\w.]+)/s.exec(lastValueOf(command))?.[1] ?? 'task';
  },
};

/** A script that adds a job uses the queue's counter of ids. The prefix may be a custom one. */
function bullQueueOf({ name, keys }: RedisCommand): string | undefined {
  if (name !== 'eval') return undefined;
  const prefix = keys.find((key) => key.endsWith(':id'))?.slice(0, -'id'.length);
  if (prefix === undefined || !keys.includes(`${prefix}delayed`)) return undefined;
  return keys.some((key) => key.startsWith(`${prefix}meta`)) ? prefix.split(':').at(-2) : undefined;
}

/** It includes Bull, whose keys have the same form. */
const bullMq: RedisQueue = {
  library: 'BullMQ',
  keys: /^\{?bull\}?:[^:]*[^:\d][^:]*:/,
  places: ['bull:*:*', '{bull}:*:*'],
  taskOf: bullQueueOf,
  // Some scripts pass a job's id as a key.
  recognizes: ({ name, keys }) =>
    name === 'eval' &&
    keys.some((key) => bullMq.keys.test(key) || /:.+:(?:stalled|stalled-check|prioritized)$/.test(key)),
};

const isSidekiqJob = (text: string): boolean => /"jid":"[\da-f]{24}"/.test(text);

/** A host name, a process id, and a nonce. */
const sidekiqProcess = /^[^:]+:\d+:[\da-f]{12}$/;

const sidekiq: RedisQueue = {
  library: 'Sidekiq',
  transactions: /^(?:processes \S+:\*:\*|(?:stat:\S+ )*\S+:\*:\*:work(?:ers)?)$/,
  // Since version 7, it also stores metrics for each minute, and the cursors of iterable jobs.
  keys: /^[^:]+:\d+:[\da-f]{12}(?::work|:workers|-signals)$|^it-[\da-f]{24}$|^j\|\d{6,8}\b|^(?:h\|)?[A-Z][\w:]*-\d\d?-\d\d?:\d\d?$/,
  places: [
    ...['queue:*', 'queues', 'schedule', 'retry', 'dead', 'stat:processed*', 'stat:failed*'],
    ...['processes', 'process_cleanup', '*:*:*:work', '*:*:*:workers', 'j|*'],
  ],
  placeOfHost: (host) => `${host}:*:*`,
  losesJobOnKill: true,
  taskOf(command) {
    const isAdded = command.name === 'lpush' || (command.name === 'zadd' && keyOf(command) === 'schedule');
    if (!isAdded) return undefined;
    const job = lastValueOf(command);
    if (!isSidekiqJob(job) || job.includes('"retry_count":')) return undefined;
    return jsonFieldOf(job, 'wrapped') ?? jsonFieldOf(job, 'class');
  },
  recognizes(command) {
    const key = keyOf(command);
    if (key === 'processes') return sidekiqProcess.test(lastValueOf(command));
    if (sidekiqProcess.test(key)) return command.values.includes('beat');
    return /^(?:queue:.+|schedule|retry|dead)$/.test(key) && isSidekiqJob(lastValueOf(command));
  },
};

export const redisQueues: readonly RedisQueue[] = [celery, rq, dramatiq, djangoQ, huey, bullMq, sidekiq];

/** The first is Celery's, and the others are Sidekiq's. */
const ambiguousCommands: readonly RegExp[] = [
  /^h(?:del|get) unacked [\da-f-]{36}$/,
  /^sadd queues \S+$/,
  /^(?:incrby|expire) stat:(?:processed|failed)(?::\d{4}-\d\d-\d\d)? \d+$/,
  /^eval (?:retry|schedule) \d{10}\.\d+$/,
  /^zremrangeby(?:score|rank) dead /,
  /^(?:scard|sscan) processes /,
  /^set process_cleanup 1$/,
  /^(?:exists|expire|hget) [^:]+:\d+:[\da-f]{12} (?:60|info)?$/,
];

/**
 * Whether a command has the exact form of a library's, but could also be an application's. It does not identify the library,
 * so its data is still compared unless another command does.
 */
export function isAmbiguousBookkeeping({ name, keys, values: [first] }: RedisCommand): boolean {
  const start = `${name} ${keys.join(' ')} ${typeof first === 'string' ? first.slice(0, 100) : ''}`;
  return ambiguousCommands.some((pattern) => pattern.test(start));
}
