/**
 * A cluster of nodes, each in the network of its pod. Messages between nodes go from kernel to kernel; clients speak to
 * nodes over ports that this machine reaches.
 *
 * Fault model: a link that is cut, lossy, or slow is so by the kernel of the node that packets come to (rates: that
 * they go from), for all packets, acknowledgements included: TCP cut one way stalls both ways. Delays are made by the
 * hosts of ftest's own nodes, in order, and for others by proxies in their pods; so are clocks, for others by
 * libfaketime. A kill is a SIGKILL, and loses what the node had not synced; in a pause all its processes stand still.
 * Files are damaged while their node is down; if it ends by itself from then on, or does not come back, it is down and
 * no failure. Before a network or process fault is said to be done, it is seen to be there.
 */
import type { Fault, Link } from '../../harness/fault.ts';
import type { ClusterView, NodeState } from '../../harness/generators/generator.ts';
import type { Completion, NodeExit, Server } from '../../harness/ports.ts';
import type { Test } from '../../harness/resolved-test.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { RuntimeFailed } from '../failure.ts';
import { settleAll } from '../interruption.ts';
import type { MembershipFault } from '../operator.ts';
import { injectIntoNodes, mayEnd } from '../real-time/node-faults.ts';
import type { Observer } from '../real-time/observer.ts';
import { nodeIn, primariesIn, stateIn } from '../real-time/real-nodes.ts';
import { settle } from '../real-time/settle.ts';
import { Versions } from '../rollout.ts';
import { impossibleFaults } from './impossible-faults.ts';
import { Network } from './network.ts';
import type { PodNode, Surroundings } from './node.ts';
import type { Delay } from './peer-link.ts';
import type { Pod, PodMaker, PodNeeds, PodNetwork } from './pod.ts';

/** What nodes are made with. */
export interface Building {
  /** By node id, in the order of the nodes; each has its address. */
  readonly pods: ReadonlyMap<string, Pod>;
  readonly surroundings: Surroundings;
  /** Makes a further one on their network, which no fault concerns. */
  podBeside(id: string, ports: readonly number[]): Promise<Pod>;
  /** Whether all packets pass on a link, as far as faults go. */
  passes(from: string, to: string): boolean;
}

/** What runs in a cluster: ftest's own nodes, or a third-party system. */
export interface Hosting {
  /** What clients reach nodes by, and what nodes expect of TCP. */
  readonly network: Pick<PodNeeds, 'ports' | 'tcpRetries'>;
  /** By which nodes find each other, besides n1, n2, … */
  hostNames(id: string): readonly string[];
  /** Makes the nodes. Called once. */
  create(building: Building): Promise<readonly PodNode[]>;
  /** The node runs as this test has it from now on; resolves when it serves again, if it ran. */
  upgrade(node: PodNode, test: Test): Promise<void>;
  /** Called once, when all nodes serve for the first time. */
  setUp(): Promise<void>;
  /** What stands in front of the nodes, and may be asked like one. */
  readonly balancer?: PodNode | undefined;
  /** Whether ops for a node that is down are asked too: the client finds another. */
  readonly asksOfDown?: boolean;
  /** Who belongs to the cluster changes from now on; left out where it never does. */
  changeMembers?(fault: MembershipFault): void;
  /** Asks a node; resolves when the op has ended, which may be never. */
  ask(op: Op, node: PodNode): Promise<Completion>;
  /** What is sent on these links is held back from now on, on others as before. */
  delay(links: readonly Link[], delay: Delay): Promise<void>;
  /** Nothing is held back any more. */
  undelay(): Promise<void>;
  /** Whether the system says that it has converged. Left out where it does not say. */
  readonly settled?: (() => Promise<boolean>) | undefined;
  /** A node has ended in mid run, and nobody had killed it: what this means for the run. */
  endedByItself(node: PodNode, code: number): void;
  /** Those of which the run went on. */
  readonly exits?: readonly NodeExit[];
  /** The software that the nodes of a third-party system have run so far. */
  readonly servers?: readonly Server[];
  /** Nobody waits any more for what was asked: because of an error, or because the run is over. */
  close(error: Error | undefined): void;
}

