/**
 * Cluster status and setup through RabbitMQ's management API.
 *
 * @see https://www.rabbitmq.com/docs/management#http-api
 */

import { HttpClient } from '../../../harness/systems/http-client.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';

export const managementPort = 15672;

const authorization = `Basic ${Buffer.from('guest:guest').toString('base64')}`;

export interface Member {
  readonly name: string;
  readonly running: boolean;
  /** The nodes from which this one was partitioned and to which it will not reconnect. */
  readonly partitions?: readonly string[];
}

interface Queue {
  /** The leader of a quorum queue. */
  readonly leader?: string;
  /** The node that hosts the master of a classic queue. */
  readonly node?: string;
}

/**
 * Sends a GET, or a PUT if there is a body. Resolves with undefined for an empty response, and rejects on an error
 * status or no response.
 */
async function call(endpoint: Endpoint, path: string, signal: AbortSignal, body?: object): Promise<unknown> {
  const http = new HttpClient(endpoint, managementPort, { authorization });
  const method = body === undefined ? 'GET' : 'PUT';
  const { status, text, json } = await http.send(method, `/api/${path}`, body, signal).finally(() => http.close());
  if (status >= 300) throw new Error(`${endpoint.node} returned HTTP ${status}: ${text}`);
  return json;
}

export const members = (endpoint: Endpoint, signal: AbortSignal): Promise<readonly Member[]> =>
  call(endpoint, 'nodes', signal) as Promise<readonly Member[]>;

export const versionOf = async (endpoint: Endpoint, signal: AbortSignal): Promise<string> =>
  ((await call(endpoint, 'overview', signal)) as { readonly rabbitmq_version: string }).rabbitmq_version;

const pathOf = (queue: string): string => `queues/%2F/${queue}`;

/** Returns the queue's current leader. Bypasses the statistics, which lag by several seconds. */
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
