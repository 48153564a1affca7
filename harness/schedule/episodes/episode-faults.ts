/** Decides whether a fault of an episode can fire, and which nodes it hits. */

import type { Context } from '../../generators/generator.ts';
import { type Fault, faultDescriptors } from '../../spec/fault.ts';
import { resolveSelectors } from '../fault-selectors.ts';
import { visitsWhileWaiting } from '../trigger-visits.ts';
import { type FaultEntry, victim } from './episode-syntax.ts';

/** Returns the first node that a fault takes out of the cluster, if any. */
export function victimOf(fault: Fault): string | undefined {
  if (fault.f !== 'partition')
    return 'nodes' in fault && faultDescriptors.get(fault.f)?.stops ? fault.nodes[0] : undefined;
  const ends = fault.cut.flatMap(({ from, to }) => [to, from]);
  const cutLinksOf = (node: string): number => ends.filter((end) => end === node).length;
  return ends.toSorted((a, b) => cutLinksOf(b) - cutLinksOf(a))[0];
}

const names = (fault: Fault, word: string): boolean => JSON.stringify(fault).includes(JSON.stringify(word));

const renamed = (fault: Fault, word: string, node: string): Fault =>
  JSON.parse(JSON.stringify(fault).replaceAll(JSON.stringify(word), JSON.stringify(node)));

export const namesLeader = (fault: Fault): boolean => names(fault, 'leader');

export const onAnyNode = (fault: Fault, context: Context): Fault =>
  renamed(fault, 'leader', context.stream('episodes').pick(context.nodeIds));

/** Returns undefined if the fault's selectors match no node. */
export function resolvedFault(fault: Fault, { view }: Context, victimNode: string | undefined): Fault | undefined {
  if (!names(fault, victim) || view.nodeIds.includes(victim)) return resolveSelectors(fault, view);
  return victimNode === undefined ? undefined : resolveSelectors(renamed(fault, victim, victimNode), view);
}

/** Returns the fault if its trigger has just fired. If it names nodes, only their events count. */
export function triggeredFault(entry: FaultEntry, context: Context, victimNode: string | undefined): Fault | undefined {
  const { view } = context;
  const { trigger = '', skip = 0 } = entry;
  const fault = resolvedFault(entry.fault, context, victimNode);
  const namesNodes = 'nodes' in entry.fault && !entry.fault.nodes.includes('triggered');
  const nodes = namesNodes && fault !== undefined && 'nodes' in fault ? fault.nodes : view.nodeIds;
  const visits = visitsWhileWaiting(entry, nodes, context);
  const isAtTrigger = view.atTrigger?.triggers.includes(trigger) && nodes.includes(view.atTrigger.node);
  if (isAtTrigger && (skip === 0 || visits > skip)) return fault;
  if (visits >= skip) view.awaitTrigger?.(trigger);
  return undefined;
}
