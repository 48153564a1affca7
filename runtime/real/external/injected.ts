/**
 * Computes the injections and undos that apply a fault to an existing cluster. A node or link has at most one fault of
 * each kind, so a new one replaces the previous one.
 */

import { type Fault, inverses, type Link } from '../../../harness/fault.ts';
import { type ClusterFaultName, clusterFaultNames } from '../../../harness/systems/external-cluster.ts';

/** A fault on one node or link. Stored as JSON. */
export interface Injected {
  readonly f: ClusterFaultName;
  /** Exactly one of `node` and `link` is set. */
  readonly node?: string;
  readonly link?: Link;
  /** The fault's parameters, such as `percent` or `deltaMs`. */
  readonly details: Readonly<Record<string, number>>;
}

/** The steps that apply a fault, in the order of execution. */
export interface Changes {
  readonly undoneBefore: readonly Injected[];
  readonly injected: readonly Injected[];
  readonly undoneAfter: readonly Injected[];
}

/** Identifies a fault by its kind and location, as in `kill n2` or `partition n1 n3`. */
export const idOf = ({ f, node, link }: Injected): string => [f, node ?? `${link?.from} ${link?.to}`].join(' ');

const stopped: readonly string[] = inverses.start ?? [];
export const isDown = (node: string, there: readonly Injected[]): boolean =>
  there.some((each) => each.node === node && stopped.includes(each.f));
export const isPaused = (node: string, there: readonly Injected[]): boolean =>
  there.some((each) => each.node === node && each.f === 'pause');

/** Splits a fault into one entry per node or link. Returns undefined for healing and unsupported faults. */
function placesOf(fault: Fault, there: readonly Injected[]): readonly Injected[] | undefined {
  const f = clusterFaultNames.find((name) => name === fault.f);
  if (f === undefined) return undefined;
  const perNode = (field: string, amounts: Readonly<Record<string, number>>): Injected[] =>
    Object.entries(amounts).map(([node, amount]) => ({ f, node, details: { [field]: amount } }));
  if (fault.f === 'bump') return perNode('deltaMs', fault.deltaMs);
  if (fault.f === 'drift') return perNode('partsPerMillion', fault.partsPerMillion);
  const details = Object.fromEntries(Object.entries(fault).filter(([, value]) => typeof value === 'number'));
  if (fault.f === 'remove') return [{ f, node: fault.node, details }];
  if (fault.f === 'partition') return fault.cut.map((link) => ({ f, link, details }));
  if ('links' in fault) return fault.links.map((link) => ({ f, link, details }));
  const isAlreadyStopped = (node: string): boolean =>
    f === 'pause' ? isDown(node, there) || isPaused(node, there) : stopped.includes(f) && isDown(node, there);
  const nodes = 'nodes' in fault ? fault.nodes : [];
  return nodes.filter((node) => !isAlreadyStopped(node)).map((node) => ({ f, node, details }));
}

/** @param there All active faults. */
export function changesFor(fault: Fault, there: readonly Injected[]): Changes {
  const wanted = placesOf(fault, there);
  if (wanted === undefined) {
    const ended: readonly string[] = inverses[fault.f] ?? [];
    const nodes =
      'nodes' in fault ? fault.nodes : fault.f === 'add' && fault.node !== undefined ? [fault.node] : undefined;
    const isMeant = ({ f, node }: Injected): boolean =>
      ended.includes(f) && (nodes === undefined || nodes.some((each) => each === node));
    return { undoneBefore: there.filter(isMeant), injected: [], undoneAfter: [] };
  }
  const ids = new Set(wanted.map(idOf));
  if (fault.f === 'partition') {
    // Keep the links that both partitions block, and unblock the others last, so the cluster is never fully connected.
    const before = new Set(there.map(idOf));
    return {
      undoneBefore: [],
      injected: wanted.filter((each) => !before.has(idOf(each))),
      undoneAfter: there.filter((each) => each.f === 'partition' && !ids.has(idOf(each))),
    };
  }
  // Resume a node before stopping it, because the pause mechanism may outlive the process.
  const isHeld = ({ f, node }: Injected): boolean =>
    f === 'pause' && stopped.includes(fault.f) && wanted.some((each) => each.node === node);
  return {
    undoneBefore: there.filter((each) => ids.has(idOf(each)) || isHeld(each)),
    injected: wanted,
    undoneAfter: [],
  };
}

/** Narrows a fault to the nodes and links where it took effect. */
export function narrowFault(fault: Fault, happened: readonly Injected[]): Fault {
  const isNode = (node: string): boolean => happened.some((each) => each.node === node);
  const isLink = ({ from, to }: Link): boolean =>
    happened.some(({ link }) => link !== undefined && link.from === from && link.to === to);
  const only = <Value>(byNode: Readonly<Record<string, Value>>): Record<string, Value> =>
    Object.fromEntries(Object.entries(byNode).filter(([node]) => isNode(node)));
  switch (fault.f) {
    case 'bump':
      return { ...fault, deltaMs: only(fault.deltaMs) };
    case 'drift':
      return { ...fault, partsPerMillion: only(fault.partsPerMillion) };
    case 'partition':
      return { ...fault, cut: fault.cut.filter(isLink) };
    default:
      if ('links' in fault) return { ...fault, links: fault.links.filter(isLink) };
      if ('nodes' in fault) return { ...fault, nodes: fault.nodes.filter(isNode) };
      return fault;
  }
}
