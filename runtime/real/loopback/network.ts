/**
 * The network for nodes that run as plain processes on 127.0.0.1. Each node reaches each peer through dedicated proxy
 * ports on which the harness listens. The port identifies the link, so the harness can block it.
 *
 * Fault model: partitions (proxied-connection.ts), delays, and connection faults (third-party/relays.ts) in the traffic
 * through these ports. Packet loss is emulated by what TCP makes of it, a delay until the retransmission. No fault reaches
 * a node that connects to a peer's real port, or to another node's proxy port, so the run then ends with an error.
 */

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { ConnectionFault, ConnectionHits, Link } from '../../../harness/spec/fault.ts';
import type { Ports } from '../../../harness/systems/server-definition.ts';
import { Gate, type GateControl, type GateOptions, Gates } from '../../holds/gates.ts';
import type { Proxies } from '../../pods/hosting.ts';
import type { Delay } from '../../pods/peer-link.ts';
import type { PodNetwork } from '../../pods/pod.ts';
import { Relays } from '../../servers/relays.ts';
import { RequestLog } from '../../servers/request-log.ts';
import { type Connection, connectionsOf } from './connections.ts';
import { ProxiedConnection } from './proxied-connection.ts';

/** An open link normally responds within a millisecond, but may take seconds on a busy machine. */
const probeTimeoutMs = 10_000;
/** A link counts as blocked if it stays silent for this long after all open links have responded. */
const silentForMs = 50;

const watchEveryMs = 1000;

/** Linux's minimum retransmission timeout. It doubles with each retry. */
const retransmitMs = 200;
const retriesMax = 15;

/** Returns the time that TCP needs to deliver a segment if `percent` of the packets are lost. */
function randomRetransmissionMs(percent: number): number {
  let retries = 0;
  while (retries < retriesMax && Math.random() * 100 < percent) retries++;
  return retransmitMs * (2 ** retries - 1);
}

/** The proxy ports through which one node reaches another. */
interface ProxiedLink extends Link {
  readonly ports: Ports;
  /** A proxy port that leads to an echo server, for probing the link. */
  readonly echoPort: number;
}

export interface LoopbackOptions {
  /** For each node, a map from the target's declared ports to the ports on which the node really listens. */
  readonly listening: ReadonlyMap<string, Ports>;
  /** Returns the pids that currently belong to a node. */
  processesOf(node: string): Promise<readonly number[]>;
  /** Called if a node is found to bypass its proxy ports. */
  fail(error: Error): void;
}

const linkKey = ({ from, to }: Link): string => `${from} ${to}`;

export class LoopbackNetwork implements PodNetwork, Proxies {
  readonly #options: LoopbackOptions;
  readonly #connections = new Map<ProxiedConnection, Link>();
  #links: readonly ProxiedLink[] = [];
  #blocked: ReadonlySet<string> = new Set();
  readonly #delays = new Map<string, Delay>();
  readonly #loss = new Map<string, number>();
  readonly #relays = new Relays();
  /** Whether a fault other than a partition is active. */
  #hasLinkFault = false;
  #bypassTimer: NodeJS.Timeout | undefined;

  constructor(options: LoopbackOptions) {
    this.#options = options;
  }

