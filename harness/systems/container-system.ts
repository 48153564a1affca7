/**
 * A third-party system that runs in containers, or as processes of this machine: what to start for each node, and how to
 * speak to it. A runtime with real time carries it out; the simulator cannot.
 */
import type { Outcome, ServiceName, ServiceOp } from '../../protocol/service.ts';
import type { Guarantee, NodeSystem, Target, TargetOption } from '../../protocol/system.ts';
import type { TestSpec } from '../spec.ts';
import type { ExternalCluster } from './external-cluster.ts';
import type { Reach } from './reach.ts';
import type { RegisteredSystem, TestedSystem } from './target-kind.ts';
import type { Credentials, TlsFiles } from './tls.ts';

/** What a container is made of. */
export type ImageSource =
  /** By name; pulled by Docker where this machine has it not. */
  | { readonly image: string }
  /**
   * Built of this file; its folder is the context unless another is named. Paths are absolute, or begin where ftest
   * runs.
   */
  | { readonly dockerfile: string; readonly context?: string | undefined }
  /**
   * Made of this machine's own programs with their shared libraries, each in /bin of an otherwise empty image. Further
   * files and folders lie where they do on this machine; a relative path begins where ftest runs, and so does the node.
   */
  | {
      readonly programs: readonly MachineProgram[];
      readonly files?: readonly string[];
      /**
       * By name, the image in which the system's makers publish it, and in which the plan's command works too. It is taken
       * instead if Docker has it. It is pulled if this machine lacks a program, or if its installation is unsupported.
       */
      readonly official?: string;
      readonly installation?: Installation;
      /** What messages call that which is made of it, where that is no node. */
      readonly of?: string;
    };

/** Describes the server that is installed on this machine, and what the plan requires of it. */
export interface Installation {
  /** The program or folder that the summary names: an absolute path, or a name on the PATH. */
  readonly server: string;
  /** A command that prints a version, and the lowest version that the plan supports. */
  readonly version?: { readonly command: readonly string[]; readonly from: string };
  /** Absolute paths that must exist before an image can be built from the installation. */
  readonly layout?: readonly string[];
  /** The user selected this installation, so it wins even if Docker has the official image. */
  readonly isSelected?: boolean;
}

/** Describes a server on the PATH that prints its version when it is run with `flag`. */
export const installed = (server: string, from: string, flag = '--version'): Installation => ({
  server,
  version: { command: [server, flag], from },
});

/** The image that a test asks for, in the place of the usual one. */
export function namedImage({ options }: Pick<TestSpec, 'options'>): ImageSource | undefined {
  const { image, dockerfile } = options;
  if (image !== undefined) return { image };
  return dockerfile === undefined ? undefined : { dockerfile };
}

/** A program of this machine, with the Debian package that it comes in, or else what to do to have it. */
export type MachineProgram = { readonly name: string } & (
  | { readonly debianPackage: string }
  | { readonly toHaveIt: string }
);

/** `apt-get install …`, or whatever else it takes. */
export const toHave = (program: MachineProgram): string =>
  'toHaveIt' in program ? program.toHaveIt : `apt-get install ${program.debianPackage}`;

/** Nodes of one kind, in a cluster that has several. */
export interface NodeRole {
  /** How many there are; of the first role it is the default, and `--nodes` says another number. */
  readonly nodes: number;
  /** Whether clients have their nodes among them: default yes. */
  readonly clients?: boolean;
}

/** By name; the nodes are called by it: `database1`, `database2`, `watcher1`. */
export type Roles = Readonly<Record<string, NodeRole>>;

/** By port that the target names. */
export type Ports = Readonly<Record<number, number>>;

export interface Member {
  readonly id: string;
  readonly address: string;
  readonly ports: Ports;
  /** Where the target has roles. */
  readonly role?: string;
}

