/**
 * Converts a docker-compose.yml into a system's plan. Each service becomes a node (n1, n2, … in file order) on a
 * network that ftest creates. Images, commands, environments, volumes, and ports are preserved. Settings that ftest
 * manages, such as networks, restarts, start order, and health checks, are ignored with a warning. Settings that would
 * weaken isolation or cannot be honored are rejected, so a node never silently differs from its definition.
 *
 * @see https://docs.docker.com/reference/compose-file/services/
 */
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { asJson, isRecord } from '../../../harness/diagnostics/definition-checks.ts';
import { unknownName } from '../../../harness/diagnostics/did-you-mean.ts';
import { splitWords } from '../../../harness/support/shell-syntax.ts';
import type { ImageSource, NodePlan, ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { startAdvice, type Variables } from '../../../harness/systems/stack.ts';
import { decodedText } from '../../../history/encoding.ts';
import { interpolate } from './compose-text.ts';

/** Options for `fromCompose`. */
export interface ComposeOptions {
  /** The services to run as nodes, starting with n1. Default: all services without a profile, in file order. */
  readonly services?: readonly string[];
  /** The variables to interpolate. Default: `process.env`. A `.env` file is not read. */
  readonly variables?: Variables;
}

export interface ComposedNode {
  /** The node id: n1, n2, and so on. */
  readonly id: string;
  readonly service: string;
  readonly plan: NodePlan;
  /** The container's published and exposed TCP ports. */
  readonly ports: readonly number[];
  /** The names by which other services can reach this one. */
  readonly hostNames: readonly string[];
}

export interface Composition {
  readonly nodes: readonly ComposedNode[];
  /** One sentence for each setting that was ignored. */
  readonly notes: readonly string[];
}

type Composed = Required<Pick<ServerDefinition, 'plan' | 'sizes' | 'clientPorts' | 'clientPortsOf' | 'hostNames'>>;

/**
 * Reads a Docker Compose file and returns the fields that `defineTarget` needs to run each service as a node:
 * `defineTarget({ ...fromCompose('docker-compose.yml'), name, … })`. A node's client ports are the published and
 * exposed TCP ports of its service. Each ignored setting that affects a node is reported as a process warning of type
 * `ComposeWarning`.
 *
 * @deprecated Use `defineStack`, which lets Compose itself read and start the stack.
 * @throws SpecError if the file is unreadable or invalid, or uses an unsupported setting
 */
export function fromCompose(file: string, options: ComposeOptions = {}): Composed {
  const { nodes, notes } = composePlans(file, options);
  for (const note of notes) process.emitWarning(`${file}: ${note}`, 'ComposeWarning');
  const nodeOf = (id: string): ComposedNode => {
    const node = nodes.find((each) => each.id === id);
    if (node === undefined) throw SpecError.unknownName(`${file} has no service for ${id}`);
    return node;
  };
  return {
    sizes: [nodes.length],
    clientPorts: [...new Set(nodes.flatMap(({ ports }) => ports))],
    clientPortsOf: (id) => nodeOf(id).ports,
    plan: ({ id }) => nodeOf(id).plan,
    hostNames: (id) => nodeOf(id).hostNames,
    ...(notes.some((note) => /: (?:depends_on|healthcheck|restart) is ignored/.test(note)) && {
      [startAdvice]: advice,
    }),
  };
}

const advice =
  'The deprecated fromCompose ignores depends_on, healthcheck, and restart, which this Compose file uses. To have them applied, define the target with defineStack.';

/** @throws SpecError, naming the file, if it is unreadable or invalid or uses an unsupported setting */
export function composePlans(file: string, options: ComposeOptions = {}): Composition {
  let text: string | undefined;
  try {
    text = decodedText(readFileSync(file));
  } catch (error) {
    throw SpecError.fileAccess(`cannot read the compose file ${file}: ${(error as Error).message}`);
  }
  if (text === undefined) throw SpecError.invalidValue(`${file} is not UTF-8: save it as UTF-8`);
  return withPrefix(file, () => readComposition(text, dirname(resolve(file)), options));
}

/** Calls `read`, and names `subject` in any SpecError that it throws. */
function withPrefix<Result>(subject: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw error instanceof SpecError ? new SpecError(`${subject}: ${error.message}`, { code: error.code }) : error;
  }
}

