/**
 * An HTTP client that reports whether a failed request may have taken effect. Node's `fetch` does not distinguish a
 * request that was never sent from one whose response was lost.
 */
import { Agent, request } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { orUndefined } from '../support/or-undefined.ts';
import { parseAddress } from './reach.ts';
import { secureOptions } from './secure-context.ts';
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
  readonly #agent: Agent;
  readonly #isSecure: boolean;
  readonly #host: string;
  readonly #port: number;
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
    this.#isSecure = tls !== undefined;
    this.#agent = tls ? new TlsAgent({ keepAlive: true, ...secureOptions(tls) }) : new Agent({ keepAlive: true });
    this.#host = host;
    // The keys of `ports` are in numerical order, so only the address shows which port is the main one.
    const all = Object.values(ports);
    const main = all.find((each) => each === parseAddress(address)?.port) ?? all[0];
    this.#port = (port === undefined ? main : ports[port]) as number;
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
      const outgoing = request(
        {
          protocol: this.#isSecure ? 'https:' : 'http:',
          host: this.#host,
          port: this.#port,
          path,
          method,
          headers: {
            ...this.#headers,
            ...headers,
            ...(content && { 'content-length': content.length }),
          },
          agent: this.#agent,
          ...(signal === undefined ? {} : { signal }),
        },
        (response) => {
          let text = '';
          response.setEncoding('utf8');
          response.on('data', (chunk: string) => {
            text += chunk;
            if (text.length > replyLengthMax)
              response.destroy(new Error(`the reply is longer than ${replyLengthMax} characters`));
            if (onLine === undefined || response.statusCode !== 200 || !chunk.includes('\n')) return;
            const lines = text.split('\n');
            text = lines.pop() as string;
            try {
              for (const line of lines) onLine(line);
            } catch (error) {
              reject(error);
              outgoing.destroy();
            }
          });
          response.on('error', rejectWithNoAnswer);
          response.on('end', () =>
            resolve({ status: response.statusCode ?? 0, text, json: orUndefined(() => JSON.parse(text)) }),
          );
        },
      );
      outgoing.on('socket', (socket) => {
        const connect = (): void => {
          connected = true;
          if (signal !== undefined && !readOnlyMethods.includes(method)) signalsWithWrites.add(signal);
        };
        // With TLS, nothing is sent until the server's certificate has been accepted.
        if (socket.connecting) socket.once(this.#isSecure ? 'secureConnect' : 'connect', connect);
        else connect();
      });
      outgoing.on('error', rejectWithNoAnswer);
      outgoing.end(content);
    });
  }

  /** Destroys all connections. Requests in flight are lost. */
  close(): void {
    this.#agent.destroy();
  }
}
