/**
 * Network partitions, modelled on Jepsen's. The shape determines which pairs of nodes are disconnected and which side
 * counts as isolated. The direction determines what is blocked: `both` ways, only messages `to` the isolated side, or
 * only messages `from` it.
 *
 * | shape | isolated side | disconnected from |
 * |---|---|---|
 * | one | one node | all others |
 * | halves | the smaller half | the larger half |
 * | majority | the nodes outside a majority | the majority |
 * | minority-third | fewer than a third of the nodes | all others |
 * | majorities-ring | none: each node reaches a different majority | the far side of the ring |
 * | bridge | the smaller half | the larger half, except one node that stays connected to all |
 * | primaries | some primaries, each on its own | all others |
 *
 * `swizzle`, from FoundationDB's simulator, is a sequence of partitions. It isolates several nodes one by one and then
 * reconnects them in a different order. It must be requested by name.
 *
 * In a target with roles, a shape splits one role or the whole cluster. The shapes that are defined by majorities apply
 * by default only to roles with a quorum. `app:db` disconnects two roles, and `db` isolates one.
 *
 * Client links are never blocked, and a single-node cluster has no partitions.
 */

import { nothing } from '../harness/generators/combinators.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { Nemesis, Setting } from '../harness/parts/test-parts.ts';
import { type Direction, type Fault, type Link, type PartitionShape, partitionShapes } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { type PeerGroup, peerGroupsOf } from '../harness/systems/roles.ts';
import type { Trigger } from '../node-contract/system.ts';
import { type LinkAim, type Pair, pairsBetween, readLinkAims, valuesOf } from './aims.ts';
import { type FaultChoice, inject, scheduleFaults } from './fault-times.ts';
import { type Candidates, majorityOf, minorityThirdOf, randomNonEmptySubset, withinGroup } from './node-selectors.ts';
import { type PartitionName, partitionNames } from './options.ts';

type Partition = Extract<Fault, { readonly f: 'partition' }>;

/** The smallest cluster for each shape. Smaller clusters fall back to `one`. */
const nodesMin: Readonly<Record<PartitionShape, number>> = {
  one: 2,
  halves: 2,
  majority: 3,
  'minority-third': 4,
  'majorities-ring': 3,
  bridge: 3,
  primaries: 2,
};

/** Returns the shapes that fit a cluster of `n` nodes. */
export const shapesFor = (n: number): readonly PartitionShape[] =>
  partitionShapes.filter((shape) => n >= nodesMin[shape]);

const quorumShapes: readonly PartitionShape[] = ['majority', 'minority-third', 'majorities-ring'];

/** Returns the groups that a shape can split. The whole cluster is one of them unless every role has a quorum. */
function groupsFor(shape: PartitionShape, { nodeIds, roles = [] }: Setting): readonly PeerGroup[] {
  const wholeCluster = roles.some(({ hasQuorum }) => !hasQuorum) ? [{ nodes: nodeIds, hasQuorum: false }] : [];
  const fitting = [...peerGroupsOf(roles), ...wholeCluster].filter(({ nodes }) => nodes.length >= nodesMin[shape]);
  const quorums = fitting.filter(({ hasQuorum }) => hasQuorum);
  return quorumShapes.includes(shape) && quorums.length > 0 ? quorums : fitting;
}

function defaultShapes(setting: Setting): readonly PartitionShape[] {
  if (setting.roles === undefined) return shapesFor(setting.spec.nodes);
  return partitionShapes.filter((shape) =>
    groupsFor(shape, setting).some(({ hasQuorum }) => hasQuorum || !quorumShapes.includes(shape)),
  );
}

const splitAt = (count: number, nodes: readonly string[]): readonly Pair[] =>
  pairsBetween(nodes.slice(0, count), nodes.slice(count));

function bridge(nodes: readonly string[]): readonly Pair[] {
  const half = nodes.length >>> 1;
  return pairsBetween(nodes.slice(0, half), nodes.slice(half + 1));
}

/**
 * Connects each node to just enough neighbours on both sides of the ring to form a majority. If it needs an odd number
 * of peers, it also keeps the opposite node. A ring of odd size has no exact opposites, so one node gets two such
 * chords.
 *
 * Jepsen uses random graphs above 5 nodes. This construction is exact for every size: no other node has a spare link,
 * and no two nodes reach the same majority.
 */
function majoritiesRing(ring: readonly string[]): readonly Pair[] {
  const n = ring.length;
  const needed = majorityOf(n) - 1;
  const reach = needed >>> 1;
  const opposite = needed % 2 === 1 ? n >>> 1 : 0;
  const linked = (i: number, j: number): boolean => {
    const distance = j - i;
    return distance <= reach || n - distance <= reach || distance === opposite;
  };
  const pairs: Pair[] = [];
  for (let i = 0; i < n; i++) {
    for (let j = i + 1; j < n; j++) {
      if (!linked(i, j)) pairs.push([ring[i] as string, ring[j] as string]);
    }
  }
  return pairs;
}

