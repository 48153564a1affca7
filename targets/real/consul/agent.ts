/**
 * A client for the HTTP API of one Consul agent.
 *
 * @see https://developer.hashicorp.com/consul/api-docs/kv
 */

import { HttpClient } from '../../../harness/systems/http-client.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { Json } from '../../../node-contract/message.ts';

export const httpPort = 8500;

/**
 * Errors that prove a request had no effect: it never reached the Raft log, or was rejected when applied. "leadership
 * lost while committing log" and a lost connection to the leader are indeterminate.
 *
 * @see https://github.com/hashicorp/consul/blob/main/agent/consul/rpc.go
 */
const definiteErrors = /No cluster leader|node is not the leader|rpc error getting client|invalid session/;

/** An error response from an agent. */
export class Refusal extends Error {
  override readonly name = 'Refusal';

  /** Whether the request definitely did not and will not take effect. */
  get isDefinite(): boolean {
    return definiteErrors.test(this.message);
  }
}

/** An entry in Consul's key-value store. */
export interface Entry {
  /** Base64. */
  readonly Value: string;
  readonly ModifyIndex: number;
  /** The number of times that the key has been acquired. */
  readonly LockIndex: number;
  /** The session that holds the key. */
  readonly Session?: string;
}

export const contentOf = ({ Value }: Entry): Json => JSON.parse(Buffer.from(Value, 'base64').toString()) as Json;

export class Agent {
  readonly #http: HttpClient;

  constructor(endpoint: Endpoint) {
    this.#http = new HttpClient(endpoint, httpPort);
  }

  /** Sends a GET. Resolves with the body, or undefined for a 404. Rejects with a `Refusal` or a `NoAnswer`. */
  async get<Answer>(path: string, signal?: AbortSignal): Promise<Answer | undefined> {
    return this.#send<Answer>('GET', path, undefined, signal);
  }

  /** Sends a PUT and resolves with the body. Rejects with a `Refusal` or a `NoAnswer`. */
  async put<Answer>(path: string, body?: unknown, signal?: AbortSignal): Promise<Answer> {
    return (await this.#send<Answer>('PUT', path, body, signal)) as Answer;
  }

  close(): void {
    this.#http.close();
  }

  async #send<Answer>(method: string, path: string, body: unknown, signal?: AbortSignal): Promise<Answer | undefined> {
    const { status, text, json } = await this.#http.send(method, `/v1/${path}`, body, signal);
    if (status === 404) return undefined;
    if (status !== 200) throw new Refusal(text.trim());
    return json as Answer;
  }
}
