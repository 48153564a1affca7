/**
 * The network for nodes that run as plain processes on 127.0.0.1. Each node reaches each peer through dedicated proxy
 * ports on which the harness listens. The port identifies the link, so the harness can block it.
 *
 * Fault model: partitions (proxied-connection.ts), delays, and connection faults (third-party/relays.ts) in the traffic
 * through these ports. Packet loss is emulated by what TCP makes of it, a delay until the retransmission. No fault reaches
 * a node that connects to a peer's real port, or to another node's proxy port, so the run then ends with an error.
 */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { ConnectionFault, ConnectionHits, Link } from '../../../harness/fault.ts';
import type { Ports } from '../../../harness/systems/container-system.ts';
import type { Delay } from '../pods/peer-link.ts';
import type { PodNetwork } from '../pods/pod.ts';
import { type Proxies, Relays } from '../third-party/relays.ts';
import { type Connection, connectionsOf } from './connections.ts';
import { ProxiedConnection } from './proxied-connection.ts';

/** An open link normally responds within a millisecond, but may take seconds on a busy machine. */
const answersWithinMs = 10_000;
/** A link counts as blocked if it stays silent for this long after all open links have responded. */
const silentForMs = 50;

const watchEveryMs = 1000;

/** Linux's minimum retransmission timeout. It doubles with each retry. */
const retransmitMs = 200;
const retriesMax = 15;