/** Disconnects each chosen node from every other node, including the other chosen ones. */
function isolateEach(chosen: readonly string[], nodes: readonly string[]): readonly Pair[] {
  return chosen.flatMap((node, i) =>
    pairsBetween(
      [node],
      nodes.filter((other) => !chosen.slice(0, i + 1).includes(other)),
    ),
  );
}

/** Returns undefined if the shape is currently impossible. */
function pairsOf(shape: PartitionShape, random: Random, view: Candidates): readonly Pair[] | undefined {
  if (view.nodeIds.length < nodesMin[shape]) return undefined;
  const nodes = random.shuffle(view.nodeIds);
  const n = nodes.length;
  switch (shape) {
    case 'one':
      return splitAt(1, nodes);
    case 'halves':
      return splitAt(n >>> 1, nodes);
    case 'majority':
      return splitAt(n - majorityOf(n), nodes);
    case 'minority-third':
      return splitAt(minorityThirdOf(n), nodes);
    case 'majorities-ring':
      return majoritiesRing(nodes);
    case 'bridge':
      return bridge(nodes);
    case 'primaries': {
      const chosen = randomNonEmptySubset(random, view.primaries());
      return chosen.length === 0 ? undefined : isolateEach(chosen, nodes);
    }
  }
}

/** The first node of each pair is on the isolated side. */
function linksOf(pairs: readonly Pair[], direction: Direction): readonly Link[] {
  return pairs.flatMap(([isolated, other]) => {
    const to: Link = { from: other, to: isolated };
    const from: Link = { from: isolated, to: other };
    if (direction === 'both') return [to, from];
    return direction === 'to' ? [to] : [from];
  });
}

/**
 * Returns a random partition of the given shape. It falls back to `one` if the cluster is too small or has no primary.
 * The cluster must have at least two nodes.
 */
export function partition(
  shape: PartitionShape,
  direction: Direction,
  random: Random,
  view: Candidates,
): Fault & { readonly f: 'partition' } {
  const pairs = pairsOf(shape, random, view);
  if (pairs === undefined) return partition('one', direction, random, view);
  return { f: 'partition', shape, direction, cut: linksOf(pairs, direction) };
}

/**
 * Extends a partition of one role to the whole cluster, because a network failure affects every role. Each other node
 * is placed beside a random node of the role and loses the same links. None is placed beside a node that must be alone.
 */
function withAllRoles(
  fault: Partition,
  random: Random,
  role: readonly string[],
  nodeIds: readonly string[],
): Partition {
  if (role.length === nodeIds.length) return fault;
  const { shape, cut } = fault;
  const isBlocked = (from = '', to = ''): boolean => cut.some((link) => link.from === from && link.to === to);
  const isAlone = (node: string): boolean =>
    role.every((other) => other === node || isBlocked(node, other) || isBlocked(other, node));
  const connected = shape === 'one' || shape === 'primaries' ? role.filter((node) => !isAlone(node)) : role;
  const anchors = connected.length > 0 ? connected : role;
  const anchorOf = new Map(nodeIds.map((node) => [node, role.includes(node) ? node : random.pick(anchors)]));
  const links = nodeIds.flatMap((from) => nodeIds.map((to) => ({ from, to })));
  return { ...fault, cut: links.filter(({ from, to }) => isBlocked(anchorOf.get(from), anchorOf.get(to))) };
}

/** Returns the partition that isolates one node. */
const isolation = (node: string, direction: Direction, nodeIds: readonly string[]): Partition => ({
  f: 'partition',
  shape: 'one',
  direction,
  cut: linksOf(isolateEach([node], nodeIds), direction),
});

/** The state of a swizzle in progress. */
interface Swizzle {
  readonly direction: Direction;
  /** The isolated nodes, oldest first. */
  readonly isolated: readonly string[];
  /** The nodes that are still to be isolated. */
  readonly left: readonly string[];
  /** The node that was isolated first, which must not be reconnected first. */
  readonly first: string;
}

function beginSwizzle(direction: Direction, random: Random, { nodeIds }: Candidates): FaultChoice<Network> {
  const isolatedMax = nodeIds.length - 1;
  const [first, ...left] = random.shuffle(nodeIds).slice(0, random.between(Math.min(2, isolatedMax), isolatedMax)) as [
    string,
  ];
  return swizzleStep({ direction, isolated: [first], left, first }, random, nodeIds);
}

