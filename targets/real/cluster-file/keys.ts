/** The table of a cluster file's keys. Its reader, its JSON Schema, and its reference derive from this. */

import { displayList } from '../../../history/display.ts';
import { clientKinds } from './client-line.ts';
import type { ClusterSettings, RoleSettings } from './settings.ts';

export const clusterFileVersion = 1;

const quotedClientKinds = clientKinds.map((kind) => `\`${kind}\``);

export type KeyType =
  | 'text'
  /** One text, or a list. */
  | 'lines'
  | 'count'
  | { readonly oneOf: readonly string[] }
  | { readonly listOf: KeyType }
  | { readonly mappingOf: KeyType }
  | { readonly keys: Keys };

export type Keys<Name extends string = string> = Readonly<Record<Name, readonly [type: KeyType, meaning: string]>>;

const texts = { mappingOf: 'text' } as const;

const roleKeys: Keys<keyof RoleSettings> = {
  start: ['lines', 'the start line of its nodes, or a line for each'],
  nodes: ['count', 'the number of its nodes (default: the number of start lines)'],
  port: ['text', 'a port on which a node listens once it is ready'],
  prepare: ['text', 'a command that each node runs before its first start'],
  image: ['text', 'its container image'],
};

export const clusterKeys: Keys<keyof ClusterSettings> = {
  version: ['count', `the version of this format (default: ${clusterFileVersion})`],
  name: ['text', 'the name of the target (default: `cluster`)'],
  start: ['lines', 'the start line of all nodes, or a list with a line for each'],
  procfile: ['text', 'a Procfile, instead of `start`'],
  image: ['text', 'a container image or an archive of one; `start` is then its command'],
  compose: ['lines', 'Compose files, instead of `start`'],
  services: ['lines', 'the Compose services that clients call, each as `NAME` or `NAME:PORT`'],
  nodes: ['count', 'the number of nodes (default: 3, or the number of start lines)'],
  roles: [{ mappingOf: { keys: roleKeys } }, 'further kinds of node, to which no client connects'],
  env: [texts, 'environment variables'],
  files: [texts, 'the text of config files in `{data}`, by name'],
  templates: [texts, 'like `files`, with the path of a file that has the text'],
  logs: ['lines', 'log files in `{data}`, which ftest reads besides the output'],
  prepare: ['text', 'a command that each node runs before its first start'],
  firstFlags: ['text', 'flags for the first start of the first node'],
  joinFlags: ['text', 'flags for the first start of the other nodes, which then start in order'],
  restart: ['lines', 'replaces `start` after the first start'],
  ready: ['text', 'text that a node logs when it is ready (default: its port accepts connections)'],
  tuning: [{ mappingOf: { listOf: 'count' } }, 'numbers that `explore` lowers, as `NAME: [DEFAULT, LOWEST]`'],
  options: [{ mappingOf: { listOf: 'text' } }, 'choices that `explore` tries, as `NAME: [DEFAULT, OTHER]`'],
  startTime: ['text', 'the date at which simulated time starts'],
  client: ['text', `${displayList(quotedClientKinds, 'or')}, and the port`],
  write: ['text', 'the request that sets `{key}` to `{value}`, whether or not the key exists'],
  read: ['text', 'the request that returns the value of `{key}`'],
  cas: ['text', 'the request that changes `{key}` from `{expected}` to `{value}`'],
  delete: ['text', 'the request that removes `{key}`'],
  enqueue: ['text', 'the request that appends `{value}` to a queue'],
  dequeue: ['text', "the request that removes and returns the queue's first value, without waiting"],
  init: ['lines', 'requests for the first node, before any node joins'],
  join: ['lines', 'requests for each other node, which make it join'],
  add: ['lines', 'requests for the leader, with the placeholders of each other node'],
  setUp: ['lines', 'requests for the complete cluster, such as one that creates a table'],
  operations: [texts, 'requests that run as faults, such as a snapshot, by name'],
  leader: ['text', "a request, `=>`, and text that only the leader's reply has (default: observed)"],
  ok: ['text', 'text that only the reply to a successful write has (default: learned)'],
  refusal: ['text', 'text that only a reply has which refuses a request without any effect'],
  missing: ['text', 'text that only the reply for a missing key has, or `ambiguous` (default: learned)'],
  end: ['text', 'the text that completes a reply of the `line` client (default: a line break)'],
  proto: ['lines', 'the `.proto` files of the `grpc` client (default: reflection)'],
  user: ['text', 'the user of the `resp`, `postgres`, and `mysql` clients'],
  password: ['text', "that user's password"],
  database: ['text', 'the database of the SQL clients (default: `postgres`, or a new one for MySQL)'],
  isolation: [
    { oneOf: ['serializable', 'repeatable-read', 'read-committed'] },
    'the level of SQL transactions: `serializable` (default), `repeatable-read`, or `read-committed`',
  ],
  promise: [{ oneOf: ['linearizable', 'durable'] }, '`linearizable` (default), or `durable`, which allows stale reads'],
  survives: [
    { oneOf: ['power-failures', 'kills', 'partitions'] },
    'the worst faults under which the promise holds: `power-failures` (default), `kills`, or `partitions`',
  ],
  recovery: ['count', 'the seconds that the cluster may need to serve again (default: 30)'],
};

/** The keys that say how nodes start, which a Compose file replaces. */
export const nodeKeys = [
  ...(['start', 'procfile', 'image', 'nodes', 'roles', 'env', 'files', 'templates', 'logs'] as const),
  ...(['prepare', 'firstFlags', 'joinFlags', 'restart', 'ready', 'tuning', 'options'] as const),
];
