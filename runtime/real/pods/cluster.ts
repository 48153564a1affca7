/**
 * A cluster in which each node runs in its pod's network. Nodes talk to each other through the kernel, and clients
 * connect through ports that this machine can reach.
 *
 * Fault model: partitions and loss are applied by the receiver's kernel, and rate limits by the sender's. They affect
 * all packets, including acknowledgments, so a one-way partition stalls TCP in both directions. For state machines, the
 * host applies delays, without reordering, and clock faults. For third-party nodes, proxies in the pods apply delays
 * and connection faults, and libfaketime fakes the clocks. A kill is a SIGKILL and loses what the node had not synced. A pause stops all of a
 * node's processes. Files are damaged only while their node is down. From then on the node may crash or fail to start
 * without failing the run. Every network or process fault is verified before it is reported as done.
 */

import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type {
  ConnectionFault,
  ConnectionHits,
  Fault,
  Link,
  OperateFault,
  OperationCalls,
} from '../../../harness/fault.ts';
import { isFaultOp } from '../../../harness/fault.ts';
import type { ClusterView, NodeState } from '../../../harness/generators/generator.ts';
import type { Completion, Execution, NodeExit, Server } from '../../../harness/ports.ts';
import type { Test } from '../../../harness/resolved-test.ts';
import type { Op } from '../../../history/op.ts';
import { settleAll } from '../../interruption.ts';
import type { MembershipFault } from '../../operator.ts';
import { Versions } from '../../rollout.ts';
import { injectIntoNodes, nodesAllowedToCrash } from '../real-time/node-faults.ts';
import type { Observer } from '../real-time/observer.ts';
import { nodeIn, primariesIn, stateIn } from '../real-time/real-nodes.ts';
import { settle } from '../real-time/settle.ts';
import { Triggers } from '../real-time/triggers.ts';
import { impossibleFaults } from './impossible-faults.ts';
import { Network } from './network.ts';
import type { ClusterCallbacks, PodNode } from './node.ts';
import type { Delay } from './peer-link.ts';
import type { Pod, PodMaker, PodNetwork, PodSpec } from './pod.ts';

/** The inputs for creating the nodes. */
export interface ClusterParts {
  /** The pods by node id, in node order. */
  readonly pods: ReadonlyMap<string, Pod>;
  readonly callbacks: ClusterCallbacks;
  /** Creates an extra pod on the same network, which faults do not affect. */
  podBeside(id: string, ports: readonly number[], hostNames?: readonly string[]): Promise<Pod>;
  /** Whether a link is free of partitions and packet loss. */
  passes(from: string, to: string): boolean;
}

/** The kind of nodes that a cluster runs: state machines or a third-party system. */
export interface Hosting extends Pick<ClusterView, 'testCommands' | 'isSpared'> {
  /** The ports that clients use and the TCP settings that the nodes need. */
  readonly network: Pick<PodSpec, 'ports' | 'tcpRetries'>;
  /** Returns a node's host names other than its id. */
  hostNames(id: string): readonly string[];
  /** Creates the nodes. Called once. */
  create(building: ClusterParts): Promise<readonly PodNode[]>;
  /** Switches a node to the version in `test`. If the node was running, resolves when it is ready again. */
  upgrade(node: PodNode, test: Test): Promise<void>;
  /** Called once, when all nodes are ready for the first time. */
  setUp(): Promise<void>;
  /** A load balancer in front of the nodes, which ops can address like a node. */
  readonly balancer?: PodNode | undefined;
  /** Whether ops for a node that is down are still sent, because the client can fail over to another node. */
  readonly sendsToDownNodes?: boolean;
  /** Starts a membership change. Absent if membership is fixed. */
  changeMembers?(fault: MembershipFault): void;
  /** Runs the target's own operations. Absent unless the nodes are servers. */
  readonly operations?:
    | { start(fault: OperateFault): OperateFault; end(): Promise<readonly OperationCalls[]> }
    | undefined;
  /** Sends an op to a node and resolves with its completion. May never settle. */
  ask(op: Op, node: PodNode): Promise<Completion>;
  /** Called before each fault is injected or undone. */
  faultBegins?(): void;
  /** Delays the traffic on these links. Other links keep their delays. */
  delay(links: readonly Link[], delay: Delay): Promise<void>;
  /** Injects a fault into the TCP connections between nodes. Absent if the nodes have no proxies. */
  disrupt?(fault: ConnectionFault): Promise<void>;
  /** Undoes `delay` and `disrupt`. */
  restoreLinks(): Promise<ConnectionHits>;
  /** Asks the system whether it has converged. Absent if the system cannot report that. */
  readonly settled?: (() => Promise<boolean>) | undefined;
  /** Handles an exit that is normal for this node, and returns whether it was one. Called during startup too. */
  toleratesExit?(node: PodNode, code: number): boolean;
  /** Returns further observations, once the run has ended. */
  observed?(): Promise<Partial<Execution>>;
  /** Handles a node that exits during the run without being killed. */
  endedByItself(node: PodNode, code: number): void;
  /** The crashes that did not end the run. */
  readonly exits?: readonly NodeExit[];
  /** The software that the nodes of a third-party system have run so far. */
  readonly servers?: readonly Server[];
  /** The errors that the clients have thrown. */
  readonly thrownErrors?: readonly string[];
  /** Abandons all pending ops, either because of `error` or because the run has ended. */
  close(error: Error | undefined): void;
}

