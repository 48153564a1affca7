/** The rules for the services of a Compose stack that all runtimes share: exits, addresses, and test commands. */
import { setTimeout as sleep } from 'node:timers/promises';
import { addTo } from '../../checkers/group-by.ts';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import type { TestCommand } from '../../harness/generators/generator.ts';
import { firstFlagSet } from '../../harness/options/spec-options.ts';
import type { Test } from '../../harness/parts/test.ts';
import { coverageOf } from '../../harness/results/assertions.ts';
import type { Execution, NodeExit } from '../../harness/results/execution.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import { isFinalCommand, onRunningNodes, soloTimeoutMs } from '../../harness/systems/command-selection.ts';
import { sqlDescriptors } from '../../harness/systems/databases.ts';
import { describeMissingVariables, testCommands } from '../../harness/systems/stack.ts';
import { plural } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import type { NamedNode } from '../cluster/addresses.ts';
import { unlessAborted } from '../interruption.ts';
import type { ClusterParts } from '../pods/hosting.ts';
import type { PodNode } from '../pods/node.ts';
import type { SystemNode } from '../servers/system-node.ts';
import { type SystemMaker, SystemNodes } from '../servers/system-nodes.ts';
import { type CommandContext, CommandRunner } from './command-runner.ts';
import { FinalChecks } from './final-checks.ts';
import { describeIgnoredAddresses } from './networks.ts';
import { restartsAfter, serverOfService } from './project.ts';
import { containerIn, peerPortsOf, type StackSystem } from './stack.ts';

/** The time limit for services that crash at first to come up. */
const upTimeoutMs = 120_000;
/** At the end of a run, a service that has been restarted must stay up for `stableMs` within `stableWithinMs`. */
const [stableMs, stableWithinMs] = [5000, 30_000];

/** A runtime's copy of a stack. */
export interface StackHost extends CommandContext {
  /** Warnings for the summary, one sentence each. */
  readonly remarks: string[];
  /** Returns how often a container has been started. */
  startsOf(id: string): number;
  /** Returns a sentence if some of these containers have tried to reach the outside. */
  describeBlocked(ids: readonly string[]): Promise<readonly string[]>;
}

export abstract class StackNodes extends SystemNodes {
  protected readonly runner: CommandRunner;
  readonly #host: StackHost;
  /** Whether a client provides the load. Otherwise the test commands do. */
  readonly #hasClient: boolean;
  /** Whether all services need to be reachable, and not only those that clients call. */
  readonly #exposesAll: boolean;
  readonly #seed: number;
  readonly #interrupt: AbortSignal;
  /** The exits after which each service was restarted. Their time is 0 during startup. */
  readonly #restarts = new Map<string, NodeExit[]>();
  /** Without the stand-ins. */
  #nodes: readonly SystemNode[] = [];

  constructor(system: StackSystem, test: Test, maker: SystemMaker, host: StackHost, interrupt: AbortSignal) {
    super(system, test, maker);
    this.runner = new CommandRunner(host);
    this.#host = host;
    this.#hasClient = test.service.name !== testCommands;
    this.#exposesAll = (test.scenario ?? firstFlagSet(test.spec, 'client', 'audit')) !== undefined;
    this.#seed = test.spec.seed;
    this.#interrupt = interrupt;
    host.remarks.push(...describeIgnoredAddresses(host.stack.project));
    const missing = describeMissingVariables(system, test.spec);
    if (missing !== undefined) host.remarks.push(`${missing.replace(/^t/, 'T')}.`);
  }

  get testCommands(): readonly TestCommand[] | undefined {
    return this.#hasClient ? undefined : this.runner.commands;
  }

