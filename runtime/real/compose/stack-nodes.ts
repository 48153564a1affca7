/**
 * Hosts the services of a Compose stack as nodes. Compose starts them the first time, and ftest restarts them after
 * faults.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { TestCommand } from '../../../harness/generators/generator.ts';
import { firstFlagSet } from '../../../harness/options/spec-options.ts';
import { coverageOf } from '../../../harness/results/assertions.ts';
import type { Completion, Execution, NodeExit } from '../../../harness/run/interfaces.ts';
import type { Test } from '../../../harness/spec/resolved-test.ts';
import { isFinalCommand, onRunningNodes, soloTimeoutMs } from '../../../harness/systems/command-selection.ts';
import { sqlDescriptors } from '../../../harness/systems/databases.ts';
import { describeMissingVariables, testCommands } from '../../../harness/systems/stack.ts';
import type { TestedSystem } from '../../../harness/systems/target-kind.ts';
import { plural } from '../../../history/display.ts';
import type { Op } from '../../../history/op.ts';
import type { NamedNode } from '../../cluster/addresses.ts';
import type { Observer } from '../../cluster/observer.ts';
import { settleAll, unlessAborted } from '../../interruption.ts';
import type { Attached } from '../../os/shell.ts';
import type { ClusterParts } from '../../pods/hosting.ts';
import type { PodNode } from '../../pods/node.ts';
import type { SystemNode, SystemSandbox } from '../../servers/system-node.ts';
import { SystemNodes } from '../../servers/system-nodes.ts';
import { followOutput } from '../docker/attached.ts';
import { Containers, type ContainersOptions } from '../docker/containers.ts';
import type { Prepared } from '../docker/runtime.ts';
import { ExistingContainer } from '../docker/sandbox.ts';
import { CommandRunner } from './command-runner.ts';
import { EarlyKills } from './early-kills.ts';
import { FinalChecks } from './final-checks.ts';
import { restartsAfter, urlPartReaderOf } from './project.ts';
import { hasPod, podSettingsOf } from './run-project.ts';
import { RunningStack } from './running-stack.ts';
import {
  containerIn,
  hostNamesOf,
  peerPortsOf,
  type StackContainer,
  type StackSystem,
  withImagePorts,
  withResolvedStack,
} from './stack.ts';
import { prepareImages } from './stack-images.ts';

/** The time limit for services that crash at first to come up. */
const upTimeoutMs = 120_000;
/** At the end of a run, a service that has been restarted must stay up for `stableMs` within `stableWithinMs`. */
const [stableMs, stableWithinMs] = [5000, 30_000];

/** A container that Compose has created and started once. */
class ServiceSandbox extends ExistingContainer {
  starts = 0;
  /** Called before the first incarnation is killed. */
  beforeFirstKill: (() => Promise<void>) | undefined;
  readonly #stack: RunningStack;

  constructor({ id, service }: StackContainer, stack: RunningStack) {
    const folders = (service.volumes ?? []).filter(({ type }) => type === 'volume').map(({ target }) => target);
    super(stack.options.docker, id, folders);
    this.#stack = stack;
  }

  get container(): Docker.Container {
    return this.#stack.containerOf(this.id);
  }

  async create(): Promise<void> {}

  override attach(line: (line: string) => void): Promise<Attached> {
    return this.starts === 0 ? followOutput(this.docker, this.container, line) : super.attach(line);
  }

  override async kill(): Promise<void> {
    if (this.starts === 1) await this.beforeFirstKill?.();
    await super.kill();
  }

  override async start(): Promise<void> {
    if (this.starts++ === 0) return;
    // The next incarnation may truncate the file.
    await this.#stack.output.read(this.id);
    await super.start();
  }
}

/** Builds a stack's images, and returns the makers of its pods and nodes. */
export async function prepareStack(
  test: Test,
  options: ContainersOptions,
  observer: Observer,
  signal: AbortSignal,
): Promise<Prepared> {
  const declared = test.system as TestedSystem & StackSystem;
  const exposed = await prepareImages(declared.resolved, options, signal);
  const resolved = withImagePorts(declared.resolved, exposed);
  const system = withResolvedStack(declared, resolved);
  const stack = new RunningStack(resolved, { ...options, observer });
  const missing = describeMissingVariables(system, test.spec);
  if (missing !== undefined) stack.remarks.push(`${missing.replace(/^t/, 'T')}.`);
  const peerPorts = [...new Set([...system.peerPorts, ...[...exposed.values()].flat()])];
  const podSettings = (id: string) => podSettingsOf(containerIn(resolved, id).service);
  const containers = new Containers({ ...options, podSettings });
  return { containers, hosting: new StackNodes({ ...system, peerPorts }, test, stack, containers, exposed, signal) };
}

