/** The connections of an `HttpClient`, and their implementation with Node's agents. The simulator has a cheaper one. */
import { Agent, request } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { secureOptions } from './secure-context.ts';
import type { Endpoint } from './server-definition.ts';

export interface WireRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string | number>>;
  readonly content: Buffer | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Follows one request. Only the first call of `completed` or `failed` counts. */
export interface ExchangeObserver {
  /** Called when the request may begin to reach the server. */
  connected(): void;
  /** Gets a part of the response's body. If it throws, the connection is destroyed and the request fails. */
  received(status: number, text: string): void;
  completed(status: number): void;
  failed(error: Error): void;
}

/** The keep-alive connections to one port. */
export interface HttpConnections {
  /** Throws if the request is invalid. */
  send(request: WireRequest, observer: ExchangeObserver): void;
  /** Destroys all connections. Requests in flight fail. */
  close(): void;
}

/** The simulator sets `open`, which returns undefined unless it can replace Node's connections for the caller. */
export const simulatedHttp: { open?: (host: string, port: number) => HttpConnections | undefined } = {};

export class NodeConnections implements HttpConnections {
  readonly #options: { protocol: string; host: string; port: number; agent: Agent };

  constructor(host: string, port: number, tls?: Endpoint['tls']) {
    const agent = tls ? new TlsAgent({ keepAlive: true, ...secureOptions(tls) }) : new Agent({ keepAlive: true });
    this.#options = { protocol: tls ? 'https:' : 'http:', host, port, agent };
  }

  send({ method, path, headers, content, signal }: WireRequest, observer: ExchangeObserver): void {
    const outgoing = request({ ...this.#options, path, method, headers, ...(signal && { signal }) }, (response) => {
      const status = response.statusCode ?? 0;
      response.setEncoding('utf8');
      response.on('data', (text: string) => {
        try {
          observer.received(status, text);
        } catch (error) {
          observer.failed(error as Error);
          response.destroy();
        }
      });
      response.on('error', observer.failed);
      response.on('end', () => observer.completed(status));
    });
    outgoing.on('socket', (socket) => {
      // With TLS, nothing is sent until the server's certificate has been accepted.
      const event = this.#options.protocol === 'https:' ? 'secureConnect' : 'connect';
      if (socket.connecting) socket.once(event, observer.connected);
      else observer.connected();
    });
    outgoing.on('error', observer.failed);
    outgoing.end(content);
  }

  close(): void {
    this.#options.agent.destroy();
  }
}
