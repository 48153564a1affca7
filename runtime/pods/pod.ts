/**
 * A pod owns a node's network: its address, its client ports, and the kernel's fault rules. The node's program runs
 * inside that network, so it keeps its address after a restart and cannot change the rules.
 */
import type { Link } from '../../harness/spec/fault.ts';
import type { Shell } from '../os/shell.ts';

/**
 * The value of `net.ipv4.tcp_retries2` for state-machine nodes. The kernel then drops a connection at the third retry,
 * 1.4 s after the first unacknowledged packet. The node reconnects immediately, which finds a healed link sooner than
 * exponential backoff would.
 */
export const stateMachineTcpRetries = '1';

export interface PodSpec {
  /** The node's id, which is also its host name. */
  readonly id: string;
  /** Additional host names. */
  readonly hostNames: readonly string[];
  /** The ports that clients connect to. */
  readonly ports: readonly number[];
  /** Default: the kernel's setting. */
  readonly tcpRetries?: string;
}

export interface Pod extends Shell {
  /** The IPv4 address on the pods' network. */
  readonly address: string;
  /** Further addresses on that network, which faults affect in the same way. */
  readonly otherAddresses?: readonly string[];
  /** The address at which the harness reaches the pod. */
  readonly host: string;
  /** Maps each port in the pod to its port on `host`. */
  readonly ports: Readonly<Record<number, number>>;
}

/**
 * Injects faults into the network between pods. Each change is verified, and rejects with a RuntimeFailed on a
 * mismatch.
 */
export interface PodNetwork {
  /** Blocks exactly these links. */
  partition(blocked: readonly Link[]): Promise<void>;
  lose(links: readonly Link[], percent: number): Promise<void>;
  limit(links: readonly Link[], bitsPerSecond: number): Promise<void>;
  /** Removes packet loss and rate limits, but not partitions. */
  restorePackets(): Promise<void>;
  /** Whether a link delivers all packets, possibly slowly. */
  passes(from: string, to: string): boolean;
  /** Applies and verifies the current settings. */
  apply(): Promise<void>;
}

/** Creates pods and their network. */
export interface PodMaker {
  /** Called once, before any pod is created. */
  makeNetwork(): Promise<void>;
  makePod(spec: PodSpec): Promise<Pod>;
  /** A custom network, available after `makeNetwork`. By default each pod's kernel injects the faults. */
  readonly network?: PodNetwork | undefined;
}

export const addressesOf = ({ address, otherAddresses = [] }: Pod): readonly string[] => [address, ...otherAddresses];

export const linkKey = (from: string, to: string): string => `${from} ${to}`;
