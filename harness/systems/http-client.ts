/**
 * An HTTP client that reports whether a failed request may have taken effect. Node's `fetch` does not distinguish a
 * request that was never sent from one whose response was lost.
 */
import { orUndefined } from '../support/or-undefined.ts';
import { type ExchangeObserver, type HttpConnections, NodeConnections, simulatedHttp } from './http-connections.ts';
import { parseAddress } from './reach.ts';
import type { Endpoint } from './server-definition.ts';

/**
 * The error for a request that got no response. A `SystemClient` can let it propagate: ftest records the op as `fail`
 * if none of its requests could have changed anything, and as `info` otherwise.
 */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
  /** False if no connection was made, in which case the request did not and will not take effect. */
  readonly sent: boolean;
  /** The request's signal, if neither this request nor an earlier one with that signal could have changed anything. */
  readonly unsentFor: AbortSignal | undefined;

  constructor(message: string, sent: boolean, signal?: AbortSignal, options?: ErrorOptions) {
    super(message, options);
    this.sent = sent;
    this.unsentFor = sent || signal === undefined || signalsWithWrites.has(signal) ? undefined : signal;
  }
}

/** The signals of ops that have sent a mutating request. One op may consist of several requests. */
const signalsWithWrites = new WeakSet<AbortSignal>();
const readOnlyMethods: readonly string[] = ['GET', 'HEAD'];

/** @internal */
export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
  readonly replyLengthMax?: number;
}

/** Returns a request whose body has a line of JSON for each message. */
function jsonRequest(method: string, path: string, messages: readonly unknown[]): HttpRequest {
  if (messages.length === 0) return { method, path };
  const body = messages.map((each) => JSON.stringify(each)).join('\n');
  return { method, path, headers: { 'content-type': 'application/json' }, body };
}

/** A syntax error is costly, so the first character is checked before. */
const jsonOf = (text: string): unknown =>
  /^\s*[-\d"[{tfn]/.test(text) ? orUndefined(() => JSON.parse(text)) : undefined;

/** An HTTP response. */
export interface HttpAnswer {
  /** The status code. */
  readonly status: number;
  /** The body, decoded as UTF-8. */
  readonly text: string;
  /** The parsed body, or undefined if it is not JSON. */
  readonly json: unknown;
}

/**
 * An HTTP client for one node, with keep-alive connections. It uses TLS if the endpoint has credentials. It never
 * retries, so a request takes effect at most once.
 */
export class HttpClient {
  readonly #connections: HttpConnections;
  readonly #headers: Readonly<Record<string, string>>;

  /**
   * @param port one of the ports that the target declares. Default: the node's main port.
   * @param headers headers to send with every request
   */
  constructor(
    { host, ports, address = '', tls }: Pick<Endpoint, 'host' | 'ports' | 'tls'> & Partial<Pick<Endpoint, 'address'>>,
    port?: number,
    headers: Readonly<Record<string, string>> = {},
  ) {
    this.#headers = headers;
    // The keys of `ports` are in numerical order, so only the address shows which port is the main one.
    const all = Object.values(ports);
    const main = all.find((each) => each === parseAddress(address)?.port) ?? all[0];
    const number = (port === undefined ? main : ports[port]) as number;
    const simulated = tls === undefined ? simulatedHttp.open?.(host, number) : undefined;
    this.#connections = simulated ?? new NodeConnections(host, number, tls);
  }

  /**
   * Sends one request, with `body` encoded as JSON, and resolves with the response regardless of its status code.
   * Rejects with `NoAnswer` if no response arrives or `signal` aborts.
   */
  send(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<HttpAnswer> {
    return this.exchange(jsonRequest(method, path, body === undefined ? [] : [body]), signal);
  }

  /**
   * Posts messages as lines of JSON, and passes each complete line of a 200 response to `onLine` as it arrives. Settles
   * like `send` when the response ends. The answer's `text` is the part that was not passed to `onLine`.
   */
  stream(
    path: string,
    messages: readonly unknown[],
    onLine: (line: string) => void,
    signal?: AbortSignal,
  ): Promise<HttpAnswer> {
    return this.exchange(jsonRequest('POST', path, messages), signal, onLine);
  }

  /** Like `send`, for any kind of body. @internal */
  exchange(
    { method, path, headers, body, replyLengthMax = Number.POSITIVE_INFINITY }: HttpRequest,
    signal?: AbortSignal,
    onLine?: (line: string) => void,
  ): Promise<HttpAnswer> {
    return new Promise((resolve, reject) => {
      const content = body === undefined ? undefined : Buffer.from(body);
      let connected = false;
      const rejectWithNoAnswer = (error: Error): void =>
        reject(
          new NoAnswer(error.message || String((error as NodeJS.ErrnoException).code), connected, signal, {
            cause: error,
          }),
        );
      let text = '';
      const observer: ExchangeObserver = {
        connected() {
          connected = true;
          if (signal !== undefined && !readOnlyMethods.includes(method)) signalsWithWrites.add(signal);
        },
        received(status, part) {
          text += part;
          if (text.length > replyLengthMax) throw new Error(`the reply is longer than ${replyLengthMax} characters`);
          if (onLine === undefined || status !== 200 || !part.includes('\n')) return;
          const lines = text.split('\n');
          text = lines.pop() as string;
          try {
            for (const line of lines) onLine(line);
          } catch (error) {
            reject(error);
            throw error;
          }
        },
        completed: (status) => resolve({ status, text, json: jsonOf(text) }),
        failed: rejectWithNoAnswer,
      };
      const all = { ...this.#headers, ...headers, ...(content && { 'content-length': content.length }) };
      this.#connections.send({ method, path, headers: all, content, signal }, observer);
    });
  }

  /** Destroys all connections. Requests in flight are lost. */
  close(): void {
    this.#connections.close();
  }
}
