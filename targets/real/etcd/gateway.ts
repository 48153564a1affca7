/**
 * etcd's v3 API as JSON over HTTP. Each gRPC method is a POST under /v3. Keys and values are base64, 64-bit integers
 * are decimal strings, and responses omit fields that are 0, false, or empty.
 *
 * @see https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/
 */

import { type HttpAnswer, HttpClient, NoAnswer } from '../../../harness/systems/http-client.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { using } from '../connections.ts';

export const clientPort = 2379;

/** A failed call. */
export class EtcdFailure extends Error {
  override readonly name = 'EtcdFailure';
  /** Whether the request definitely did not and will not take effect. */
  readonly isDefinite: boolean;

  constructor(message: string, isDefinite: boolean) {
    super(message);
    this.isDefinite = isDefinite;
  }
}

/** An error response. The text is in `error` up to etcd 3.5 and in `message` from 3.6. `code` is a gRPC status code. */
interface ErrorResponse {
  readonly error?: string;
  readonly message?: string;
  readonly code?: number;
}

/** The gRPC codes of requests that were never started or had no effect. */
const definiteCodes: ReadonlySet<number> = new Set([
  3, // invalid argument: an empty key, two puts of one key, or an oversized request
  5, // not found: a missing lease, which is looked up before any change
  9, // failed precondition: the lease id is already in use
]);

/**
 * Other errors that prove a request never entered the Raft log. These errors are indeterminate and must not be added:
 *
 * - "request timed out": the proposal may still be in flight.
 * - "server stopped": the server may have stopped after proposing.
 * - "context deadline exceeded": it does not say how far the request got.
 * - "database space exceeded": a member also returns it after applying the write that exceeded the quota.
 */
const definiteErrors: ReadonlySet<string> = new Set([
  'etcdserver: too many requests',
  'etcdserver: not capable',
  'etcdserver: rpc not supported for learner',
  'raft proposal dropped',
  // From antietcd, which checks for a quorum and a leader before doing anything else.
  'Quorum not available',
  'Not leader',
  'Leader is unavailable',
  'Server is stopping',
]);

/** One client's connections to one member. */
export class Gateway {
  readonly #http: HttpClient;

  constructor(endpoint: Endpoint) {
    this.#http = new HttpClient(endpoint, clientPort);
  }

  /**
   * Calls a method, such as `kv/range`, and resolves with the response. Rejects with an `EtcdFailure`, even if the
   * signal aborts. The failure is definite if the request was never sent, and indeterminate if the response was lost.
   */
  async call(method: string, argument: object, signal?: AbortSignal): Promise<unknown> {
    try {
      return answerIn(await this.#http.send('POST', `/v3/${method}`, argument, signal));
    } catch (error) {
      throw error instanceof NoAnswer ? new EtcdFailure(error.message, !error.sent) : error;
    }
  }

  /**
   * Calls a streaming method, such as `watch`, and passes each of its responses to `onResult`. Resolves when the server
   * ends the stream, and rejects like `call`.
   */
  async stream(
    method: string,
    messages: readonly object[],
    onResult: (result: unknown) => void,
    signal?: AbortSignal,
  ): Promise<void> {
    const onLine = (line: string): void => {
      const { result, error } = JSON.parse(line) as StreamLine;
      if (result === undefined) throw new EtcdFailure(error?.message ?? line.slice(0, 200), false);
      onResult(result);
    };
    try {
      const { status, text } = await this.#http.stream(`/v3/${method}`, messages, onLine, signal);
      if (status !== 200) throw new EtcdFailure(`HTTP ${status}: ${text.slice(0, 200).trim()}`, false);
      if (text !== '') onLine(text);
    } catch (error) {
      throw error instanceof NoAnswer ? new EtcdFailure(error.message, !error.sent) : error;
    }
  }

  /** Closes the connections and abandons calls in flight. */
  close(): void {
    this.#http.close();
  }
}

/** One line of a streamed response. */
interface StreamLine {
  readonly result?: unknown;
  readonly error?: { readonly message?: string };
}

/** Uses a gateway to one member and then closes it. */
export const withGateway = <Result>(endpoint: Endpoint, use: (gateway: Gateway) => Promise<Result>): Promise<Result> =>
  using(new Gateway(endpoint), use);

/** Returns the body of a successful response, and throws an `EtcdFailure` otherwise. */
function answerIn({ status, text, json }: HttpAnswer): unknown {
  if (json === undefined)
    throw new EtcdFailure(`HTTP ${status}: ${text.slice(0, 200).trim()}`, definiteErrors.has(text.trim()));
  // antietcd 1.1 reports the timeout of a forwarded request with status 200.
  if (status === 200 && (json as ErrorResponse | null)?.error === undefined) return json;
  const { message, error = message ?? `HTTP ${status}`, code } = (json ?? {}) as ErrorResponse;
  throw new EtcdFailure(error, (code !== undefined && definiteCodes.has(code)) || definiteErrors.has(error));
}

export const encode = (text: string): string => Buffer.from(text).toString('base64');
export const decode = (base64: string): string => Buffer.from(base64, 'base64').toString();

/** Returns the exclusive end of the range of keys that start with `prefix`. The prefix must end in "/". */
export const prefixEnd = (prefix: string): string => `${prefix.slice(0, -1)}0`;

/** An entry in etcd's key-value store. */
export interface KeyValue {
  readonly key: string;
  readonly value?: string;
  /** The store's revision when the key was created. `mod_revision` is the revision of its last write. */
  readonly create_revision: string;
  readonly mod_revision: string;
}

export interface RangeAnswer {
  readonly kvs?: readonly KeyValue[];
}

export interface KeepAliveAnswer {
  /** Missing after an error. Has no TTL if the lease has expired. */
  readonly result?: { readonly TTL?: string };
}

export interface TxnAnswer {
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly response_range?: RangeAnswer }[];
}
