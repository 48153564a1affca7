/**
 * What owns a node's network: its address, the ports that clients reach it by, and the rules by which the kernel breaks
 * it. The node's program runs in that network, so that a node that is killed comes back with the same address, and what
 * may change the network is not within its reach.
 */
import type { Link } from '../../harness/fault.ts';
import type { Shell } from '../os/shell.ts';

/**
 * `net.ipv4.tcp_retries2` of ftest's own nodes: the kernel gives a connection up 1.4 s after the first packet that is
 * not acknowledged, at the third retry. They then make a new one at once, which finds a healed link sooner than retries
 * with longer and longer pauses.
 */
export const ownTcpRetries = '1';

export interface PodNeeds {
  /** Of the node; by this name others find it. */
  readonly id: string;
  /** Further names. */
  readonly hostNames: readonly string[];
  /** On which clients speak to it. */
  readonly ports: readonly number[];
  /** The kernel's own where it is left out. */
  readonly tcpRetries?: string;
}

export interface Pod extends Pick<Shell, 'run' | 'feed' | 'ended'> {
  /** IPv4, in the network of the pods. */
  readonly address: string;
  /** Where the harness reaches it. */
  readonly host: string;
  /** By port in the pod, the port on `host`. */
  readonly ports: Readonly<Record<number, number>>;
}

/** What breaks the network between pods, and makes sure that it is as it was set: else it rejects with a RuntimeFailed. */
export interface PodNetwork {
  /** These links are cut, and no others. */
  partition(cut: readonly Link[]): Promise<void>;
  lose(links: readonly Link[], percent: number): Promise<void>;
  limit(links: readonly Link[], bitsPerSecond: number): Promise<void>;
  /** Loss and rates are no more; cuts stay. */
  restorePackets(): Promise<void>;
  /** Whether all packets pass on a link; slowly, maybe. */
  passes(from: string, to: string): boolean;
  /** Brings about what was set. */
  apply(): Promise<void>;
}

/** Makes pods, and the network that they are in. */
export interface PodMaker {
  /** Called once, before the pods are made. */
  makeNetwork(): Promise<void>;
  makePod(needs: PodNeeds): Promise<Pod>;
  /** There once it has been made. Where it is left out, the kernel breaks the network of each pod. */
  readonly network?: PodNetwork | undefined;
}
