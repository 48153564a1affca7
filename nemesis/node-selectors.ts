/** Selectors, which choose the nodes that a fault hits. They are defined like db-nodes in Jepsen's nemesis.combined. */
import type { ClusterView } from '../harness/generators/generator.ts';
import type { Setting } from '../harness/parts/test-parts.ts';
import { type Random, randomStream } from '../harness/support/random.ts';

export const selectors = ['one', 'minority', 'minority-third', 'majority', 'primaries', 'all', 'random'] as const;
export type Selector = (typeof selectors)[number];

/** Returns the size of the smallest majority of `n` nodes. */
export const majorityOf = (n: number): number => (n >>> 1) + 1;

/** Returns the largest count below a third of `n`, which is how many faults a Byzantine protocol tolerates. */
export const minorityThirdOf = (n: number): number => Math.floor(Math.max(0, n - 1) / 3);

/** Every non-zero size is equally likely, as in Jepsen. An empty input gives an empty result. */
export function randomNonEmptySubset<T>(random: Random, items: readonly T[]): readonly T[] {
  if (items.length === 0) return [];
  const count = random.between(1, items.length);
  return random.shuffle(items).slice(0, count);
}

/** The nodes that a selector chooses from. */
export type Candidates = Pick<ClusterView, 'nodeIds' | 'primaries'>;

export const runningNodes = (view: ClusterView): readonly string[] =>
  view.nodeIds.filter((node) => view.stateOf(node) === 'running');

/** Whether most nodes are running, apart from `stopped`. Services that have finished their work do not count. */
export function hasMajority(view: ClusterView, stopped: readonly string[] = []): boolean {
  const counted = view.nodeIds.filter((node) => view.stateOf(node) === 'running' || !view.isSpared?.(node));
  return runningNodes(view).filter((node) => !stopped.includes(node)).length >= majorityOf(counted.length);
}

/** Returns an upper bound on the number of nodes that a selector matches among `n`. */
export function sizeOf(selector: Selector, n: number): number {
  if (selector === 'minority') return majorityOf(n) - 1;
  return selector === 'minority-third' ? minorityThirdOf(n) : n;
}

function applySelector(selector: Selector, random: Random, view: Candidates): readonly string[] {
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
 * Applies a selector and returns the nodes in cluster order. The result may be empty, as for `primaries` during an
 * election, `minority` of one node, or `minority-third` of three.
 */
export function selectNodes(selector: Selector, random: Random, view: Candidates): readonly string[] {
  const chosen = new Set(applySelector(selector, random, view));
  return view.nodeIds.filter((node) => chosen.has(node));
}

/** Applies a random selector. The result is never empty. */
export function selectAtRandom(random: Random, view: Candidates): readonly string[] {
  const nodes = selectNodes(random.pick(selectors), random, view);
  return nodes.length > 0 ? nodes : selectNodes('one', random, view);
}

/**
 * Restricts the view to one random group, preferring groups that contain a wanted node. Returns the whole view if it
 * has no groups, as in a target without roles.
 */
export function withinGroup(
  random: Random,
  view: Candidates,
  groups: readonly { readonly nodes: readonly string[] }[] = [],
  preferred: readonly string[] = view.nodeIds,
): Candidates {
  if (groups.length === 0) return view;
  const matchingGroups = groups.filter(({ nodes }) => nodes.some((node) => preferred.includes(node)));
  const { nodes } = random.pick(matchingGroups.length > 0 ? matchingGroups : groups);
  return { nodeIds: nodes, primaries: () => view.primaries().filter((node) => nodes.includes(node)) };
}

interface DamageSetting extends Pick<Setting, 'spec' | 'nodeIds'> {
  readonly roles?: readonly { readonly nodes: readonly string[] }[];
}

/**
 * Returns the nodes whose disks may be damaged: a minority of each role, so that a majority keeps all of its data. The
 * set is the same for every nemesis throughout a run. A role with one or two nodes contributes one.
 */
export function damageableNodes({ spec, nodeIds, roles = [{ nodes: nodeIds }] }: DamageSetting): readonly string[] {
  const random = randomStream(spec.seed, 'nemesis-files');
  const minoritySize = (n: number): number => Math.max(1, n - majorityOf(n));
  return roles.flatMap(({ nodes }) => random.shuffle(nodes).slice(0, minoritySize(nodes.length)));
}
