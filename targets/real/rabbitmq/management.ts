/**
 * What a node of RabbitMQ says of its cluster, and what is set up there, by the management plugin.
 *
 * @see https://www.rabbitmq.com/docs/management#http-api
 */
import type { Endpoint } from '../../../harness/systems/container-system.ts';
import { HttpClient } from '../../../harness/systems/http-client.ts';

export const managementPort = 15672;

const authorization = `Basic ${Buffer.from('guest:guest').toString('base64')}`;

export interface Member {
  readonly name: string;
  readonly running: boolean;
  /** Those that it has been cut off from, and will not speak to again. */
  readonly partitions?: readonly string[];
}

interface Queue {
  /** Of a quorum queue. */
  readonly leader?: string;
  /** Of a classic one: where its master is. */
  readonly node?: string;
}

/** Resolves with undefined where there is nothing to say. Rejects where the node refuses, or does not answer. */
async function call(endpoint: Endpoint, path: string, signal: AbortSignal, body?: object): Promise<unknown> {
  const http = new HttpClient(endpoint, managementPort, { authorization });
  const method = body === undefined ? 'GET' : 'PUT';
  const { status, text, json } = await http.send(method, `/api/${path}`, body, signal).finally(() => http.close());
  if (status >= 300) throw new Error(`${endpoint.node} answers ${status}: ${text}`);
  return json;
}

export const members = (endpoint: Endpoint, signal: AbortSignal): Promise<readonly Member[]> =>
  call(endpoint, 'nodes', signal) as Promise<readonly Member[]>;

export const versionOf = async (endpoint: Endpoint, signal: AbortSignal): Promise<string> =>
  ((await call(endpoint, 'overview', signal)) as { readonly rabbitmq_version: string }).rabbitmq_version;

const pathOf = (queue: string): string => `queues/%2F/${queue}`;

/** The node that leads a queue now. Without statistics, which are some seconds old. */
export async function leaderOf(queue: string, endpoint: Endpoint, signal: AbortSignal): Promise<string | undefined> {
  const path = `${pathOf(queue)}?disable_stats=true&enable_queue_totals=true`;
  const { leader, node } = (await call(endpoint, path, signal)) as Queue;
  return leader ?? node;
}

export async function makeQueue(name: string, endpoint: Endpoint, signal: AbortSignal, args: object): Promise<void> {
  await call(endpoint, pathOf(name), signal, { durable: true, arguments: args });
}

export async function makePolicy(endpoint: Endpoint, signal: AbortSignal, definition: object): Promise<void> {
  await call(endpoint, 'policies/%2F/ftest', signal, { pattern: '.*', 'apply-to': 'queues', definition });
}