class StackNodes extends SystemNodes {
  readonly #stack: RunningStack;
  readonly #containers: Containers;
  readonly #sandboxes: ReadonlyMap<string, ServiceSandbox>;
  readonly #commands: CommandRunner;
  /** Whether a client provides the load. Otherwise the test commands do. */
  readonly #hasClient: boolean;
  /** The ports of each service's image. Undefined if only the services that clients call need to be reachable. */
  readonly #exposed: ReadonlyMap<string, readonly number[]> | undefined;
  readonly #seed: number;
  readonly #earlyKills: EarlyKills;
  readonly #interrupt: AbortSignal;
  readonly #closing = new AbortController();
  /** The exits after which each service was restarted. Their time is 0 during startup. */
  readonly #restarts = new Map<string, NodeExit[]>();
  #nodes: readonly SystemNode[] = [];

  constructor(
    system: StackSystem,
    test: Test,
    stack: RunningStack,
    containers: Containers,
    exposed: ReadonlyMap<string, readonly number[]>,
    interrupt: AbortSignal,
  ) {
    const sandboxes = new Map(stack.stack.containers.map((each) => [each.id, new ServiceSandbox(each, stack)]));
    const sandboxOf = async (id: string): Promise<SystemSandbox> => {
      const { ports } = containerIn(stack.stack, id);
      return {
        sandbox: sandboxes.get(id)!,
        hasNoClients: ports.length === 0,
        openPorts: () => containers.openPortsOf(id),
        upgraded: () => Promise.reject(new RuntimeFailed('the services of a stack cannot be upgraded')),
        followLogs: async () => {},
      };
    };
    super(system, test, { sandboxOf, proxyIn: (id) => containers.proxyIn(id) });
    this.#stack = stack;
    this.#containers = containers;
    this.#sandboxes = sandboxes;
    this.#commands = new CommandRunner(stack);
    this.#hasClient = test.service.name !== testCommands;
    this.#exposed = test.scenario || firstFlagSet(test.spec, 'client', 'audit') ? exposed : undefined;
    this.#seed = test.spec.seed;
    this.#earlyKills = new EarlyKills(containers);
    this.#interrupt = interrupt;
  }

  get testCommands(): readonly TestCommand[] | undefined {
    return this.#hasClient ? undefined : this.#commands.commands;
  }

