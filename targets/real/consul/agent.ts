/**
 * Consul's HTTP API, as one client speaks to the agent of its node.
 *
 * @see https://developer.hashicorp.com/consul/api-docs/kv
 */
import type { Endpoint } from '../../../harness/systems/container-system.ts';
import { HttpClient } from '../../../harness/systems/http-client.ts';
import type { Json } from '../../../protocol/message.ts';

export const httpPort = 8500;

/**
 * What an agent refuses before anything is in the log of Raft, or what the log refuses. Not among them: "leadership lost while
 * committing log", and that the connection to the leader has ended.
 *
 * @see https://github.com/hashicorp/consul/blob/main/agent/consul/rpc.go
 */
const certainRefusals = /No cluster leader|node is not the leader|rpc error getting client|invalid session/;

/** An agent has answered with an error. */
export class Refusal extends Error {
  override readonly name = 'Refusal';

  /** True if what was asked for has not happened and will not; false if nobody knows. */
  get certain(): boolean {
    return certainRefusals.test(this.message);
  }
}

/** What Consul stores under a key. */
export interface Entry {
  /** Base64. */
  readonly Value: string;
  readonly ModifyIndex: number;
  /** How often the key has been acquired. */
  readonly LockIndex: number;
  /** That holds it. */
  readonly Session?: string;
}

export const contentOf = ({ Value }: Entry): Json => JSON.parse(Buffer.from(Value, 'base64').toString()) as Json;

/** The connections of one client to one agent. */
export class Agent {
  readonly #http: HttpClient;

  constructor(endpoint: Endpoint) {
    this.#http = new HttpClient(endpoint, httpPort);
  }

  /** Resolves with the answer, undefined where there is no such thing. Rejects with a Refusal or a NoAnswer. */
  async ask<Answer>(path: string, signal?: AbortSignal): Promise<Answer | undefined> {
    return this.#send<Answer>('GET', path, undefined, signal);
  }

  /** Resolves with the answer. Rejects with a Refusal or a NoAnswer. */
  async tell<Answer>(path: string, body?: unknown, signal?: AbortSignal): Promise<Answer> {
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
