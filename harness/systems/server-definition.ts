/**
 * The definition of a third-party server: how to start each node, in a container or as a local process, and how to talk
 * to it. The simulator can run such a target too.
 */

import type { ReplicaDigest } from '../../checkers/properties/convergence.ts';
import type { Outcome, ServiceName, ServiceOp } from '../../node-contract/service.ts';
import type { Guarantee, NodeSystem, Target, TargetOption, TuningParameter } from '../../node-contract/system.ts';
import { specOptions } from '../options/spec-options.ts';
import type { TestSpec } from '../spec/spec.ts';
import type { ContainerSettings, UnpackedImages } from './container-settings.ts';
import type { Database, PreparedData } from './databases.ts';
import type { ExternalCluster } from './external-cluster.ts';
import type { Reach } from './reach.ts';
import type { StackSettings } from './stack.ts';
import type { StandIn, StandInState } from './stand-ins.ts';
import type { RegisteredSystem, TestedSystem } from './target-kind.ts';
import type { Credentials, TlsFiles } from './tls.ts';

/** The source of a node's container image. */
export type ImageSource =
  /** An image name. Docker pulls the image if it is not present locally. The simulator also takes the path of an archive, such as `./app.tar`. */
  | { readonly image: string }
  /** A Dockerfile to build. `context` defaults to its folder. Relative paths start at the working directory. */
  | { readonly dockerfile: string; readonly context?: string | undefined }
  /** An image assembled from programs that are installed on this machine. */
  | {
      /** The programs to copy into /bin of an otherwise empty image, together with their shared libraries. */
      readonly programs: readonly MachineProgram[];
      /**
       * Additional files and folders, copied to the same paths as on this machine. Relative paths start at ftest's
       * working directory, which is also the node's.
       */
      readonly files?: readonly string[];
      /**
       * The name of the system's official image, in which the plan's command must work too. It is preferred if Docker
       * already has it. It is pulled if a program is missing or the local installation is unsupported.
       */
      readonly official?: string;
      /** The requirements on the local installation. */
      readonly installation?: Installation;
      /** The name that messages use for the container if it is not a node, such as `HAProxy`. */
      readonly of?: string;
    };

/** The server that is installed on this machine, and the plan's requirements on it. */
export interface Installation {
  /** The program or folder that the summary names: an absolute path, or a name on the PATH. */
  readonly server: string;
  /** A command that prints a version, and the lowest version that the plan supports. */
  readonly version?: { readonly command: readonly string[]; readonly from: string };
  /** Absolute paths that must exist before an image can be built from the installation. */
  readonly layout?: readonly string[];
  /** Whether the user selected this installation. It is then used even if Docker has the official image. */
  readonly isSelected?: boolean;
}

/** Describes a server on the PATH that prints its version when it is run with `flag`. */
export const installationOnPath = (server: string, from: string, flag = '--version'): Installation => ({
  server,
  version: { command: [server, flag], from },
});

/** Returns the image that `--image` or `--dockerfile` selects in place of the plan's. */
export function namedImage(spec: Pick<TestSpec, 'options'>): ImageSource | undefined {
  const { image, dockerfile } = specOptions(spec);
  if (image !== undefined) return { image };
  return dockerfile === undefined ? undefined : { dockerfile };
}

/** Returns the folder that `--program-dir` selects, as a field of a placement. */
export function programDirOf(spec: Pick<TestSpec, 'options'>): Pick<Placement, 'programDir'> {
  const { programDir } = specOptions(spec);
  return programDir === undefined ? {} : { programDir };
}

/**
 * A program that must be installed on this machine. The Debian package or the instructions in `toHaveIt` are shown if
 * it is missing.
 */
export type MachineProgram = { readonly name: string } & (
  | { readonly debianPackage: string }
  | { readonly toHaveIt: string }
);

export const installInstructions = (program: MachineProgram): string =>
  'toHaveIt' in program ? program.toHaveIt : `apt-get install ${program.debianPackage}`;

