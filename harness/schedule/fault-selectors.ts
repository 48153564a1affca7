/** The words that a scheduled fault may have in place of a node name. They are resolved when the fault fires. */

import type { ClusterView } from '../generators/generator.ts';
import type { Fault, Link } from '../spec/fault.ts';
import { bareName } from '../systems/roles.ts';

/** The selectors that may replace a node name. `leader` is the primary with the highest term. */
export const nodeSelectors = ['leader', 'primaries', 'all', 'triggered'] as const;

export const isSelector = (text: string): boolean => (nodeSelectors as readonly string[]).includes(text);

type View = Pick<ClusterView, 'nodeIds' | 'primaries' | 'atTrigger'>;

/** Resolves the selectors in a fault. Returns undefined if they match no node, as `leader` does during an election. */
export function resolveSelectors(fault: Fault, view: View): Fault | undefined {
  const fields = Object.entries(fault).map(([field, value]) => [field, resolveValue(value, view)] as const);
  const matchesNoNode = fields.some(([, value]) => typeof value === 'object' && Object.keys(value).length === 0);
  return matchesNoNode ? undefined : { ...fault, ...Object.fromEntries(fields) };
}

function resolveValue(value: Fault[keyof Fault] | object, view: View): string | number | object {
  if (Array.isArray(value)) return resolveList(value as readonly (string | Link)[], view);
  if (typeof value !== 'object') return value;
  const amounts = Object.entries(value as Record<string, number>);
  return Object.fromEntries(
    amounts.flatMap(([node, amount]) => resolveSelector(node, view).map((each) => [each, amount])),
  );
}

function resolveList(list: readonly (string | Link)[], view: View): readonly (string | Link)[] {
  const names = list.flatMap((each) => (typeof each === 'string' ? each : [each.from, each.to]));
  if (!names.some((name) => isSelector(bareName(name)))) return list;
  const [first] = list;
  if (typeof first === 'string') {
    const chosen = new Set((list as readonly string[]).flatMap((each) => resolveSelector(each, view)));
    return view.nodeIds.filter((node) => chosen.has(node));
  }
  const chosen = new Map<string, Link>();
  for (const link of list as readonly Link[]) {
    for (const from of resolveSelector(link.from, view)) {
      for (const to of resolveSelector(link.to, view)) if (from !== to) chosen.set(`${from}>${to}`, { from, to });
    }
  }
  return [...chosen.values()];
}

function resolveSelector(name: string, view: View): readonly string[] {
  if (name === 'leader') return view.primaries().slice(0, 1);
  if (name === 'triggered') return view.atTrigger === undefined ? [] : [view.atTrigger.node];
  if (name === 'primaries') return view.primaries();
  return name === 'all' ? view.nodeIds : [bareName(name)];
}
