/**
 * A cluster in which each node runs in its pod's network. Nodes talk to each other through the kernel, and clients
 * connect through ports that this machine can reach.
 *
 * Fault model: partitions and loss are applied by the receiver's kernel, and rate limits by the sender's. They affect
 * all packets, including acknowledgments, so a one-way partition stalls TCP in both directions. For state machines, the
 * host applies delays, without reordering, and clock faults. For third-party nodes, proxies in the pods apply delays
 * and connection faults, and libfaketime fakes the clocks. A kill is a SIGKILL and loses what the node had not synced. A pause stops all of a
 * node's processes. Files are damaged only while their node is down. `DiskHealth` decides whether a node may then exit.
 * Every network or process fault is verified before it is reported as done.
 */

import type { ClusterView } from '../../harness/generators/generator.ts';
import type { Settle } from '../../harness/generators/settling.ts';
import type { Test } from '../../harness/parts/test.ts';
import type { ScenarioCounts } from '../../harness/results/activity.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import { type Fault, hasNeed, isFaultOp } from '../../harness/spec/fault.ts';
import { withBothNames } from '../../harness/spec/former-names.ts';
import type { Op } from '../../history/op.ts';
import { LeaderWatch } from '../cluster/leaders/leader-watch.ts';
import type { Observer } from '../cluster/observer.ts';
import { RealCluster } from '../cluster/real-cluster.ts';
import { nodeIn } from '../cluster/real-nodes.ts';
import { settle } from '../cluster/settle.ts';
import { Triggers } from '../cluster/triggers.ts';
import { settleAll } from '../interruption.ts';
import type { Hosting, Proxies } from './hosting.ts';
import { Network } from './network.ts';
import type { ClusterCallbacks, PodNode } from './node.ts';
import type { Pod, PodMaker, PodNetwork, PodSpec } from './pod.ts';

interface StartOptions {
  /** The nodes to leave down. If this is given, the system is not set up either. */
  readonly without?: readonly string[] | undefined;
  /** Called just before the nodes other than the databases start. */
  onDatabasesReady?(): void;
  /** Awaited when all nodes are ready. */
  beforeSetUp?(): Promise<void>;
}

export class PodCluster extends RealCluster<PodNode> implements ClusterView, ClusterCallbacks {
  readonly triggers: Triggers;
  readonly leaders: LeaderWatch<PodNode>;
  /** Whether startup has completed. */
  hasStarted = false;
  /** Resolves when startup has stopped creating resources, which may be after `start` rejects or the cluster stops. */
  startEnded = Promise.resolve();
  readonly #maker: PodMaker;
  readonly #hosting: Hosting;
  readonly #observer: Observer;
  #network: PodNetwork = new Network(new Map());
  #stopped = false;

  constructor(test: Test, maker: PodMaker, hosting: Hosting, observer: Observer) {
    super(test);
    this.triggers = new Triggers((test.triggers ?? []).map(({ name }) => name));
    this.leaders = new LeaderWatch(test, (node) => this.changed(node));
    this.#maker = maker;
    this.#hosting = hosting;
    this.#observer = observer;
  }

  /**
   * Starts all nodes. Resolves when they are ready, all links are verified, and the system is set up.
   * Called once.
   */
  start(options: StartOptions = {}): Promise<void> {
    const starting = this.#start(options);
    this.startEnded = starting.catch(() => {});
    return Promise.race([starting, this.failure]);
  }

  /** Stops recording events and reporting failures. */
  stop(): void {
    this.#stopped = true;
    this.#hosting.close(undefined);
  }

  get testCommands(): ClusterView['testCommands'] {
    return this.#hosting.testCommands;
  }

  isSpared(id: string): boolean {
    return this.#hosting.isSpared?.(id) ?? this.#hosting.isStandIn?.(id) ?? false;
  }

  get atTrigger(): ClusterView['atTrigger'] {
    return this.triggers.current;
  }

  get atMoment(): ClusterView['atMoment'] {
    return this.atTrigger && withBothNames(this.atTrigger);
  }