/** One kind of node in a cluster that has several kinds. */
export interface NodeRole {
  /** The number of nodes. For the first role it is a default, which `--nodes` overrides. */
  readonly nodes: number;
  /** The names of the nodes, as many as `nodes`. Default: the role's name and a number. */
  readonly names?: readonly string[];
  /** Whether clients connect to these nodes. Default: true. */
  readonly clients?: boolean;
  /**
   * Whether these nodes need a majority to make progress. Otherwise default faults and reports do not refer to
   * majorities. Default: true for three or more nodes.
   */
  readonly quorum?: boolean;
}

/** The roles of a cluster, by name. Nodes are named after their role: `database1`, `database2`, `watcher1`. */
export type Roles = Readonly<Record<string, NodeRole>>;

/** Maps each port that the target declares to the actual port. */
export type Ports = Readonly<Record<number, number>>;

/** A member of the cluster, as another node reaches it. */
export interface Member {
  /** The member's id. */
  readonly id: string;
  /** Its IPv4 address on the cluster network. */
  readonly address: string;
  /** Its actual port for each port that the target declares. */
  readonly ports: Ports;
  /** Its role, if the target has roles. */
  readonly role?: string;
}

/** The identity, address, and storage of one node, and the other members of its cluster. */
export interface Placement {
  /** The node's id, such as `n1` or `watcher2`. It is also its host name on the cluster network. */
  readonly id: string;
  /** The node's role, if the target has roles. */
  readonly role?: string;
  /** The node's IPv4 address on the cluster network. It does not change across restarts. */
  readonly address: string;
  /**
   * The port to listen on for each port that the target declares. The two differ only if all nodes share this machine's
   * network.
   */
  readonly ports: Ports;
  /** The absolute path of the node's private data folder. List it in `volumes` so that it survives a kill. */
  readonly folder: string;
  /** All members of the cluster in order, including this node. */
  readonly members: readonly Member[];
  /**
   * How often the node has rejoined the running cluster after being removed. It joins as a new member each time, so it
   * must not reuse the data in its volumes. Absent until the first time.
   */
  readonly joined?: number;
  /** With `--tls`, the certificate files that the node must use to serve clients. */
  readonly tls?: TlsFiles;
  /**
   * With `--program-dir`, the absolute path of that folder. ftest puts its programs first on the node's PATH, so a plan
   * needs this only to find other files of the installation, such as jars.
   */
  readonly programDir?: string;
  /** Set if the node runs in the simulator. */
  readonly isSimulated?: true;
  /** @internal */
  readonly isInDocker?: true;
  /** Set in the runs of `races`. They are short, and never crash a database. */
  readonly isRaceSearch?: true;
  /** Replaces the `schema` and `migrate` of the node's database, during a harvest. @internal */
  readonly replacedSchema?: readonly string[] | undefined;
  /** Set if the node's migration does not get the target's `defaultEnvironment`. @internal */
  readonly omitsDefaults?: boolean | undefined;
  /** The connection URL of each of the target's `databases`, by name. ftest always sets it. */
  readonly urls?: Readonly<Record<string, string>>;
  /** The value of every target option and tuning parameter, including defaults. Numbers are given as text. */
  readonly options: Readonly<Record<string, string>>;
}

/** The placement that ftest passes to the `plan` of a definition. */
export interface PlanInput extends Placement {
  /** The connection URL of each of the target's `databases`, by name. */
  readonly urls: Readonly<Record<string, string>>;
}

