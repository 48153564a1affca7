/** Listens on localhost in place of the application, and passes the test's requests to a handler one at a time. */

import { once } from 'node:events';
import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import net, { type AddressInfo, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { graphqlOperationOf } from '../../application/http/graphql.ts';
import type { HttpRequest, Position } from '../../application/http/http-messages.ts';
import type { NamedNode } from '../cluster/addresses.ts';
import { readMessage } from './application.ts';
import { TestClient } from './test-client.ts';

/** The next request waits until the handler resolves, which may be after it has responded. */
export type RequestHandler = (request: HttpRequest, position: Position, client: TestClient) => Promise<void>;

const isSafe = (request: HttpRequest): boolean =>
  ['GET', 'HEAD', 'OPTIONS'].includes(request.method) || graphqlOperationOf(request)?.startsWith('query ') === true;

function headOf({ method, url, rawHeaders }: IncomingMessage): string {
  const headers = rawHeaders.map((text, i) => (i % 2 === 0 ? `${text}: ` : `${text}\r\n`));
  return `${method} ${url} HTTP/1.1\r\n${headers.join('')}\r\n`;
}

function tunnel(client: Duplex, { host, ports }: NamedNode, port: number, start = ''): void {
  const server = net.connect({ host, port: ports[port] as number, noDelay: true });
  server.write(start, 'latin1');
  client
    .on('error', () => {})
    .on('close', () => server.end())
    .pipe(server);
  server.on('error', () => client.destroy()).pipe(client);
}

export class TestProxy {
  /** Rejects if a handler does. */
  readonly failure: Promise<never>;
  /** Called for each connection whose bytes pass unseen, with a phrase such as `connection to db1`. */
  onTunnel: ((client: Duplex, name: string) => void) | undefined;
  /** Called for those of them that are not connections to a database. */
  onStream: ((name: string) => void) | undefined;
  readonly #handle: RequestHandler;
  readonly #sockets = new Set<Socket>();
  readonly #servers: Server[] = [];
  #fail: (error: unknown) => void = () => {};
  #queue: Promise<void> = Promise.resolve();
  #position: Position = [0, 0];
  /** Notifies the latest request that the test has gone on. */
  #moveOn = (): void => {};

  constructor(handle: RequestHandler, signal: AbortSignal) {
    this.#handle = handle;
    this.failure = new Promise((_, reject) => (this.#fail = reject));
    this.failure.catch(() => {});
    signal.addEventListener('abort', () => {
      for (const server of this.#servers) server.close();
      for (const socket of this.#sockets) socket.destroy();
    });
  }

  /** Makes the next request follow this position. */
  continueFrom(position: Position): void {
    this.#position = position;
  }

  /** Notes that the test has ended, and resolves once its requests have been handled. */
  drain(): Promise<void> {
    this.#moveOn();
    return Promise.race([this.failure, this.#queue]);
  }

  /** Stands in for one HTTP port of a role, and resolves with the URL. WebSockets and an EventSource pass unseen. */
  async serve(role: string, node: NamedNode, port: number, localPort: number): Promise<string> {
    const options = { keepAliveTimeout: 0, requestTimeout: 0, maxHeaderSize: 2 ** 20 };
    const server = http.createServer(options, (incoming, outgoing) => {
      if (incoming.method === 'GET' && incoming.headers.accept === 'text/event-stream')
        this.#tunnel(incoming.socket, node, port, headOf(incoming));
      else
        this.#receive({ role, port }, incoming, outgoing).catch(
          (error) => error instanceof RangeError && this.#fail(error),
        );
    });
    server.on('upgrade', (incoming, socket, rest) => {
      const start = headOf(incoming) + rest.toString('latin1');
      if (incoming.headers.upgrade !== 'h2c') return this.#tunnel(socket, node, port, start);
      // Java's client offers HTTP/2 with every ordinary request.
      socket.unshift(Buffer.from(start.replace(/^upgrade:.*\r\n/im, ''), 'latin1'));
      server.emit('connection', socket);
    });
    return `http://localhost:${await this.listen(server, localPort)}`;
  }

  /** Makes a database reachable on localhost, and resolves with the local port. */
  forward(node: NamedNode, port: number, localPort: number): Promise<number> {
    return this.listen(
      net.createServer({ noDelay: true }, (socket) => this.#tunnel(socket, node, port)),
      localPort,
    );
  }

  /** Starts a server on localhost that ends with the proxy, and resolves with its port. */
  async listen(server: Server, port: number): Promise<number> {
    this.#servers.push(server);
    server.on('connection', (socket) => this.#sockets.add(socket.on('close', () => this.#sockets.delete(socket))));
    await once(server.listen(port, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  }

  #tunnel(client: Duplex, node: NamedNode, port: number, start?: string): void {
    this.onTunnel?.(client, `${start === undefined ? 'connection to' : 'stream from'} ${node.node}`);
    if (start !== undefined) this.onStream?.(`a stream from ${node.node}`);
    tunnel(client, node, port, start);
  }

  async #receive(
    place: Pick<HttpRequest, 'role' | 'port'>,
    incoming: IncomingMessage,
    outgoing: ServerResponse,
  ): Promise<void> {
    const { method = '', url: path = '' } = incoming;
    const request = { ...place, method, path, ...(await readMessage(incoming)) };
    const [unsafe, safe] = this.#position;
    const position: Position = isSafe(request) ? [unsafe, safe + 1] : [unsafe + 1, 0];
    this.#position = position;
    this.#moveOn();
    const client = new TestClient(outgoing, new Promise((resolve) => (this.#moveOn = resolve)));
    this.#queue = this.#queue.then(() => this.#handle(request, position, client)).catch(this.#fail);
  }
}
