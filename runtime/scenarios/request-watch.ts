/**
 * Records the requests of a scenario. Node's diagnostics channels report those of `fetch` and of `node:http`, on which
 * axios, got, and supertest build, in the simulator and in real time alike.
 */

import channels from 'node:diagnostics_channel';
import { errorMonitor } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { ScenarioRequest } from '../../harness/scenarios/scenario.ts';
import { truncate } from '../../history/display.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { isNetworkError } from './errors.ts';
import type { SocketCredentials } from './socket-credentials.ts';

type Writable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };

interface WatchedRequest extends Writable<ScenarioRequest> {
  /** False while fetch waits for a connection. */
  isSent: boolean;
  /** Whether the body of the reply has ended too. */
  isComplete?: boolean;
  /** Set if ftest has stopped waiting for it. */
  isAbandoned?: boolean;
}

interface FetchEvent {
  readonly request: { readonly method: string; readonly path: string; readonly upgrade?: unknown };
  readonly response: { readonly statusCode: number };
  readonly socket: Socket;
  readonly chunk: unknown;
}

interface HttpEvent {
  readonly request: ClientRequest;
  readonly response: IncomingMessage;
}

const textLengthMax = 80;

/** fetch does not report an abort while it connects, so a request that has waited longer may have been given up. */
const connectNsMax = 100 * nsPerMs;