/** Describes the container or process of one node. It is created once and restarted after each kill. */
export interface NodePlan {
  /** The container image. Omit it if the nodes run only as local processes. */
  readonly image?: ImageSource;
  /** Overrides the image's entrypoint. */
  readonly entrypoint?: readonly string[];
  /** The command and its arguments. Default: the image's command. */
  readonly command?: readonly string[];
  /** Replaces `command` in all starts after the node was first ready, for example to omit a flag that creates the cluster. */
  readonly restartCommand?: readonly string[];
  /** The ids of the nodes that must be ready before this one starts for the first time. */
  readonly startsAfter?: readonly string[];
  /** A further wait before the first start. @internal */
  readonly startDelayMs?: number;
  /**
   * An alternative to `command`: several named processes that share the node's network and volumes. The node stops when
   * any of them exits. Faults affect all of them, except `kill-process` and `pause-process`.
   */
  readonly processes?: Readonly<Record<string, { readonly command: readonly string[] }>>;
  /**
   * A command that fills the empty volumes before the first start. Its result is cached for later runs, so it must suit
   * any node. It sees the plan's files outside the volumes, except certificates. Runtimes may skip it, so the node's
   * command must still initialize empty volumes.
   */
  readonly initialize?: readonly string[];
  /** Work that ftest does while `initialize` runs. No runtime skips the initialization then. @internal */
  readonly preparation?: Preparation;
  /**
   * With `native`, the simulator runs a Node.js program under its supervisor, as it runs any other program. That is
   * slower, but allows worker threads, child processes, and native addons. With `image`, it runs the plan's image instead of the
   * project's files or an installed program.
   */
  readonly simulator?: 'native' | 'image';
  /** Set once the simulator has the plan's image. @internal */
  readonly container?: ContainerSettings;
  /** Restarts the node one second after it exits unexpectedly. The exit still counts as a crash; see `mayExitWithout`. */
  readonly restart?: 'always';
  /** Makes the node ready at the first matching line of its log after each start, instead of by its port or by `ready`. */
  readonly readyInLog?: RegExp | undefined;
  /** Environment variables. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The user to run as, given as `name` or `uid:gid`. Default: the image's user. */
  readonly user?: string;
  /** The working directory of the command. */
  readonly workingFolder?: string;
  /** The absolute paths of the folders that survive a kill. File faults damage only files in these folders. */
  readonly volumes?: readonly string[];
  /**
   * Declares that the node may store its data outside `volumes`, such as in `./data`. The simulator then treats all files that it
   * writes like those of a volume. As a real process, it gets a private copy of its working folder.
   */
  readonly keepsAllFiles?: boolean;
  /**
   * Files to write before each start, such as the configuration, by absolute path.
   *
   * - With `once`, the file is written only before the first start, so the server may change it. It must be in a
   *   volume.
   * - With `secret`, only the node's user can read it. In a container, this requires a numeric `user`.
   */
  readonly files?: Readonly<
    Record<string, string | { readonly text: string; readonly once?: true; readonly secret?: true }>
  >;
  /**
   * The absolute paths of log files to collect, each inside a volume. Standard output and error are always collected.
   */
  readonly logFiles?: readonly string[];
  /**
   * Enables clock faults by preloading this machine's libfaketime. It works only for programs that get the time from
   * libc. Go programs call the kernel directly, static and musl binaries cannot load the library, and programs that use
   * jemalloc, such as Redis, hang with it.
   */
  readonly clock?: 'libfaketime';
}

/** Loads data into a server that a plan's `initialize` command has started, and then stops that server. @internal */
export interface Preparation {
  /** Describes the work for a notice, such as "running the migration knex migrate:latest". May be empty. */
  readonly activity: string;
  /**
   * The command that fills the volumes before `initialize`, and a text that changes whenever its result would. All schemas,
   * projects, and start times share that result.
   */
  readonly emptyData: { readonly command: readonly string[]; readonly key: string };
  /** The migration's command. */
  readonly migrate?: readonly string[] | undefined;
  /**
   * Returns a text that changes whenever the result would.
   *
   * @param seesReads Whether the caller tracks the files that commands read, so that the text need not cover them.
   */
  key(seesReads: boolean): string;
  /** @param execute Runs a command that can reach the server, with further variables. Rejects if it fails. */
  run(
    server: Pick<Endpoint, 'host' | 'ports'> & { readonly isSimulated?: boolean },
    execute: (
      command: readonly string[],
      environment: Readonly<Record<string, string>>,
      scratchServers: readonly ScratchServer[],
    ) => Promise<void>,
    signal: AbortSignal,
  ): Promise<PreparedData>;
}