type Mapping = Readonly<Record<string, unknown>>;

const isScalar = (value: unknown): value is string | number | boolean =>
  ['string', 'number', 'boolean'].includes(typeof value);

/** Converts a bigint to a number, or to a string if a number would lose digits. */
function numberOrText(value: unknown): unknown {
  if (typeof value !== 'bigint') return value;
  return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
}

/** Top-level keys that are ignored. Any other key except `services`, `volumes`, `networks`, and `x-…` is rejected. */
const ignoredFileKeys: ReadonlySet<string> = new Set(['name', 'version']);

/** Service keys that are ignored, each with the reason for its warning, or null if it needs no warning. */
const ignoredServiceKeys: ReadonlyMap<string, string | null> = new Map(
  Object.entries({
    annotations: null,
    attach: null,
    cap_drop: "nodes have Docker's default capabilities, except NET_RAW",
    cpus: 'ftest sets no resource limits',
    depends_on: 'all nodes start at once',
    healthcheck: 'the target decides when a node is ready',
    init: 'the command runs as the first process in its container',
    labels: null,
    logging: null,
    mem_limit: 'ftest sets no resource limits',
    mem_reservation: 'ftest sets no resource limits',
    networks: 'all nodes share one network that ftest creates',
    profiles: null,
    pull_policy: null,
    read_only: "a node's file system is writable",
    restart: 'only ftest restarts nodes',
    stdin_open: null,
    stop_grace_period: null,
    stop_signal: null,
    tty: null,
  }),
);

/** Service keys that are rejected, with the reasons. Unknown keys are rejected without a reason. */
const rejectedServiceKeys: ReadonlyMap<string, string> = new Map(
  Object.entries({
    cap_add: 'nodes run without extra privileges, and ftest injects network faults from outside',
    configs: 'add the files to the image',
    devices: "nodes cannot use this machine's devices",
    env_file: 'list the variables under environment',
    extends: 'define the service in full',
    extra_hosts: 'nodes can reach only each other',
    ipc: 'nodes share nothing with this machine or with each other',
    links: 'nodes reach each other by service name',
    network_mode: 'fault injection needs a separate network namespace for each node',
    pid: 'nodes share nothing with this machine or with each other',
    privileged: 'a privileged node could undo the faults',
    secrets: 'add them to the image, or list them under environment',
    sysctls: "ftest manages each node's network",
    tmpfs: 'use a volume instead',
    userns_mode: 'nodes share nothing with this machine or with each other',
    uts: 'nodes share nothing with this machine or with each other',
    volumes_from: 'nodes cannot share data',
  }),
);

