/**
 * The definition of an existing cluster. ftest does not deploy it. The author lists the nodes, provides clients, and
 * says how to inject, undo, and detect each fault.
 */

import { SpecError } from '../diagnostics/bad-input.ts';
import { beginsFault, type FaultName, inverses } from '../spec/fault.ts';
import type { Endpoint, ThirdPartySystem } from './server-definition.ts';

/**
 * Injects, undoes, and detects one kind of fault on one node or link.
 *
 * A function fails if it rejects or takes longer than a minute, and its signal is then aborted. Calls for different
 * nodes may run concurrently, but calls for one node never overlap.
 */
export interface FaultDefinition<Place> {
  /** Injects the fault. */
  inject(place: Place, signal: AbortSignal): unknown;
  /**
   * Undoes the fault. It must succeed if there is nothing to undo, because it is also called after a failed `inject`
   * and after a run that was killed.
   */
  undo(place: Place, signal: AbortSignal): unknown;
  /**
   * Whether the fault is currently active. It is polled after `inject` and `undo`, and must inspect the node instead of
   * remembering what was done.
   */
  isActive(place: Place, signal: AbortSignal): boolean | Promise<boolean>;
}

/** A `FaultDefinition` as `defineCluster` returns it. Write new faults as `FaultDefinition`s. */
export interface FaultControl<Place> extends Omit<FaultDefinition<Place>, 'isActive'> {
  /** @deprecated Define `isActive` instead. */
  isThere(place: Place, signal: AbortSignal): boolean | Promise<boolean>;
}

/** A one-way link between two nodes of an existing cluster. The opposite direction is a separate link. */
export interface ClusterLink {
  /** The sending node. */
  readonly from: Endpoint;
  /** The receiving node. */
  readonly to: Endpoint;
}

interface Percent {
  readonly percent: number;
}

/** The faults that can be injected into an existing cluster. A run that needs an omitted fault is rejected. */
export interface ClusterFaults {
  /** Kills the node immediately, as SIGKILL does. `undo` restarts it. */
  readonly kill?: FaultControl<Endpoint>;
  /** Freezes all of the node's processes, as SIGSTOP does. */
  readonly pause?: FaultControl<Endpoint>;
  /** Cuts the machine's power, so that unsynced writes are lost. */
  readonly 'lose-unfsynced'?: FaultControl<Endpoint>;
  /** Slows the node to `percent` of its normal speed. */
  readonly slow?: FaultControl<Endpoint & Percent>;
  /** Shifts the node's clock by `deltaMs`. */
  readonly bump?: FaultControl<Endpoint & { readonly deltaMs: number }>;
  /** Makes the node's clock run fast or slow by `partsPerMillion`. */
  readonly drift?: FaultControl<Endpoint & { readonly partsPerMillion: number }>;
  /** Removes the node from the cluster's membership. `undo` adds it back. */
  readonly remove?: FaultControl<Endpoint>;
  /** Fills the node's disk. */
  readonly enospc?: FaultControl<Endpoint>;
  /** Fails `percent` of the node's syncs with an I/O error. */
  readonly eio?: FaultControl<Endpoint & Percent>;
  /** Makes the node's syncs `factor` times slower. */
  readonly 'slow-disk'?: FaultControl<Endpoint & { readonly factor: number }>;
  /** Drops all packets on the link. */
  readonly partition?: FaultControl<ClusterLink>;
  /** Delays packets on the link by `timeMs`, plus or minus up to `jitterMs`. */
  readonly delay?: FaultControl<ClusterLink & { readonly timeMs: number; readonly jitterMs: number }>;
  /** Drops `percent` of the packets on the link. */
  readonly loss?: FaultControl<ClusterLink & Percent>;
  /** Duplicates `percent` of the packets on the link. */
  readonly duplicate?: FaultControl<ClusterLink & Percent>;
  /** Reorders `percent` of the packets on the link. */
  readonly reorder?: FaultControl<ClusterLink & Percent>;
  /** Corrupts `percent` of the packets on the link. */
  readonly corrupt?: FaultControl<ClusterLink & Percent>;
  /** Limits the link's bandwidth to `bitsPerSecond`. */
  readonly rate?: FaultControl<ClusterLink & { readonly bitsPerSecond: number }>;
}

/** The `faults` that `defineCluster` accepts. */
export type FaultDefinitions = {
  readonly [Name in keyof ClusterFaults]?: NonNullable<ClusterFaults[Name]> extends FaultControl<infer Place>
    ? FaultDefinition<Place> | FaultControl<Place>
    : never;
};

export type ClusterFaultName = keyof ClusterFaults & FaultName;

const supportedFaults: Readonly<Record<ClusterFaultName, true>> = {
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

export const clusterFaultNames = Object.keys(supportedFaults) as readonly ClusterFaultName[];

/**
 * Whether a fault or an inverse is supported by a cluster with these `faults`. Without `faults`, whether any existing
 * cluster could support it.
 */
export function canBeInjected(fault: FaultName, faults?: ClusterFaults): boolean {
  const has = (name: FaultName): boolean => name in (faults ?? supportedFaults);
  return has(fault) || (inverses[fault] ?? []).some(has);
}

/** A third-party cluster that is already running. Create one with `defineCluster`. */
export interface ExternalCluster extends ThirdPartySystem {
  /** The nodes, in order from n1. */
  readonly nodes: readonly Endpoint[];
  /** The faults that the cluster supports. */
  readonly faults: ClusterFaults;
  /** Whether ftest may inject faults and write data. Unless it is true, every run is rejected. */
  readonly disposable: boolean;
  /**
   * Deletes everything whose name starts with `prefix`, which is all that a run's clients wrote. Called after the run.
   */
  removeData(prefix: string, endpoints: readonly Endpoint[], signal: AbortSignal): unknown;
}

/**
 * Throws a `SpecError` that describes what the run would do, unless the cluster is declared disposable.
 *
 * @param faults every fault that the run may inject, including inverses
 */
export function checkDisposable({ name, nodes, disposable }: ExternalCluster, faults: readonly FaultName[]): void {
  if (disposable) return;
  const disruptions = [...new Set(faults.filter(beginsFault))];
  const addresses = nodes.map(({ address }) => address).join(', ');
  const injected = disruptions.length === 0 ? 'inject no faults' : `inject the faults ${disruptions.join(', ')}`;
  throw SpecError.missingValue(
    `the existing cluster ${name} is not marked as disposable: this run would ${injected} at ${addresses} and write keys that start with ${prefixOf('<run>')}; to allow that, add disposable: true to its definition`,
  );
}

/** Returns the prefix of every name that a run's clients write. */
export const prefixOf = (run: string): string => `ftest-${run}-`;