/** A server that listens on 127.0.0.1 while a migration runs, and whose data is discarded. @internal */
export interface ScratchServer {
  readonly command: readonly string[];
  readonly port: number;
  /** Matches the line that it prints when it accepts connections. */
  readonly readyLine: RegExp;
}

/** The address at which ftest and its clients reach a node. */
export interface Endpoint {
  /** The node's id, such as `n1` or `watcher2`. */
  readonly node: string;
  /** The node's role, if the target has roles. */
  readonly role?: string;
  /** The host to connect to. */
  readonly host: string;
  /** The port to connect to for each client port that the target declares. */
  readonly ports: Readonly<Record<number, number>>;
  /** The node's main port as `host:port`. */
  readonly address: string;
  /** The node's address on the cluster network, which the system may use in redirects. Default: `host`. */
  readonly inside?: string;
  /** With `--tls`, the CA to trust and the client certificate to present. */
  readonly tls?: Credentials;
  /** Present if the node is a stand-in. @internal */
  readonly standIn?: StandInState;
  /** Returns how often another node has sent data to this one. Present only for a cluster file in the simulator. @internal */
  readonly arrivalsFrom?: (node: string) => number;
}

/** The argument of the function that opens a client. */
export interface ClientSetting {
  /** The node that this client is assigned to. */
  readonly endpoint: Endpoint;
  /** All nodes, in order. Behind HAProxy it contains only the proxy, which is also `endpoint`. */
  readonly endpoints: readonly Endpoint[];
  /**
   * Translates an address on the cluster network, such as `10.0.0.3:6379` or `n3:6379`, into one that this machine can
   * reach. Throws if no node has that address.
   */
  readonly reach: Reach;
  /** The client's process number, which is never reused within a run. */
  readonly process: number;
  /** The value of every target option, including defaults. */
  readonly options: Readonly<Record<string, string>>;
  /**
   * In an existing cluster, the prefix that the client must add to every name it writes, such as `ftest-3f2a91c4-`.
   * Empty for a cluster that ftest started.
   */
  readonly prefix: string;
}

/** A client of a third-party system. Each process has its own, which talks to its assigned node or finds one itself. */
export interface SystemClient {
  /**
   * Sends one op and resolves with its outcome. A client never has two ops in flight.
   *
   * - Resolve with `ok` and the result. For an op without a result, such as a write, keep the requested value.
   * - Resolve with `fail` only if the op definitely did not take effect, for example because no connection was made.
   * - A rejection counts as `info`. It counts as `fail` if the op is read-only, or if the error is a `NoAnswer` that
   *   shows that nothing was sent.
   *
   * `signal` aborts when ftest stops waiting for the reply.
   */
  invoke(op: ServiceOp, signal: AbortSignal): Promise<Outcome>;
  /** Closes all connections without sending anything more. Called when the process is retired or the run ends. */
  close(): void;
}

/** A node's view of its own role. */
export interface MemberStatus {
  /** The role in the system's own terms, such as `leader` or `replica`. */
  readonly role: string;
  /** The election term, or 0 if the system has none. */
  readonly term: number;
  /** Whether the node believes that it is a primary. */
  readonly primary: boolean;
}

