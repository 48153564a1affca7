/** Replaces the parts of Node's HTTP servers and clients that read the real clock or that all nodes would share. */
import http from 'node:http';
import https from 'node:https';
import { nsPerMs } from '../../../../history/time-units.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { patch, running, type Untyped } from '../../machine/running.ts';
import { builtin } from './bindings.ts';
import { prepareStream } from './http2.ts';

/** Tracks when the request on a connection began. Node's parser does that with the real clock. */
export class RequestClock {
  /** By the machine's monotonic clock. Undefined between requests. */
  beganNs: number | undefined;
  #lastComplete: unknown;

  beforeRead({ machine, now }: Incarnation): void {
    this.beganNs ??= machine.clock.monotonicNs(now);
  }

  afterRead(request: { readonly complete: boolean } | null | undefined): void {
    if (!request?.complete || request === this.#lastComplete) return;
    this.#lastComplete = request;
    this.beganNs = undefined;
  }
}

/** Returns the parsers whose request has exceeded `headersTimeout` or `requestTimeout`. */
function expiredAmong(parsers: Untyped[], owner: Incarnation, headersMs: number, requestMs: number): Untyped[] {
  const nowNs = owner.machine.clock.monotonicNs(owner.now);
  const expired = parsers.flatMap((parser) => {
    const handle = parser.socket?._handle;
    const clock: RequestClock | undefined = (handle?._parent ?? handle)?.requestClock;
    // A connection that has sent nothing is timed from the first check that sees it.
    clock?.beforeRead(owner);
    const elapsedMs = (nowNs - (clock?.beganNs ?? nowNs)) / nsPerMs;
    const hasHeaders = parser.incoming?.complete === false;
    const isExpired = [hasHeaders ? 0 : headersMs, requestMs].some((limitMs) => limitMs > 0 && elapsedMs > limitMs);
    return isExpired ? { parser, elapsedMs } : [];
  });
  return expired.sort((a, b) => b.elapsedMs - a.elapsedMs).map(({ parser }) => parser);
}

const prepared = new WeakSet<object>();

/** Called for every kind of server before it listens. */
export function prepareServer(server: Untyped, owner: Incarnation): void {
  if (prepared.has(server)) return;
  prepared.add(server);
  server.on('listening', () => {
    const key = Object.getOwnPropertySymbols(server).find(
      ({ description }) => description === 'http.server.connections',
    );
    const connections = key && server[key];
    if (!connections) return;
    connections.expired = (headersMs: number, requestMs: number) =>
      expiredAmong(connections.active(), owner, headersMs, requestMs);
  });
  server.prependListener('session', (session: Untyped) =>
    session.prependListener?.('stream', (stream: unknown) => prepareStream(stream, owner)),
  );
}

/** Gives each incarnation its own pool of connections. */
function separateAgents(owner: Untyped, Agent: typeof http.Agent): void {
  const shared = { agent: owner.globalAgent };
  const agentOf = (): typeof shared => ({ agent: new Agent(shared.agent.options) });
  const current = (): typeof shared => running.incarnation?.stateOf(agentOf) ?? shared;
  Object.defineProperty(owner, 'globalAgent', {
    configurable: true,
    enumerable: true,
    get: () => current().agent,
    set: (agent) => Object.assign(current(), { agent }),
  });
}

export function installHttp(): void {
  separateAgents(builtin('_http_agent'), http.Agent);
  separateAgents(https, https.Agent);
  const storeHeader = patch(http.OutgoingMessage.prototype, '_storeHeader', function (_, firstLine, headers) {
    const { sendDate } = this;
    const names = Array.isArray(headers) ? headers.flat() : Object.keys(headers ?? {});
    const needsDate = sendDate && !names.some((name: unknown) => /^date$/i.test(String(name)));
    this.sendDate = false;
    try {
      return storeHeader.call(
        this,
        needsDate ? `${firstLine}Date: ${new Date().toUTCString()}\r\n` : firstLine,
        headers,
      );
    } finally {
      this.sendDate = sendDate;
    }
  });
}