/** Isolates the next node, or reconnects one if none are left. */
function continueSwizzle(swizzle: Swizzle, random: Random, { nodeIds }: Candidates): FaultChoice<Network> {
  const { isolated, left } = swizzle;
  const [next, ...others] = left;
  if (next !== undefined)
    return swizzleStep({ ...swizzle, isolated: [...isolated, next], left: others }, random, nodeIds);
  const candidates = isolated.length > 1 && isolated[0] === swizzle.first ? isolated.slice(1) : isolated;
  const reconnected = random.pick(candidates);
  const stillIsolated = isolated.filter((node) => node !== reconnected);
  if (stillIsolated.length === 0) return { fault: { f: 'heal' }, next: 'whole' };
  return swizzleStep({ ...swizzle, isolated: stillIsolated, first: '' }, random, nodeIds);
}

function swizzleStep(swizzle: Swizzle, random: Random, nodeIds: readonly string[]): FaultChoice<Network> {
  const { direction, isolated } = swizzle;
  const cut = linksOf(isolateEach(isolated, nodeIds), direction);
  // 1 ms to 2 s on a logarithmic scale.
  const magnitude = 1 << random.below(11);
  const soonMs = random.between(magnitude, 2 * magnitude - 1);
  return { fault: { f: 'partition', shape: 'swizzle', direction, cut }, next: swizzle, soonMs };
}

type Network = 'whole' | 'cut' | Swizzle;

interface Choices {
  readonly shapes: readonly (PartitionName | LinkAim)[];
  /** The triggers at which a node is isolated immediately. */
  readonly triggers: readonly Trigger[];
  readonly directions: readonly Direction[];
}

/** Parses `--partition` and `--direction`. With `--direction random`, each partition gets a random direction. */
function readPartitionOptions(setting: Setting): Choices {
  const { spec, triggers = [] } = setting;
  const { direction = 'both' } = specOptions(spec);
  const directions: readonly Direction[] = direction === 'random' ? ['to', 'from', 'both'] : [direction];
  const names = valuesOf(setting, 'partition');
  const aims = readLinkAims(setting, 'partition', [...partitionNames, ...triggers.map(({ name }) => name)]);
  const awaited = triggers.filter(({ name }) => names.includes(name));
  const named = partitionNames.filter((name) => names.includes(name));
  const shapes = names.length === 0 ? defaultShapes(setting) : [...named, ...aims];
  return { shapes, triggers: awaited, directions };
}

export const partitionNemesis: Nemesis = {
  name: 'partition',
  summary: `Partitions the network between nodes. The shapes are ${partitionNames.join(', ')}. Use --direction for one-way (asymmetric) partitions.`,
  faults: ['partition', 'heal'],
  isStandard: true,
  nodesMin: 2,
  create(setting) {
    const { spec, nodeIds } = setting;
    const { shapes, triggers, directions } = readPartitionOptions(setting);
    // If only triggers are named, isolate primaries while waiting, because that provokes most triggers.
    const candidateShapes: Choices['shapes'] = shapes.length > 0 ? shapes : ['primaries'];
    const generator = scheduleFaults<Network>({
      spec,
      name: 'partition',
      initial: 'whole',
      aims: { triggers, others: shapes.length },
      isOver: (network) => network === 'whole',
      canBegin: () => true,
      choose(network, random, { view, mustYield, atTrigger }) {
        if (atTrigger !== undefined) {
          return { fault: isolation(atTrigger, random.pick(directions), nodeIds), next: 'cut' };
        }
        // Sometimes one partition replaces another without a heal, so that a node that was isolated may have to lead at
        // once.
        if (typeof network === 'object' && !mustYield) return continueSwizzle(network, random, view);
        const heals = network !== 'whole' && (mustYield || random.chance(3, 4));
        if (heals) return { fault: { f: 'heal' }, next: 'whole' };
        const shape = random.pick(candidateShapes);
        const direction = random.pick(directions);
        if (shape === 'swizzle') return beginSwizzle(direction, random, view);
        if (typeof shape === 'object') {
          const cut = linksOf(shape.pairs, direction);
          return { fault: { f: 'partition', shape: 'links', aim: shape.aim, direction, cut }, next: 'cut' };
        }
        const preferred = shape === 'primaries' ? view.primaries() : nodeIds;
        const group = withinGroup(random, view, groupsFor(shape, setting), preferred);
        const fault = withAllRoles(partition(shape, direction, random, group), random, group.nodeIds, nodeIds);
        return { fault, next: 'cut' };
      },
    });
    return {
      generator: nodeIds.length > 1 ? generator : nothing,
      heal: inject({ f: 'heal' }),
      triggers,
      onlyAtTriggers: shapes.length === 0,
    };
  },
};
