/**
 * Rewrites the user's project into one that belongs to a single run. Each replica becomes a service of its own that
 * joins its pod's network. Nothing keeps a name, port, tag, or label that the user's own copy of the stack has.
 */
import type Docker from 'dockerode';
import { pathInCopy } from '../../compose/bind-mounts.ts';
import {
  extraHostsOf,
  type Mount,
  type Project,
  type Resource,
  type Service,
  serviceIn,
  unescaped,
} from '../../compose/project.ts';
import { outputEnvironment } from '../../compose/sdk-output.ts';
import type { Stack, StackContainer } from '../../compose/stack.ts';
import { type Labels, runLabel } from '../../os/labels.ts';
import { outputFolder } from './output-volume.ts';

/** The resources of a run that its project refers to. */
export interface RunResources {
  readonly labels: Labels;
  /** Returns the id of the container that owns a node's network. */
  podOf(id: string): string;
  /** The folder on Docker's host that holds the copies of bind mounts. */
  readonly copies: string;
  /** The volume to which SDKs write their assertions. */
  readonly outputVolume: string;
}

/** Returns the name of a run's project, or of one of its resources. */
export const nameInRun = (labels: Labels, ...parts: readonly string[]): string =>
  ['ftest', labels[runLabel], ...parts].join('-');

/** The underscore keeps a service named `db-proxy` apart from ftest's proxy for `db`. */
export const containerName = (labels: Labels, id: string): string => `${nameInRun(labels)}_${id}`;

const mapValues = <From, To>(record: Readonly<Record<string, From>> = {}, change: (value: From, key: string) => To) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value, key)]));

const without = (record: object, fields: readonly string[]): Record<string, unknown> =>
  Object.fromEntries(Object.entries(record).filter(([field]) => !fields.includes(field)));

/** Returns a service's image. If the project builds it, in this service or another, the tag belongs to the run. */
export function imageOf(project: Project, name: string, labels: Labels): string {
  const { image, build } = project.services[name]!;
  return build === undefined ? imageInRun(project, image!, labels) : builtImageOf(project, name, labels);
}

const builtImageOf = ({ services }: Project, name: string, labels: Labels): string =>
  `ftest/stack:${labels[runLabel]}-${Object.keys(services).indexOf(name)}`;

function imageInRun(project: Project, image: string, labels: Labels): string {
  const untagged = (text: string): string => text.replace(/:latest$/, '');
  const [builder] =
    Object.entries(project.services).find(
      ([name, { build, image: built = `${project.name}-${name}` }]) => build && untagged(built) === untagged(image),
    ) ?? [];
  return builder === undefined ? image : builtImageOf(project, builder, labels);
}

/** Returns the project for `docker compose build`. It keeps the services' names, which build contexts may refer to. */
export function buildProjectOf(project: Project, labels: Labels, imageLabels = labels): Project {
  const services = mapValues(project.services, ({ build, platform }, name) => ({
    image: imageOf(project, name, labels),
    ...(platform && { platform }),
    ...(build && { build: { ...without(build, ['tags', 'cache_to']), labels: { ...build.labels, ...imageLabels } } }),
  }));
  return { name: nameInRun(labels), services, secrets: project.secrets ?? {} };
}

const podFields = ['hostname', 'domainname', 'extra_hosts', 'dns', 'dns_search', 'dns_opt'];
const networkFields = ['networks', 'ports', 'expose', 'links', 'mac_address'];
const droppedFields = [
  ...podFields,
  ...networkFields,
  'build',
  'profiles',
  'scale',
  'develop',
  'label_file',
  'env_file',
  'pre_start',
];

/** Returns the project for `docker compose up`. */
export function runProjectOf(stack: Stack, resources: RunResources): Project {
  const { project, containers } = stack;
  const { labels, outputVolume } = resources;
  const withoutName = (resource: Resource): Resource => without(resource, ['name']);
  return {
    name: nameInRun(labels),
    services: Object.fromEntries(containers.map((container) => [container.id, serviceOf(container, stack, resources)])),
    volumes: {
      ...mapValues(project.volumes, (volume, key) => ({ ...volume, name: nameInRun(labels, 'volume', key), labels })),
      [outputVolume]: { external: true },
    },
    secrets: mapValues(project.secrets, withoutName),
    configs: mapValues(project.configs, withoutName),
  };
}