function readComposition(text: string, folder: string, options: ComposeOptions): Composition {
  const { services: requested } = options;
  const notes = new Set<string>();
  /** The service that uses each named volume. */
  const volumeOwners = new Map<string, string>();
  const variables: Variables = options.variables ?? process.env;
  const { services, volumes: declaredVolumes } = readFile();
  const nodes = namesAmong(services).map((service, index) =>
    withPrefix(`service ${service}`, () => nodeOf(`n${index + 1}`, service, services[service] as Mapping)),
  );
  checkHostNames(nodes);
  return { nodes, notes: [...notes] };

  function readFile(): { readonly services: Mapping; readonly volumes: Mapping } {
    const document = parseDocument(text, { merge: true, intAsBigInt: true });
    const [problem] = [...document.errors, ...document.warnings];
    if (problem !== undefined) throw SpecError.invalidValue(`invalid YAML: ${problem.message.split('\n')[0]}`);
    let raw: unknown;
    try {
      raw = document.toJS({ reviver: (_, value) => numberOrText(value) });
    } catch (error) {
      throw SpecError.invalidValue(`invalid YAML: ${(error as Error).message}`);
    }
    if (!isRecord(raw)) throw SpecError.invalidValue('expected a mapping with a services key');
    const { services, volumes = {}, networks: _, ...others } = interpolated(raw) as Mapping;
    const unknown = Object.keys(others).find((key) => !ignoredFileKeys.has(key) && !key.startsWith('x-'));
    if (unknown !== undefined) throw SpecError.unsupported(`${unknown} is not supported`);
    if (!isRecord(services) || Object.keys(services).length === 0)
      throw SpecError.missingValue('no services are defined');
    for (const [name, service] of Object.entries(services)) {
      if (!isRecord(service))
        throw SpecError.invalidValue(`service ${name}: expected a mapping, got ${asJson(service)}`);
    }
    if (volumes !== null && !isRecord(volumes)) throw SpecError.invalidValue('expected volumes to be a mapping');
    return { services, volumes: volumes ?? {} };
  }

  /** Interpolates variables into values, but not into keys. */
  function interpolated(value: unknown): unknown {
    if (typeof value === 'string') {
      return interpolate(value, variables, (name) => {
        notes.add(`the variable ${name} is not set and defaults to an empty string.`);
      });
    }
    if (Array.isArray(value)) return value.map((item) => interpolated(item));
    if (!isRecord(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, interpolated(item)]));
  }

  function namesAmong(services: Mapping): readonly string[] {
    const hasNoProfile = (name: string): boolean => listOf((services[name] as Mapping).profiles).length === 0;
    if (requested === undefined) {
      const names = Object.keys(services).filter(hasNoProfile);
      if (names.length === 0)
        throw SpecError.missingValue('every service has a profile: list the nodes in the services option');
      return names;
    }
    const unknown = requested.find((name) => !Object.hasOwn(services, name));
    if (unknown !== undefined) throw SpecError.unknownName(unknownName('service', unknown, Object.keys(services)));
    if (requested.length === 0 || new Set(requested).size < requested.length) {
      throw SpecError.invalidValue('the services option must list at least one service, without duplicates');
    }
    return requested;
  }

  function nodeOf(id: string, service: string, fields: Mapping): ComposedNode {
    const {
      build,
      command,
      container_name: containerName,
      deploy,
      entrypoint,
      environment,
      expose,
      hostname,
      image,
      networks,
      ports,
      scale,
      security_opt: securityOpt,
      user,
      volumes,
      working_dir: workingFolder,
      ...others
    } = fields;
    for (const [key, value] of Object.entries({ ...others, networks })) checkOther(service, key, value);
    checkReplicas(service, scale, deploy);
    for (const option of listOf(securityOpt)) {
      if (!/^no-new-privileges(?:[:=]true)?$/.test(String(option))) {
        throw SpecError.unsupported(
          `security_opt ${asJson(option)} is not allowed: nodes keep Docker's default restrictions`,
        );
      }
    }
    if (hostname !== undefined && hostname !== id) {
      throw SpecError.unsupported(`hostname ${asJson(hostname)} is not allowed: this node's host name is ${id}`);
    }
    const aliases = isRecord(networks)
      ? Object.values(networks)
          .filter(isRecord)
          .flatMap(({ aliases }) => listOf(aliases))
      : [];
    const named = containerName === undefined ? [] : [containerName];
    const plan: NodePlan = {
      image: imageOf(image, build),
      ...optionalField('entrypoint', commandIn('entrypoint', entrypoint)),
      ...optionalField('command', commandIn('command', command)),
      ...optionalField('user', textIn('user', user)),
      ...optionalField('workingFolder', textIn('working_dir', workingFolder)),
      environment: environmentOf(environment),
      volumes: listOf(volumes).map((volume) => mountPointOf(service, volume)),
    };
    return {
      id,
      service,
      plan,
      ports: [...new Set([...listOf(ports), ...listOf(expose)].flatMap((port) => portsOf(port)))],
      hostNames: [...new Set([service, ...named, ...aliases].map(String))],
    };
  }

  function checkOther(service: string, key: string, value: unknown): void {
    if (value === undefined || value === null || key.startsWith('x-')) return;
    const isDisabled = value === false || (Array.isArray(value) && value.length === 0);
    const reason = rejectedServiceKeys.get(key);
    const ignored = ignoredServiceKeys.get(key);
    if (reason !== undefined) {
      if (!isDisabled) throw SpecError.unsupported(`${key} is not allowed: ${reason}`);
    } else if (ignored === undefined) {
      throw SpecError.unsupported(`${key} is not supported`);
    } else if (ignored !== null && !isDisabled) {
      notes.add(`service ${service}: ${key} is ignored because ${ignored}.`);
    }
  }

  function checkReplicas(service: string, scale: unknown, deploy: unknown): void {
    const { replicas, mode, ...others } = isRecord(deploy) ? deploy : {};
    const copies = scale ?? replicas ?? 1;
    if (Number(copies) !== 1 || mode === 'global') {
      throw SpecError.unsupported(
        'a service must be exactly one node: define a service for each copy instead of using scale or replicas',
      );
    }
    for (const key of Object.keys(others))
      notes.add(`service ${service}: deploy.${key} is ignored because ftest sets no resource limits.`);
  }

  function imageOf(image: unknown, build: unknown): ImageSource {
    if (build === undefined || build === null) {
      const name = textIn('image', image);
      if (name === undefined || name === '') throw SpecError.missingValue('either image or build is required');
      return { image: name };
    }
    const { context = '.', dockerfile = 'Dockerfile', ...others } = isRecord(build) ? build : { context: build };
    const [unsupported] = Object.keys(others).filter((key) => !['labels', 'tags', 'pull', 'no_cache'].includes(key));
    if (unsupported !== undefined)
      throw SpecError.unsupported(`build.${unsupported} is not supported: move it into the Dockerfile`);
    if (typeof context !== 'string' || typeof dockerfile !== 'string') {
      throw SpecError.invalidValue(`expected build to name a context and a dockerfile, got ${asJson(build)}`);
    }
    if (/^[a-z+]+:\/\/|^git@/.test(context))
      throw SpecError.unsupported(`cannot build from ${context}: the context must be a folder`);
    return { dockerfile: resolve(folder, context, dockerfile), context: resolve(folder, context) };
  }

  function environmentOf(environment: unknown): Readonly<Record<string, string>> {
    if (environment === undefined || environment === null) return {};
    const entries = isRecord(environment)
      ? Object.entries(environment)
      : listOf(environment).map((entry): readonly [string, unknown] => {
          const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(String(entry)) ?? [];
          return [name, value];
        });
    const found: [string, string][] = [];
    for (const [name, value] of entries) {
      // A variable without a value is inherited, if it is set.
      const passed = value === undefined || value === null ? variables[name] : value;
      if (passed === undefined) continue;
      if (name === '' || !isScalar(passed))
        throw SpecError.invalidValue(`expected environment to be names and values, got ${asJson(environment)}`);
      found.push([name, String(passed)]);
    }
    return Object.fromEntries(found);
  }

  /** Validates a volume and returns its mount point in the container. */
  function mountPointOf(service: string, volume: unknown): string {
    const {
      type,
      source,
      target,
      read_only: readOnly = false,
      volume: { nocopy = false, labels: _, ...volumeOptions } = {},
      consistency: __,
      ...others
    } = (isRecord(volume) ? volume : parseVolume(String(volume))) as VolumeFields;
    if (type !== 'volume') {
      throw SpecError.unsupported(
        `the volume ${asJson(volume)} is a ${type}: use a Docker volume, because nodes share no files with this machine`,
      );
    }
    if (typeof target !== 'string' || !target.startsWith('/'))
      throw SpecError.invalidValue(`the volume ${asJson(volume)} needs an absolute path in the container`);
    const [unsupported] = [...Object.keys(volumeOptions).map((key) => `volume.${key}`), ...Object.keys(others)];
    if (unsupported !== undefined)
      throw SpecError.unsupported(
        `${unsupported} of the volume ${asJson(volume)} is not supported: a volume is mounted in full on one node`,
      );
    if (readOnly !== false)
      notes.add(`service ${service}: read_only on ${target} is ignored because volumes are always writable.`);
    if (nocopy !== false)
      notes.add(`service ${service}: nocopy on ${target} is ignored because volumes start with the image's files.`);
    if (source === undefined) return withoutSlash(target);
    const name = String(source);
    if (!Object.hasOwn(declaredVolumes, name)) {
      throw SpecError.unknownName(unknownName('volume', name, Object.keys(declaredVolumes)));
    }
    const definition = declaredVolumes[name];
    if (isRecord(definition)) {
      const { name: _, labels: __, ...settings } = definition;
      const special = Object.keys(settings).find((key) => settings[key] !== (key === 'driver' ? 'local' : false));
      if (special !== undefined)
        throw SpecError.unsupported(`the volume ${name} sets ${special}: only plain Docker volumes are supported`);
    }
    const owner = volumeOwners.get(name) ?? service;
    if (owner !== service)
      throw SpecError.conflict(`the volume ${name} is also used by ${owner}: nodes cannot share data`);
    volumeOwners.set(name, service);
    return withoutSlash(target);
  }

  /** Returns the container's TCP ports for one entry of `ports` or `expose`. */
  function portsOf(port: unknown): readonly number[] {
    const { target, protocol } = isRecord(port) ? { protocol: 'tcp', ...port } : parsePort(String(port));
    if (protocol === 'udp') {
      notes.add(`the port ${asJson(port)} is ignored because clients use TCP.`);
      return [];
    }
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(String(target)) ?? [];
    const [from, to] = [Number(first), Number(last)];
    if (protocol !== 'tcp' || !(from >= 1 && to >= from && to <= 65_535))
      throw SpecError.invalidValue(`${asJson(port)} is not a valid port`);
    return Array.from({ length: to - from + 1 }, (_, i) => from + i);
  }
}

