/**
 * The network of nodes that are plain processes, all on 127.0.0.1: each node reaches each other one by ports of its own,
 * on which the harness listens and passes on what comes. So it knows who speaks to whom, and can cut it.
 *
 * Fault model: cuts, each way, of what goes by these ports (passage.ts). A node that speaks to another by the port on
 * which that one listens, or by one that is a third node's, cannot be cut off: the run then ends, and says so.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Link } from '../../harness/fault.ts';
import type { Ports } from '../../harness/systems/container-system.ts';
import { RuntimeFailed } from '../failure.ts';
import type { PodNetwork } from '../pods/pod.ts';
import { type Connection, connectionsOf } from './connections.ts';
import { Passage } from './passage.ts';

/** A way that is open answers within a millisecond; on a busy machine it may take seconds. */
const answersWithinMs = 10_000;
/** What has not come so long after all others have does not come. */
const silentForMs = 50;

const watchEveryMs = 1000;

/** How one node reaches another. */
interface Way extends Link {
  readonly ports: Ports;
  /** Of one that answers whatever comes: by it is seen what passes. */
  readonly echoPort: number;
}

export interface LoopbackOptions {
  /** By node, and by port that the target names, the port on which the node listens. */
  readonly listening: ReadonlyMap<string, Ports>;
  /** The ids of the processes that belong to a node now. */
  processesOf(node: string): Promise<readonly number[]>;
  /** Called when a node turns out to speak to another where nothing can be cut. */
  fail(error: Error): void;
}

const linkKey = ({ from, to }: Link): string => `${from} ${to}`;

export class LoopbackNetwork implements PodNetwork {
  readonly #options: LoopbackOptions;
  readonly #servers: Server[] = [];
  readonly #passages = new Map<Passage, Link>();
  #ways: readonly Way[] = [];
  #cut: ReadonlySet<string> = new Set();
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
    const lead = (link: Link, port: number): Promise<number> => this.#listen((near) => this.#pass(near, link, port));
    this.#ways = await Promise.all(
      links.map(async (link): Promise<Way> => {
        const ports = Object.entries(listening.get(link.to) as Ports).map(
          async ([port, real]) => [port, await lead(link, real)] as const,
        );
        return { ...link, ports: Object.fromEntries(await Promise.all(ports)), echoPort: await lead(link, echoPort) };
      }),
    );
  }

  /** Where a node reaches another, or itself. */
  portsFor(from: string, to: string): Ports {
    if (from === to) return this.#options.listening.get(to) as Ports;
    return (this.#ways.find((way) => way.from === from && way.to === to) as Way).ports;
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
    clearInterval(this.#watch);
    if (cut.length === 0) return;
    await this.#refuseOtherWays();
    this.#watch = setInterval(() => this.#refuseOtherWays().catch((error) => this.#options.fail(error)), watchEveryMs);
  }

  lose(): never {
    throw new Error('nothing is lost between nodes that share a network');
  }

  limit(): never {
    throw new Error('nothing is slow between nodes that share a network');
  }

  restorePackets(): Promise<void> {
    return Promise.resolve();
  }

  /** Throws a RuntimeFailed if what should pass does not, or what should not does. */
  async apply(): Promise<void> {
    const isOpen = ({ from, to }: Way): boolean => this.passes(from, to) && this.passes(to, from);
    const sockets: Socket[] = [];
    const answerOf = async ({ echoPort }: Way): Promise<boolean> => {
      const socket = connect({ host: '127.0.0.1', port: echoPort });
      sockets.push(socket);
      socket.write('x');
      return once(socket, 'data').then(
        () => true,
        () => false,
      );
    };
    const probes = this.#ways.map((way) => ({ way, answer: answerOf(way) }));
    const late = sleep(answersWithinMs, false, { ref: false });
    try {
      for (const { way, answer } of probes.filter(({ way }) => isOpen(way))) {
        if (!(await Promise.race([answer, late]))) throw wrong(way, 'pass, and does not');
      }
      const silent = sleep(silentForMs, false);
      for (const { way, answer } of probes.filter(({ way }) => !isOpen(way))) {
        if (await Promise.race([answer, silent])) throw wrong(way, 'not pass, and does');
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

  #pass(near: Socket, link: Link, port: number): void {
    const passage = new Passage(near, port, this.#cutsOf(link));
    this.#passages.set(passage, link);
    near.on('close', () => passage.isOver && this.#passages.delete(passage));
  }

  #cutsOf({ from, to }: Link): { readonly there: boolean; readonly back: boolean } {
    return { there: !this.passes(from, to), back: !this.passes(to, from) };
  }

  async #refuseOtherWays(): Promise<void> {
    const nodes = [...this.#options.listening.keys()];
    const processes = await Promise.all(
      nodes.map(async (node) => (await this.#options.processesOf(node)).map((pid) => [pid, node] as const)),
    );
    const nodeOf = new Map(processes.flat());
    const other = (await connectionsOf([...nodeOf.keys()])).find((each) => this.#isOther(nodeOf, each));
    if (other === undefined) return;
    throw new RuntimeFailed(
      `${nodeOf.get(other.pid)} speaks to another node by 127.0.0.1:${other.port}, which it has not got from its plan, and where nobody can cut it off: add --runtime namespace or docker`,
    );
  }

  /** Whether it leads to a node, and not as this one is to go. */
  #isOther(nodeOf: ReadonlyMap<number, string>, { pid, port }: Connection): boolean {
    const node = nodeOf.get(pid);
    const direct = [...this.#options.listening].some(
      ([to, ports]) => to !== node && Object.values(ports).includes(port),
    );
    return direct || this.#ways.some(({ from, ports }) => from !== node && Object.values(ports).includes(port));
  }

  /** Resolves with the port. */
  async #listen(connected: (socket: Socket) => void): Promise<number> {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, connected);
    this.#servers.push(server);
    server.listen({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    return (server.address() as AddressInfo).port;
  }
}

const wrong = ({ from, to }: Way, how: string): RuntimeFailed =>
  new RuntimeFailed(`the network is not as it was set: what goes from ${from} to ${to} and back should ${how}`);