  awaitTrigger(name: string): void {
    this.triggers.await(name, this.nodes.values());
  }

  visitsOf(trigger: string, node: string): number {
    return this.triggers.visitsOf(trigger, node);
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
    this.leaders.invoked(op);
    if (process === 'nemesis' && op.f === 'settle') {
      const isOver = (): boolean => signal?.aborted === true || this.#stopped;
      const endsEpisode = (value as unknown as Settle).episode !== undefined;
      const done = endsEpisode ? this.#endEpisode(op, isOver) : settle(op, this.#hosting.settled, isOver);
      return Promise.race([done, this.failure]);
    }
    if (isFaultOp(op)) {
      this.leaders.faultBegins(op.value);
      this.#hosting.faultBegins?.(op.value);
      const triggers = this.triggers.of(op.value);
      const done = await Promise.race([this.#inject(op.value), this.failure]);
      return { process, type: 'info', value: { ...done, ...triggers } };
    }
    const { balancer } = this.#hosting;
    const node = balancer !== undefined && op.node === balancer.id ? balancer : nodeIn(this.nodes, op.node as string);
    if (!node.up && !this.#hosting.sendsToDownNodes)
      return { process, type: 'fail', value, error: 'connection-refused' };
    const completion = this.#hosting.request(op, node);
    const observe = (done: Completion): void => {
      if (done.type === 'ok') this.#hosting.served?.(node);
      if (this.leaders.replicas.length > 1) this.leaders.completed(op, done);
    };
    // The caller handles a rejection.
    completion.then(observe).catch(() => {});
    return completion;
  }

  async #endEpisode({ process, value }: Op, isOver: () => boolean): Promise<Completion> {
    const request = value as unknown as Settle;
    const outcome = request.withinMs > 0 && (await this.#hosting.checkEpisode?.(request.withinMs, isOver));
    return { process, type: 'info', value: { ...request, ...(outcome && { outcome }) } };
  }

  lastLinesOf(id: string): readonly string[] {
    return nodeIn(this.nodes, id).lastLines;
  }

  // Callbacks from the nodes.

  readonly counted = (counts: ScenarioCounts): void => this.#observer.counted(counts);

  readonly announce = (notice: string): void => this.#observer.announce(notice);

  log(node: Pick<PodNode, 'id'>, line: string): void {
    if (!this.#stopped) this.#observer.log(node.id, line);
    if (this.nodes.has(node.id)) this.triggers.logged(node.id, line);
  }

  changed(node: PodNode): void {
    // The run's clock has not started, so a crash of the first start would appear before its cause.
    if (!this.#stopped && (this.hasStarted || !node.hasCrashed)) this.#observer.changed(node);
    if (!node.up) this.#hosting.holds?.nodeStopped(node.id);
    this.leaders.changed(node);
    this.triggers.reported(node.id, node.description?.role);
  }

  crashed(node: PodNode, code: number): void {
    if (this.#stopped) return;
    if (node.isExcused) this.#observer.exitExcused(node, node.lastLines);
    else if (this.#hosting.handlesExit?.(node, code)) return;
    else if (this.hasStarted) this.#hosting.crashed?.(node, code);
    else if (!this.#hosting.retriesFirstStart?.(node, code))
      this.fail(node.notReady(`exited with code ${code}`, ' before it was ready'));
  }

  override fail(error: Error): void {
    if (!this.#stopped) super.fail(error);
  }

  protected abandonOps(error: Error): void {
    this.#hosting.close(error);
  }

  protected upgrade(node: PodNode, test: Test): Promise<void> {
    return this.#hosting.upgrade(node, test);
  }

  async #start({ without, onDatabasesReady, beforeSetUp }: StartOptions): Promise<void> {
    await this.#maker.makeNetwork();
    this.#throwIfStopped();
    const pods = new Map(await settleAll(this.nodeIds.map(async (id) => [id, await this.#makePod(id)] as const)));
    this.#network = this.#maker.network ?? new Network(pods);
    this.#throwIfStopped();
    const nodes = await this.#hosting.create({
      pods,
      callbacks: this,
      auxiliaryPod: (id, ports, hostNames = []) => this.#makePod(id, { hostNames, ports }),
      passes: (from, to) => this.#network.passes(from, to),
    });
    this.#throwIfStopped();
    await settleAll(nodes.map((node) => node.create()));
    this.nodes = new Map(nodes.map((node) => [node.id, node]));
    this.#throwIfStopped();
    const first = nodes.filter(({ id }) => this.#hosting.startsFirst?.(id));
    const steps: Promise<unknown>[] = [this.#network.apply(), ...first.map((node) => node.start())];
    if (first.length > 0) await settleAll(steps);
    this.#throwIfStopped();
    onDatabasesReady?.();
    const waitMs = this.#hosting.startsCold ? 0 : undefined;
    const start = (node: PodNode): Promise<boolean> =>
      this.#hosting.untilStartable?.(node.id, without ?? [])?.then(() => node.start(waitMs)) ?? node.start(waitMs);
    steps.push(...nodes.filter((node) => !first.includes(node) && !without?.includes(node.id)).map(start));
    if (this.#hosting.startOthers !== undefined) steps.push(this.#hosting.startOthers());
    // Report a failure immediately, because the other nodes may take a minute to become ready.
    await settleAll(steps.map((step) => step.catch((error) => this.#failStart(error))));
    await this.#hosting.untilRetried?.();
    this.#throwIfStopped();
    if (without !== undefined) return;
    await beforeSetUp?.();
    await this.#hosting.setUp?.();
    this.#throwIfStopped();
    this.hasStarted = true;
  }

  #failStart(error: Error): never {
    this.fail(error);
    throw error;
  }

  #throwIfStopped(): void {
    this.check();
    if (this.#stopped) throw new Error('the cluster was stopped during startup');
  }

  #podSpecOf(id: string): Omit<PodSpec, 'id'> {
    const { network } = this.#hosting;
    const ports = [...new Set([...network.ports, ...(this.#hosting.furtherPortsOf?.(id) ?? [])])];
    return { hostNames: this.#hosting.hostNames?.(id) ?? [], ...network, ports };
  }

  async #makePod(id: string, spec = this.#podSpecOf(id)): Promise<Pod> {
    const pod = await this.#maker.makePod({ id, ...spec });
    pod.ended.then(() => this.fail(new Error(`the pod that owns the network of ${id} has exited`))).catch(() => {});
    return pod;
  }

  // Faults.

  get #proxies(): Proxies {
    if (this.#hosting.proxies === undefined) throw new Error('these nodes have no proxies');
    return this.#hosting.proxies;
  }

  async #inject(fault: Fault): Promise<Fault> {
    if (hasNeed(fault, 'connections')) {
      if (!hasNeed(fault, 'simulator')) await this.#proxies.disrupt(fault);
      else if (this.#proxies.simulate === undefined) throw new Error(`real proxies cannot inject ${fault.f}`);
      else this.#proxies.simulate(fault);
      return fault;
    }
    switch (fault.f) {
      case 'partition':
      case 'heal':
        await this.#network.partition(fault.f === 'heal' ? [] : fault.cut);
        return fault;
      case 'loss':
        await this.#network.lose(fault.links, fault.percent);
        return fault;
      case 'rate':
        await this.#network.limit(fault.links, fault.bitsPerSecond);
        return fault;
      case 'delay':
        await this.#proxies.delay(fault.links, { timeMs: fault.timeMs, jitterMs: fault.jitterMs });
        return fault;
      case 'restore-packets': {
        await this.#network.restorePackets();
        const hits = (await this.#hosting.proxies?.restore()) ?? {};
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
      default:
        if (!('nodes' in fault)) return this.injectIntoNodes(fault);
        return this.injectIntoNodes({ ...fault, nodes: fault.nodes.filter((id) => !this.#hosting.isStandIn?.(id)) });
    }
  }
}