/** What decides how a node is started. */
export interface Placement {
  /** n1, n2, …, or by its role; also its host name on the network of the nodes. */
  readonly id: string;
  /** Where the target has roles. */
  readonly role?: string;
  /** IPv4, on the network of the nodes. The same after every kill. */
  readonly address: string;
  /**
   * On which it is to listen, for each port that the target names: the same, but where all nodes share the network of this
   * machine.
   */
  readonly ports: Ports;
  /** For its data: absolute, and its own. What lies there survives a kill where it is one of the volumes. */
  readonly folder: string;
  /** All nodes that belong to the cluster, this one included, in order, and where this one reaches them. */
  readonly members: readonly Member[];
  /**
   * How often it has joined a cluster that was there, each time as a new node: what lies in its volumes is none of its own.
   * Left out as long as it has not.
   */
  readonly joined?: number;
  /** With `--tls`: its certificate, which it is to serve clients with. */
  readonly tls?: TlsFiles;
  /** The target's options, each with a value. */
  readonly options: Readonly<Record<string, string>>;
}

/** One node's container, or process. It is made once, and started again after each kill. */
export interface ContainerPlan {
  /** Left out where nodes are processes of this machine only. */
  readonly image?: ImageSource;
  /** In the place of the image's own. */
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  /**
   * In the place of `command`, several programs by name, which share the node's network and volumes. The node ends with the
   * first that does. Faults concern all of them, but for `kill-process` and `pause-process`.
   */
  readonly processes?: Readonly<Record<string, { readonly command: readonly string[] }>>;
  /** A node that has ended by itself is started again, a second later. It counts as a crash nevertheless. */
  readonly restart?: 'always';
  readonly environment?: Readonly<Record<string, string>>;
  /** `name` or `uid:gid`; the image's own where it is left out. */
  readonly user?: string;
  readonly workingFolder?: string;
  /** Absolute folders whose content survives a kill, and which damage to files may concern. */
  readonly volumes?: readonly string[];
  /**
   * By absolute path, the text of files such as its configuration. They are written before each start; what the program
   * may change for good, `once`, before the first only: such a file lies in one of the volumes. What is `secret` only
   * the node's user may read; in a container that takes a `user` by number.
   */
  readonly files?: Readonly<
    Record<string, string | { readonly text: string; readonly once?: true; readonly secret?: true }>
  >;
  /** Absolute paths of logs, each in one of the volumes; what the container prints is logged in any case. */
  readonly logFiles?: readonly string[];
  /**
   * Its programs ask libc for the time: their clock can be faked by libfaketime, a library of this machine that is
   * loaded into them. Programs of Go ask the kernel, those that are linked statically or with musl cannot load it, and
   * those that allocate by jemalloc, as Redis, hang with it.
   */
  readonly clock?: 'libfaketime';
}

/** Where the harness reaches a node. */
export interface Endpoint {
  /** n1, n2, …, or by its role. */
  readonly node: string;
  /** Where the target has roles. */
  readonly role?: string;
  readonly host: string;
  /** By port in the container, the port on the host. */
  readonly ports: Readonly<Record<number, number>>;
  /** `host:port`, of its main port. */
  readonly address: string;
  /** Its host in the network of the nodes, by which the system may name it; `host` where it is left out. */
  readonly inside?: string;
  /** With `--tls`: whom a client trusts, and what it shows where it is asked for a certificate. */
  readonly tls?: Credentials;
}

/** What a client is opened for. */
export interface ClientSetting {
  /** Its own node. */
  readonly endpoint: Endpoint;
  /** All nodes, in order. Behind HAProxy that is the only one, and the client's own. */
  readonly endpoints: readonly Endpoint[];
  /**
   * Where this machine reaches an address that the system has named, such as `10.0.0.3:6379` or `n3:6379`. Throws where no
   * node has it.
   */
  readonly reach: Reach;
  /** The client's process: a number that is never used again. */
  readonly process: number;
  readonly options: Readonly<Record<string, string>>;
  /**
   * What the names of all that it writes begin with, in a cluster that ftest did not start: `ftest-3f2a91c4-`. Empty
   * elsewhere.
   */
  readonly prefix: string;
}

