/** Creates the Docker resources of one run: a network, a pod for each node, and the containers that join the pods. */

import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { Announce } from '../../../harness/run/interfaces.ts';
import type { ImageSource, NodePlan } from '../../../harness/systems/server-definition.ts';
import { unlessAborted } from '../../interruption.ts';
import { type Labels, runLabel } from '../../os/labels.ts';
import type { Attach } from '../../os/shell.ts';
import { startHere } from '../../os/start-client.ts';
import { type Attachment, declaredAddressesOf, isInSubnet, parseSubnet } from '../../pods/attachments.ts';
import type { PodMaker, PodSpec } from '../../pods/pod.ts';
import type { Sandbox } from '../../pods/sandbox.ts';
import { listenersIn } from '../../pods/sockets.ts';
import { proxyGroupId } from '../../servers/delay-proxies.ts';
import { fillVolumes } from '../../servers/initial-data.ts';
import { filesOutsideVolumes } from '../../servers/planned-files.ts';
import { sandboxForPlan } from '../../servers/several-programs.ts';
import type { SystemClock, SystemSandbox } from '../../servers/system-node.ts';
import type { SystemMaker } from '../../servers/system-nodes.ts';
import type { Disks } from '../fuse-disk/disks.ts';
import { dataFolder } from '../kernel-pods/state-machine-node.ts';
import { attach, createHelper, hostDefaults, stdinOf } from './attached.ts';
import { addressCommands } from './declared-addresses.ts';
import { DockerFailed, dockerRequest } from './engine.ts';
import { environmentWithClock, type MountedClock, mountClock, programOf } from './faketime.ts';
import { ensureImageOf, type PreparedImage } from './image-sources.ts';
import { ensureNodeImage, ensureProgramImage, nodeBinary, programInImage } from './images.ts';
import { followLogs } from './log-reader.ts';
import { type ContainerPod, startPod } from './pod.ts';
import { ContainerSandbox } from './sandbox.ts';
import { ownerOf } from './tar.ts';

export interface ContainersOptions {
  readonly docker: Docker;
  readonly podImage: string;
  readonly labels: Labels;
  /** The path of a JavaScript bundle of cli/proxy.ts. */
  readonly proxyProgram: string;
  readonly announce: Announce;
  /** The faulty disks that back the volumes, if the test injects disk faults. */
  readonly disks?: Disks | undefined;
  /** Returns further settings of a node's pod. */
  podSettings?(id: string): Docker.ContainerCreateOptions;
  /** The networks of a stack's containers, by id, if their addresses matter. */
  readonly attachments?: ReadonlyMap<string, readonly Attachment[]> | undefined;
}

export class Containers implements PodMaker, SystemMaker {
  readonly startClient = startHere;
  readonly #options: ContainersOptions;
  readonly #pods = new Map<string, ContainerPod>();
  readonly #images = new Map<string, Promise<PreparedImage>>();
  #network = '';
  #proxyImage: Promise<string> | undefined;

  constructor(options: ContainersOptions) {
    this.#options = options;
  }

