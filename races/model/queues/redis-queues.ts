/** The job queues that keep their data in Redis. Except in `identify`, keys are given without their prefix. */

import { sidekiqMetrics } from '../../../application/statements/redis-footprint.ts';
import type { Installation } from './installation.ts';
import { jsonFieldOf, payloadText } from './payloads.ts';
import { isBlockingRead, type RedisCommand } from './redis-command.ts';

type Location = Partial<Pick<Installation, 'prefix' | 'queue'>>;

export interface RedisQueue {
  readonly library: string;
  /** Returns a prefix if only this library sends such a command. The other fields apply only after that. */
  identify(command: RedisCommand): Location | undefined;
  /** Matches the keys and channels on which every command is the library's. */
  readonly keys: RegExp;
  /** The patterns of all its keys, except those of single queues. */
  readonly places: readonly string[];
  /** Default: only the queue's own key. */
  placesOfQueue?(key: string): readonly string[];
  /** The patterns of the keys in which a worker registers itself, its queues, or its schedules only at its start. */
  readonly registries?: readonly string[];
  readonly losesJobOnKill?: true;
  /** Returns the pattern of the keys that are named after a worker's host. */
  placeOfHost?(host: string): string;
  /** Returns the task's name if the command is one with which this library enqueues. */
  taskOf(command: RedisCommand, installation: Installation): string | undefined;
  /** Recognizes the library's commands on keys with ordinary names. */
  recognizes?(command: RedisCommand): boolean;
}

const lastValueOf = ({ values }: RedisCommand): string => payloadText(values.at(-1));

const keyOf = ({ keys }: RedisCommand): string => keys[0] ?? '';

/** Matches the first key. The groups `prefix` and `queue` are optional. */
function locate(command: RedisCommand, key: RegExp): Location | undefined {
  const match = key.exec(keyOf(command));
  return match === null ? undefined : { prefix: match.groups?.prefix ?? '', queue: match.groups?.queue };
}

const hasUuid = (text: string): boolean => /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/.test(text);

const isKombuMessage = (text: string): boolean => text.startsWith('{"body":') && text.includes('"delivery_tag"');

/** Kombu separates a queue's name from its priority with two control characters. */
const kombuPriority = /\cF\cV\d+$/;

function identifyCelery(command: RedisCommand): Location | undefined {
  const { name, keys } = command;
  const last = lastValueOf(command);
  if (name.endsWith('push') && isKombuMessage(last)) {
    const key = keyOf(command).replace(kombuPriority, '');
    const queue = jsonFieldOf(last, 'routing_key') ?? key;
    if (key.endsWith('pidbox')) return { prefix: '' };
    return key.endsWith(queue) ? { prefix: key.slice(0, -queue.length), queue } : { prefix: '', queue: key };
  }
  // A worker waits for all priorities of its queues.
  if (name === 'brpop' && keys.some((key) => kombuPriority.test(key))) return { prefix: '', queue: keyOf(command) };
  if (name === 'publish' && isKombuMessage(last)) return { prefix: '' };
  if (name === 'zadd' && hasUuid(last)) return locate(command, /^(?<prefix>.*)unacked_index$/);
  if (name === 'set' && command.values.includes('NX')) return locate(command, /^(?<prefix>.*)unacked_mutex$/);
  return locate(command, /^(?<prefix>.*)(?:_kombu\.binding\.|celery-task-meta-[\da-f-]{36}$)/);
}

const celery: RedisQueue = {
  library: 'Celery',
  identify: identifyCelery,
  keys: /^(?:celery-task(?:set)?-meta-|chord-unlock-|_kombu\.|unacked(?:_index|_mutex)?$|redbeat:)|\cF\cV\d$|celery\.pidbox|\bceleryev\b/,
  places: [
    ...['*\x06\x16*', 'unacked', 'unacked_index', 'unacked_mutex', '_kombu.*'],
    ...['celery-task*-meta-*', 'chord-unlock-*', '*celery.pidbox*', 'celeryev*', 'redbeat:*'],
  ],
  registries: ['_kombu.binding*', 'redbeat:*'],
  taskOf(command) {
    if (command.name !== 'lpush') return undefined;
    const message = lastValueOf(command);
    const isNew = isKombuMessage(message) && !/"redelivered": ?true/.test(message);
    return isNew ? jsonFieldOf(message, 'task') : undefined;
  },
};

const rq: RedisQueue = {
  library: 'RQ',
  identify(command) {
    const hasField = ['enqueued_at', 'origin', 'last_heartbeat'].some((field) => command.values.includes(field));
    if (hasField) return locate(command, /^rq:(?:job|worker):/);
    return locate(command, /^rq:(?:worker:[\da-f]{32}$|scheduler-lock:|clean_registries:)/);
  },
  registries: ['rq:worker:*', 'rq:workers*'],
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
  // One script does everything. Its only key is the namespace, and it gets an action, the time, a queue, and the caller's id.
  identify({ name, keys, values }) {
    if (name !== 'eval' || keys.length !== 1) return undefined;
    const [action = '', time = '', queue = '', caller = ''] = values.map(payloadText);
    const isDispatch = /^(?:enqueue|fetch|requeue|n?ack|purge|qsize)$/.test(action) && /^\d{13}$/.test(time);
    return isDispatch && hasUuid(caller) ? { prefix: keys[0]!, queue: `:${queue}` } : undefined;
  },
  keys: /^-results:/,
  places: [':__acks__.*', ':__heartbeats__', '-results:*'],
  placesOfQueue: (key) => [key, `${key}.*`],
  taskOf: (command) =>
    command.name === 'eval' && command.values[0] === 'enqueue'
      ? jsonFieldOf(lastValueOf(command), 'actor_name')
      : undefined,
};

