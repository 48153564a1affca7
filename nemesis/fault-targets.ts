/**
 * Parses the targets of `--kill`, `--pause`, and `--clock`. Each is a selector, which says which nodes to hit, the
 * name of a role or one of its nodes, or a trigger, which hits a node at the instant that it reaches a certain state.
 */

import { SpecError } from '../harness/diagnostics/bad-input.ts';
import type { ClusterView } from '../harness/generators/generator.ts';
import type { ListOption } from '../harness/options/spec-options.ts';
import type { Setting } from '../harness/parts/test-parts.ts';
import type { Random } from '../harness/support/random.ts';
import { peerGroupsOf } from '../harness/systems/roles.ts';
import type { Trigger } from '../node-contract/system.ts';
import { readNodeAims, valuesOf } from './aims.ts';
import { type Selector, selectAtRandom, selectNodes, selectors, sizeOf, withinGroup } from './node-selectors.ts';

export interface FaultTargets {
  readonly triggers: readonly Trigger[];
  /** The number of selectors and roles that were named. Every selector, role, and trigger is equally likely. */
  readonly others: number;
  /** Whether a selector currently matches an eligible node. */
  hasMatch(view: ClusterView, hittable?: readonly string[]): boolean;
  /** Applies a random selector to the eligible nodes. If it matches none of them, returns a random eligible node. */
  choose(random: Random, view: ClusterView, hittable?: readonly string[]): readonly string[];
}

/** A selector, or the nodes of a role that was named. */
type Aim = Selector | readonly string[];

/**
 * Throws a `SpecError` for an unknown name, or for a selector that matches no node in a cluster of this size.
 *
 * @param skipSpared whether the nodes that the cluster spares are hit only if they are named
 */
export function readFaultTargets(setting: Setting, option: ListOption | undefined, skipSpared = false): FaultTargets {
  const { nodeIds, roles, triggers = [] } = setting;
  const groups = roles === undefined ? [nodeIds] : peerGroupsOf(roles).map(({ nodes }) => nodes);
  const names = valuesOf(setting, option);
  const keywords = [...selectors, ...triggers.map(({ name }) => name)];
  const named = option === undefined ? [] : readNodeAims(setting, option, keywords);
  const awaited = triggers.filter(({ name }) => names.includes(name));
  const chosen = selectors.filter((selector) => names.includes(selector));
  const selectable = (selector: Selector): readonly string[] =>
    groups.filter((nodes) => sizeOf(selector, nodes.length) > 0).flat();
  for (const selector of chosen) {
    if (selectable(selector).length > 0) continue;
    const scope = roles === undefined ? `a cluster of ${nodeIds.length}` : 'any role';
    throw SpecError.conflict(
      `--${option} ${selector} selects no nodes in ${scope}: use another selector or more nodes`,
    );
  }
  const aims: readonly Aim[] = [...chosen, ...named];
  const eligible = (aim: Aim | undefined, view: ClusterView, hittable: readonly string[]): readonly string[] =>
    hittable.filter((node) => (typeof aim === 'object' ? aim.includes(node) : !(skipSpared && view.isSpared?.(node))));
  const possibleAims = (view: ClusterView, hittable: readonly string[]): readonly Aim[] => {
    const matches = (aim: Aim): boolean =>
      eligible(aim, view, hittable).some((node) => aim !== 'primaries' || view.primaries().includes(node));
    // If only triggers are named, hit primaries while waiting, because that provokes most triggers.
    return aims.length > 0 ? aims.filter(matches) : (['primaries', 'one'] as const).filter(matches).slice(0, 1);
  };
  return {
    triggers: awaited,
    others: aims.length,
    hasMatch: (view, hittable = view.nodeIds) => possibleAims(view, hittable).length > 0,
    choose(random, view, hittable = view.nodeIds) {
      const aim = names.length === 0 ? undefined : random.pick(possibleAims(view, hittable));
      const allowed = eligible(aim, view, hittable);
      if (typeof aim === 'object') return selectNodes('random', random, { nodeIds: allowed, primaries: () => [] });
      const matching = aim === undefined ? allowed : aim === 'primaries' ? view.primaries() : selectable(aim);
      const preferred = allowed.filter((node) => matching.includes(node));
      const group = withinGroup(random, view, peerGroupsOf(roles ?? []), preferred);
      const nodes = aim === undefined ? selectAtRandom(random, group) : selectNodes(aim, random, group);
      const hit = nodes.filter((node) => allowed.includes(node));
      return hit.length > 0 ? hit : [random.pick(allowed)];
    },
  };
}