function serviceOf({ id, name, service }: StackContainer, stack: Stack, resources: RunResources): Service {
  const { labels, outputVolume } = resources;
  const replicasOf = (other: string): readonly string[] =>
    stack.containers.filter((each) => each.name === other).map((each) => each.id);
  const firstReplicaOf = (other: string): string => replicasOf(other)[0] ?? other;
  const shared = (['network_mode', 'pid', 'ipc'] as const).flatMap((field) => {
    const other = serviceIn(service[field]);
    return other === undefined ? [] : [[field, `service:${firstReplicaOf(other)}`]];
  });
  const dependencies = Object.entries(service.depends_on ?? {}).flatMap(([other, condition]) =>
    replicasOf(other).map((replica) => [replica, condition]),
  );
  const image = imageOf(stack.project, name, labels);
  const mountsOf = ({ volumes = [] }: Service) =>
    volumes.map((mount) => mountOf(mount, stack.copied, resources.copies));
  const hooks = service.pre_start?.map((hook) => ({
    ...without(hook, [...droppedFields, 'labels', 'network_mode']),
    image: hook.image === undefined ? image : imageInRun(stack.project, hook.image, labels),
    ...(hook.volumes && { volumes: mountsOf(hook) }),
  }));
  // Compose runs these hooks once for all replicas, so the first replica gets them and the others wait for it.
  const isFirst = id === firstReplicaOf(name);
  if (hooks !== undefined && !isFirst) dependencies.push([firstReplicaOf(name), { condition: 'service_started' }]);
  return {
    ...without(service, droppedFields),
    ...(hooks !== undefined && isFirst && { pre_start: hooks }),
    image,
    // Pulling a newer image would move a tag that the user's stack uses.
    pull_policy: 'missing',
    container_name: containerName(labels, id),
    // The user's labels could make a running reverse proxy send real requests here.
    labels,
    network_mode: hasPod(service) && service.network_mode !== 'none' ? `container:${resources.podOf(id)}` : 'none',
    ...Object.fromEntries(shared),
    depends_on: Object.fromEntries(dependencies),
    volumes_from: (service.volumes_from ?? []).map((from) => from.replace(/^[^:]+/, firstReplicaOf)),
    deploy: without(service.deploy ?? {}, ['replicas', 'labels']),
    sysctls: sysctlsOf(service, false),
    environment: { ...service.environment, ...outputEnvironment(`${outputFolder}/${id}`) },
    volumes: [...mountsOf(service), { type: 'volume', source: outputVolume, target: outputFolder }],
    logging: { driver: 'json-file', options: { 'max-size': '100m' } },
    // A terminal would merge the output streams. An open stdin is enough to keep an idle shell running.
    tty: false,
    stdin_open: service.stdin_open === true || service.tty === true,
  };
}

/** Whether a service gets a network of its own. */
export const hasPod = ({ network_mode }: Service): boolean => serviceIn(network_mode) === undefined;

/** Drops the options of a bind mount, because SELinux relabeling and `create_host_path` change the user's files. */
function mountOf(mount: Mount, roots: readonly string[], copies: string): Mount {
  if (mount.type !== 'bind') return mount;
  const path = pathInCopy(mount, roots);
  const plain = without(mount, ['bind']) as unknown as Mount;
  if (path === undefined) return plain;
  return { ...plain, source: `${copies}/${path.replaceAll('$', '$$$$')}`, bind: { create_host_path: true } } as Mount;
}

const sysctlsOf = ({ sysctls = {} }: Service, isNetwork: boolean): Record<string, string> =>
  Object.fromEntries(Object.entries(sysctls).filter(([name]) => name.startsWith('net.') === isNetwork));

/** Returns the settings of a service that Docker accepts only on the container that owns the network. */
export function podSettingsOf(service: Service): Docker.ContainerCreateOptions {
  const { hostname, domainname, dns = [], dns_search = [], dns_opt = [] } = service;
  return {
    ...(hostname && { Hostname: unescaped(hostname) }),
    ...(domainname && { Domainname: domainname }),
    HostConfig: {
      ExtraHosts: extraHostsOf(service).map((pair) => pair.join(':')),
      Dns: [...dns],
      DnsSearch: [...dns_search],
      DnsOptions: [...dns_opt],
      Sysctls: sysctlsOf(service, true),
    },
  };
}
