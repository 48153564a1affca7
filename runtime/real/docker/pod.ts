/**
 * The container that owns a node's network, which the node's container joins. It runs a shell that executes commands
 * from stdin and exits when stdin closes.
 */
import type Docker from 'dockerode';
import type { Labels } from '../../os/labels.ts';
import { openShell } from '../../os/shell.ts';
import type { Pod, PodSpec } from '../../pods/pod.ts';
import { type Kernel, kernelScript, readKernel } from '../kernel-pods/kernel.ts';
import { attach, createHelper, hostDefaults } from './attached.ts';
import { DockerFailed, dockerRequest, type Engine } from './engine.ts';
import { bashIn } from './images.ts';
import { runOnce } from './run-once.ts';

export interface PodOptions {
  readonly image: string;
  /** The container's name. */
  readonly name: string;
  readonly network: string;
  readonly labels: Labels;
  /** Further settings of the container, such as its host name. */
  readonly settings?: Docker.ContainerCreateOptions | undefined;
}

/** A pod that is implemented by a container. */
export interface ContainerPod extends Pod {
  /** The container's id. */
  readonly container: string;
}

/** Starts a pod and publishes each of its ports on 127.0.0.1. */
export async function startPod(docker: Docker, spec: PodSpec, options: PodOptions): Promise<ContainerPod> {
  const { name, network } = options;
  const container = await createHelper(docker, name, options.labels, configuration(spec, options));
  const shell = await openShell((line) => attach(docker, container, line));
  await dockerRequest(`start the container ${name}`, container.start());
  const { NetworkSettings } = await dockerRequest(`inspect the container ${name}`, container.inspect());
  const address = NetworkSettings.Networks[network]?.IPAddress;
  const ports = spec.ports.map((port) => [port, Number(NetworkSettings.Ports[`${port}/tcp`]?.[0]?.HostPort)] as const);
  if (!address || !ports.every(([, published]) => published > 0)) {
    throw new DockerFailed(`Docker did not assign an address and ports to the container ${name}`);
  }
  return { ...shell, container: container.id, address, host: '127.0.0.1', ports: Object.fromEntries(ports) };
}

const configuration = (
  { id, hostNames, ports, tcpRetries }: PodSpec,
  { image, network, settings }: PodOptions,
): Docker.ContainerCreateOptions => {
  const tcp = <Value>(value: Value): Record<string, Value> =>
    Object.fromEntries(ports.map((port) => [`${port}/tcp`, value]));
  return {
    ...bashIn(image),
    Hostname: id,
    ExposedPorts: tcp({}),
    ...settings,
    HostConfig: {
      ...settings?.HostConfig,
      ...hostDefaults(),
      CapAdd: ['NET_ADMIN'],
      NetworkMode: network,
      PortBindings: tcp([{ HostIp: '127.0.0.1', HostPort: '' }]),
      ...(tcpRetries === undefined ? {} : { Sysctls: { 'net.ipv4.tcp_retries2': tcpRetries } }),
    },
    NetworkingConfig: { EndpointsConfig: { [network]: { Aliases: [id, ...hostNames] } } },
  };
};

/** @param image The pod image. */
export async function probeKernel({ docker }: Engine, image: string): Promise<Kernel> {
  const { lines } = await runOnce(docker, {
    ...bashIn(image, '-c', kernelScript),
    HostConfig: { CapAdd: ['NET_ADMIN'] },
  });
  return readKernel(lines);
}
