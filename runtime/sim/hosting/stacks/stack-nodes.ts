/** Hosts the services of a Compose stack on simulated machines. */

import type { Test } from '../../../../harness/parts/test.ts';
import { isDriven } from '../../../../harness/spec/spec.ts';
import type { NodePlan } from '../../../../harness/systems/server-definition.ts';
import type { Observer } from '../../../cluster/observer.ts';
import { attachmentsOf, hostNamesOf } from '../../../compose/networks.ts';
import { describeVoidstar, SdkOutput, voidstarPath } from '../../../compose/sdk-output.ts';
import type { Stack, StackSystem } from '../../../compose/stack.ts';
import { type StackHost, StackNodes } from '../../../compose/stack-nodes.ts';
import { describeIgnoredSettings } from '../../../compose/unsimulated.ts';
import type { ClusterParts } from '../../../pods/hosting.ts';
import type { PodNode } from '../../../pods/node.ts';
import type { SystemSandbox } from '../../../servers/system-node.ts';
import { lstatOf, resolveBelow } from '../../linux/files/resolve-path.ts';
import { runAs } from '../../machine/running.ts';
import type { SimulatedMachines } from '../servers/machines.ts';
import type { SimulatedSandbox } from '../servers/sandbox.ts';
import { SimulatedService } from './service.ts';
import { StartOrder } from './start-order.ts';
import { simulatedCommands, simulatedFolders } from './test-commands.ts';

class SimulatedStack implements StackHost {
  readonly services = new Map<string, SimulatedService>();
  readonly remarks: string[] = [];
  readonly commands = simulatedCommands((id) => this.services.get(id)!.sandbox);
  readonly stack: Stack;
  readonly observer: Observer;
  readonly output: SdkOutput;
  readonly #machines: SimulatedMachines;

  constructor(stack: Stack, machines: SimulatedMachines, observer: Observer) {
    this.stack = stack;
    this.observer = observer;
    this.#machines = machines;
    const folders = simulatedFolders((id) => this.services.get(id)!.sandbox);
    this.output = new SdkOutput(folders, observer.assertions, () => observer.now());
  }

  /** Waiting takes no real time. */
  announce(): void {}

  /** The simulator explains each attempt to reach an outside host itself. */
  async describeBlocked(): Promise<readonly string[]> {
    return [];
  }

  startsOf(id: string): number {
    return this.services.get(id)!.starts;
  }

  async sandboxOf(id: string, plan: NodePlan): Promise<SystemSandbox> {
    const container = this.stack.containers.find((each) => each.id === id);
    if (container === undefined) return this.#machines.sandboxOf(id, plan);
    const made = await this.#machines.sandboxOf(id, {
      ...plan,
      environment: { ...this.output.environmentOf(id), ...plan.environment },
    });
    this.services.set(id, new SimulatedService(container, this.stack, made.sandbox as SimulatedSandbox, this.observer));
    const { root } = plan.container!.image;
    if (runAs(undefined, () => lstatOf(root + resolveBelow(root, voidstarPath))))
      this.remarks.push(describeVoidstar(id));
    return { ...made, hasNoClients: container.ports.length === 0 };
  }
}

export class SimulatedStackNodes extends StackNodes {
  readonly #host: SimulatedStack;
  readonly #isDriven: boolean;
  #order: StartOrder | undefined;

  constructor(
    system: StackSystem,
    test: Test,
    machines: SimulatedMachines,
    observer: Observer,
    interrupt: AbortSignal,
  ) {
    const host = new SimulatedStack(system.resolved, machines, observer);
    const { proxyIn, proxies, startClient, scenarioScope } = machines;
    const maker = { proxyIn, proxies, startClient, scenarioScope, sandboxOf: host.sandboxOf.bind(host) };
    super(system, test, maker, host, interrupt);
    this.#host = host;
    this.#isDriven = isDriven(test.spec);
    machines.attachments = attachmentsOf(system.resolved);
    const ignored = describeIgnoredSettings(system.resolved.project);
    if (ignored !== undefined) host.remarks.push(ignored);
  }

  override async create(parts: ClusterParts): Promise<readonly PodNode[]> {
    const { stack, services } = this.#host;
    const nodes = await super.create(parts);
    for (const { id } of stack.containers.filter(({ isNode }) => !isNode)) {
      await parts.auxiliaryPod(id, [], hostNamesOf(stack, id));
      const { sandbox } = await this.#host.sandboxOf(id, stack.plans!.get(id)!);
      await sandbox.create();
    }
    this.#order = new StartOrder(stack, [...services.values()]);
    return nodes;
  }

  override async untilStartable(id: string): Promise<void> {
    await this.#host.output.open(id, { node: id });
    await this.#order!.untilStartable(this.#host.services.get(id)!);
  }

  async startOthers(): Promise<void> {
    const { services, remarks, output } = this.#host;
    const jobs = [...services.values()].filter(({ container }) => !container.isNode);
    const [warnings] = await Promise.all([
      this.#order!.untilUp(),
      ...jobs.map((job) => this.untilStartable(job.id).then(() => job.runToEnd())),
    ]);
    remarks.push(...warnings);
    // A driver skips whole days, and would take the queries of a health check for background work.
    if (this.#isDriven) for (const { health } of services.values()) health?.stop();
    else output.poll(this.closed).catch(() => {});
  }
}
