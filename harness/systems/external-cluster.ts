/**
 * A cluster that runs already, wherever that is. ftest starts and ends none of it: its author says where the nodes are,
 * how to speak to them, and how each fault comes, goes, and is seen.
 */
import { beginsFault, type FaultName, inverses } from '../fault.ts';
import { SpecError } from '../spec.ts';
import type { Endpoint, ThirdPartySystem } from './container-system.ts';

/**
 * How one fault comes and goes at one place. Functions that reject, or take longer than a minute, have failed; the signal
 * is aborted then. They are called for several nodes at once, and for one node one after the other.
 */
export interface FaultControl<Place> {
  /** Brings it about. */
  inject(place: Place, signal: AbortSignal): unknown;
  /**
   * The inverse. It is also called where `inject` has failed, or where a run was killed before or after it: it must stand
   * that there is nothing to undo.
   */
  undo(place: Place, signal: AbortSignal): unknown;
  /** Whether the fault is there now, asked again and again after both: looks at the node, and not at what was done. */
  isThere(place: Place, signal: AbortSignal): boolean | Promise<boolean>;
}

/** What `from` sends to `to`; the other direction is a link of its own. */
export interface ClusterLink {
  readonly from: Endpoint;
  readonly to: Endpoint;
}

interface Percent {
  readonly percent: number;
}

/** Those that a cluster can have, by the names of the fault model. The run refuses what is left out. */
export interface ClusterFaults {
  /** The process dies at once, as by SIGKILL; its inverse starts it again. */
  readonly kill?: FaultControl<Endpoint>;
  /** All of it stands still, as by SIGSTOP. */
  readonly pause?: FaultControl<Endpoint>;
  /** The machine loses its power: what was not synced is gone. */
  readonly 'lose-unfsynced'?: FaultControl<Endpoint>;
  /** It gets so many percent of its speed. */
  readonly slow?: FaultControl<Endpoint & Percent>;
  /** Its clock is wrong by so many milliseconds. */
  readonly bump?: FaultControl<Endpoint & { readonly deltaMs: number }>;
  /** Its clock runs fast, or slow. */
  readonly drift?: FaultControl<Endpoint & { readonly partsPerMillion: number }>;
  /** It no longer belongs to the cluster, as an operator has it; its inverse adds it again. */
  readonly remove?: FaultControl<Endpoint>;
  readonly enospc?: FaultControl<Endpoint>;
  readonly eio?: FaultControl<Endpoint & Percent>;
  readonly 'slow-disk'?: FaultControl<Endpoint & { readonly factor: number }>;
  /** Nothing arrives on this link. */
  readonly partition?: FaultControl<ClusterLink>;
  readonly delay?: FaultControl<ClusterLink & { readonly timeMs: number; readonly jitterMs: number }>;
  readonly loss?: FaultControl<ClusterLink & Percent>;
  readonly duplicate?: FaultControl<ClusterLink & Percent>;
  readonly reorder?: FaultControl<ClusterLink & Percent>;
  readonly corrupt?: FaultControl<ClusterLink & Percent>;
  readonly rate?: FaultControl<ClusterLink & { readonly bitsPerSecond: number }>;
}

export type ClusterFaultName = keyof ClusterFaults & FaultName;

const places: Readonly<Record<ClusterFaultName, true>> = {
  kill: true,
  pause: true,
  'lose-unfsynced': true,
  slow: true,
  bump: true,
  drift: true,
  remove: true,
  enospc: true,
  eio: true,
  'slow-disk': true,
  partition: true,
  delay: true,
  loss: true,
  duplicate: true,
  reorder: true,
  corrupt: true,
  rate: true,
};

export const clusterFaultNames = Object.keys(places) as readonly ClusterFaultName[];

/**
 * Whether a fault, or the inverse of one, can be injected into a cluster that runs already: into any, or into the one that
 * has these.
 */
export function canBeInjected(fault: FaultName, faults?: ClusterFaults): boolean {
  const has = (name: FaultName): boolean => name in (faults ?? places);
  return has(fault) || (inverses[fault] ?? []).some(has);
}

export interface ExternalCluster extends ThirdPartySystem {
  /** n1 is the first. */
  readonly nodes: readonly Endpoint[];
  readonly faults: ClusterFaults;
  /** Whether faults may be injected into it, and data written: without it nothing is. */
  readonly disposable: boolean;
  /** Removes all whose name begins with the prefix: what the clients of a run have written. Called when it is over. */
  removeData(prefix: string, endpoints: readonly Endpoint[], signal: AbortSignal): unknown;
}

/**
 * Throws a SpecError, which says what a run would do to a cluster, where its author has not said that this may be done.
 *
 * @param faults all that the run may inject, and their inverses
 */
export function checkDisposable({ name, nodes, disposable }: ExternalCluster, faults: readonly FaultName[]): void {
  if (disposable) return;
  const begun = [...new Set(faults.filter(beginsFault))];
  const addresses = nodes.map(({ address }) => address).join(', ');
  const injected = begun.length === 0 ? 'inject no faults' : `inject the faults ${begun.join(', ')}`;
  throw new SpecError(
    `ftest did not start the cluster ${name}, and leaves it alone: this run would ${injected} at ${addresses}, and write keys there that begin with ${prefixOf('<run>')}; if that may be done, say disposable: true in its definition`,
  );
}

/** What names begin with that clients of a run write. */
export const prefixOf = (run: string): string => `ftest-${run}-`;
