/** Resolves a stack's Compose files into containers, nodes, and ports. */

import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { databasePorts } from '../../harness/systems/databases.ts';
import type { NodePlan, ServerDefinition } from '../../harness/systems/server-definition.ts';
import type { StackSettings, Variables } from '../../harness/systems/stack.ts';
import { isPort } from '../../harness/systems/validate-target.ts';
import { obstaclesToCopying, rootsToCopy } from './bind-mounts.ts';
import type { Compose } from './command.ts';
import type { ServiceDatabase } from './databases.ts';
import { hazardsOf } from './hazards.ts';
import { hostNamesOf } from './networks.ts';
import { declaredPorts, type Project, type Service, serviceIn } from './project.ts';
import { unsimulatedSettingsOf } from './unsimulated.ts';
import { readVariables, registerSecretsOf } from './variables.ts';

/** One replica of a service. */
export interface StackContainer {
  /** The service's name, followed by the replica's number if there are several: `db`, `app-1`, `app-2`. */
  readonly id: string;
  readonly name: string;
  readonly service: Service;
  /** False for a one-shot service that others wait for, and for a sidecar in another service's namespaces. */
  readonly isNode: boolean;
  /** Whether clients call the service. */
  readonly isCalled: boolean;
  /** The ports that clients call, the main one first. If the files declare none, `withImagePorts` adds them. */
  readonly ports: readonly number[];
}

export interface Stack {
  readonly compose: Compose;
  /** The project's directory. */
  readonly folder: string;
  readonly project: Project;
  readonly variables: Variables;
  /** The services that clients call come first. */
  readonly containers: readonly StackContainer[];
  /** The sources of bind mounts that each run copies. */
  readonly copied: readonly string[];
  readonly allowsNetwork: boolean;
  /** The ports of each service's image, once they are known. */
  readonly exposed?: ReadonlyMap<string, readonly number[]>;
  /** Both are by container, and present if the images have been unpacked. */
  readonly databases?: ReadonlyMap<string, ServiceDatabase>;
  readonly plans?: ReadonlyMap<string, NodePlan>;
}

export type StackFiles = Pick<Stack, 'compose' | 'folder' | 'project' | 'variables'>;

/** The time limit for dependencies, one-shot services, and health checks together. */
export const startTimeoutMs = 600_000;

export type StackSystem = ServerDefinition & { readonly resolved: Stack };

const nodesMax = 99;

/** Resolves the files with Compose. Throws a SpecError if they are missing or invalid. */
export async function readStack(settings: StackSettings): Promise<StackFiles> {
  const paths = [settings.compose].flat();
  const missing = paths.find((path) => statSync(path, { throwIfNoEntry: false }) === undefined);
  if (missing !== undefined) throw SpecError.fileAccess(`cannot find the Compose file ${missing}`);
  const files = paths.length === 1 && statSync(paths[0]!).isDirectory() ? [] : paths.map((path) => resolve(path));
  const folder = files.length === 0 ? resolve(paths[0]!) : dirname(files[0]!);
  // Simulator threads import this module too, and execa takes a tenth of a second to load.
  const { configOf, findCompose, readProject } = await import('./command.ts');
  const compose = await findCompose();
  const config = configOf(compose, folder, files, [settings.profile ?? []].flat());
  const [project, variables] = await Promise.all([readProject(config), readVariables(config)]);
  registerSecretsOf(project, variables);
  return { compose, folder, project, variables };
}

/**
 * Lists the containers. Throws a SpecError that lists everything that prevents a run.
 *
 * @param replicas replaces the number of replicas of the first service
 */
export function resolveStack(read: StackFiles, settings: StackSettings, replicas?: number, isSimulated = false): Stack {
  const paths = [settings.compose].flat();
  const { project } = read;
  const problems = [...hazardsOf(project)];
  const copied = isSimulated ? [] : rootsToCopy(project);
  // A refused mount, such as /, could take long to measure.
  if (!problems.some((problem) => problem.includes(' mounts /'))) problems.push(...obstaclesToCopying(copied));
  const isRefused = problems.length > 0;
  const unsimulated = isSimulated ? [...unsimulatedSettingsOf(project)] : [];
  if (isSimulated && settings.allowNetwork)
    unsimulated.push('--allow-network needs --runtime docker: use stand-ins instead');
  problems.push(...unsimulated);
  const containers = containersOf(project, [settings.service ?? []].flat(), replicas, problems);
  if (problems.length === 0) {
    return { ...read, containers, copied, allowsNetwork: settings.allowNetwork === true };
  }
  const advice = isRefused
    ? `\nA test must not reach your data or your machine. Override these settings in a second file: --compose ${paths.join(',')},test.yml`
    : '';
  throw new SpecError(`cannot test ${paths.join(', ')}:\n${problems.map((each) => `- ${each}`).join('\n')}${advice}`, {
    code: isRefused || unsimulated.length > 0 ? 'unsupported' : 'invalid-value',
  });
}