  /** Returns the ports of a node's service, the main one first. */
  furtherPortsOf(id: string): readonly number[] {
    if (!this.#exposesAll || this.isStandIn(id)) return [];
    const { stack } = this.#host;
    const { name, ports } = containerIn(stack, id);
    const databasePort = stack.databases?.get(id)?.port ?? [];
    return [ports, databasePort, peerPortsOf(stack.project, [name]), stack.exposed?.get(name) ?? []].flat();
  }

  override get namedNodes(): readonly NamedNode[] {
    const { stack } = this.#host;
    const services = this.#nodes.flatMap(({ id, endpoint }) => {
      const ports = this.furtherPortsOf(id);
      if (ports[0] === undefined) return [];
      const addressOf = (port: number): string => `${endpoint.host}:${endpoint.ports[port]}`;
      const superuserUrl = stack.databases?.get(id)?.urlAt(addressOf(ports[0]));
      // Without a look at the image, the usual port of a SQL server identifies it.
      const guess = sqlDescriptors.find(({ port }) => ports.includes(port));
      const url =
        superuserUrl ?? guess?.container.urlOf(serverOfService(containerIn(stack, id).service), addressOf(guess.port));
      return { ...endpoint, address: addressOf(ports[0]), url, superuserUrl };
    });
    return [...services, ...super.namedNodes.filter(({ standIn }) => standIn !== undefined)];
  }

  /** `depends_on` orders the services. */
  override startsFirst(id: string): boolean {
    return this.isStandIn(id);
  }

  /** Spares the services that have finished, and those with test commands unless every service has some. */
  isSpared(id: string): boolean {
    const running = this.#nodes.filter(({ isRemoved }) => !isRemoved).map((node) => node.id);
    const hasCommands = (node: string): boolean => this.testCommands?.some((each) => each.node === node) === true;
    return !running.includes(id) || (hasCommands(id) && !running.every(hasCommands));
  }

  override async create(parts: ClusterParts): Promise<readonly PodNode[]> {
    const nodes = (await super.create(parts)) as readonly SystemNode[];
    this.#nodes = nodes.filter(({ id }) => !this.isStandIn(id));
    return nodes;
  }

  override async setUp(): Promise<void> {
    const signal = this.closed;
    const deadlineMs = performance.now() + upTimeoutMs;
    for (;;) {
      const down = this.#nodes.find(({ id, up }) => !up && containerIn(this.#host.stack, id).ports.length > 0);
      if (down === undefined) break;
      if (performance.now() > deadlineMs) {
        const blocked = await this.#host.describeBlocked([down.id]);
        throw new RuntimeFailed([`${down.id} keeps exiting. ${down.logTailText}`, ...blocked].join('\n'));
      }
      await sleep(100, undefined, { signal });
    }
    await this.runner.findCommands();
    if (!this.#hasClient) await this.runner.prepareLoad(signal);
    await super.setUp();
  }

  override request(op: Op, node: PodNode): Promise<Completion> {
    return this.#hasClient ? super.request(op, node) : this.runner.run(op, node);
  }

  /**
   * A service that exits is restarted if its restart policy says so. So is one that has dependencies and that ftest has
   * restarted before, because they may have been down or unreachable then. Any other service has finished if it exits
   * with 0 and no client calls it.
   */
  handlesExit(node: PodNode, code: number): boolean {
    const { service, ports } = containerIn(this.#host.stack, node.id);
    const time = this.#host.observer.now();
    const mayLackDependencies = this.#host.startsOf(node.id) > 1 && service.depends_on !== undefined;
    if (restartsAfter(service, code) || (mayLackDependencies && code !== 0)) {
      addTo(this.#restarts, node.id, { time, node: node.id, code, log: node.lastLines });
      (node as SystemNode).restartIfConfigured();
      return true;
    }
    if (code !== 0 || ports.length > 0) return false;
    (node as SystemNode).isRemoved = true;
    if (time > 0) this.#host.remarks.push(`${node.id} finished only after the run had begun.`);
    return true;
  }

  /** Reports a service as crashed if it started without errors, but never stays up once the faults are healed. */
  async #checkStable(exits: readonly NodeExit[]): Promise<void> {
    const { observer } = this.#host;
    const deadlineNs = observer.now() + stableWithinMs * 1e6;
    if (exits[0]!.time === 0) return;
    while (exits.at(-1)!.code !== 0 && observer.now() - exits.at(-1)!.time < stableMs * 1e6) {
      if (observer.now() > deadlineNs) return void this.exits.push(exits.at(-1)!);
      await sleep(100);
    }
  }

  override async observed(): Promise<Partial<Execution>> {
    const [commands, { output }] = [this.runner, this.#host];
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
        ...this.#host.remarks,
        ...checks.remarks,
        ...output.remarks,
        ...restarts,
        ...(await this.#host.describeBlocked(this.exits.map(({ node }) => node))),
      ],
      coverage: Object.fromEntries([
        ...covered.map((command) => [command.name, commands.hasSucceeded(command)] as const),
        ...coverageOf(output.log.assertions),
      ]),
    };
  }

  async #runFinalChecks(checks: FinalChecks): Promise<Execution['finalChecks']> {
    const { announce, observer } = this.#host;
    const nodeOf = (id: string | undefined): SystemNode => this.#nodes.find((node) => node.id === id)!;
    const run = (op: Op): Promise<Completion> => {
      announce(`running ${op.f} on ${op.node}\n`);
      return unlessAborted(this.runner.run({ ...op, timeoutMs: soloTimeoutMs }, nodeOf(op.node)), this.#interrupt);
    };
    const due = onRunningNodes(checks.due, (id) => nodeOf(id).up);
    return checks
      .check(due, run, () => observer.now())
      .catch((error) =>
        this.#interrupt.aborted ? this.runner.killAll().then(() => undefined) : Promise.reject(error),
      );
  }
}