  /** Opens the proxy ports. Must be called once, before any other method. */
  async open(): Promise<this> {
    const echoPort = await this.#relays.startEchoServer('127.0.0.1');
    const { listening } = this.#options;
    const links = [...listening.keys()].flatMap((from) =>
      [...listening.keys()].filter((to) => to !== from).map((to): Link => ({ from, to })),
    );
    const openProxyPort = (link: Link, port: number): Promise<number> =>
      this.#relays.listen('127.0.0.1', (caller) => this.#forward(caller, link, port, port === echoPort));
    this.#links = await Promise.all(
      links.map(async (link): Promise<ProxiedLink> => {
        const ports = Object.entries(listening.get(link.to) as Ports).map(
          async ([port, real]) => [port, await openProxyPort(link, real)] as const,
        );
        return {
          ...link,
          ports: Object.fromEntries(await Promise.all(ports)),
          echoPort: await openProxyPort(link, echoPort),
        };
      }),
    );
    return this;
  }

  /** Returns the ports through which `from` reaches `to`, which may be the same node. */
  portsFor(from: string, to: string): Ports {
    if (from === to) return this.#options.listening.get(to) as Ports;
    return (this.#links.find((link) => link.from === from && link.to === to) as ProxiedLink).ports;
  }

  passes(from: string, to: string): boolean {
    return !this.#blocked.has(linkKey({ from, to }));
  }

  async partition(blocked: readonly Link[]): Promise<void> {
    this.#blocked = new Set(blocked.map(linkKey));
    for (const [connection, link] of this.#connections) {
      if (connection.isClosed) this.#connections.delete(connection);
      else connection.setBlocked(this.#blockedDirectionsOf(link));
    }
    await this.apply();
    await this.#watchBypasses();
  }

  lose(links: readonly Link[], percent: number): Promise<void> {
    for (const link of links) this.#loss.set(linkKey(link), percent);
    return this.#noteLinkFault();
  }

  delay(links: readonly Link[], delay: Delay): Promise<void> {
    for (const link of links) this.#delays.set(linkKey(link), delay);
    return this.#noteLinkFault();
  }

  disrupt(fault: ConnectionFault): Promise<void> {
    this.#relays.disrupt(fault.links.map(linkKey), fault);
    return this.#noteLinkFault();
  }

  async restore(): Promise<ConnectionHits> {
    this.#delays.clear();
    this.#hasLinkFault = false;
    const hits = this.#relays.restore();
    await this.#watchBypasses();
    return hits;
  }

  limit(): never {
    throw new Error('the loopback network does not support rate limits');
  }

  /** The data that waits for a retransmission is delivered by `restore`. */
  async restorePackets(): Promise<void> {
    this.#loss.clear();
  }

  /** Probes every link. Throws a RuntimeFailed if one is not open or blocked as expected. */
  async apply(): Promise<void> {
    const isOpen = ({ from, to }: ProxiedLink): boolean => this.passes(from, to) && this.passes(to, from);
    const sockets: Socket[] = [];
    const probe = async ({ echoPort }: ProxiedLink): Promise<boolean> => {
      const socket = connect({ host: '127.0.0.1', port: echoPort });
      sockets.push(socket);
      socket.write('x');
      return once(socket, 'data').then(
        () => true,
        () => false,
      );
    };
    const probes = this.#links.map((link) => ({ way: link, answer: probe(link) }));
    // Short sleeps, because one long timer would expire ahead of the probes if this process were stalled.
    const timedOut = (async () => {
      for (let ms = 0; ms < probeTimeoutMs && sockets.some((socket) => !socket.destroyed); ms += 100)
        await sleep(100, undefined, { ref: false });
      return false;
    })();
    try {
      for (const { way: link, answer } of probes.filter(({ way: link }) => isOpen(link))) {
        if (!(await Promise.race([answer, timedOut]))) throw verificationError(link, 'be open, but is blocked');
      }
      const silent = sleep(silentForMs, false);
      for (const { way: link, answer } of probes.filter(({ way: link }) => !isOpen(link))) {
        if (await Promise.race([answer, silent])) throw verificationError(link, 'be blocked, but is open');
      }
    } finally {
      for (const socket of sockets) socket.on('error', () => {}).destroy();
    }
  }

  async installGates(options: GateOptions): Promise<GateControl> {
    const gates = new Gates(options);
    this.#relays.gateFor = (key, outlet) => {
      const { from, to } = this.#links.find((link) => linkKey(link) === key)!;
      return new Gate(gates, { from, to }, outlet);
    };
    return gates;
  }

  async logRequests(write: (line: string) => void): Promise<void> {
    this.#relays.log = new RequestLog((key, line) => write(`${key.replace(' ', ' → ')} ${line}`));
  }

  close(): void {
    clearInterval(this.#bypassTimer);
    this.#relays.close();
    for (const connection of this.#connections.keys()) connection.close();
  }

  #forward(caller: Socket, link: Link, port: number, isProbe: boolean): void {
    const [key, reverse] = [linkKey(link), linkKey({ from: link.to, to: link.from })];
    // Probes verify only partitions.
    const delayOf = (direction: string) => (): Delay | undefined =>
      isProbe ? undefined : this.#randomDelay(direction);
    const connection = new ProxiedConnection(caller, port, this.#blockedDirectionsOf(link), (callee) =>
      this.#relays.open(caller, callee, isProbe ? undefined : key, {
        outbound: delayOf(key),
        inbound: delayOf(reverse),
      }),
    );
    this.#connections.set(connection, link);
    caller.on('close', () => connection.isClosed && this.#connections.delete(connection));
  }

  #blockedDirectionsOf({ from, to }: Link): { readonly outbound: boolean; readonly inbound: boolean } {
    return { outbound: !this.passes(from, to), inbound: !this.passes(to, from) };
  }

  #randomDelay(key: string): Delay {
    const { timeMs = 0, jitterMs = 0 } = this.#delays.get(key) ?? {};
    return { timeMs: timeMs + randomRetransmissionMs(this.#loss.get(key) ?? 0), jitterMs };
  }

  #noteLinkFault(): Promise<void> {
    this.#hasLinkFault = true;
    return this.#watchBypasses();
  }

  /** Looks for bypasses now, and periodically as long as any fault is active. */
  async #watchBypasses(): Promise<void> {
    clearInterval(this.#bypassTimer);
    if (this.#blocked.size === 0 && !this.#hasLinkFault) return;
    await this.#rejectBypasses();
    this.#bypassTimer = setInterval(
      () => this.#rejectBypasses().catch((error) => this.#options.fail(error)),
      watchEveryMs,
    );
  }

  async #rejectBypasses(): Promise<void> {
    const nodes = [...this.#options.listening.keys()];
    const processes = await Promise.all(
      nodes.map(async (node) => (await this.#options.processesOf(node)).map((pid) => [pid, node] as const)),
    );
    const nodeOf = new Map(processes.flat());
    const bypass = (await connectionsOf([...nodeOf.keys()])).find((each) => this.#isBypass(nodeOf, each));
    if (bypass === undefined) return;
    throw new RuntimeFailed(
      `${nodeOf.get(bypass.pid)} connects to another node through 127.0.0.1:${bypass.port}, which is not in its plan and cannot be partitioned: use --runtime namespace or docker`,
    );
  }

  /** Whether a connection reaches another node without using the proxy ports of its own node. */
  #isBypass(nodeOf: ReadonlyMap<number, string>, { pid, port }: Connection): boolean {
    const node = nodeOf.get(pid);
    const direct = [...this.#options.listening].some(
      ([to, ports]) => to !== node && Object.values(ports).includes(port),
    );
    return direct || this.#links.some(({ from, ports }) => from !== node && Object.values(ports).includes(port));
  }
}

const verificationError = ({ from, to }: ProxiedLink, expectation: string): RuntimeFailed =>
  new RuntimeFailed(`network verification failed: the round trip from ${from} to ${to} should ${expectation}`);