/** The client of one process, which speaks to its node, or finds one itself. */
export interface SystemClient {
  /**
   * Sends one op and tells how it ended; there is never a second one under way. An op that is `ok` has what it found
   * for a value; of one without a result, such as a write, the value is left as it was asked. A rejection stands for
   * `info`, of an op that only reads, and where a NoAnswer says that nothing was sent, for `fail`. That anything else
   * certainly did not happen, also because no connection was made for it, is said by resolving with `fail`. The signal
   * is aborted when the answer is no longer waited for.
   */
  invoke(op: ServiceOp, signal: AbortSignal): Promise<Outcome>;
  /** The process is dead, or the run over: lets go of connections, and says nothing more to the system. */
  close(): void;
}

/** What a node says of itself. */
export interface MemberStatus {
  readonly role: string;
  /** Of the election, where the system counts them; else 0. */
  readonly term: number;
  readonly primary: boolean;
}

/** A system that is none of ftest's own: what is the same wherever it runs. */
export interface ThirdPartySystem extends Target {
  readonly options: readonly TargetOption[];
  /**
   * The promises of one service under these options; `promises` where it is left out.
   *
   * @param isBalanced that clients do not keep to one node, by `--balance`.
   * @param nodes how many there are.
   */
  promisesWith?(
    options: Readonly<Record<string, string>>,
    service: ServiceName,
    isBalanced?: boolean,
    nodes?: number,
  ): readonly Guarantee[];
  /**
   * Whether a node serves; asked again and again after each start. Where it is left out: its first client port takes
   * connections.
   */
  ready?(endpoint: Endpoint, signal: AbortSignal): Promise<boolean>;
  /** Once, when all nodes are ready for the first time. */
  setUp?(endpoints: readonly Endpoint[], options: Readonly<Record<string, string>>): Promise<void>;
  /**
   * Returns the version that a node runs, for the summary and the stored results. Called when the node is ready and after
   * an upgrade, and retried if it rejects. Returns undefined for a node that cannot report a version.
   */
  version?(endpoint: Endpoint, signal: AbortSignal): Promise<string | undefined>;
  /** The target has never run against the real system, so every run carries a warning. */
  readonly untested?: true;
  /** What the node is now; asked about twice a second. Without it no fault can aim at primaries. */
  status?(endpoint: Endpoint, signal: AbortSignal): Promise<MemberStatus>;
  /**
   * Whether the system has converged after the heal, so that what it shows is there to stay: one primary, say, which all
   * others follow. Asked again and again until it says so; then the final reads begin. A rejection stands for no. Without
   * it the final reads are repeated until two rounds agree, half of recoveryMs apart, which takes longer and shows less.
   */
  settled?(
    endpoints: readonly Endpoint[],
    signal: AbortSignal,
    options: Readonly<Record<string, string>>,
  ): Promise<boolean>;
  /**
   * How long the system may take to serve again once packets flow, in milliseconds. It must cover the system's own
   * reconnect timers and an election. Default 30,000. After partitions and packet loss, ftest adds up to 120 s for TCP
   * backoff.
   */
  readonly recoveryMs?: number;
  /**
   * `cluster` where a client finds the node itself that it speaks to: it is then asked also while its own is down. Default
   * `node`: ops for a node that is down are not sent.
   */
  readonly clientsSpeakTo?: 'node' | 'cluster';
  /** How to open a client, for each service that it offers. */
  readonly clients: Readonly<Partial<Record<ServiceName, (setting: ClientSetting) => SystemClient>>>;
}

/** How nodes leave a cluster and join it. Both are called again after a rejection, also where they did their work. */
export interface SystemMembership {
  /** The node has been killed, and does not come back as it was. `members` are those that are left. */
  remove(node: Endpoint, members: readonly Endpoint[], signal: AbortSignal): unknown;
  /** Before the node is started, by a plan that knows `joined`. */
  add(node: Endpoint, members: readonly Endpoint[], signal: AbortSignal): unknown;
}

/** Where a load balancer passes on what comes to one of its ports. */
export interface BalancedPort {
  /** The port of the nodes; default: the same. */
  readonly to?: number;
  /** Only to nodes that answer this with 200, by TLS where the run has that; default: to all that take connections. */
  readonly health?: { readonly port: number; readonly path: string; readonly method?: 'GET' | 'HEAD' | 'OPTIONS' };
}