export class PodCluster implements ClusterView, ClusterCallbacks {
  readonly nodeIds: readonly string[];
  /** Rejects when the run cannot continue, and never resolves. */
  readonly failure: Promise<never>;
  readonly triggers: Triggers;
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
    this.triggers = new Triggers((test.moments ?? []).map(({ name }) => name));
    this.#versions = new Versions(test);
    this.#maker = maker;
    this.#hosting = hosting;
    this.#observer = observer;
    this.failure = new Promise((_, reject) => {
      this.#rejectFailure = reject;
    });
    // Avoid an unhandled rejection. Later callers get the error from `check`.
    this.failure.catch(() => {});
  }

  /** Whether startup has completed. */
  get begun(): boolean {
    return this.#begun;
  }

  /**
   * Resolves when startup has stopped creating resources, which may be after `start` rejects or the cluster is stopped.
   */
  get startEnded(): Promise<void> {
    return this.#startEnded;
  }

  /**
   * Starts all nodes concurrently. Resolves when they are ready, all links are verified, and the system is set up.
   * Called once.
   */
  start(): Promise<void> {
    const starting = this.#start();
    this.#startEnded = starting.catch(() => {});
    return Promise.race([starting, this.failure]);
  }

  /** Stops recording events and reporting failures. */
  stop(): void {
    this.#stopped = true;
    this.#hosting.close(undefined);
  }

  stateOf(id: string): NodeState {
    return stateIn(this.#nodes, id);
  }

  get testCommands(): ClusterView['testCommands'] {
    return this.#hosting.testCommands;
  }

  isSpared(id: string): boolean {
    return this.#hosting.isSpared?.(id) ?? false;
  }

  get atMoment(): ClusterView['atMoment'] {
    return this.triggers.current;
  }

  awaitTrigger(name: string): void {
    this.triggers.await(name, this.#nodes.values());
  }

  primaries(): readonly string[] {
    return primariesIn(this.#nodes);
  }

  /** Always false, because the `settle` op polls the target's `settled` callback once the faults are healed. */
  get hasConverged(): (() => boolean) | undefined {
    return this.#hosting.settled === undefined ? undefined : () => false;
  }

  /**
   * Executes an op and resolves with its completion, which may never happen. Rejects if the run cannot continue.
   * Aborting `signal` ends the wait for convergence.
   */
  async invoke(op: Op, signal?: AbortSignal): Promise<Completion> {
    this.check();
    const { process, value } = op;
    if (process === 'nemesis' && op.f === 'settle') {
      const isOver = (): boolean => signal?.aborted === true || this.#stopped;
      return Promise.race([settle(op, this.#hosting.settled, isOver), this.failure]);
    }
    if (isFaultOp(op)) {
      this.#hosting.faultBegins?.();
      const triggers = this.triggers.of(op.value);
      const done = await Promise.race([this.#inject(op.value), this.failure]);
      return { process, type: 'info', value: { ...done, ...triggers } };
    }
    const { balancer } = this.#hosting;
    const node = balancer !== undefined && op.node === balancer.id ? balancer : nodeIn(this.#nodes, op.node as string);
    if (!node.up && !this.#hosting.sendsToDownNodes)
      return { process, type: 'fail', value, error: 'connection-refused' };
    return this.#hosting.ask(op, node);
  }

  /** Throws if the run cannot continue. */
  check(): void {
    if (this.#failed !== undefined) throw this.#failed;
  }

  // Callbacks from the nodes.

  isDamaged({ id }: PodNode): boolean {
    return this.#damaged.has(id);
  }

  log(node: Pick<PodNode, 'id'>, line: string): void {
    if (!this.#stopped) this.#observer.log(node.id, line);
    if (this.#nodes.has(node.id)) this.triggers.logged(node.id, line);
  }

  changed(node: PodNode): void {
    if (!this.#stopped) this.#observer.changed(node);
    this.triggers.reported(node.id, node.description?.role);
  }

  endedByItself(node: PodNode, code: number): void {
    // A node is allowed to exit if its files are damaged.
    if (this.#stopped || this.isDamaged(node) || this.#hosting.toleratesExit?.(node, code)) return;
    if (this.#begun) this.#hosting.endedByItself(node, code);
    else this.fail(new RuntimeFailed(`${node.id} exited with code ${code} before it was ready. ${node.logTailText}`));
  }

  fail(error: Error): void {
    if (this.#failed !== undefined || this.#stopped) return;
    this.#failed = error;
    this.#rejectFailure(error);
    this.#hosting.close(error);
  }

  async #start(): Promise<void> {
    await this.#maker.makeNetwork();
    this.#throwIfStopped();
    const pods = new Map(await settleAll(this.nodeIds.map(async (id) => [id, await this.#makePod(id)] as const)));
    this.#network = this.#maker.network ?? new Network(pods);
    this.#throwIfStopped();
    const nodes = await this.#hosting.create({
      pods,
      callbacks: this,
      podBeside: (id, ports, hostNames = []) => this.#makePod(id, { hostNames, ports }),
      passes: (from, to) => this.#network.passes(from, to),
    });
    this.#throwIfStopped();
    await settleAll(nodes.map((node) => node.create()));
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    this.#throwIfStopped();
    const works: readonly Promise<unknown>[] = [this.#network.apply(), ...nodes.map((node) => node.start())];
    // Report a failure immediately, because the other nodes may take a minute to become ready.
    await settleAll(works.map((work) => work.catch((error) => this.#failStart(error))));
    this.#throwIfStopped();
    await this.#hosting.setUp();
    this.#throwIfStopped();
    this.#begun = true;
  }

  #failStart(error: Error): never {
    this.fail(error);
    throw error;
  }

  #throwIfStopped(): void {
    this.check();
    if (this.#stopped) throw new Error('the cluster was stopped during startup');
  }

  async #makePod(
    id: string,
    needs = { hostNames: this.#hosting.hostNames(id), ...this.#hosting.network },
  ): Promise<Pod> {
    const pod = await this.#maker.makePod({ id, ...needs });
    pod.ended.then(() => this.fail(new Error(`the pod that owns the network of ${id} has exited`))).catch(() => {});
    return pod;
  }

  // Faults.

  /** Injects a fault and returns what took effect. For example, a kill omits the nodes that were already down. */
  async #inject(fault: Fault): Promise<Fault> {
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
      case 'lose-response':
      case 'reset-connection':
        if (this.#hosting.disrupt === undefined) throw new Error(`cannot inject ${fault.f} into these nodes`);
        await this.#hosting.disrupt(fault);
        return fault;
      case 'restore-packets': {
        await this.#network.restorePackets();
        const hits = await this.#hosting.restoreLinks();
        return Object.keys(hits).length === 0 ? fault : { ...fault, hits };
      }
      case 'add':
      case 'remove':
        this.#hosting.changeMembers?.(fault);
        return fault;
      case 'operate':
        if (this.#hosting.operations === undefined) throw new Error('these nodes have no operations');
        return this.#hosting.operations.start(fault);
      case 'end-operations':
        return { ...fault, calls: (await this.#hosting.operations?.end()) ?? [] };
      case 'upgrade':
      case 'finish-upgrade': {
        const { nodes, test } = this.#versions.rollOut(fault);
        for (const id of nodes) await this.#hosting.upgrade(nodeIn(this.#nodes, id), test);
        return fault.f === 'upgrade' ? { ...fault, nodes } : fault;
      }
      default: {
        for (const id of nodesAllowedToCrash(fault)) this.#damaged.add(id);
        const done = await injectIntoNodes(fault, this.#nodes);
        if (done === undefined)
          throw new Error(`cannot inject ${fault.f} into these nodes: ${impossibleFaults[fault.f]}`);
        return done;
      }
    }
  }
}