/** Its messages are signed and encoded, so a task's name is not read. */
const djangoQ: RedisQueue = {
  library: 'Django Q',
  identify(command) {
    const isSigned = /^[\w.-]+:\w{6}:[\w-]{27,}$/.test(lastValueOf(command));
    return command.name === 'blpop' || isSigned ? locate(command, /^django_q:.+:q$/) : undefined;
  },
  keys: /^(?::\d+:)?django_q:/,
  places: ['*django_q:*'],
  taskOf: (command) => (command.name === 'rpush' && keyOf(command).startsWith('django_q:') ? 'task' : undefined),
};

const huey: RedisQueue = {
  library: 'Huey',
  identify(command) {
    if (command.name === 'eval') return locate(command, /^huey\.schedule\./);
    const isMessage = lastValueOf(command).includes('huey.registry');
    return isMessage || isBlockingRead(command) ? locate(command, /^huey\.redis\./) : undefined;
  },
  keys: /^huey\.[a-z]+\./,
  places: ['huey.*'],
  losesJobOnKill: true,
  taskOf(command) {
    if (!/^(?:lpush|zadd)$/.test(command.name) || !keyOf(command).startsWith('huey.redis.')) return undefined;
    // In the pickled message, the name follows the task's UUID, two opcodes, and a length.
    return /-[\da-f]{12}\x94\x8c.([\w.]+)/s.exec(lastValueOf(command))?.[1] ?? 'task';
  },
};

/** Its scripts get several of these keys, each after the same prefix and the name of the queue. */
const bullKey =
  /^(.+:.+:)(?:wait|active|paused|delayed|completed|failed|id|events|limiter|priority|prioritized|pc|marker|meta|meta-paused|stalled|stalled-check)$/;
const bullKeysMin = 4;

/** It includes Bull, whose keys have the same form. The prefix includes the queue, because the application may share the rest. */
const bullMq: RedisQueue = {
  library: 'BullMQ',
  identify({ name, keys }) {
    const mark = keys.find((key) => /:(?:meta|meta-paused|stalled)$/.test(key));
    const prefix = bullKey.exec(mark ?? '')?.[1];
    if (name !== 'eval' || prefix === undefined) return undefined;
    return keys.filter((key) => bullKey.exec(key)?.[1] === prefix).length >= bullKeysMin ? { prefix } : undefined;
  },
  // The application may choose the ids of its jobs.
  keys: /^/,
  places: ['*'],
  // A script that adds a job uses the queue's counter of ids.
  taskOf: ({ keys }, { prefix }) =>
    keys.includes('id') && keys.includes('delayed') ? prefix.split(':').at(-2) : undefined,
  // Some scripts pass a job's id as a key.
  recognizes: ({ name }) => name === 'eval',
};

const isSidekiqJob = (text: string): boolean => /"jid":"[\da-f]{24}"/.test(text);

/** A host name, a process id, and a nonce. */
const sidekiqProcess = /^[^:]+:\d+:[\da-f]{12}$/;

/** Up to version 6, it can have a namespace. */
function identifySidekiq(command: RedisCommand): Location | undefined {
  const last = lastValueOf(command);
  if (isSidekiqJob(last)) return locate(command, /^(?<prefix>.+?:)??(?:(?<queue>queue:.+)|schedule|retry|dead)$/);
  if (sidekiqProcess.test(last)) return locate(command, /^(?<prefix>.+:)?processes$/);
  const heartbeat = /^(?<prefix>.+:)?[^:]+:\d+:[\da-f]{12}$/;
  const work = /^(?<prefix>.+:)?[^:]+:\d+:[\da-f]{12}(?::work|:workers|-signals)$/;
  return locate(command, command.values.includes('beat') ? heartbeat : work);
}

const sidekiq: RedisQueue = {
  library: 'Sidekiq',
  identify: identifySidekiq,
  // The cursors of iterable jobs.
  keys: /^it-[\da-f]{24}$/,
  places: [
    ...['queues', 'schedule', 'retry', 'dead', 'stat:processed*', 'stat:failed*'],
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
  recognizes: (command) => sidekiqMetrics.test(keyOf(command)),
};

export const redisQueues: readonly RedisQueue[] = [celery, rq, dramatiq, djangoQ, huey, bullMq, sidekiq];

/** These are Sidekiq's. */
const ambiguousCommands: readonly RegExp[] = [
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