/** GraphQL reports errors in the body, with the status 200. */
const graphqlErrors = /^\s*\{\s*(?:"data".*)?"errors"\s*:\s*\[\s*\{.*"message"/s;
const inspectedBytesMax = 4096;

export class RequestWatch {
  /** Called before each request is sent. */
  onRequest: (() => void) | undefined;
  readonly #now: () => number;
  readonly #isOwn: () => boolean;
  readonly #unsubscribers: (() => void)[] = [];
  #requests: WatchedRequest[] = [];
  readonly #bySource = new WeakMap<object, WatchedRequest>();
  /** The scenario's sockets that have carried no HTTP request. */
  readonly #otherSockets = new Set<Socket>();
  #hasOtherClient = false;
  /** The last error that `attempt` absorbed, unless a request has begun since. */
  #absorbed: ScenarioRequest | undefined;

  /**
   * @param now Returns the nanoseconds since the run began.
   * @param isOwn Whether the running code belongs to the scenario.
   * @param signal Ends the recording.
   */
  constructor(now: () => number, isOwn: () => boolean, signal: AbortSignal) {
    this.#now = now;
    this.#isOwn = isOwn;
    signal.addEventListener('abort', () => {
      for (const unsubscribe of this.#unsubscribers) unsubscribe();
    });
    this.#watchFetch();
    this.#watchHttp();
    this.#subscribe<{ socket: Socket }>('net.client.socket', ({ socket }) => {
      if (isOwn()) this.#otherSockets.add(socket);
    });
  }

  get requests(): readonly ScenarioRequest[] {
    return this.#requests;
  }

  /** Whether the scenario also speaks a protocol whose requests are not recorded. */
  get hasOtherTraffic(): boolean {
    return this.#hasOtherClient || [...this.#otherSockets].some((socket) => socket.bytesRead > 0);
  }

  /** The requests for whose replies the scenario may still be waiting. */
  get inFlight(): readonly ScenarioRequest[] {
    return this.#requests.filter(
      ({ startNs, endNs, isSent, isAbandoned }) =>
        endNs === undefined && !isAbandoned && (isSent || this.#now() - startNs < connectNsMax),
    );
  }

  /** The requests that have ended since the last one began. The scenario is most likely reading their replies. */
  get latest(): readonly ScenarioRequest[] {
    const sinceNs = this.#requests.at(-1)?.startNs ?? 0;
    const ended = this.#requests.filter(({ endNs = -1 }) => endNs > sinceNs);
    return this.#absorbed === undefined ? ended : [...ended, this.#absorbed];
  }

  /** Returns the last request that has been incomplete for at least this long. */
  stuckFor(ms: number): ScenarioRequest | undefined {
    return this.#requests.findLast((request) => !request.isComplete && this.ageMsOf(request) >= ms);
  }

  ageMsOf({ startNs }: ScenarioRequest): number {
    return (this.#now() - startNs) / nsPerMs;
  }

  /** Records an error that `attempt` absorbed. It may belong to the body of a reply, or to a client that is not watched. */
  noteNetworkError(): void {
    const nowNs = this.#now();
    this.#absorbed = { kind: 'http', text: 'a request in attempt', startNs: nowNs, endNs: nowNs, outcome: 'no-reply' };
  }

  noteOtherClient(): void {
    this.#hasOtherClient = true;
  }

  abandonAll(): void {
    for (const request of this.#requests) request.isAbandoned = true;
  }

  forgetSince(timeNs: number): void {
    this.#requests = this.#requests.filter(({ startNs }) => startNs < timeNs);
  }

  /** Passes on the bytes of the scenario's sockets. The channels of HTTP have no bodies of requests. */
  collect(credentials: SocketCredentials): void {
    this.#subscribe<{ socket: Socket }>('net.client.socket', ({ socket }) => {
      if (!this.#isOwn()) return;
      // Connecting resets a socket's `write`, so this observes the methods beneath it.
      observeCalls(socket, '_write', (chunk) => credentials.add(socket, true, chunk));
      observeCalls(socket, '_writev', (writes) => {
        for (const { chunk } of writes as readonly { chunk: unknown }[]) credentials.add(socket, true, chunk);
      });
      observeCalls(socket, 'push', (chunk) => credentials.add(socket, false, chunk));
      socket.once('close', () => credentials.end(socket));
    });
  }

  /** Records a call of `sql`. */
  async query<Result>(statement: string, send: () => Promise<Result>): Promise<Result> {
    const kind = /^\s*(?:select|table|show|values)\b/i.test(statement) ? 'sql-read' : 'sql-write';
    const request = this.#begin(kind, 'a query of sql');
    try {
      const result = await send();
      this.#end(request, 'ok');
      return result;
    } catch (error) {
      this.#end(request, isNetworkError(error) ? 'no-reply' : 'refused');
      throw error;
    }
  }

  #watchFetch(): void {
    this.#subscribe<FetchEvent>('undici:request:create', ({ request: source }) => {
      const request = this.#beginHttp(source, Boolean(source.upgrade));
      if (request === undefined) return;
      request.isSent = false;
      // Older versions have no channel for the body.
      observeCalls(source, 'onData', (chunk) => inspectBody(request, chunk));
    });
    this.#follow<FetchEvent>('undici:client:sendHeaders', (request, { socket }) => {
      request.isSent = true;
      this.#otherSockets.delete(socket);
    });
    this.#follow<FetchEvent>('undici:request:headers', (request, { response }) =>
      this.#replied(request, response.statusCode),
    );
    this.#follow<FetchEvent>('undici:request:bodyChunkReceived', (request, { chunk }) => inspectBody(request, chunk));
    this.#follow('undici:request:trailers', (request) => this.#end(request));
    this.#follow('undici:request:error', (request) => this.#end(request));
  }

  #watchHttp(): void {
    this.#subscribe<HttpEvent>('http.client.request.start', ({ request: source }) => {
      const request = this.#beginHttp(source, source.hasHeader('upgrade'));
      if (request === undefined) return;
      if (source.socket) this.#otherSockets.delete(source.socket);
      // A client may act on an error before the request is closed.
      observeCalls(source, 'destroy', () => this.#end(request));
      source.once(errorMonitor, () => this.#end(request));
      source.once('close', () => this.#end(request));
    });
    this.#follow<HttpEvent>('http.client.response.finish', (request, { response }) => {
      this.#replied(request, response.statusCode ?? 0);
      observeCalls(response, 'push', (chunk) => (chunk === null ? this.#end(request) : inspectBody(request, chunk)));
    });
  }

  #subscribe<Event>(name: string, listener: (event: Event) => void): void {
    const channel = channels.channel(name);
    const subscriber = (event: unknown): void => listener(event as Event);
    channel.subscribe(subscriber);
    this.#unsubscribers.push(() => channel.unsubscribe(subscriber));
  }

  /** Subscribes to the events of requests that are being recorded. */
  #follow<Event extends { readonly request: object }>(
    name: string,
    listener: (request: WatchedRequest, event: Event) => void,
  ): void {
    this.#subscribe<Event>(name, (event) => {
      const request = this.#bySource.get(event.request);
      if (request !== undefined) listener(request, event);
    });
  }

  #beginHttp(source: FetchEvent['request'], isUpgrade: boolean): WatchedRequest | undefined {
    if (!this.#isOwn()) return undefined;
    if (isUpgrade) {
      this.noteOtherClient();
      return undefined;
    }
    // The query string may contain secrets.
    const request = this.#begin('http', truncate(`${source.method} ${source.path.split('?')[0]}`, textLengthMax));
    this.#bySource.set(source, request);
    return request;
  }

  #begin(kind: ScenarioRequest['kind'], text: string): WatchedRequest {
    const request: WatchedRequest = { kind, text, startNs: this.#now(), outcome: 'no-reply', isSent: true };
    this.onRequest?.();
    this.#requests.push(request);
    this.#absorbed = undefined;
    return request;
  }

  #replied(request: WatchedRequest, status: number): void {
    request.status = status;
    request.outcome = status >= 500 ? 'error' : status >= 400 ? 'refused' : 'ok';
    request.endNs = this.#now();
  }

  #end(request: WatchedRequest, outcome = request.outcome): void {
    request.outcome = outcome;
    request.endNs ??= this.#now();
    request.isComplete = true;
  }
}

function inspectBody(request: WatchedRequest, chunk: unknown): void {
  if (request.status !== 200 || !Buffer.isBuffer(chunk)) return;
  if (graphqlErrors.test(chunk.toString('latin1', 0, inspectedBytesMax))) request.outcome = 'error';
}

/** Passes the first argument of each call of an object's method to `observe`. A listener would change a stream's flow. */
function observeCalls(owner: object, name: string, observe: (argument: unknown) => void): void {
  const method: unknown = Reflect.get(owner, name);
  if (typeof method !== 'function') return;
  Reflect.set(owner, name, (...args: unknown[]): unknown => {
    observe(args[0]);
    return method.apply(owner, args);
  });
}
