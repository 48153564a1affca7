/** Hosts the services of a stack in Docker. Compose starts them the first time, and ftest restarts them after faults. */
import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { Execution } from '../../../harness/results/execution.ts';
import type { TestedSystem } from '../../../harness/systems/target-kind.ts';
import type { Observer } from '../../cluster/observer.ts';
import { ambiguousNamesOf, attachmentsOf, fixedAddressesOf, hostNamesOf } from '../../compose/networks.ts';
import {
  containerIn,
  type StackContainer,
  type StackSystem,
  withImagePorts,
  withResolvedStack,
} from '../../compose/stack.ts';
import { type StackHost, StackNodes } from '../../compose/stack-nodes.ts';
import { settleAll } from '../../interruption.ts';
import type { Attached } from '../../os/shell.ts';
import type { ClusterParts } from '../../pods/hosting.ts';
import type { PodNode } from '../../pods/node.ts';
import type { SystemSandbox } from '../../servers/system-node.ts';
import { followOutput } from '../docker/attached.ts';
import { Containers, type ContainersOptions } from '../docker/containers.ts';
import { PortForwarding, translateSources } from '../docker/declared-addresses.ts';
import type { Prepared } from '../docker/runtime.ts';
import { ExistingContainer } from '../docker/sandbox.ts';
import { DockerCommands } from './docker-commands.ts';
import { EarlyKills } from './early-kills.ts';
import { hasPod, podSettingsOf } from './run-project.ts';
import { RunningStack } from './running-stack.ts';
import { prepareImages } from './stack-images.ts';

const forwardEveryMs = 250;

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
  const peerPorts = [...new Set([...system.peerPorts, ...[...exposed.values()].flat()])];
  const podSettings = (id: string) => podSettingsOf(containerIn(resolved, id).service);
  const attachments = attachmentsOf(resolved);
  for (const name of ambiguousNamesOf(attachments))
    stack.remarks.push(
      `In Docker, ${name} resolves to its containers on all networks: add the network's name to it, or use --runtime sim.`,
    );
  const hasFixedAddresses = fixedAddressesOf(resolved.project).length > 0;
  const containers = new Containers({ ...options, podSettings, ...(hasFixedAddresses && { attachments }) });
  return { containers, hosting: new DockerStackNodes({ ...system, peerPorts }, test, stack, containers, signal) };
}

class DockerStackNodes extends StackNodes {
  readonly #stack: RunningStack;
  readonly #containers: Containers;
  readonly #sandboxes: ReadonlyMap<string, ServiceSandbox>;
  readonly #earlyKills: EarlyKills;
  #forwardings: readonly PortForwarding[] = [];

  constructor(system: StackSystem, test: Test, stack: RunningStack, containers: Containers, interrupt: AbortSignal) {
    const sandboxes = new Map(stack.stack.containers.map((each) => [each.id, new ServiceSandbox(each, stack)]));
    const sandboxOf = async (id: string): Promise<SystemSandbox> => ({
      sandbox: sandboxes.get(id)!,
      hasNoClients: containerIn(stack.stack, id).ports.length === 0,
      openPorts: () => containers.openPortsOf(id),
      upgraded: () => Promise.reject(new RuntimeFailed('the services of a stack cannot be upgraded')),
      followLogs: async () => {},
    });
    const host: StackHost = {
      stack: stack.stack,
      observer: stack.options.observer,
      announce: stack.options.announce,
      remarks: stack.remarks,
      commands: new DockerCommands(stack),
      get output() {
        return stack.output;
      },
      startsOf: (id) => sandboxes.get(id)!.starts,
      describeBlocked: (ids) => stack.fence.describeBlocked(ids),
    };
    super(
      system,
      test,
      { sandboxOf, proxyIn: (id) => containers.proxyIn(id), startClient: containers.startClient },
      host,
      interrupt,
    );
    this.#stack = stack;
    this.#containers = containers;
    this.#sandboxes = sandboxes;
    this.#earlyKills = new EarlyKills(containers);
  }

  override async create(parts: ClusterParts): Promise<readonly PodNode[]> {
    const { stack, options } = this.#stack;
    const signal = this.closed;
    const auxiliary = stack.containers.filter(({ isNode }) => !isNode);
    const auxiliaryPods = auxiliary
      .filter(({ service }) => hasPod(service))
      .map(async ({ id }) => [id, await parts.auxiliaryPod(id, [], hostNamesOf(stack, id))] as const);
    const pods = new Map([...parts.pods, ...(await settleAll(auxiliaryPods))]);
    if (!stack.allowsNetwork) await this.#stack.fence.applyTo(pods);
    if ([...pods.values()].some(({ otherAddresses }) => otherAddresses?.length))
      await translateSources(pods, attachmentsOf(stack));
    this.#forwardings = [...pods.values()].flatMap((pod) =>
      pod.otherAddresses?.length ? new PortForwarding(pod) : [],
    );
    this.#keepForwarding().catch((error) => signal.aborted || parts.callbacks.fail(error));
    const nodes = await super.create(parts);
    await this.#stack.up((id) => this.#containers.podOf(id), signal);
    for (const node of nodes) {
      const isAwaited = containerIn(this.#stack.stack, node.id).isCalled || this.#stack.withHealthCheck.has(node.id);
      if (!isAwaited) this.#sandboxes.get(node.id)!.beforeFirstKill = () => this.#earlyKills.beforeKill(node);
    }
    for (const { id } of auxiliary)
      await followOutput(options.docker, this.#stack.containerOf(id), (line) => options.observer.log(id, line));
    this.#stack.output.poll(signal).catch((error) => parts.callbacks.fail(error));
    return nodes;
  }

  async #keepForwarding(): Promise<void> {
    while (this.#forwardings.length > 0) {
      await sleep(forwardEveryMs, undefined, { signal: this.closed });
      await settleAll(this.#forwardings.map((each) => each.update()));
    }
  }

  override async setUp(): Promise<void> {
    await settleAll(this.#forwardings.map((each) => each.update()));
    await super.setUp();
    // A container that only holds test commands has nothing to start.
    for (const { node } of this.runner.commands) this.#sandboxes.get(node)!.beforeFirstKill = undefined;
  }

  override async observed(): Promise<Partial<Execution>> {
    const { remarks = [], ...observed } = await super.observed();
    return { ...observed, remarks: [...remarks, ...(await this.#earlyKills.remarks())] };
  }
}
