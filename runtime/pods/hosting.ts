import type { ClusterView } from '../../harness/generators/generator.ts';
import type { Settle } from '../../harness/generators/settling.ts';
import type { Test } from '../../harness/parts/test.ts';
import type { Execution, NodeExit, Server } from '../../harness/results/execution.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import type {
  ConnectionFault,
  ConnectionHits,
  Fault,
  Link,
  OperateFault,
  OperationCalls,
  SimulatedConnectionFault,
} from '../../harness/spec/fault.ts';
import type { Op } from '../../history/op.ts';
import type { NamedNode } from '../cluster/addresses.ts';
import type { GateControl, GateOptions } from '../holds/gates.ts';
import type { Holds } from '../holds/holds.ts';
import type { MembershipFault } from '../operator.ts';
import type { ClusterCallbacks, PodNode } from './node.ts';
import type { Delay } from './peer-link.ts';
import type { Pod, PodSpec } from './pod.ts';

/** The inputs for creating the nodes. */
export interface ClusterParts {
  /** The pods by node id, in node order. */
  readonly pods: ReadonlyMap<string, Pod>;
  readonly callbacks: ClusterCallbacks;
  /** Creates an extra pod on the same network, which faults do not affect. */
  auxiliaryPod(id: string, ports: readonly number[], hostNames?: readonly string[]): Promise<Pod>;
  /** Whether a link is free of partitions and packet loss. */
  passes(from: string, to: string): boolean;
}

/** The kind of nodes that a cluster runs: state machines or a third-party system. */
export interface Hosting extends Pick<ClusterView, 'testCommands' | 'isSpared'> {
  /** Whether the node replaces an outside service, so that only its links and its operations have faults. */
  isStandIn?(id: string): boolean;
  /** The ports that clients use and the TCP settings that the nodes need. */
  readonly network: Pick<PodSpec, 'ports' | 'tcpRetries'>;
  /** Returns a node's host names other than its id. */
  hostNames?(id: string): readonly string[];
  /** Returns the ports to publish for a node besides those of `network`. */
  furtherPortsOf?(id: string): readonly number[];
  /** The nodes of a third-party system that this machine can connect to. */
  readonly namedNodes?: readonly NamedNode[];
  /** Whether the node must be ready before the others start for the first time. */
  startsFirst?(id: string): boolean;
  /** Resolves when one of the other nodes may start for the first time. Undefined if it need not wait. */
  untilStartable?(id: string, omitted: readonly string[]): Promise<void> | undefined;
  /** Handles an exit before the run has begun, and returns whether it will retry the start or report the failure itself. */
  retriesFirstStart?(node: PodNode, code: number): boolean;
  /** Resolves when the retried nodes are ready. Undefined if there are none. */
  untilRetried?(): Promise<void> | undefined;
  /** Runs beside the first start of those nodes, and resolves when all else that the run needs has started. */
  startOthers?(): Promise<void>;
  /** Whether the run begins before the other nodes are ready. */
  readonly startsCold?: boolean;
  /** Creates the nodes. Called once. */
  create(parts: ClusterParts): Promise<readonly PodNode[]>;
  /** Switches a node to the version in `test`. If the node was running, resolves when it is ready again. */
  upgrade(node: PodNode, test: Test): Promise<void>;
  /** Called once, when all nodes are ready for the first time. */
  setUp?(): Promise<void>;
  /** A load balancer in front of the nodes, which ops can address like a node. */
  readonly balancer?: PodNode | undefined;
  /** Whether ops for a node that is down are still sent, because the client can fail over to another node. */
  readonly sendsToDownNodes?: boolean;
  /** Starts a membership change. Absent if membership is fixed. */
  changeMembers?(fault: MembershipFault): void;
  /** Runs the target's own operations. Absent unless the nodes are servers. */
  readonly operations?:
    | { start(fault: OperateFault): OperateFault; end(): Promise<readonly OperationCalls[]> }
    | undefined;
  /** Sends an op to a node and resolves with its completion. May never settle. */
  request(op: Op, node: PodNode): Promise<Completion>;
  /** Called when an op on a node has succeeded. */
  served?(node: PodNode): void;
  /** Called before each fault is injected or undone. */
  faultBegins?(fault: Fault): void;
  /** Absent unless the nodes are servers. */
  readonly holds?: Holds;
  /** Injects delays and connection faults. Absent if the test has none. */
  readonly proxies?: Proxies | undefined;
  /** Asks the system whether it has converged. Absent if the system cannot report that. */
  readonly settled?: (() => Promise<boolean>) | undefined;
  /** Waits for the system to settle in the middle of a run, and compares its replicas. */
  checkEpisode?(withinMs: number, isOver: () => boolean): Promise<Settle['outcome']>;
  /** Handles an exit that needs special treatment, and returns whether it was one. Called during startup too. */
  handlesExit?(node: PodNode, code: number): boolean;
  /** Returns further observations, once the run has ended. */
  observed?(): Promise<Partial<Execution>>;
  /** Handles any other node that exits during the run without being killed. */
  crashed?(node: PodNode, code: number): void;
  /** The crashes that did not end the run. */
  readonly exits?: readonly NodeExit[];
  /** The software that the nodes of a third-party system have run so far. */
  readonly servers?: readonly Server[];
  /** The errors that the clients have thrown. */
  readonly thrownErrors?: readonly string[];
  /** Abandons all pending ops, either because of `error` or because the run has ended. */
  close(error: Error | undefined): void;
}

/** Injects faults into the connections between third-party nodes. */
export interface Proxies {
  /** Sets the delay of these links. Other links keep theirs. */
  delay(links: readonly Link[], delay: Delay): Promise<void>;
  /** Applies a fault to the connections that each link's `from` opens to its `to`. */
  disrupt(fault: ConnectionFault): Promise<void>;
  /** Applies a fault that real proxies do not support. Present in the simulator. */
  simulate?(fault: SimulatedConnectionFault): void;
  /** Undoes the faults above. */
  restore(): Promise<ConnectionHits>;
  /** Gives a gate for holds to each connection that is opened from now on. */
  installGates?(options: GateOptions): Promise<GateControl>;
  /** Describes the requests on the connections that are opened from now on. Absent in the simulator, which has traces. */
  logRequests?(write: (line: string) => void): Promise<void>;
}