  /** A network whose subnet has a declared address stays until the next exists, so that Docker chooses another subnet. */
  async makeNetwork(attempt = 0): Promise<void> {
    const { docker, labels, attachments } = this.#options;
    this.#network = this.#name(`net${attempt || ''}`);
    // A daemon may enable IPv6 on all networks, which would bypass the fault rules.
    const settings = { Name: this.#network, Driver: 'bridge', EnableIPv6: false, Labels: labels };
    const network = await dockerRequest('create a network', docker.createNetwork(settings));
    if (attachments === undefined) return;
    const { IPAM } = await dockerRequest('inspect a network', network.inspect());
    const subnet = parseSubnet(IPAM?.Config?.[0]?.Subnet ?? '');
    if (!declaredAddressesOf(attachments.values()).some((address) => isInSubnet(address, subnet))) return;
    await this.makeNetwork(attempt + 1);
    await dockerRequest('remove a network', network.remove());
  }

  async makePod(spec: PodSpec): Promise<ContainerPod> {
    const { docker, podImage: image, labels, attachments } = this.#options;
    const names = { name: this.#name(`${spec.id}-pod`), network: this.#network };
    const pod = await startPod(docker, spec, {
      image,
      labels,
      ...names,
      settings: this.#options.podSettings?.(spec.id),
    });
    this.#pods.set(spec.id, pod);
    if (attachments === undefined) return pod;
    await pod.feed('ip -batch -', addressCommands(spec.id, attachments));
    return { ...pod, otherAddresses: declaredAddressesOf([attachments.get(spec.id) ?? []]) };
  }

  /**
   * Returns the container for a state-machine node. It has no privileges, keeps its data on a volume, and exits when
   * its stdin closes.
   */
  hostedSandboxFor(id: string, image: string, [program, ...args]: readonly string[]): Sandbox {
    const { docker, labels } = this.#options;
    const configuration = {
      ...stdinOf(labels),
      Image: image,
      // Override the image's entrypoint and user.
      Entrypoint: [program as string],
      Cmd: args,
      User: '0:0',
      Labels: labels,
      HostConfig: hostDefaults(),
    };
    const volumes = [{ name: this.#name(id), folder: dataFolder }];
    return new ContainerSandbox({ id, docker, pod: this.podOf(id), name: this.#name(id), configuration, volumes });
  }

  async sandboxOf(id: string, plan: NodePlan, needsClock: boolean, signal: AbortSignal): Promise<SystemSandbox> {
    const { docker, labels, podImage, disks } = this.#options;
    if (plan.keepsAllFiles && plan.restartCommand !== undefined) {
      throw SpecError.unsupported(
        `${id} restarts with another command, for which Docker needs a new container, so it would lose its files outside its volumes: use one command, or --runtime sim`,
      );
    }
    let latestImage = await unlessAborted(this.ensureImage(plan.image), signal);
    const { volumes: folders = [], logFiles: files = [] } = plan;
    const disk = await disks?.add(id, folders.length);
    const volumes = folders.map((folder, index) => ({
      name: this.#name(`${id}-volume${index + 1}`),
      folder,
      device: disk?.folders[index],
    }));
    const clock =
      plan.clock === undefined || !needsClock
        ? undefined
        : await mountClock({ docker, image: podImage, name: this.#name(`${id}-clock`), labels });
    const sandboxFor = (name: string, configuration: Docker.ContainerCreateOptions, { files }: NodePlan) =>
      new ContainerSandbox({ id, docker, pod: this.podOf(id), name, configuration, volumes, files });
    const make = (planned: NodePlan, image: PreparedImage) =>
      sandboxForPlan(planned, (each, process) => {
        const name = this.#name(process === undefined ? id : `${id}-process-${process}`);
        const configuration = configurationOf(each, image, labels, clock);
        return sandboxFor(name, configuration, each);
      });
    let current = make(plan, latestImage);
    const removeVolumes = async (): Promise<void> => {
      for (const { name } of volumes) await dockerRequest(`remove the volume ${name}`, docker.getVolume(name).remove());
    };
    const logs = { image: podImage, name: this.#name(`${id}-logs`), labels, volumes, files };
    return {
      sandbox: current.sandbox,
      upgraded: async (next) => {
        latestImage = await this.ensureImage(next.image);
        current = make(next, latestImage);
        return current.sandbox;
      },
      initialize: async (endpoint, announce) => {
        if (plan.initialize === undefined) return;
        const { container } = current.first;
        const name = this.#name(`${id}-initialize`);
        const filled = fillVolumes(plan, endpoint, {
          announce,
          installation: (await dockerRequest(`inspect ${id}`, container.inspect())).Image,
          sandboxFor: (each) => sandboxFor(name, configurationOf(each, latestImage, labels, undefined), each),
          pack: async (folder) => buffer(await container.getArchive({ path: `${folder}/.` })),
          unpack: async (path, archive) =>
            void (await dockerRequest(`fill ${path} on ${id}`, container.putArchive(archive, { path }))),
        });
        return unlessAborted(filled, signal);
      },
      // The reader of log files keeps the volumes in use, and those on a faulty disk keep their files.
      discardData: files.length === 0 && disk === undefined ? removeVolumes : undefined,
      source: () => latestImage.source,
      openPorts: () => this.openPortsOf(id),
      disk,
      clock: clock === undefined ? undefined : clockOf(clock, () => current.first.container, id),
      followLogs: async (line) => {
        if (files.length > 0) await followLogs(docker, logs, line);
      },
    };
  }

  proxyIn(id: string): Attach {
    const { docker, labels, proxyProgram } = this.#options;
    return async (line) => {
      this.#proxyImage ??= ensureNodeImage(docker).then((base) => ensureProgramImage(docker, proxyProgram, base));
      const image = await this.#proxyImage;
      const name = this.#name(`${id}-proxy`);
      const container = await createHelper(docker, name, labels, {
        Image: image,
        Cmd: [nodeBinary, await programInImage(proxyProgram)],
        User: `${proxyGroupId}:${proxyGroupId}`,
        HostConfig: { NetworkMode: `container:${this.podOf(id)}` },
      });
      const attached = await attach(docker, container, line);
      await dockerRequest(`start the container ${name}`, container.start());
      return attached;
    };
  }

  /** Prepares an image. The result is cached because most nodes share one. */
  ensureImage(source: ImageSource | undefined): Promise<PreparedImage> {
    const { docker, announce } = this.#options;
    if (source === undefined)
      throw new DockerFailed('the plan does not name an image, which the docker runtime needs: add --image');
    const key = JSON.stringify(source);
    return getOrInsert(this.#images, key, () => ensureImageOf(docker, source, announce));
  }

  /** Returns the id of the container that owns a node's network. */
  podOf(id: string): string {
    return (this.#pods.get(id) as ContainerPod).container;
  }

  /** Returns the ports on which a node listens for outside connections. Those of its proxy do not count. */
  async openPortsOf(id: string): Promise<readonly number[]> {
    const listeners = await listenersIn(this.#pods.get(id) as ContainerPod);
    return [
      ...new Set(listeners.flatMap(({ port, isLoopback, uid }) => (isLoopback || uid === proxyGroupId ? [] : port))),
    ];
  }

  #name(part: string): string {
    return `ftest-${this.#options.labels[runLabel]}-${part}`;
  }
}

const clockOf = ({ clock }: MountedClock, container: () => Docker.Container, id: string): SystemClock => ({
  change: (change) => clock.change(change),
  starting: () => clock.started(Date.now()),
  async started() {
    const { State } = await dockerRequest('inspect a container', container().inspect());
    await clock.started(Date.parse(State.StartedAt));
  },
  verify: () => clock.verify(programOf(container(), id)),
});

function configurationOf(
  plan: NodePlan,
  image: PreparedImage,
  labels: Labels,
  clock: MountedClock | undefined,
): Docker.ContainerCreateOptions {
  const { entrypoint, command, user, workingFolder = image.workingFolder } = plan;
  const environment = clock === undefined ? plan.environment : environmentWithClock(plan.environment ?? {});
  return {
    Image: image.name,
    Labels: labels,
    Env: Object.entries(environment ?? {}).map(([name, value]) => `${name}=${value}`),
    ...(entrypoint === undefined ? {} : { Entrypoint: [...entrypoint] }),
    ...(command === undefined ? {} : { Cmd: [...command] }),
    ...(user === undefined ? {} : { User: user }),
    ...(workingFolder === undefined ? {} : { WorkingDir: workingFolder }),
    HostConfig: {
      ...(image.isMachineImage ? hostDefaults() : thirdPartyDefaults()),
      // With a read-only root, Docker could not write the plan's files or change the owner of the volumes.
      ...(plan.keepsAllFiles || filesOutsideVolumes(plan).length > 0 || ownerOf(user ?? '') !== undefined
        ? { ReadonlyRootfs: false }
        : {}),
      Mounts: clock === undefined ? [] : [clock.mount],
    },
  };
}

/** Third-party images expect Docker's default capabilities, so only NET_RAW, which could bypass faults, is dropped. */
const thirdPartyDefaults = (): Docker.HostConfig => ({
  ...hostDefaults(),
  CapDrop: ['NET_RAW'],
  ReadonlyRootfs: false,
});