export class Cluster implements ClusterView, Surroundings {
  readonly nodeIds: readonly string[];
  /** Rejects when the run cannot go on; never resolves. */
  readonly failure: Promise<never>;
  readonly #versions: Versions;
  readonly #maker: PodMaker;
  readonly #hosting: Hosting;
  readonly #observer: Observer;
  #nodes: ReadonlyMap<string, PodNode> = new Map();
  #network: PodNetwork = new Network(new Map());
  #begun = false;
  #startEnded = Promise.resolve();
  readonly #damaged = new Set<string>();
  #failed: Error | undefined;
  #stopped = false;
  #rejectFailure: (error: Error) => void = () => {};

  constructor(test: Test, maker: PodMaker, hosting: Hosting, observer: Observer) {
    this.nodeIds = test.nodeIds;
    this.#versions = new Versions(test);
    this.#maker = maker;
    this.#hosting = hosting;
    this.#observer = observer;
    this.failure = new Promise((_, reject) => {
      this.#rejectFailure = reject;
    });
    // Nobody may be waiting for it just then: `check` tells those who come later.
    this.failure.catch(() => {});
  }

  /** All nodes have served. */
  get begun(): boolean {
    return this.#begun;
  }

  /**
   * Resolves when nothing is made any more: a start that has rejected, or that nobody wants any longer, is yet to end.
   */
  get startEnded(): Promise<void> {
    return this.#startEnded;
  }

  /**
   * Starts all nodes at once; resolves when each serves, packets pass on all links, and what is to be set up is. Called
   * once.
   */
  start(): Promise<void> {
    const starting = this.#start();
    this.#startEnded = starting.catch(() => {});
    return Promise.race([starting, this.failure]);
  }

  /** Nothing that happens from now on is a failure, and none of it is recorded. */
  stop(): void {
    this.#stopped = true;
    this.#hosting.close(undefined);
  }

