/** The addresses and the host names that Compose would give the containers of a stack. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import {
  type Attachment,
  addressOfNumber,
  boundsOf,
  isInSubnet,
  parseSubnet,
  type Subnet,
} from '../pods/attachments.ts';
import type { AddressPool, Project, Service } from './project.ts';
import type { Stack, StackContainer } from './stack.ts';

const networksOf = ({ networks, network_mode }: Service): NonNullable<Service['networks']> =>
  networks ?? (network_mode === undefined ? { default: null } : {});

const fullNameOf = ({ name, networks }: Project, key: string): string => networks?.[key]?.name ?? `${name}_${key}`;

const poolsOf = ({ networks }: Project, key: string): readonly AddressPool[] =>
  networks?.[key]?.ipam?.config?.filter(({ subnet }) => subnet?.includes('.')) ?? [];

/** Returns the names that a container has on all of its networks. */
const ownNamesOf = (project: Project, { id, name, service }: StackContainer): readonly string[] =>
  [
    name,
    `${project.name}-${id === name ? `${id}-1` : id}`,
    service.container_name,
    service.hostname,
    service.domainname && `${service.hostname ?? id}.${service.domainname}`,
  ].flatMap((each) => each ?? []);

/** Docker resolves each name with the network's name as a suffix too. */
function namesOn(key: string, project: Project, container: StackContainer): readonly string[] {
  const names = [...ownNamesOf(project, container), ...(networksOf(container.service)[key]?.aliases ?? [])];
  return [...names, ...names.map((name) => `${name}.${fullNameOf(project, key)}`)];
}

/** Returns every name under which Compose would let other containers reach this one. */
export function hostNamesOf({ project, containers }: Stack, id: string): readonly string[] {
  const container = containers.find((each) => each.id === id)!;
  const linked = Object.values(project.services)
    .flatMap(({ links = [] }) => links.map((link) => link.split(':')))
    .flatMap(([to, alias]) => (to === container.name ? (alias ?? []) : []));
  const onNetworks = Object.keys(networksOf(container.service)).flatMap((key) => namesOn(key, project, container));
  return [...new Set([...ownNamesOf(project, container), ...onNetworks, ...linked])].filter((each) => each !== id);
}

export const fixedAddressesOf = ({ services }: Project): readonly string[] =>
  Object.values(services).flatMap(({ networks = {} }) =>
    Object.values(networks).flatMap((each) => each?.ipv4_address ?? []),
  );

/** Returns the lowest address that is not taken. By default the gateway has the first. */
function freeAddressIn(
  { subnet = '', ip_range = subnet, gateway, aux_addresses = {} }: AddressPool,
  taken: readonly string[],
): string {
  const [first, last] = boundsOf(parseSubnet(ip_range));
  const reserved = [gateway ?? addressOfNumber(first + 1), ...Object.values(aux_addresses), ...taken];
  for (let number = first + 1; number < last; number++) {
    if (!reserved.includes(addressOfNumber(number))) return addressOfNumber(number);
  }
  throw SpecError.invalidValue(`the subnet ${ip_range} has too few addresses for its containers: enlarge it`);
}

/** Returns the networks of each container, by its id. Only the first replica of a service gets its fixed address. */
export function attachmentsOf({ project, containers }: Stack): ReadonlyMap<string, readonly Attachment[]> {
  const assigned: string[] = [];
  const assign = (key: string, fixed: string | undefined): Subnet | undefined => {
    const pools = poolsOf(project, key);
    const isFree = fixed !== undefined && !assigned.includes(fixed);
    const address = isFree ? fixed : pools[0] && freeAddressIn(pools[0], [...assigned, ...fixedAddressesOf(project)]);
    if (address === undefined) return undefined;
    assigned.push(address);
    const declared = pools.map(({ subnet }) => parseSubnet(subnet!)).find((each) => isInSubnet(address, each));
    return { address, prefixLength: declared?.prefixLength ?? 24 };
  };
  const attach = (container: StackContainer): readonly Attachment[] =>
    Object.entries(networksOf(container.service)).map(([key, settings]) => ({
      network: key,
      names: namesOn(key, project, container).map((name) => name.toLowerCase()),
      subnet: assign(key, settings?.ipv4_address),
    }));
  return new Map(containers.map((container) => [container.id, attach(container)]));
}

/** Returns a sentence if some services have addresses that no runtime provides. */
export function describeIgnoredAddresses({ services }: Project): readonly string[] {
  const fields = Object.entries(services).flatMap(([name, { networks = {} }]) =>
    (['ipv6_address', 'link_local_ips'] as const)
      .filter((field) => Object.values(networks).some((each) => each?.[field] !== undefined))
      .map((field) => `${field} of ${name}`),
  );
  return fields.length === 0 ? [] : [`ftest ignores ${fields.join(', ')}: use service names or ipv4_address.`];
}

/** Returns the names that belong to different containers on different networks. */
export function ambiguousNamesOf(attachments: ReadonlyMap<string, readonly Attachment[]>): readonly string[] {
  const all = [...attachments].flatMap(([id, list]) => list.map((attachment) => ({ id, ...attachment })));
  return [...new Set(all.flatMap(({ names }) => names))].filter((name) => {
    const owners = all.filter(({ names }) => names.includes(name));
    const containerCount = new Set(owners.map(({ id }) => id)).size;
    return owners.some(({ network }) => owners.filter((each) => each.network === network).length < containerCount);
  });
}