/** Lists the containers, and appends what is wrong with the selection of services to `problems`. */
export function containersOf(
  { services }: Project,
  calledServices: readonly string[],
  replicas: number | undefined,
  problems: string[],
): readonly StackContainer[] {
  const awaited = Object.values(services)
    .flatMap(({ depends_on = {} }) => Object.entries(depends_on))
    .flatMap(([name, { condition }]) => (condition === 'service_completed_successfully' ? name : []));
  const isNode = (name: string): boolean =>
    !awaited.includes(name) &&
    (['network_mode', 'pid', 'ipc'] as const).every((field) => serviceIn(services[name]![field]) === undefined);
  const countOf = ({ scale, deploy }: Service): number => deploy?.replicas ?? scale ?? 1;
  const nodes = Object.keys(services).filter((name) => isNode(name) && countOf(services[name]!) > 0);
  const ports = new Map<string, readonly number[]>();
  for (const text of calledServices) {
    const [name = '', port] = text.split(/:(.*)/);
    if (!nodes.includes(name)) {
      problems.push(
        Object.hasOwn(services, name)
          ? `clients cannot call ${name}, which runs once, has no replicas, or shares a namespace with another service`
          : unknownName('service', name, nodes),
      );
      continue;
    }
    const all = new Set([...(port === undefined ? [] : [Number(port)]), ...declaredPorts(services[name]!)]);
    if (port !== undefined && !isPort(Number(port))) problems.push(`the port in ${text} must be from 1 to 65535`);
    else ports.set(name, [...all]);
  }
  const containers = [...new Set([...ports.keys(), ...nodes, ...Object.keys(services)])].flatMap((name, index) => {
    const service = services[name]!;
    const count = (index === 0 ? replicas : undefined) ?? countOf(service);
    return Array.from({ length: Math.min(count, nodesMax + 1) }, (_, i) => ({
      id: count === 1 ? name : `${name}-${i + 1}`,
      name,
      service,
      isNode: isNode(name),
      isCalled: ports.has(name),
      ports: ports.get(name) ?? [],
    }));
  });
  const duplicate = containers.find(({ id }, index) => containers.findIndex((other) => other.id === id) !== index);
  if (duplicate !== undefined)
    problems.push(`${duplicate.id} is the name of both a service and a replica: rename the service`);
  if (nodes.length === 0) problems.push('the stack has no service that keeps running: enable one with --profile');
  if (containers.length > nodesMax) problems.push(`the stack has more than ${nodesMax} containers`);
  return containers;
}

/**
 * Gives each service that clients call, and that declares no port, the ports that its image exposes. Throws a SpecError
 * if there are none.
 */
export function withImagePorts(stack: Stack, exposed: ReadonlyMap<string, readonly number[]>): Stack {
  const containers = stack.containers.map((container) => {
    const { name, isCalled } = container;
    if (!isCalled || container.ports.length > 0) return container;
    const ports = exposed.get(name) ?? [];
    if (ports.length > 0) return { ...container, ports };
    throw SpecError.invalidValue(
      `neither the service ${name} nor its image declares a port: name one, as in ${name}:8080`,
    );
  });
  return { ...stack, containers, exposed };
}

/** Adds a resolved stack's nodes and ports to its target. Each service is a role. */
export function withResolvedStack(system: ServerDefinition, stack: Stack): StackSystem {
  const nodes = stack.containers.filter(({ isNode }) => isNode);
  const portsOf = (id: string): readonly number[] => nodes.find((node) => node.id === id)?.ports ?? [];
  const clientPorts = [...new Set(nodes.flatMap(({ ports }) => ports))];
  const services = [...new Set(nodes.map(({ name }) => name))];
  const quorums = [system.stack?.quorums ?? []].flat();
  const unknown = quorums.find((name) => !services.includes(name));
  if (unknown !== undefined) throw SpecError.unknownName(unknownName('service in quorums', unknown, services));
  const roles = services.map((role) => {
    const names = nodes.filter(({ name }) => name === role).map(({ id }) => id);
    // Test commands have no clients, but a test needs some nodes to assign its threads to.
    const clients =
      nodes.every(({ isCalled }) => !isCalled) || nodes.some(({ name, isCalled }) => name === role && isCalled);
    return [role, { nodes: names.length, names, clients, quorum: quorums.includes(role) }] as const;
  });
  return {
    ...system,
    resolved: stack,
    roles: Object.fromEntries(roles),
    clientPorts,
    clientPortsOf: portsOf,
    peerPorts: peerPortsOf(stack.project),
    hostNames: (id) => hostNamesOf(stack, id),
    plan: (placement) => stack.plans?.get(placement.id) ?? system.plan(placement),
  };
}

/** Returns the ports that some services declare, and those that follow their names anywhere in the files, as in `db:5432`. */
export function peerPortsOf({ services }: Project, names = Object.keys(services)): readonly number[] {
  const settings = Object.values(services).map(({ image: _, ...others }) => others);
  const mentioned = [...JSON.stringify(settings).matchAll(/([\w.-]{1,255}):(\d{1,5})\b/g)]
    .filter(([, host]) => names.includes(host!))
    .map(([, , port]) => Number(port));
  return [...new Set([...names.flatMap((name) => declaredPorts(services[name]!)), ...mentioned])].filter(isPort);
}

export const containerIn = ({ containers }: Stack, id: string): StackContainer =>
  containers.find((each) => each.id === id)!;

/** Returns the only service that publishes a port, apart from databases and from those that such a service depends on. */
export function frontServiceOf({ services }: Project): string | undefined {
  const published = Object.entries(services).filter(([, { ports = [] }]) =>
    ports.some(({ target }) => !Object.values(databasePorts).includes(target)),
  );
  const front = published.filter(([name]) => !published.some(([, { depends_on = {} }]) => name in depends_on));
  return front.length === 1 ? front[0]![0] : undefined;
}
