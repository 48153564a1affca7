/**
 * The output of `docker compose config --format json`, in which all short forms are expanded and all paths are absolute.
 * Only the fields that ftest reads are declared. A literal `$` stays escaped as `$$`.
 */

import type { ServerContainer } from '../../harness/systems/descriptors/descriptor.ts';

export interface Mount {
  readonly type: string;
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
  readonly volume?: { readonly nocopy?: boolean; readonly subpath?: string };
  readonly tmpfs?: { readonly mode?: number | string };
}

/** A service's use of a secret or a config. */
export interface FileReference {
  readonly source: string;
  readonly target?: string;
  readonly uid?: string;
  readonly gid?: string;
  readonly mode?: number | string;
}

/** A value is null if the variable is passed through from an environment that lacks it. */
export type Environment = Readonly<Record<string, string | null>>;

interface ServiceNetwork {
  readonly aliases?: readonly string[];
  readonly ipv4_address?: string;
  readonly ipv6_address?: string;
  readonly link_local_ips?: readonly string[];
}

export interface Service {
  readonly [field: string]: unknown;
  readonly image?: string;
  readonly build?: {
    readonly context?: string;
    readonly dockerfile?: string;
    readonly args?: Environment;
    readonly privileged?: boolean;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly platform?: string;
  readonly entrypoint?: readonly string[] | null;
  readonly command?: readonly string[] | null;
  readonly user?: string;
  readonly group_add?: readonly (string | number)[];
  readonly working_dir?: string;
  readonly healthcheck?: Readonly<
    Partial<Record<'interval' | 'timeout' | 'start_period' | 'start_interval', string>>
  > & {
    readonly test?: readonly string[];
    readonly retries?: number;
    readonly disable?: boolean;
  };
  readonly container_name?: string;
  readonly hostname?: string;
  readonly domainname?: string;
  readonly environment?: Environment;
  readonly depends_on?: Readonly<Record<string, { readonly condition?: string; readonly required?: boolean }>>;
  readonly restart?: string;
  readonly scale?: number;
  readonly deploy?: {
    readonly replicas?: number;
    readonly restart_policy?: { readonly condition?: string; readonly max_attempts?: number };
    readonly resources?: { readonly reservations?: { readonly devices?: readonly unknown[] } };
  };
  readonly ports?: readonly { readonly target: number; readonly protocol?: string }[];
  readonly expose?: readonly (string | number)[];
  readonly networks?: Readonly<Record<string, ServiceNetwork | null>>;
  readonly network_mode?: string;
  readonly links?: readonly string[];
  readonly extra_hosts?: readonly string[] | Readonly<Record<string, string | readonly string[]>>;
  readonly dns?: readonly string[];
  readonly dns_search?: readonly string[];
  readonly dns_opt?: readonly string[];
  readonly sysctls?: Readonly<Record<string, string>>;
  readonly volumes?: readonly Mount[];
  readonly volumes_from?: readonly string[];
  readonly tmpfs?: string | readonly string[];
  readonly secrets?: readonly FileReference[];
  readonly configs?: readonly FileReference[];
  readonly pid?: string;
  readonly ipc?: string;
  readonly cap_add?: readonly string[];
  readonly cap_drop?: readonly string[];
  readonly security_opt?: readonly string[];
  /** A hook has some of a service's fields. Unlike the other hooks, each of these runs in a container of its own. */
  readonly pre_start?: readonly Service[];
  readonly post_start?: readonly Service[];
  readonly pre_stop?: readonly Service[];
}

export interface Resource {
  readonly external?: boolean;
  readonly driver?: string;
  readonly driver_opts?: Readonly<Record<string, string>>;
}

export interface AddressPool {
  readonly subnet?: string;
  readonly ip_range?: string;
  readonly gateway?: string;
  readonly aux_addresses?: Readonly<Record<string, string>>;
}

interface Network extends Resource {
  readonly name?: string;
  readonly ipam?: { readonly config?: readonly AddressPool[] };
}

type FileResource = Resource & Readonly<Partial<Record<'file' | 'environment' | 'content', string>>>;

export interface Project {
  readonly name: string;
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes?: Readonly<Record<string, Resource>>;
  readonly networks?: Readonly<Record<string, Network>>;
  readonly secrets?: Readonly<Record<string, FileResource>>;
  readonly configs?: Readonly<Record<string, FileResource>>;
}

export const unescaped = (text: string): string => text.replaceAll('$$', '$');

/** Returns the name in a reference such as `service:db`, or undefined if it refers to something else. */
export const serviceIn = (reference: string | undefined): string | undefined =>
  /^service:(.+)$/.exec(reference ?? '')?.[1];

/** Returns the TCP ports that a service declares, the published ones first. A range counts as its first port. */
export const declaredPorts = ({ ports = [], expose = [] }: Service): readonly number[] => [
  ...new Set([
    ...ports.filter(({ protocol = 'tcp' }) => protocol === 'tcp').map(({ target }) => target),
    ...expose.map(String).flatMap((port) => (port.endsWith('/udp') ? [] : Number.parseInt(port, 10))),
  ]),
];

/** Whether the service's restart policy restarts it after this exit code. */
export function restartsAfter({ restart, deploy }: Service, code: number): boolean {
  const policy = deploy?.restart_policy === undefined ? (restart ?? 'no') : (deploy.restart_policy.condition ?? 'any');
  return policy.startsWith('on-failure') ? code !== 0 : policy !== 'no' && policy !== 'none';
}

/** Returns undefined if the policy has no limit. */
export const restartLimitOf = ({ restart, deploy }: Service): number | undefined =>
  Number(deploy?.restart_policy?.max_attempts ?? restart?.split(':')[1]) || undefined;

/** Describes a service whose image is unknown, so that only its variables can be read. */
export const serverOfService = ({ environment = {} }: Service): ServerContainer => ({
  variable: (name) => unescaped(environment[name] ?? '') || undefined,
  setting: () => undefined,
});

export function extraHostsOf({
  extra_hosts: hosts = [],
}: Service): readonly (readonly [name: string, address: string])[] {
  if (Array.isArray(hosts)) return hosts.map((pair) => pair.split(/[=:](.*)/, 2));
  return Object.entries(hosts).flatMap(([name, addresses]) =>
    [addresses].flat().map((address) => [name, address] as const),
  );
}
