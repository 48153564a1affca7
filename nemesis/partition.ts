/**
 * Network partitions, after Jepsen's. A shape says which pairs of nodes lose each other and which of the two counts as
 * isolated; the direction says which way each pair is cut: `both`, or only messages `to` the isolated node (it speaks
 * and does not hear), or only those `from` it (it hears and is not heard).
 *
 * | shape | isolated | from |
 * |---|---|---|
 * | one | a node | the others |
 * | halves | the smaller half | the larger |
 * | majority | the nodes that a majority leaves over | the majority |
 * | minority-third | less than a third of the nodes | the others |
 * | majorities-ring | none: each node hears a majority, no two the same one | those opposite on the ring |
 * | bridge | the smaller half | the larger, but for one node of it that stays connected to all |
 * | primaries | some of the nodes that take themselves for primaries, each alone | all others |
 *
 * `swizzle` is a sequence of partitions: some nodes are cut off one by one, each from all others, and come back one by
 * one in another order (as FoundationDB's simulation does, by its name). It is asked for by name.
 *
 * Links of clients are never cut. A cluster of one node has no partitions.
 */

import { type Direction, type Fault, type Link, type PartitionShape, partitionShapes } from '../harness/fault.ts';
import { nothing } from '../harness/generators/combinators.ts';
import type { Random } from '../harness/random.ts';
import type { Nemesis, Setting } from '../harness/resolved-test.ts';
import type { Moment } from '../protocol/system.ts';
import { type Drawn, inject, schedule } from './fault-times.ts';
import { type Aims, majorityOf, minorityThirdOf, randomNonEmptySubset, withinRole } from './node-selectors.ts';
import { type PartitionName, partitionNames, readChoices } from './options.ts';

type Partition = Extract<Fault, { readonly f: 'partition' }>;

/** Two nodes that lose each other. */
type Pair = readonly [isolated: string, other: string];

/** The fewest nodes with which a shape is itself. With fewer, `one` stands in for it. */
const nodesMin: Readonly<Record<PartitionShape, number>> = {
  one: 2,
  halves: 2,
  majority: 3,
  'minority-third': 4,
  'majorities-ring': 3,
  bridge: 3,
  primaries: 2,
};

/** The shapes that a cluster of `n` nodes can take. */
export const shapesFor = (n: number): readonly PartitionShape[] =>
  partitionShapes.filter((shape) => n >= nodesMin[shape]);

const between = (isolated: readonly string[], others: readonly string[]): readonly Pair[] =>
  isolated.flatMap((node) => others.map((other): Pair => [node, other]));

const splitAt = (count: number, nodes: readonly string[]): readonly Pair[] =>
  between(nodes.slice(0, count), nodes.slice(count));

function bridge(nodes: readonly string[]): readonly Pair[] {
  const half = nodes.length >>> 1;
  return between(nodes.slice(0, half), nodes.slice(half + 1));
}

/**
 * Each node keeps its neighbours on the ring, as many on either side as make half of what a majority needs. Where
 * that is an odd number, also the node opposite; with an odd number of nodes there is no exact opposite, and the chords
 * are such that one node gets two of them. Jepsen draws graphs at random for more than 5 nodes; this one is exact for
 * all: no node is linked to more than it needs, save that one, and no two hear the same majority.
 */
function majoritiesRing(ring: readonly string[]): readonly Pair[] {
  const n = ring.length;
  const needed = majorityOf(n) - 1;
  const reach = needed >>> 1;
  const opposite = needed % 2 === 1 ? n >>> 1 : 0;
  const linked = (i: number, j: number): boolean => {
    const apart = j - i;
    return apart <= reach || n - apart <= reach || apart === opposite;
  };
  const pairs: Pair[] = [];
  for (let i = 0; i < n; i++) {
    for (let j = i + 1; j < n; j++) {
      if (!linked(i, j)) pairs.push([ring[i] as string, ring[j] as string]);
    }
  }
  return pairs;
}