export type BalancedPorts = Readonly<Record<number, BalancedPort>>;

export interface ContainerSystem extends ThirdPartySystem {
  /** That it takes `--tls`: its plan heeds `tls` of the placement, and its clients that of their endpoints. */
  readonly tls?: boolean;
  /** An alternative to `version`. Its first group captures the version from a line of the node's log. */
  readonly versionInLog?: RegExp;
  /** Left out where all nodes always belong to the cluster. */
  readonly membership?: SystemMembership;
  /**
   * How many nodes it can have, or of the first role; any number where it is left out. The first is the default, else the
   * number of that role, else 5.
   */
  readonly sizes?: readonly number[];
  /**
   * Where nodes are of several kinds. Faults are drawn within one: of three databases and three watchers a majority is one of
   * databases, or one of watchers. A function where they depend on the target's options; undefined then stands for none.
   */
  readonly roles?: Roles | ((options: Placement['options']) => Roles | undefined);
  /** Ports on which clients speak to a node: published on 127.0.0.1. */
  readonly clientPorts: readonly number[];
  /** Which of them one node has, its main one first; all where it is left out. */
  clientPortsOf?(id: string): readonly number[];
  /**
   * Of `--balance haproxy`, the first client port among them; default: all client ports. Where clients speak to the cluster there
   * is no default: it says that they make do with HAProxy for their only endpoint.
   */
  readonly balancedPorts?: BalancedPorts;
  /** Ports on which nodes speak to each other: what a delay concerns. */
  readonly peerPorts: readonly number[];
  /** By which nodes find each other, besides n1, n2, … */
  hostNames?(id: string): readonly string[];
  plan(placement: Placement): ContainerPlan;
}

/** The definition of a target, as its author writes it. */
export type AnySystem = NodeSystem | ContainerSystem | ExternalCluster;

const thirdPartyRecoveryMs = 30_000;

/** A `recoveryMs` for a system that may wait out these timers, in milliseconds, before it starts to recover. */
export const recoveryAfter = (timersMs: Readonly<Record<string, number>>): number =>
  Object.values(timersMs).reduce((sum, ms) => sum + ms, thirdPartyRecoveryMs);

/** How long after the heal a target may take to serve again, in milliseconds. */
export const recoveryMsOf = (system: RegisteredSystem): number =>
  system.kind === 'state-machine' ? 10_000 : (system.recoveryMs ?? thirdPartyRecoveryMs);

/** How many nodes a test of it has by default, or of its first role. */
export function nodesOf(system: RegisteredSystem): number {
  if (system.kind === 'existing-cluster') return system.nodes.length;
  if (system.kind !== 'server') return 5;
  const [first] = typeof system.roles === 'object' ? Object.values(system.roles) : [];
  return system.sizes?.[0] ?? first?.nodes ?? 5;
}

/** All that a target names. */
export const portsOf = ({ clientPorts, peerPorts }: ContainerSystem): readonly number[] => [
  ...new Set([...clientPorts, ...peerPorts]),
];

/** Of nodes that have a network of their own each. */
export const ownPorts = (system: ContainerSystem): Ports =>
  Object.fromEntries(portsOf(system).map((port) => [port, port]));

/** Of nodes that have files of their own each. */
export const ownFolder = '/data';

/** The client port by which a node shows that it is there. */
export const mainPortOf = (system: Pick<ContainerSystem, 'clientPorts' | 'clientPortsOf'>, id: string): number =>
  system.clientPortsOf?.(id).find((port) => system.clientPorts.includes(port)) ?? (system.clientPorts[0] as number);

/** Returns the warning for a target that has never run against the real system. */
export const untestedWarnings = (target: TestedSystem): readonly string[] =>
  (target.kind === 'server' || target.kind === 'existing-cluster') && target.untested
    ? [
        `The ${target.name} target has never been run against a real server. Check a failure or a violation against the server's logs before you report it.`,
      ]
    : [];