/** Throws if two nodes share a host name, including the names n1, n2, … that ftest assigns. */
function checkHostNames(nodes: readonly ComposedNode[]): void {
  const owners = new Map(nodes.map(({ id, service }) => [id, service]));
  for (const { hostNames, service } of nodes) {
    for (const name of hostNames) {
      const owner = owners.get(name) ?? service;
      if (owner !== service)
        throw SpecError.conflict(
          `the services ${owner} and ${service} both have the host name ${name}, either from the file or as a node id`,
        );
      owners.set(name, service);
    }
  }
}

const optionalField = <Key extends string, Item>(key: Key, value: Item | undefined): { readonly [K in Key]?: Item } =>
  (value === undefined ? {} : { [key]: value }) as { readonly [K in Key]?: Item };

function listOf(value: unknown): readonly unknown[] {
  if (value === undefined || value === null) return [];
  return Array.isArray(value) ? value : [value];
}

function textIn(key: string, value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined;
  if (isScalar(value)) return String(value);
  throw SpecError.invalidValue(`expected ${key} to be a string, got ${asJson(value)}`);
}

function commandIn(key: string, value: unknown): readonly string[] | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value === 'string') return splitWords(value);
  if (Array.isArray(value) && value.every(isScalar)) return value.map(String);
  throw SpecError.invalidValue(`expected ${key} to be a string or a list of strings, got ${asJson(value)}`);
}