  stateOf(id: string): NodeState {
    return stateIn(this.#nodes, id);
  }

  primaries(): readonly string[] {
    return primariesIn(this.#nodes);
  }

  /** A system that can say so is asked once the faults are over: see `settle`. */
  get hasConverged(): (() => boolean) | undefined {
    return this.#hosting.settled === undefined ? undefined : () => false;
  }

  /**
   * Carries an invocation out; resolves when it has ended, which may be never. Rejects when the run cannot go on. Once
   * the signal is aborted nobody waits for the system to converge.
   */
  async invoke(op: Op, signal?: AbortSignal): Promise<Completion> {
    this.check();
    const { process, value } = op;
    if (process === 'nemesis' && op.f === 'settle') {
      const isOver = (): boolean => signal?.aborted === true || this.#stopped;
      return Promise.race([settle(op, this.#hosting.settled, isOver), this.failure]);
    }
    if (process === 'nemesis') {
      const done = await Promise.race([this.#carryOut(value as unknown as Fault), this.failure]);
      return { process, type: 'info', value: done as unknown as Value };
    }
    const { balancer } = this.#hosting;
    const node = balancer !== undefined && op.node === balancer.id ? balancer : nodeIn(this.#nodes, op.node as string);
    if (!node.up && !this.#hosting.asksOfDown) return { process, type: 'fail', value, error: 'connection-refused' };
    return this.#hosting.ask(op, node);
  }

  /** Throws if the run cannot go on. */
  check(): void {
    if (this.#failed !== undefined) throw this.#failed;
  }

  // Surroundings of the nodes.

  isDamaged({ id }: PodNode): boolean {
    return this.#damaged.has(id);
  }

  log(node: PodNode, line: string): void {
    if (!this.#stopped) this.#observer.log(node.id, line);
  }

  changed(node: PodNode): void {
    if (!this.#stopped) this.#observer.changed(node);
  }

  endedByItself(node: PodNode, code: number): void {
    // A node that finds its files damaged may refuse to serve.
    if (this.#stopped || this.isDamaged(node)) return;
    if (this.#begun) this.#hosting.endedByItself(node, code);
    else this.fail(new RuntimeFailed(`${node.id} ended with code ${code} before it served. ${node.lastWords}`));
  }

  fail(error: Error): void {
    if (this.#failed !== undefined || this.#stopped) return;
    this.#failed = error;
    this.#rejectFailure(error);
    this.#hosting.close(error);
  }

  async #start(): Promise<void> {
    await this.#maker.makeNetwork();
    this.#checkWanted();
    const pods = new Map(await settleAll(this.nodeIds.map(async (id) => [id, await this.#makePod(id)] as const)));
    this.#network = this.#maker.network ?? new Network(pods);
    this.#checkWanted();
    const nodes = await this.#hosting.create({
      pods,
      surroundings: this,
      podBeside: (id, ports) => this.#makePod(id, { hostNames: [], ports }),
      passes: (from, to) => this.#network.passes(from, to),
    });
    this.#checkWanted();
    await settleAll(nodes.map((node) => node.create()));
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    this.#checkWanted();
    const works: readonly Promise<unknown>[] = [this.#network.apply(), ...nodes.map((node) => node.start())];
    // Said at once: others may take a minute to get ready.
    await settleAll(works.map((work) => work.catch((error) => this.#failStart(error))));
    this.#checkWanted();
    await this.#hosting.setUp();
    this.#checkWanted();
    this.#begun = true;
  }

  #failStart(error: Error): never {
    this.fail(error);
    throw error;
  }

  #checkWanted(): void {
    this.check();
    if (this.#stopped) throw new Error('the cluster was stopped before all of it had been started');
  }

  async #makePod(
    id: string,
    needs = { hostNames: this.#hosting.hostNames(id), ...this.#hosting.network },
  ): Promise<Pod> {
    const pod = await this.#maker.makePod({ id, ...needs });
    pod.ended.then(() => this.fail(new Error(`the pod of ${id}, which owns its network, has ended`))).catch(() => {});
    return pod;
  }

  // Faults.

  /** Gives what really happened: nodes that were down already are left out of a kill, and so on. */
  async #carryOut(fault: Fault): Promise<Fault> {
    switch (fault.f) {
      case 'partition':
        await this.#network.partition(fault.cut);
        return fault;
      case 'heal':
        await this.#network.partition([]);
        return fault;
      case 'loss':
        await this.#network.lose(fault.links, fault.percent);
        return fault;
      case 'rate':
        await this.#network.limit(fault.links, fault.bitsPerSecond);
        return fault;
      case 'delay':
        await this.#hosting.delay(fault.links, { timeMs: fault.timeMs, jitterMs: fault.jitterMs });
        return fault;
      case 'restore-packets':
        await this.#network.restorePackets();
        await this.#hosting.undelay();
        return fault;
      case 'add':
      case 'remove':
        this.#hosting.changeMembers?.(fault);
        return fault;
      case 'upgrade':
      case 'finish-upgrade': {
        const { nodes, test } = this.#versions.rollOut(fault);
        for (const id of nodes) await this.#hosting.upgrade(nodeIn(this.#nodes, id), test);
        return fault.f === 'upgrade' ? { ...fault, nodes } : fault;
      }
      default: {
        for (const id of mayEnd(fault)) this.#damaged.add(id);
        const done = await injectIntoNodes(fault, this.#nodes);
        if (done === undefined) throw new Error(`nodes in pods cannot ${fault.f}: ${impossibleFaults[fault.f]}`);
        return done;
      }
    }
  }
}
