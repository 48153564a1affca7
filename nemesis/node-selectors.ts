/** Whom a fault hits: node selectors, defined as in Jepsen's nemesis.combined (db-nodes). */
import type { ClusterView } from '../harness/generators/generator.ts';
import { type Random, randomStream } from '../harness/random.ts';
import type { Setting } from '../harness/resolved-test.ts';

export const selectors = ['one', 'minority', 'minority-third', 'majority', 'primaries', 'all', 'random'] as const;
export type Selector = (typeof selectors)[number];

/** The fewest nodes that are more than half of `n`. */
export const majorityOf = (n: number): number => (n >>> 1) + 1;

/** The most nodes that are less than a third of `n`: as many as a Byzantine protocol may lose. */
export const minorityThirdOf = (n: number): number => Math.floor(Math.max(0, n - 1) / 3);

/** Each non-empty size is equally likely, as in Jepsen; of nothing, nothing. */
export function randomNonEmptySubset<T>(random: Random, items: readonly T[]): readonly T[] {
  if (items.length === 0) return [];
  const count = random.between(1, items.length);
  return random.shuffle(items).slice(0, count);
}

/** What there is to aim at. */
export type Aims = Pick<ClusterView, 'nodeIds' | 'primaries'>;

export const running = (view: ClusterView): readonly string[] =>
  view.nodeIds.filter((node) => view.stateOf(node) === 'running');

export const hasMajority = (view: ClusterView): boolean => running(view).length >= majorityOf(view.nodeIds.length);

/** How many nodes of `n` a selector means at most. */
export function sizeOf(selector: Selector, n: number): number {
  if (selector === 'minority') return majorityOf(n) - 1;
  return selector === 'minority-third' ? minorityThirdOf(n) : n;
}

function some(selector: Selector, random: Random, view: Aims): readonly string[] {
  const { nodeIds } = view;
  const take = (count: number): readonly string[] => random.shuffle(nodeIds).slice(0, count);
  switch (selector) {
    case 'one':
      return [random.pick(nodeIds)];
    case 'minority':
      return take(majorityOf(nodeIds.length) - 1);
    case 'minority-third':
      return take(minorityThirdOf(nodeIds.length));
    case 'majority':
      return take(majorityOf(nodeIds.length));
    case 'primaries':
      return randomNonEmptySubset(random, view.primaries());
    case 'all':
      return nodeIds;
    case 'random':
      return randomNonEmptySubset(random, nodeIds);
  }
}

/**
 * The nodes that a selector means now, in the cluster's order. None where there are none: `primaries` of a cluster
 * without a primary, `minority` of one node, `minority-third` of three.
 */
export function aim(selector: Selector, random: Random, view: Aims): readonly string[] {
  const chosen = new Set(some(selector, random, view));
  return view.nodeIds.filter((node) => chosen.has(node));
}

/** The nodes that a random selector means now; never none. */
export function aimAtRandom(random: Random, view: Aims): readonly string[] {
  const nodes = aim(random.pick(selectors), random, view);
  return nodes.length > 0 ? nodes : aim('one', random, view);
}

/**
 * What there is to aim at in one role, which a fault then keeps to: in one that has some of these nodes, if there is one. All
 * there is where nodes have no roles.
 */
export function withinRole(
  random: Random,
  view: Aims,
  { roles = [] }: Pick<Setting, 'roles'>,
  wanted: readonly string[] = view.nodeIds,
): Aims {
  const there = roles.filter(({ nodes }) => nodes.some((node) => wanted.includes(node)));
  if (roles.length === 0) return view;
  const { nodes: nodeIds } = random.pick(there.length > 0 ? there : roles);
  return { nodeIds, primaries: () => view.primaries().filter((node) => nodeIds.includes(node)) };
}

interface DamageSetting extends Pick<Setting, 'spec' | 'nodeIds'> {
  readonly roles?: readonly { readonly nodes: readonly string[] }[];
}

/**
 * The nodes whose disks may be damaged, the same for a whole run, whichever nemeses do it: a minority of each role, so that
 * a majority keeps all that it had. Of one node or two it is one.
 */
export function damageable({ spec, nodeIds, roles = [{ nodes: nodeIds }] }: DamageSetting): readonly string[] {
  const random = randomStream(spec.seed, 'nemesis-files');
  // The selector `minority` has half of an even number, as Jepsen's: that would leave no majority.
  const spare = (n: number): number => Math.max(1, n - majorityOf(n));
  return roles.flatMap(({ nodes }) => random.shuffle(nodes).slice(0, spare(nodes.length)));
}