const withoutSlash = (folder: string): string => (folder === '/' ? folder : folder.replace(/\/+$/, ''));

/** A volume in Compose's long form. */
interface VolumeFields extends Mapping {
  readonly volume?: Mapping;
}

/** The long-form fields for each short-form mode. SELinux labels and caching modes apply only to bind mounts. */
const volumeModes: ReadonlyMap<string, Mapping> = new Map(
  Object.entries({
    rw: {},
    ro: { read_only: true },
    nocopy: { volume: { nocopy: true } },
    z: {},
    Z: {},
    cached: {},
    consistent: {},
    delegated: {},
  }),
);

/** Parses `/folder`, `source:/folder`, or `source:/folder:mode`. A source that looks like a path is a bind mount. */
function parseVolume(text: string): Mapping {
  const [first, second, mode = 'rw'] = text.split(':');
  if (second === undefined) return { type: 'volume', target: first };
  const type = /^[./~\\]/.test(first as string) ? 'bind mount' : 'volume';
  const fields = mode.split(',').map((part) => volumeModes.get(part) ?? { [`the mode ${part}`]: true });
  return Object.assign({ type, source: first, target: second }, ...fields);
}

/** Parses `[[address:]published:]port[/protocol]`. */
function parsePort(text: string): Mapping {
  const [mapping = '', protocol = 'tcp'] = text.split('/');
  return { target: mapping.split(':').at(-1), protocol };
}