/** The fields that all third-party targets share, whether or not ftest starts their nodes. */
export interface ThirdPartySystem extends Target {
  /** The choices that `--target-option` can set. */
  readonly options: readonly TargetOption[];
  /**
   * Returns the guarantees for one service under the given target options. Default: `guarantees`.
   *
   * @param isBalanced whether `--balance` lets clients switch between nodes
   * @param nodes the size of the cluster
   */
  guaranteesWith?(
    options: Readonly<Record<string, string>>,
    service: ServiceName,
    isBalanced?: boolean,
    nodes?: number,
  ): readonly Guarantee[];
  /** @deprecated Use `guaranteesWith`. */
  readonly promisesWith?: NonNullable<ThirdPartySystem['guaranteesWith']>;
  /** @deprecated Use `guarantees`. */
  readonly promises: readonly Guarantee[];
  /**
   * Whether the node is ready to serve. It is polled after each start. Default: the node is ready once its first client
   * port accepts connections.
   */
  ready?(endpoint: Endpoint, signal: AbortSignal): Promise<boolean>;
  /** Initializes the cluster, for example by creating tables. Called once, when all nodes are first ready. */
  setUp?(endpoints: readonly Endpoint[], options: Readonly<Record<string, string>>): Promise<void>;
  /** Continues `setUp` with the work that only this service needs. Runs of different services then share no boot. @internal */
  setUpService?(
    service: ServiceName,
    endpoints: readonly Endpoint[],
    options: Readonly<Record<string, string>>,
  ): Promise<void>;
  /** The time limit of `setUp`. Default: 60,000. */
  readonly setUpTimeoutMs?: number;
  /**
   * Returns the version that a node runs, for the summary and the stored results. Called when the node is ready and after
   * an upgrade, and retried if it rejects. Returns undefined for a node that cannot report a version.
   */
  version?(endpoint: Endpoint, signal: AbortSignal): Promise<string | undefined>;
  /** Set if the target has never been run against the real system. Every run then carries a warning. */
  readonly untested?: true;
  /**
   * Returns the node's current role. It is polled about twice a second. Without it, ftest infers the leader.
   *
   * @param polling If present, it is the same for all polls of one incarnation of the node, and aborts after the last of them. A
   * connection may be kept until then.
   */
  status?(endpoint: Endpoint, signal: AbortSignal, polling?: AbortSignal): Promise<MemberStatus>;
  /**
   * Whether the system has converged after the heal, for example to one primary that all other nodes follow. It is
   * polled until it returns true, and then the final reads begin. A rejection counts as false.
   *
   * Without it, ftest repeats the final reads, up to `recoveryMs / 2` apart, until two rounds agree,
   * which is slower and proves less.
   */
  settled?(
    endpoints: readonly Endpoint[],
    signal: AbortSignal,
    options: Readonly<Record<string, string>>,
  ): Promise<boolean>;
  /**
   * How long the system may take to serve again once packets flow, in milliseconds. It must cover the system's
   * reconnect timers and an election. Default: 30,000. After partitions and packet loss, ftest adds up to 120 s for TCP
   * backoff.
   */
  readonly recoveryMs?: number;
  /**
   * With `node`, the default, ftest does not send ops to a client whose node is down. Use `cluster` if clients find a
   * live node themselves, so that they keep receiving ops.
   */
  readonly clientRouting?: 'node' | 'cluster';
  /** @deprecated Use `clientRouting`. */
  readonly clientsSpeakTo?: 'node' | 'cluster';
  /** A function that opens a client, for each service that the system offers. */
  readonly clients: Readonly<Partial<Record<ServiceName, (setting: ClientSetting) => SystemClient>>>;
}

/**
 * Changes the membership of the cluster. ftest retries both functions until they resolve, so both must be idempotent.
 */
export interface SystemMembership {
  /** Removes a node that has been killed and will not return with its data. `members` are the remaining nodes. */
  remove(node: Endpoint, members: readonly Endpoint[], signal: AbortSignal): unknown;
  /** Adds a node to the cluster. The node is then started with `joined` set in its placement. */
  add(node: Endpoint, members: readonly Endpoint[], signal: AbortSignal): unknown;
}

/** One of a system's own operations, such as a compaction, which the `operation` nemesis runs as a fault. */
export interface SystemOperation {
  /** The name that `--operation` and schedules use. */
  readonly name: string;
  /** A description of what it does. */
  readonly summary: string;
  /** The smallest cluster in which it can succeed. Default: 1. */
  readonly nodesMin?: number;
  /**
   * Runs the operation on one node and resolves when it is done. A rejection is recorded, and the run continues. `signal`
   * aborts after 10 s, or when the fault ends. `endpoints` are those of all nodes.
   */
  run(endpoint: Endpoint, signal: AbortSignal, endpoints: readonly Endpoint[]): unknown;
}

