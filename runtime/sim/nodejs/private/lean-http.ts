/**
 * The connections of ftest's own `HttpClient`, directly on the simulated network. Node's sockets, streams, and agents cost several
 * times as much, and only its parser remains.
 *
 * A run must be the same as with those, or stored schedules would no longer reproduce. The bytes, the choice of a connection, the
 * errors, and the tick or event in which each step happens therefore follow Node's client. The tests compare the two.
 */

import { AsyncResource } from 'node:async_hooks';
import { isIPv4 } from 'node:net';
import process from 'node:process';
import { StringDecoder } from 'node:string_decoder';
import {
  type ExchangeObserver,
  type HttpConnections,
  NodeConnections,
  simulatedHttp,
  type WireRequest,
} from '../../../../harness/systems/http-connections.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { ConnectionEnd, type ConnectionError, listenersOf, type Receiver } from '../../machine/network/connection.ts';
import { running, type Untyped } from '../../machine/running.ts';
import { builtin, errorNumber } from './bindings.ts';
import { closeNs, errorOf, libuvProbes } from './socket-handle.ts';

/** The defaults of Node's agent. */
const keepAlive = { idleNs: 1e9, ...libuvProbes };
const idleConnectionsMax = 256;

const methodsWithoutBody: readonly string[] = ['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE'];

/** Node validates a request, and some headers change its exchange. */
const plain = {
  method: /^(?!CONNECT$)[A-Z]+$/,
  path: /^[!-~]+$/,
  name: /^(?!(?:connection|expect|keep-alive|trailer|transfer-encoding|upgrade)$)[\w-]+$/i,
  value: /^[ -~]*$/,
};

/** Returns the request line and the headers, or undefined if the request is not plain. */
function headOf({ method, path, headers }: WireRequest, host: string): string | undefined {
  if (!plain.method.test(method) || !plain.path.test(path)) return undefined;
  const lines = new Map<string, string>();
  for (const [name, value] of Object.entries(headers)) {
    const isPlain = typeof value === 'number' || (typeof value === 'string' && plain.value.test(value));
    if (!isPlain || !plain.name.test(name)) return undefined;
    lines.set(name.toLowerCase(), `${name}: ${value}`);
  }
  if (!lines.has('host')) lines.set('host', `Host: ${host}`);
  lines.set('connection', 'Connection: keep-alive');
  if (!lines.has('content-length') && !methodsWithoutBody.includes(method))
    lines.set('content-length', 'Content-Length: 0');
  return `${method} ${path} HTTP/1.1\r\n${[...lines.values()].join('\r\n')}\r\n\r\n`;
}

const resetError = (message: string): Error => Object.assign(new Error(message), { code: 'ECONNRESET' });

const abortErrorOf = ({ reason }: AbortSignal): Error =>
  Object.assign(new Error('The operation was aborted', { cause: reason }), { name: 'AbortError', code: 'ABORT_ERR' });

/** Node closes a connection that the server would keep for less than two seconds. */
const expiresSoon = (rawHeaders: readonly string[]): boolean =>
  rawHeaders.some((name, i) => i % 2 === 0 && /^keep-alive$/i.test(name) && /^timeout=[01]\b/.test(rawHeaders[i + 1]!));

/** The part of a response that has arrived. */
interface Response {
  readonly status: number;
  readonly keepsConnection: boolean;
  readonly expiresSoon: boolean;
  readonly decoder: StringDecoder;
  /** The text that the observer has yet to get. */
  text: string;
  isComplete: boolean;
}

interface Exchange {
  readonly request: WireRequest;
  readonly bytes: Buffer;
  readonly observer: ExchangeObserver;
  /** The caller's async context, from which traces and I/O sites learn the op. */
  readonly context: AsyncResource;
  readonly onAbort: () => void;
  response?: Response;
}

let HTTPParser: Untyped;

