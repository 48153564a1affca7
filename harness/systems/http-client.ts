/**
 * HTTP for clients, which must know of each op whether it can have happened. Node's `fetch` does not tell: a request that
 * found no server has not happened, one whose answer did not come may have.
 */
import { Agent, request } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import type { Endpoint } from './container-system.ts';
import { partsOf } from './reach.ts';
import { secureOptions } from './secure-context.ts';

/**
 * No answer came. A client that rejects with it needs to say no more: the op is `fail` where nothing was sent for it that
 * could change anything, else `info`, as of any error.
 */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
  /** False if no connection was made: whatever this request asked has not happened, and will not. */
  readonly sent: boolean;
  /** The signal that came with the request, if no other request with it can have changed anything either. */
  readonly unsentFor: AbortSignal | undefined;

  constructor(message: string, sent: boolean, signal?: AbortSignal, options?: ErrorOptions) {
    super(message, options);
    this.sent = sent;
    this.unsentFor = sent || signal === undefined || sentFor.has(signal) ? undefined : signal;
  }
}

/** Signals of ops for which something was sent that could change anything: an op may take several requests. */
const sentFor = new WeakSet<AbortSignal>();
const reads: readonly string[] = ['GET', 'HEAD'];

export interface HttpAnswer {
  readonly status: number;
  readonly text: string;
  /** The text as JSON; undefined where it is none. */
  readonly json: unknown;
}

/** The connections of one client to one node, by TLS where its endpoint has that. Nothing is ever sent twice. */
export class HttpClient {
  readonly #agent: Agent;
  readonly #isSecure: boolean;
  readonly #host: string;
  readonly #port: number;
  readonly #headers: Readonly<Record<string, string>>;

  /**
   * @param port a port as the target names it; default: the node's main port
   * @param headers are sent with each request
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
    const main = all.find((each) => each === partsOf(address)?.port) ?? all[0];
    this.#port = (port === undefined ? main : ports[port]) as number;
  }

  /**
   * Sends one request, with a body as JSON if there is one, and resolves with whatever is answered, errors of HTTP
   * included. Rejects with a NoAnswer, also when the signal is aborted.
   */
  send(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<HttpAnswer> {
    return new Promise((resolve, reject) => {
      const content = body === undefined ? undefined : Buffer.from(JSON.stringify(body));
      let connected = false;
      const lost = (error: Error): void =>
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
            ...(content && { 'content-type': 'application/json', 'content-length': content.length }),
          },
          agent: this.#agent,
          ...(signal === undefined ? {} : { signal }),
        },
        (response) => {
          let text = '';
          response.setEncoding('utf8');
          response.on('data', (chunk: string) => {
            text += chunk;
          });
          response.on('error', lost);
          response.on('end', () => resolve({ status: response.statusCode ?? 0, text, json: jsonIn(text) }));
        },
      );
      outgoing.on('socket', (socket) => {
        const connect = (): void => {
          connected = true;
          if (signal !== undefined && !reads.includes(method)) sentFor.add(signal);
        };
        // No request leaves before the server's certificate has been accepted.
        if (socket.connecting) socket.once(this.#isSecure ? 'secureConnect' : 'connect', connect);
        else connect();
      });
      outgoing.on('error', lost);
      outgoing.end(content);
    });
  }

  /** Breaks its connections off; requests under way are lost. */
  close(): void {
    this.#agent.destroy();
  }
}

function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