  /** Returns the ports of a node's service, the main one first. */
  furtherPortsOf(id: string): readonly number[] {
    if (this.#exposed === undefined) return [];
    const { name, ports } = containerIn(this.#stack.stack, id);
    return [...ports, ...peerPortsOf(this.#stack.stack.project, [name]), ...(this.#exposed.get(name) ?? [])];
  }

  override get namedNodes(): readonly NamedNode[] {
    return this.#nodes.flatMap(({ id, endpoint }) => {
      const ports = this.furtherPortsOf(id);
      const addressOf = (port: number): string => `${endpoint.host}:${endpoint.ports[port]}`;
      const database = sqlDescriptors.find(({ port }) => ports.includes(port));
      const url = database?.imageUrlOf?.(
        urlPartReaderOf(containerIn(this.#stack.stack, id).service),
        addressOf(database.port),
      );
      return ports[0] === undefined ? [] : { ...endpoint, address: addressOf(ports[0]), url };
    });
  }

  /** Spares the services that have finished, and those with test commands unless every service has some. */
  isSpared(id: string): boolean {
    const running = this.#nodes.filter(({ isRemoved }) => !isRemoved).map((node) => node.id);
    const hasCommands = (node: string): boolean => this.testCommands?.some((each) => each.node === node) === true;
    return !running.includes(id) || (hasCommands(id) && !running.every(hasCommands));
  }

  override async create(parts: ClusterParts): Promise<readonly PodNode[]> {
    const { stack, options } = this.#stack;
    const { signal } = this.#closing;
    const auxiliary = stack.containers.filter(({ isNode }) => !isNode);
    const auxiliaryPods = auxiliary
      .filter(({ service }) => hasPod(service))
      .map(async ({ id }) => [id, await parts.auxiliaryPod(id, [], hostNamesOf(stack, id))] as const);
    const pods = new Map([...parts.pods, ...(await settleAll(auxiliaryPods))]);
    if (!stack.allowsNetwork) await this.#stack.fence.applyTo(pods);
    this.#nodes = (await super.create(parts)) as readonly SystemNode[];
    await this.#stack.up((id) => this.#containers.podOf(id), signal);
    for (const node of this.#nodes) {
      const isAwaited = containerIn(this.#stack.stack, node.id).isCalled || this.#stack.withHealthCheck.has(node.id);
      if (!isAwaited) this.#sandboxes.get(node.id)!.beforeFirstKill = () => this.#earlyKills.beforeKill(node);
    }
    for (const { id } of auxiliary)
      await followOutput(options.docker, this.#stack.containerOf(id), (line) => options.observer.log(id, line));
    this.#stack.output.poll(signal).catch((error) => parts.callbacks.fail(error));
    return this.#nodes;
  }

  override async setUp(): Promise<void> {
    const { signal } = this.#closing;
    const deadlineMs = performance.now() + upTimeoutMs;
    for (;;) {
      const down = this.#nodes.find(({ id, up }) => !up && containerIn(this.#stack.stack, id).ports.length > 0);
      if (down === undefined) break;
      if (performance.now() > deadlineMs) {
        const blocked = await this.#stack.fence.describeBlocked([down.id]);
        throw new RuntimeFailed([`${down.id} keeps exiting. ${down.logTailText}`, ...blocked].join('\n'));
      }
      await sleep(100, undefined, { signal });
    }
    await this.#commands.findCommands();
    if (!this.#hasClient) await this.#commands.prepareLoad(signal);
    // A container that only holds test commands has nothing to start.
    for (const { node } of this.#commands.commands) this.#sandboxes.get(node)!.beforeFirstKill = undefined;
    await super.setUp();
  }

  override request(op: Op, node: PodNode): Promise<Completion> {
    return this.#hasClient ? super.request(op, node) : this.#commands.run(op, node);
  }

  /**
   * A service that exits is restarted if its restart policy says so. So is one that has dependencies and that ftest has
   * restarted before, because they may have been down or unreachable then. Any other service has finished if it exits
   * with 0 and no client calls it.
   */
  handlesExit(node: PodNode, code: number): boolean {
    const { service, ports } = containerIn(this.#stack.stack, node.id);
    const time = this.#stack.options.observer.now();
    const mayLackDependencies = this.#sandboxes.get(node.id)!.starts > 1 && service.depends_on !== undefined;
    if (restartsAfter(service, code) || (mayLackDependencies && code !== 0)) {
      const exits = this.#restarts.get(node.id) ?? [];
      exits.push({ time, node: node.id, code, log: node.lastLines });
      this.#restarts.set(node.id, exits);
      (node as SystemNode).restartIfConfigured();
      return true;
    }
    if (code !== 0 || ports.length > 0) return false;
    (node as SystemNode).isRemoved = true;
    if (time > 0) this.#stack.remarks.push(`${node.id} finished only after the run had begun.`);
    return true;
  }

  /** Reports a service as crashed if it started without errors, but never stays up once the faults are healed. */
  async #checkStable(exits: readonly NodeExit[]): Promise<void> {
    const { observer } = this.#stack.options;
    const deadlineNs = observer.now() + stableWithinMs * 1e6;
    if (exits[0]!.time === 0) return;
    while (exits.at(-1)!.code !== 0 && observer.now() - exits.at(-1)!.time < stableMs * 1e6) {
      if (observer.now() > deadlineNs) return void this.exits.push(exits.at(-1)!);
      await sleep(100);
    }
  }

  override async observed(): Promise<Partial<Execution>> {
    const [commands, { output, fence }] = [this.#commands, this.#stack];
    await commands.killAll();
    await Promise.all([...this.#restarts.values()].map((exits) => this.#checkStable(exits)));
    const checks = new FinalChecks(commands.all, this.#seed, this.#hasClient);
    const finalChecks = this.#interrupt.aborted ? undefined : await this.#runFinalChecks(checks);
    await output.readAll();
    const restarts = [...this.#restarts].map(
      ([id, { length }]) => `${id} exited ${plural(length, 'time')} and was restarted.`,
    );
    const covered = commands.all.filter((command) => !this.#hasClient || isFinalCommand(command));
    return {
      scenario: this.scenarioActivity,
      ...(finalChecks && { finalChecks }),
      remarks: [
        ...this.#stack.remarks,
        ...checks.remarks,
        ...output.remarks,
        ...(await this.#earlyKills.remarks()),
        ...restarts,
        ...(await fence.describeBlocked(this.exits.map(({ node }) => node))),
      ],
      coverage: Object.fromEntries([
        ...covered.map((command) => [command.name, commands.hasSucceeded(command)] as const),
        ...coverageOf(output.log.assertions),
      ]),
    };
  }

  async #runFinalChecks(checks: FinalChecks): Promise<Execution['finalChecks']> {
    const { announce, observer } = this.#stack.options;
    const nodeOf = (id: string | undefined): SystemNode => this.#nodes.find((node) => node.id === id)!;
    const run = (op: Op): Promise<Completion> => {
      announce(`running ${op.f} on ${op.node}\n`);
      return unlessAborted(this.#commands.run({ ...op, timeoutMs: soloTimeoutMs }, nodeOf(op.node)), this.#interrupt);
    };
    const due = onRunningNodes(checks.due, (id) => nodeOf(id).up);
    return checks
      .check(due, run, () => observer.now())
      .catch((error) =>
        this.#interrupt.aborted ? this.#commands.killAll().then(() => undefined) : Promise.reject(error),
      );
  }

  override close(): void {
    this.#closing.abort();
    super.close();
  }
}