/** Returns the time that TCP needs to deliver a segment if `percent` of the packets are lost. */
function drawRetransmissionMs(percent: number): number {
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
  readonly #servers: Server[] = [];
  readonly #passages = new Map<ProxiedConnection, Link>();
  #links: readonly ProxiedLink[] = [];
  #cut: ReadonlySet<string> = new Set();
  readonly #delays = new Map<string, Delay>();
  readonly #loss = new Map<string, number>();
  readonly #relays = new Relays();
  /** Whether a fault other than a partition is active. */
  #isDisturbed = false;
  #watch: NodeJS.Timeout | undefined;

  private constructor(options: LoopbackOptions) {
    this.#options = options;
  }

  static async open(options: LoopbackOptions): Promise<LoopbackNetwork> {
    const network = new LoopbackNetwork(options);
    await network.#open();
    return network;
  }

  async #open(): Promise<void> {
    const echoPort = await this.#listen((socket) => {
      socket.on('error', () => {});
      socket.pipe(socket);
    });
    const { listening } = this.#options;
    const links = [...listening.keys()].flatMap((from) =>
      [...listening.keys()].filter((to) => to !== from).map((to): Link => ({ from, to })),
    );
    const lead = (link: Link, port: number): Promise<number> =>
      this.#listen((near) => this.#pass(near, link, port, port === echoPort));
    this.#links = await Promise.all(
      links.map(async (link): Promise<ProxiedLink> => {
        const ports = Object.entries(listening.get(link.to) as Ports).map(
          async ([port, real]) => [port, await lead(link, real)] as const,
        );
        return { ...link, ports: Object.fromEntries(await Promise.all(ports)), echoPort: await lead(link, echoPort) };
      }),
    );
  }

  /** Returns the ports through which `from` reaches `to`, which may be the same node. */
  portsFor(from: string, to: string): Ports {
    if (from === to) return this.#options.listening.get(to) as Ports;
    return (this.#links.find((way) => way.from === from && way.to === to) as ProxiedLink).ports;
  }

  passes(from: string, to: string): boolean {
    return !this.#cut.has(linkKey({ from, to }));
  }

  async partition(cut: readonly Link[]): Promise<void> {
    this.#cut = new Set(cut.map(linkKey));
    for (const [passage, link] of this.#passages) {
      if (passage.isOver) this.#passages.delete(passage);
      else passage.set(this.#cutsOf(link));
    }
    await this.apply();
    await this.#watchBypasses();
  }

  lose(links: readonly Link[], percent: number): Promise<void> {
    for (const link of links) this.#loss.set(linkKey(link), percent);
    return this.#disturbed();
  }

  delay(links: readonly Link[], delay: Delay): Promise<void> {
    for (const link of links) this.#delays.set(linkKey(link), delay);
    return this.#disturbed();
  }

  disrupt(fault: ConnectionFault): Promise<void> {
    this.#relays.disrupt(fault.links.map(linkKey), fault);
    return this.#disturbed();
  }

  async restore(): Promise<ConnectionHits> {
    this.#delays.clear();
    this.#isDisturbed = false;
    const hits = this.#relays.restore();
    await this.#watchBypasses();
    return hits;
  }

  limit(): never {
    throw new Error('the loopback network does not support rate limits');
  }

  /** The data that waits for a retransmission is delivered by `restore`. */
  restorePackets(): Promise<void> {
    this.#loss.clear();
    return Promise.resolve();
  }

  /** Probes every link. Throws a RuntimeFailed if one is not open or blocked as expected. */
  async apply(): Promise<void> {
    const isOpen = ({ from, to }: ProxiedLink): boolean => this.passes(from, to) && this.passes(to, from);
    const sockets: Socket[] = [];
    const answerOf = async ({ echoPort }: ProxiedLink): Promise<boolean> => {
      const socket = connect({ host: '127.0.0.1', port: echoPort });
      sockets.push(socket);
      socket.write('x');
      return once(socket, 'data').then(
        () => true,
        () => false,
      );
    };
    const probes = this.#links.map((way) => ({ way, answer: answerOf(way) }));
    // Short sleeps, because one long timer would expire ahead of the probes if this process were stalled.
    const late = (async () => {
      for (let ms = 0; ms < answersWithinMs && sockets.some((socket) => !socket.destroyed); ms += 100)
        await sleep(100, undefined, { ref: false });
      return false;
    })();
    try {
      for (const { way, answer } of probes.filter(({ way }) => isOpen(way))) {
        if (!(await Promise.race([answer, late]))) throw wrong(way, 'be open, but is blocked');
      }
      const silent = sleep(silentForMs, false);
      for (const { way, answer } of probes.filter(({ way }) => !isOpen(way))) {
        if (await Promise.race([answer, silent])) throw wrong(way, 'be blocked, but is open');
      }
    } finally {
      for (const socket of sockets) socket.on('error', () => {}).destroy();
    }
  }

  close(): void {
    clearInterval(this.#watch);
    for (const server of this.#servers) server.close();
    for (const passage of this.#passages.keys()) passage.close();
  }

  #pass(near: Socket, link: Link, port: number, isProbe: boolean): void {
    const [key, reverse] = [linkKey(link), linkKey({ from: link.to, to: link.from })];
    // Probes verify only partitions.
    const delayOf = (way: string) => (): Delay | undefined => (isProbe ? undefined : this.#drawDelay(way));
    const passage = new ProxiedConnection(near, port, this.#cutsOf(link), (far) =>
      this.#relays.open(near, far, isProbe ? undefined : key, { there: delayOf(key), back: delayOf(reverse) }),
    );
    this.#passages.set(passage, link);
    near.on('close', () => passage.isOver && this.#passages.delete(passage));
  }

  #cutsOf({ from, to }: Link): { readonly there: boolean; readonly back: boolean } {
    return { there: !this.passes(from, to), back: !this.passes(to, from) };
  }

  #drawDelay(key: string): Delay {
    const { timeMs = 0, jitterMs = 0 } = this.#delays.get(key) ?? {};
    return { timeMs: timeMs + drawRetransmissionMs(this.#loss.get(key) ?? 0), jitterMs };
  }

  #disturbed(): Promise<void> {
    this.#isDisturbed = true;
    return this.#watchBypasses();
  }

  /** Looks for bypasses now, and periodically as long as any fault is active. */
  async #watchBypasses(): Promise<void> {
    clearInterval(this.#watch);
    if (this.#cut.size === 0 && !this.#isDisturbed) return;
    await this.#rejectBypasses();
    this.#watch = setInterval(() => this.#rejectBypasses().catch((error) => this.#options.fail(error)), watchEveryMs);
  }

  async #rejectBypasses(): Promise<void> {
    const nodes = [...this.#options.listening.keys()];
    const processes = await Promise.all(
      nodes.map(async (node) => (await this.#options.processesOf(node)).map((pid) => [pid, node] as const)),
    );
    const nodeOf = new Map(processes.flat());
    const other = (await connectionsOf([...nodeOf.keys()])).find((each) => this.#isBypass(nodeOf, each));
    if (other === undefined) return;
    throw new RuntimeFailed(
      `${nodeOf.get(other.pid)} connects to another node through 127.0.0.1:${other.port}, which is not in its plan and cannot be partitioned: use --runtime namespace or docker`,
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

  /** Listens on a free port and resolves with its number. */
  async #listen(connected: (socket: Socket) => void): Promise<number> {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, connected);
    this.#servers.push(server);
    server.listen({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    return (server.address() as AddressInfo).port;
  }
}

const wrong = ({ from, to }: ProxiedLink, how: string): RuntimeFailed =>
  new RuntimeFailed(`network verification failed: the round trip from ${from} to ${to} should ${how}`);