/** Each of the chosen primaries is cut off from every node, the other primaries included. */
function isolateEach(chosen: readonly string[], nodes: readonly string[]): readonly Pair[] {
  return chosen.flatMap((node, i) =>
    between(
      [node],
      nodes.filter((other) => !chosen.slice(0, i + 1).includes(other)),
    ),
  );
}

/** undefined where the shape is not to be had now. */
function pairsOf(shape: PartitionShape, random: Random, view: Aims): readonly Pair[] | undefined {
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

function linksOf(pairs: readonly Pair[], direction: Direction): readonly Link[] {
  return pairs.flatMap(([isolated, other]) => {
    const to: Link = { from: other, to: isolated };
    const from: Link = { from: isolated, to: other };
    if (direction === 'both') return [to, from];
    return direction === 'to' ? [to] : [from];
  });
}

/**
 * A partition of a shape, its members drawn at random. Where the cluster cannot take the shape (it has too few nodes,
 * or no primary), a partition of the shape `one`. The cluster has two nodes or more.
 */
export function partition(
  shape: PartitionShape,
  direction: Direction,
  random: Random,
  view: Aims,
): Fault & { readonly f: 'partition' } {
  const pairs = pairsOf(shape, random, view);
  if (pairs === undefined) return partition('one', direction, random, view);
  return { f: 'partition', shape, direction, cut: linksOf(pairs, direction) };
}

/**
 * Nodes of other roles each stand beside one of these, and lose whom that one loses: the network is cut, whatever runs on
 * it. Nobody stands beside a node that is to be alone.
 */
function withOthers(fault: Partition, random: Random, role: readonly string[], nodeIds: readonly string[]): Partition {
  if (role.length === nodeIds.length) return fault;
  const { shape, cut } = fault;
  const isCut = (from = '', to = ''): boolean => cut.some((link) => link.from === from && link.to === to);
  const isAlone = (node: string): boolean =>
    role.every((other) => other === node || isCut(node, other) || isCut(other, node));
  const joined = shape === 'one' || shape === 'primaries' ? role.filter((node) => !isAlone(node)) : role;
  const places = joined.length > 0 ? joined : role;
  const placeOf = new Map(nodeIds.map((node) => [node, role.includes(node) ? node : random.pick(places)]));
  const links = nodeIds.flatMap((from) => nodeIds.map((to) => ({ from, to })));
  return { ...fault, cut: links.filter(({ from, to }) => isCut(placeOf.get(from), placeOf.get(to))) };
}

const directionNames = ['to', 'from', 'both', 'random'] as const;

/** Only this node is cut off. */
const isolation = (node: string, direction: Direction, nodeIds: readonly string[]): Partition => ({
  f: 'partition',
  shape: 'one',
  direction,
  cut: linksOf(isolateEach([node], nodeIds), direction),
});

/** A swizzle under way. */
interface Swizzle {
  readonly direction: Direction;
  /** The nodes that are cut off, in the order in which they were. */
  readonly isolated: readonly string[];
  /** Those that are yet to be. */
  readonly left: readonly string[];
  /** The one that was cut off first does not come back first. */
  readonly first: string;
}

function beginSwizzle(direction: Direction, random: Random, { nodeIds }: Aims): Drawn<Network> {
  const most = nodeIds.length - 1;
  const [first, ...left] = random.shuffle(nodeIds).slice(0, random.between(Math.min(2, most), most)) as [string];
  return swizzled({ direction, isolated: [first], left, first }, random, nodeIds);
}

/** Cuts the next node off, or lets one come back. */
function goOnSwizzling(swizzle: Swizzle, random: Random, { nodeIds }: Aims): Drawn<Network> {
  const { isolated, left } = swizzle;
  const [next, ...others] = left;
  if (next !== undefined) return swizzled({ ...swizzle, isolated: [...isolated, next], left: others }, random, nodeIds);
  const candidates = isolated.length > 1 && isolated[0] === swizzle.first ? isolated.slice(1) : isolated;
  const back = random.pick(candidates);
  const still = isolated.filter((node) => node !== back);
  if (still.length === 0) return { fault: { f: 'heal' }, next: 'whole' };
  return swizzled({ ...swizzle, isolated: still, first: '' }, random, nodeIds);
}

function swizzled(swizzle: Swizzle, random: Random, nodeIds: readonly string[]): Drawn<Network> {
  const { direction, isolated } = swizzle;
  const cut = linksOf(isolateEach(isolated, nodeIds), direction);
  // 1 ms to 2 s, each power of two equally likely, and so is every number up to the next.
  const magnitude = 1 << random.below(11);
  const soonMs = random.between(magnitude, 2 * magnitude - 1);
  return { fault: { f: 'partition', shape: 'swizzle', direction, cut }, next: swizzle, soonMs };
}

type Network = 'whole' | 'cut' | Swizzle;

interface Choices {
  readonly shapes: readonly PartitionName[];
  /** The node that has come to one of them is cut off, there and then. */
  readonly moments: readonly Moment[];
  readonly directions: readonly Direction[];
}

/** What `--direction` and `--partition` leave to chance. `--direction random` draws one for each partition. */
function drawnFrom({ spec, moments = [] }: Setting): Choices {
  const chosen = readChoices(spec, 'direction', directionNames) ?? ['both'];
  const directions = chosen.flatMap((name): readonly Direction[] =>
    name === 'random' ? ['to', 'from', 'both'] : [name],
  );
  const names = readChoices(spec, 'partition', [...partitionNames, ...moments.map(({ name }) => name)]);
  const awaited = moments.filter(({ name }) => names?.includes(name));
  const shapes = names === undefined ? shapesFor(spec.nodes) : partitionNames.filter((name) => names.includes(name));
  return { shapes, moments: awaited, directions };
}

export const partitionNemesis: Nemesis = {
  name: 'partition',
  summary: `Cuts the network between nodes: ${partitionNames.join(', ')}; with --direction one way only.`,
  faults: ['partition', 'heal'],
  usual: true,
  nodesMin: 2,
  create(setting) {
    const { spec, nodeIds, roles = [] } = setting;
    const { shapes, moments, directions } = drawnFrom(setting);
    // Where only moments are named, primaries are cut off in the meantime: that brings most moments about.
    const drawn: readonly PartitionName[] = shapes.length > 0 ? shapes : ['primaries'];
    const generator = schedule<Network>({
      spec,
      name: 'partition',
      initial: 'whole',
      aims: { moments, others: shapes.length },
      isOver: (network) => network === 'whole',
      canBegin: () => true,
      draw(network, random, { view, makesRoom, atMoment }) {
        if (atMoment !== undefined) {
          return { fault: isolation(atMoment, random.pick(directions), nodeIds), next: 'cut' };
        }
        // Now and then one partition follows another without a heal: a node that was cut off may have to lead at once.
        if (typeof network === 'object' && !makesRoom) return goOnSwizzling(network, random, view);
        const heals = network !== 'whole' && (makesRoom || random.chance(3, 4));
        if (heals) return { fault: { f: 'heal' }, next: 'whole' };
        const shape = random.pick(drawn);
        const direction = random.pick(directions);
        if (shape === 'swizzle') return beginSwizzle(direction, random, view);
        const several = roles.filter(({ nodes }) => nodes.length > 1);
        const within = withinRole(random, view, { roles: several }, shape === 'primaries' ? view.primaries() : nodeIds);
        const fault = withOthers(partition(shape, direction, random, within), random, within.nodeIds, nodeIds);
        return { fault, next: 'cut' };
      },
    });
    return {
      generator: nodeIds.length > 1 ? generator : nothing,
      heal: inject({ f: 'heal' }),
      moments,
      onlyAtMoments: shapes.length === 0,
    };
  },
};
