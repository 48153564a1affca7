/**
 * The TCP connections that a proxy forwards, from the caller that opened each one to the callee.
 *
 * Fault model: either direction may be delayed or held. The proxy knows no protocol, so a request is the data that the
 * caller sends until the callee answers, and a response is the answer. If a response is lost, the caller receives nothing
 * more until both ends are reset, so a stream never has a gap. A request that is reset never reaches the callee.
 */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { ConnectionFault, ConnectionHits } from '../../harness/spec/fault.ts';
import type { Gate, Outlet } from '../holds/gates.ts';
import type { Delay } from '../pods/peer-link.ts';
import { DelayLine, resetSocket } from './delay-proxy-line.ts';
import type { RequestLog } from './request-log.ts';

/** Returns the current delay from the caller to the callee, and back. */
export type RelayDelays = Readonly<Record<'outbound' | 'inbound', () => Delay | undefined>>;

/** Decides whether a request or response is hit, and returns the fault if so. */
type RollFault = <F extends ConnectionFault['f']>(f: F) => Extract<ConnectionFault, { readonly f: F }> | undefined;

export class Relay {
  readonly outbound: DelayLine;
  readonly inbound: DelayLine;
  /** Whether a fault has lost a response or reset the connection. */
  isBroken = false;
  readonly #sockets: readonly Socket[];
  #awaitsResponse = false;
  /** Set once a response is lost. */
  #resetTimer: NodeJS.Timeout | undefined;

  constructor(caller: Socket, callee: Socket, delays: RelayDelays, rollFault: RollFault) {
    this.#sockets = [caller, callee];
    // These listeners precede those of the lines, so that they can stop a chunk.
    caller.on('data', () => {
      if (!this.#awaitsResponse && rollFault('reset-connection') !== undefined) this.reset();
      this.#awaitsResponse = true;
    });
    callee.on('data', () => {
      const fault = this.#awaitsResponse && this.#resetTimer === undefined ? rollFault('lose-response') : undefined;
      this.#awaitsResponse = false;
      if (fault === undefined) return;
      this.isBroken = true;
      this.inbound.abandon();
      this.#resetTimer = setTimeout(() => this.reset(), fault.silenceMs).unref();
    });
    this.outbound = new DelayLine(caller, callee, delays.outbound);
    this.inbound = new DelayLine(callee, caller, delays.inbound);
  }

  /** Resets both ends, and discards the data in transit. */
  reset(): void {
    this.isBroken = true;
    clearTimeout(this.#resetTimer);
    this.outbound.abandon();
    this.inbound.abandon();
    for (const socket of this.#sockets) resetSocket(socket);
  }

  /** Delivers the delayed data now, or resets the connection if it has lost a response. */
  restore(): void {
    if (this.#resetTimer !== undefined) this.reset();
    this.outbound.cancelDelays();
    this.inbound.cancelDelays();
  }
}

/** Keys identify links in whatever way the proxy chooses. */
export class Relays {
  log: RequestLog | undefined;
  /** Creates the gate of a connection, if the test may set holds. */
  gateFor: ((key: string, outlet: Outlet) => Gate) | undefined;
  readonly #servers: Server[] = [];
  readonly #open = new Map<Relay, string | undefined>();
  /** The active faults, by kind and key. */
  readonly #faults = new Map<string, ConnectionFault>();
  #hits: Partial<Record<ConnectionFault['f'], number>> = {};

  /**
   * Forwards data between two sockets, which must allow half-open connections.
   *
   * @param key Undefined for a probe, which only delays affect.
   */
  open(caller: Socket, callee: Socket, key: string | undefined, delays: RelayDelays): Relay {
    const rollFault = (f: ConnectionFault['f']): ConnectionFault | undefined => {
      const fault = key === undefined ? undefined : this.#faults.get(`${f} ${key}`);
      if (fault === undefined || Math.random() * 100 >= fault.percent) return undefined;
      this.#count(f, 1);
      return fault;
    };
    const relay = new Relay(caller, callee, delays, rollFault as RollFault);
    this.#open.set(relay, key);
    const { gateFor } = this;
    if (key !== undefined && gateFor !== undefined)
      relay.outbound.addGate(
        (outlet) => gateFor(key, outlet),
        () => relay.reset(),
        relay.inbound,
      );
    if (key !== undefined) this.log?.watch(key, caller, callee, () => relay.isBroken);
    for (const socket of [caller, callee])
      socket.on('close', () => caller.closed && callee.closed && this.#open.delete(relay));
    return relay;
  }

  /** Replaces any fault of the same kind on these links. */
  disrupt(keys: readonly string[], fault: ConnectionFault): void {
    for (const key of keys) this.#faults.set(`${fault.f} ${key}`, fault);
    const open = [...this.#open].filter(([, key]) => key !== undefined && keys.includes(key));
    const reset = fault.f === 'reset-connection' ? open : [];
    for (const [relay] of reset) relay.reset();
    this.#count(fault.f, reset.length);
  }

  /** Ends the faults, and returns their hits since the previous call. */
  restore(): ConnectionHits {
    const hits = this.#hits;
    this.#hits = {};
    this.#faults.clear();
    for (const relay of this.#open.keys()) relay.restore();
    return hits;
  }

  /** Listens on a free port of `host`, and resolves with its number. */
  async listen(host: string, onConnection: (socket: Socket) => void): Promise<number> {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, onConnection);
    this.#servers.push(server);
    await once(server.listen({ host, port: 0 }), 'listening');
    return (server.address() as AddressInfo).port;
  }

  /** Starts an echo server for probes, and resolves with its port. */
  startEchoServer(host: string): Promise<number> {
    return this.listen(host, (socket) => socket.on('error', () => {}).pipe(socket));
  }

  /** Stops accepting connections. */
  close(): void {
    for (const server of this.#servers) server.close();
  }

  #count(f: ConnectionFault['f'], hits: number): void {
    this.#hits[f] = (this.#hits[f] ?? 0) + hits;
  }
}