/** A command that runs periodically in production, and then exits. */
export interface CronCommand {
  /** The program and its arguments. It runs on a machine of its own, so it does not see the files that nodes have written. */
  readonly command: readonly string[];
  /** The role whose plan provides the environment variables, files, and working directory. Default: the first role. */
  readonly role?: string;
  /** Declares that two runs never overlap. Default: false. */
  readonly single?: boolean;
}

/** The backend of one load balancer port. */
export interface BalancedPort {
  /** The port on the nodes. Default: the load balancer's port. */
  readonly to?: number;
  /**
   * An HTTP health check, which uses TLS with `--tls`. A node is healthy if it answers with status 200. By default, a
   * node is healthy if it accepts connections.
   */
  readonly health?: { readonly port: number; readonly path: string; readonly method?: 'GET' | 'HEAD' | 'OPTIONS' };
}

/** The backends of a load balancer, by the port on which it listens. */
export type BalancedPorts = Readonly<Record<number, BalancedPort>>;

/**
 * A third-party server whose nodes ftest starts, in containers or as local processes. Create one with `defineTarget`.
 */
export interface ServerDefinition extends ThirdPartySystem {
  /**
   * Whether the target supports `--tls`. Its plan must then use the placement's `tls`, and its clients the endpoint's.
   */
  readonly tls?: boolean;
  /** The numbers that `--target-option` sets and `explore` lowers. `plan` finds their values in `options`. */
  readonly tuningParameters?: readonly TuningParameter[];
  /** An alternative to `version`. Its first group captures the version from a line of the node's log. */
  readonly versionInLog?: RegExp;
  /**
   * Matches the log line of a server that keeps running after a disk error, but needs a restart by design. If the node has had
   * `eio`, `enospc`, or `failed-fsync` since its last start, ftest restarts it once its disk is restored.
   */
  readonly haltedInLog?: RegExp;
  /**
   * Declares that `status` reports the current term of one Raft group, or of a protocol with the same rules: a node's
   * term never decreases, a leader has synced its term, and a term has at most one leader. Every run then checks these
   * rules. A term of 0 is ignored. Do not set this if the term is that of the last applied entry.
   */
  readonly raftTerms?: boolean;
  /**
   * The databases and roles without which the other nodes may exit, because an orchestrator would restart them. ftest restarts
   * them too, and accepts an exit during a fault of such a dependency or of the link to it, and for 5 s afterwards.
   */
  readonly mayExitWithout?: readonly string[];
  /**
   * Declares that a node may exit while it starts if it cannot reach its peers. ftest then starts it again, as a service manager
   * would. That is a violation only if the node cannot start after the heal either.
   */
  readonly retriesStarts?: boolean;
  /**
   * For `races`: whether the application has refused a request, although the status is not from 400 to 499. A request that was
   * refused may have had no effect.
   */
  isRefusal?(reply: ApplicationReply): boolean;
  /**
   * For `races`: the routes whose sender may deliver a request again, such as `POST /webhooks/stripe`. The method is optional.
   * In the path, `:name` matches one segment, and `*` matches any text.
   */
  readonly webhooks?: readonly string[];
  /**
   * For `races`: the calls of stand-ins that only notify someone, such as `POST api.example.com/v1/messages`. An interrupted job may
   * repeat or lose one, as it may a mail. The method and the path are optional, and the path is matched as in `webhooks`.
   */
  readonly notifications?: readonly string[];
  /** For `races`: the commands that cron would run, by name. They run only in the simulator, when the search starts them. */
  readonly cron?: Readonly<Record<string, CronCommand>>;
  /**
   * Returns the system's own checksums of the given replicas, which are the nodes that are up at the end of the run.
   * Digests that differ at the same position, in three calls, violate `convergence`. Omit a node that has no digest.
   */
  digests?(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<readonly ReplicaDigest[]>;
  /**
   * Declares that all replicas have reached the same position whenever `settled` is true. If their `digests` then stay at different
   * positions, that violates `convergence`.
   */
  readonly equalPositions?: boolean;
  /**
   * Whether ftest moves a client to another node after an error. Default: only if all nodes but one refuse ops before any fault,
   * and the target is not a stack and has neither `clientRouting` nor `databases`.
   */
  readonly followsLeader?: boolean;
  /** Declares that the `register` client deletes a key when it is asked to write null. The `key-value` workload then does so. */
  readonly canDelete?: boolean;
  /** Enables the `membership` nemesis. Omit it if the membership is static. */
  readonly membership?: SystemMembership;
  /** Enables the `operation` nemesis. The target's guarantees must hold while any of them runs. */
  readonly operations?: readonly SystemOperation[];
  /**
   * The supported numbers of nodes, or of nodes in the first role. If omitted, any number is allowed. The default size
   * is the first entry, or otherwise the first role's `nodes`, or otherwise 5.
   */
  readonly sizes?: readonly number[];
  /**
   * The kinds of node, if there are several. Each fault chooses its nodes within one role: with three databases and
   * three watchers, a majority is two databases or two watchers. Use a function if the roles depend on the target
   * options. It may return undefined for no roles.
   */
  readonly roles?: Roles | ((options: Placement['options']) => Roles | undefined);
  /**
   * The databases that ftest starts before the nodes, by name. Each is a role of one node without clients. Without
   * `roles`, the target's own nodes get the role `app`, and there are two by default.
   */
  readonly databases?: Readonly<Record<string, Database>>;
  /**
   * The start of simulated time, such as `2026-03-31` or `2026-03-31T09:30Z`. A newer certificate or recording moves it, and
   * `--start-time` overrides it. Default: `2026-01-01`.
   */
  readonly startTime?: string;
  /**
   * Variables for the target's own nodes and for `migrate`, unless a plan or `migrateEnvironment` sets them. A harvest uses them only
   * if the suite or the server does not work without them, because the suite knows its own values.
   */
  readonly defaultEnvironment?: Readonly<Record<string, string>>;
  /** The replacements for outside services, by host name, such as `api.stripe.com`. They need the simulator. */
  readonly standIns?: Readonly<Record<string, StandIn>>;
  /** The ports that clients connect to, the main port first. They are published on 127.0.0.1. */
  readonly clientPorts: readonly number[];
  /** Returns the client ports of one node, its main port first. Default: all of `clientPorts`. */
  clientPortsOf?(id: string): readonly number[];
  /**
   * The ports that `--balance haproxy` forwards, which must include the first client port. Default: all client ports.
   * With `clientRouting: 'cluster'` there is no default, and setting this declares that the clients work with HAProxy
   * as their only endpoint.
   */
  readonly balancedPorts?: BalancedPorts;
  /** The ports that nodes use to talk to each other. Outside the simulator, delays and connection faults need them. */
  readonly peerPorts: readonly number[];
  /** Declares that the plan ignores the `ports` of its placement. The process runtime then keeps them, and has no network faults. */
  readonly fixedPorts?: boolean;
  /**
   * Whether the simulator routes `localhost:PORT` to the node that has bound the port, through the network and its faults. Default:
   * true if the nodes have different client ports, unless the target has databases or is a stack.
   */
  readonly sharedLocalhost?: boolean;
  /** Returns additional host names by which other nodes can reach this one, besides its id. */
  hostNames?(id: string): readonly string[];
  /** Returns the callbacks that observe the nodes of a role, if they are not the target's own. @internal */
  watcherOf?(
    role: string | undefined,
  ): Pick<ServerDefinition, 'clientPorts' | 'ready' | 'status' | 'version' | 'versionInLog'> | undefined;
  /** The files that the definition itself reads, such as templates. `explore --continue` notices a change in them. */
  readonly inputFiles?: readonly string[];
  /** The path of the cluster file that defines the target. Messages then name its lines. @internal */
  readonly clusterFile?: string;
  /** Set once the images of a simulated test have been unpacked. @internal */
  readonly images?: UnpackedImages;
  /** Set by `defineStack`. Compose then starts the nodes, and `plan` is not used. */
  readonly stack?: StackSettings;
  /** Returns the plan for starting one node. It is also called with sample placements for validation. */
  plan(placement: Placement): NodePlan;
}

/** The definition of any kind of target, before it is registered. @internal */
export type AnySystem = NodeSystem | ServerDefinition | ExternalCluster;

const thirdPartyRecoveryMs = 30_000;

/** Returns a `recoveryMs` for a system that may wait out all of these timers before it starts to recover. */
export const recoveryAfter = (timersMs: Readonly<Record<string, number>>): number =>
  Object.values(timersMs).reduce((sum, ms) => sum + ms, thirdPartyRecoveryMs);

/** How long after the heal a target may take to serve again, in milliseconds. */
export const recoveryMsOf = (system: TestedSystem): number =>
  system.kind === 'state-machine' ? 10_000 : ('recoveryMs' in system && system.recoveryMs) || thirdPartyRecoveryMs;

/** Returns the default number of nodes, or of nodes in the first role. */
export function defaultNodeCountOf(system: RegisteredSystem): number {
  if (system.kind === 'existing-cluster') return system.nodes.length;
  if (system.kind !== 'server') return 5;
  const [first] = typeof system.roles === 'object' ? Object.values(system.roles) : [];
  return system.sizes?.[0] ?? first?.nodes ?? 5;
}

/** Returns the names of the operations for which a cluster is large enough. */
export const operationsOf = (
  { operations = [] }: ServerDefinition,
  { nodes }: Pick<TestSpec, 'nodes'>,
): readonly string[] => operations.filter(({ nodesMin = 1 }) => nodes >= nodesMin).map(({ name }) => name);

/** Whether a run can begin before the nodes are ready. A set-up function, a stack, and a scenario expect them to be. */
export const canStartCold = ({ isScenario }: TestSpec, system: TestedSystem | undefined): boolean =>
  system?.kind === 'server' && system.setUp === undefined && system.stack === undefined && !isScenario;

/** Returns all ports that a target declares. */
export const portsOf = ({ clientPorts, peerPorts }: ServerDefinition): readonly number[] => [
  ...new Set([...clientPorts, ...peerPorts]),
];

/** Returns the identity port mapping, for nodes that each have a separate network. */
export const identityPorts = (system: ServerDefinition): Ports =>
  Object.fromEntries(portsOf(system).map((port) => [port, port]));

/** The data folder of a node that has a separate file system. */
export const defaultDataFolder = '/data';

/** Returns the node's main client port, which the readiness check uses. */
export const mainPortOf = (system: Pick<ServerDefinition, 'clientPorts' | 'clientPortsOf'>, id: string): number =>
  system.clientPortsOf?.(id).find((port) => system.clientPorts.includes(port)) ?? (system.clientPorts[0] as number);

/** Returns the warning for a target that has never run against the real system. */
export const untestedWarnings = (target: TestedSystem): readonly string[] =>
  (target.kind === 'server' || target.kind === 'existing-cluster') && target.untested
    ? [
        `The ${target.name} target has never been run against a real server. Check a failure or a violation against the server's logs before you report it.`,
      ]
    : [];

/** Whether clients find a live node themselves. Reads `clientRouting` or its deprecated name. */
export const clientsFindNodes = ({ clientRouting, clientsSpeakTo }: ThirdPartySystem): boolean =>
  (clientRouting ?? clientsSpeakTo) === 'cluster';

/** The argument of `isRefusal`. */
export interface ApplicationReply {
  /** The method of the request. */
  readonly method: string;
  /** The path of the request, with its query. */
  readonly path: string;
  /** The HTTP status. */
  readonly status: number;
  /** The headers, with names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body. */
  readonly text: string;
  /** The parsed body, or undefined if it is not JSON. */
  // biome-ignore lint/suspicious/noExplicitAny: the fields depend on the application.
  readonly json: any;
}

/** @deprecated Use `ServerDefinition`. */
export type ContainerSystem = ServerDefinition;

/** @deprecated Use `NodePlan`. */
export type ContainerPlan = NodePlan;
