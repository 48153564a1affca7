/**
 * Computes the injections and undos that apply a fault to an existing cluster. A node or link has at most one fault of
 * each kind, so a new one replaces the previous one.
 */

import { type Fault, inverses, type Link } from '../../../harness/spec/fault.ts';
import { type ClusterFaultName, clusterFaultNames } from '../../../harness/systems/external-cluster.ts';

/** A fault on one node or link. Stored as JSON. */
export interface InjectedFault {
  readonly f: ClusterFaultName;
  /** Exactly one of `node` and `link` is set. */
  readonly node?: string;
  readonly link?: Link;
  /** The fault's parameters, such as `percent` or `deltaMs`. */
  readonly details: Readonly<Record<string, number>>;
}

/** The steps that apply a fault, in the order of execution. */
export interface Changes {
  readonly undoneBefore: readonly InjectedFault[];
  readonly injected: readonly InjectedFault[];
  readonly undoneAfter: readonly InjectedFault[];
}

/** Identifies a fault by its kind and location, as in `kill n2` or `partition n1 n3`. */
export const idOf = ({ f, node, link }: InjectedFault): string => [f, node ?? `${link?.from} ${link?.to}`].join(' ');

const stoppingFaults: readonly string[] = inverses.start ?? [];
export const isDown = (node: string, active: readonly InjectedFault[]): boolean =>
  active.some((each) => each.node === node && stoppingFaults.includes(each.f));
export const isPaused = (node: string, active: readonly InjectedFault[]): boolean =>
  active.some((each) => each.node === node && each.f === 'pause');

/** Splits a fault into one entry per node or link. Returns undefined for healing and unsupported faults. */
function splitByLocation(fault: Fault, active: readonly InjectedFault[]): readonly InjectedFault[] | undefined {
  const f = clusterFaultNames.find((name) => name === fault.f);
  if (f === undefined) return undefined;
  const perNode = (field: string, amounts: Readonly<Record<string, number>>): InjectedFault[] =>
    Object.entries(amounts).map(([node, amount]) => ({ f, node, details: { [field]: amount } }));
  if (fault.f === 'bump') return perNode('deltaMs', fault.deltaMs);
  if (fault.f === 'drift') return perNode('partsPerMillion', fault.partsPerMillion);
  const details = Object.fromEntries(Object.entries(fault).filter(([, value]) => typeof value === 'number'));
  if (fault.f === 'remove') return [{ f, node: fault.node, details }];
  if (fault.f === 'partition') return fault.cut.map((link) => ({ f, link, details }));
  if ('links' in fault) return fault.links.map((link) => ({ f, link, details }));
  const isAlreadyStopped = (node: string): boolean =>
    f === 'pause' ? isDown(node, active) || isPaused(node, active) : stoppingFaults.includes(f) && isDown(node, active);
  const nodes = 'nodes' in fault ? fault.nodes : [];
  return nodes.filter((node) => !isAlreadyStopped(node)).map((node) => ({ f, node, details }));
}

/** @param active All active faults. */
export function changesFor(fault: Fault, active: readonly InjectedFault[]): Changes {
  const requested = splitByLocation(fault, active);
  if (requested === undefined) {
    const ended: readonly string[] = inverses[fault.f] ?? [];
    const nodes =
      'nodes' in fault ? fault.nodes : fault.f === 'add' && fault.node !== undefined ? [fault.node] : undefined;
    const isEnded = ({ f, node }: InjectedFault): boolean =>
      ended.includes(f) && (nodes === undefined || nodes.some((each) => each === node));
    return { undoneBefore: active.filter(isEnded), injected: [], undoneAfter: [] };
  }
  const ids = new Set(requested.map(idOf));
  if (fault.f === 'partition') {
    // Keep the links that both partitions block, and unblock the others last, so the cluster is never fully connected.
    const activeIds = new Set(active.map(idOf));
    return {
      undoneBefore: [],
      injected: requested.filter((each) => !activeIds.has(idOf(each))),
      undoneAfter: active.filter((each) => each.f === 'partition' && !ids.has(idOf(each))),
    };
  }
  // Resume a node before stopping it, because the pause mechanism may outlive the process.
  const needsResume = ({ f, node }: InjectedFault): boolean =>
    f === 'pause' && stoppingFaults.includes(fault.f) && requested.some((each) => each.node === node);
  return {
    undoneBefore: active.filter((each) => ids.has(idOf(each)) || needsResume(each)),
    injected: requested,
    undoneAfter: [],
  };
}

/** Narrows a fault to the nodes and links where it took effect. */
export function narrowFault(fault: Fault, effective: readonly InjectedFault[]): Fault {
  const isNode = (node: string): boolean => effective.some((each) => each.node === node);
  const isLink = ({ from, to }: Link): boolean =>
    effective.some(({ link }) => link !== undefined && link.from === from && link.to === to);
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
