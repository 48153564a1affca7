/**
 * The output of `docker compose config --format json`, in which all short forms are expanded and all paths are absolute.
 * Only the fields that ftest reads are declared. A literal `$` stays escaped as `$$`.
 */

export interface Mount {
  readonly type: string;
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
}

/** A value is null if the variable is passed through from an environment that lacks it. */
export type Environment = Readonly<Record<string, string | null>>;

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
  readonly container_name?: string;
  readonly hostname?: string;
  readonly domainname?: string;
  readonly environment?: Environment;
  readonly depends_on?: Readonly<Record<string, { readonly condition?: string }>>;
  readonly restart?: string;
  readonly scale?: number;
  readonly deploy?: {
    readonly replicas?: number;
    readonly restart_policy?: { readonly condition?: string };
    readonly resources?: { readonly reservations?: { readonly devices?: readonly unknown[] } };
  };
  readonly ports?: readonly { readonly target: number; readonly protocol?: string }[];
  readonly expose?: readonly (string | number)[];
  readonly networks?: Readonly<
    Record<string, { readonly aliases?: readonly string[]; readonly ipv4_address?: string } | null>
  >;
  readonly network_mode?: string;
  readonly links?: readonly string[];
  readonly extra_hosts?: readonly string[] | Readonly<Record<string, string | readonly string[]>>;
  readonly dns?: readonly string[];
  readonly dns_search?: readonly string[];
  readonly dns_opt?: readonly string[];
  readonly sysctls?: Readonly<Record<string, string>>;
  readonly volumes?: readonly Mount[];
  readonly volumes_from?: readonly string[];
  readonly pid?: string;
  readonly ipc?: string;
  readonly cap_add?: readonly string[];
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

export interface Project {
  readonly name: string;
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes?: Readonly<Record<string, Resource>>;
  readonly networks?: Readonly<Record<string, Resource>>;
  readonly secrets?: Readonly<Record<string, Resource & { readonly file?: string; readonly environment?: string }>>;
  readonly configs?: Readonly<Record<string, Resource>>;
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

/** Returns a function that reads one of the service's variables, encoded for a URL. */
export const urlPartReaderOf =
  ({ environment = {} }: Service) =>
  (name: string): string | undefined => {
    const value = environment[name];
    return typeof value === 'string' ? encodeURIComponent(unescaped(value)) : undefined;
  };