class Connection implements Receiver {
  isReading = false;
  readonly #pool: LeanConnections;
  readonly #parser = new HTTPParser();
  readonly #unregister: () => void;
  #end: ConnectionEnd | undefined;
  #exchange: Exchange | undefined;
  #isWriting = false;
  #isShutDown = false;
  #isClosed = false;

  constructor(pool: LeanConnections) {
    const { owner, address } = pool;
    const parser = this.#parser;
    this.#pool = pool;
    parser.initialize(HTTPParser.RESPONSE, {});
    parser[HTTPParser.kOnHeadersComplete] = this.#onHeaders;
    parser[HTTPParser.kOnBody] = this.#onBody;
    parser[HTTPParser.kOnMessageComplete] = this.#onMessageComplete;
    this.#unregister = owner.onEnd(() => {
      this.#isClosed = true;
      parser.close();
    });
    process.nextTick(() => {
      if (this.#isClosed) return;
      this.#end = ConnectionEnd.connect(owner, owner.world.stateOf(listenersOf).route(owner, address), address);
      this.#end.receiver = this;
    });
  }

  send(request: WireRequest, bytes: Buffer, observer: ExchangeObserver): void {
    const { signal } = request;
    const onAbort = (): void => this.destroy(abortErrorOf(signal!));
    this.#exchange = { request, bytes, observer, context: new AsyncResource('HttpExchange'), onAbort };
    process.nextTick(() => {
      if (this.#isClosed) return;
      if (signal?.aborted) return onAbort();
      signal?.addEventListener('abort', onAbort);
      if (this.isReading) this.#write();
    });
  }

  /** Without an error, a request in flight fails only when the socket has closed. */
  destroy(error?: Error): void {
    if (this.#isClosed) return;
    const { owner } = this.#pool;
    const exchange = this.#takeExchange();
    this.#isClosed = true;
    this.#pool.remove(this);
    this.#end?.close();
    this.#unregister();
    this.#parser.close();
    if (exchange === undefined) return;
    const { observer, response } = exchange;
    if (error !== undefined) process.nextTick(observer.failed, error);
    else owner.after(closeNs, () => observer.failed(resetError(response ? 'aborted' : 'socket hang up')));
  }

  // The calls of the network.

  connected(code?: ConnectionError): void {
    if (code !== undefined) {
      const { address, port } = this.#pool.address;
      const details = { errno: errorNumber(code), code, syscall: 'connect', address, port };
      this.destroy(Object.assign(new Error(`connect ${code} ${address}:${port}`), details));
      return;
    }
    this.isReading = true;
    this.#end!.keepAlive(keepAlive);
    this.#exchange!.context.runInAsyncScope(this.#write, this);
    this.#end!.scheduleRead();
  }

  received(bytes: Buffer | null): void {
    const exchange = this.#exchange;
    if (exchange === undefined) {
      if (bytes === null) this.#shutDown();
    } else if (bytes === null) {
      this.#parser.finish();
      this.#deliver(exchange);
      this.destroy(exchange.response ? undefined : resetError('socket hang up'));
    } else {
      const result = this.#parser.execute(bytes);
      if (!(result instanceof Error)) this.#deliver(exchange);
      else this.destroy(Object.assign(result, { message: `Parse Error: ${(result as Untyped).reason}` }));
    }
  }

  failed(code: ConnectionError): void {
    this.destroy(errorOf('read', code));
  }

  // The calls of the parser. They only collect, because it must not be closed meanwhile.

  /** Returns 1 if no body follows. */
  readonly #onHeaders = (...fields: Untyped[]): number => {
    const { 2: rawHeaders = [], 5: status, 8: keepsConnection } = fields;
    const exchange = this.#exchange!;
    if (status < 200) return 1;
    exchange.response ??= {
      status,
      keepsConnection,
      expiresSoon: expiresSoon(rawHeaders),
      decoder: new StringDecoder(),
      text: '',
      isComplete: false,
    };
    return Number(exchange.request.method === 'HEAD' || status === 304);
  };

  readonly #onBody = (bytes: Buffer): void => {
    const { response } = this.#exchange!;
    if (response?.isComplete === false) response.text += response.decoder.write(bytes);
  };

  readonly #onMessageComplete = (): void => {
    const { response } = this.#exchange!;
    if (response === undefined) return;
    response.text += response.decoder.end();
    response.isComplete = true;
  };

  #write(): void {
    const { observer, bytes } = this.#exchange!;
    observer.connected();
    if (this.#isShutDown) return;
    this.#isWriting = !this.#end!.write(bytes, (code) => {
      this.#isWriting = false;
      if (code !== undefined) this.destroy(errorOf('write', code));
      else if (this.#exchange === undefined && !this.#isClosed && !this.#isShutDown) this.#pool.release(this);
    });
  }

  #deliver({ observer, context, response }: Exchange): void {
    if (response === undefined) return;
    const { status, text } = response;
    response.text = '';
    try {
      if (text !== '') context.runInAsyncScope(observer.received, observer, status, text);
    } catch (error) {
      this.destroy(error as Error);
    }
    if (!response.isComplete || this.#isClosed) return;
    this.#takeExchange();
    observer.completed(status);
    if (!response.keepsConnection) this.#shutDown();
    else if (response.expiresSoon) this.destroy();
    else if (!this.#isWriting) this.#pool.release(this);
  }

  /** An idle connection stays in the pool until the next event, so a request may still get it and fail. */
  #shutDown(): void {
    this.#isShutDown = true;
    this.#end!.shutDown();
    this.#pool.owner.after(0, () => this.destroy());
  }

  #takeExchange(): Exchange | undefined {
    const exchange = this.#exchange;
    this.#exchange = undefined;
    exchange?.request.signal?.removeEventListener('abort', exchange.onAbort);
    return exchange;
  }
}

class LeanConnections implements HttpConnections {
  readonly owner: Incarnation;
  readonly address: { readonly address: string; readonly port: number };
  /** The one that was used last is at the end, and is used next. */
  #idle: Connection[] = [];
  readonly #busy = new Set<Connection>();
  /** Serves the requests that are not plain. */
  #ofNode: NodeConnections | undefined;

  constructor(owner: Incarnation, address: string, port: number) {
    this.owner = owner;
    this.address = { address, port };
  }

  send(request: WireRequest, observer: ExchangeObserver): void {
    const { address, port } = this.address;
    const isOwner = running.incarnation === this.owner;
    const head = isOwner ? headOf(request, port === 80 ? address : `${address}:${port}`) : undefined;
    if (head === undefined) {
      this.#ofNode ??= new NodeConnections(address, port);
      this.#ofNode.send(request, observer);
      return;
    }
    const connection = this.#idle.pop() ?? new Connection(this);
    this.#busy.add(connection);
    const headBytes = Buffer.from(head, 'latin1');
    connection.send(request, request.content ? Buffer.concat([headBytes, request.content]) : headBytes, observer);
  }

  release(connection: Connection): void {
    this.#busy.delete(connection);
    if (this.#idle.length < idleConnectionsMax) this.#idle.push(connection);
    else connection.destroy();
  }

  remove(connection: Connection): void {
    if (!this.#busy.delete(connection)) this.#idle = this.#idle.filter((each) => each !== connection);
  }

  close(): void {
    if (this.owner.isAlive) for (const connection of [...this.#idle, ...this.#busy]) connection.destroy();
    this.#ofNode?.close();
  }
}

export function installLeanHttp(): void {
  ({ HTTPParser } = builtin('_http_common'));
  simulatedHttp.open = (host, port) => {
    const owner = running.incarnation;
    const isAllowed = owner?.world.hasLeanHttp && owner === owner.world.harness;
    return isAllowed && isIPv4(host) && Number.isInteger(port) ? new LeanConnections(owner, host, port) : undefined;
  };
}
