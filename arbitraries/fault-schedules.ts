/** Generates fault schedules. */

import fc from 'fast-check';
import { inverseOn } from '../harness/generators/undo-all.ts';
import {
  type DisruptionName,
  type Fault,
  type FaultNeeding,
  type FieldSyntax,
  faultDescriptors,
  faultsWhere,
  faultWording,
  inverses,
  type Link,
  needsServers,
  type ServerNeed,
} from '../harness/spec/fault.ts';
import { randomStream } from '../harness/support/random.ts';
import { partition, shapesFor } from '../nemesis/partition.ts';
import { boundedArray } from './lists.ts';
import { withToString } from './readable.ts';

/** A fault and the time at which it is injected. */
export interface ScheduledFault {
  /** Whole milliseconds since the start of the run. */
  readonly atMs: number;
  /** The fault to inject. */
  readonly fault: Fault;
}

/**
 * The name of a fault that a generated schedule can start: any except `any-order`, `upgrade`, and those that only servers can
 * get. Its inverse is scheduled automatically.
 */
export type BeginningFault = Exclude<DisruptionName, FaultNeeding<ServerNeed> | 'any-order' | 'upgrade'>;

/** All faults that `faultSchedules` can start. */
export const beginningFaults = faultsWhere((fault) => !needsServers(fault)).filter(
  // A schedule cannot know which versions are available to upgrade to.
  (f): f is BeginningFault => f !== 'any-order' && f !== 'upgrade',
) as readonly BeginningFault[] as readonly [BeginningFault, ...BeginningFault[]];

/** Options for `faultSchedules`. */
export interface FaultScheduleOptions {
  /** The node names; at least two are required. Defaults to `n1` through `n5`. */
  readonly nodes?: readonly string[];
  /** The kinds of fault to choose from. Defaults to all of `beginningFaults`. */
  readonly faults?: readonly BeginningFault[];
  /** The maximum number of faults per schedule, not counting their inverses. Defaults to 6. */
  readonly faultsMax?: number;
  /** The time by which every fault is healed, in milliseconds. Defaults to 60,000. */
  readonly durationMs?: number;
}

/** A fault and the interval during which it is active. */
interface Episode {
  readonly fault: Fault;
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * Generates fault schedules, sorted by time. Every fault is followed by its inverse, so the cluster ends up healed.
 *
 * A node that is already killed, paused, or removed is not hit by the same fault again, and the last node is never
 * removed. An inverse that undoes several faults at once, as `heal` does for partitions, appears only once. The
 * partition shape `primaries` is never used, because it depends on the state of the cluster. Not every runtime supports
 * every fault, so set `faults` to those that yours does.
 *
 * Shrinks toward fewer, shorter, and earlier faults on fewer nodes, and toward the kinds listed first in `faults`.
 *
 * @throws RangeError if there are fewer than two nodes.
 */
export function faultSchedules(options: FaultScheduleOptions = {}): fc.Arbitrary<readonly ScheduledFault[]> {
  const { nodes = ['n1', 'n2', 'n3', 'n4', 'n5'], faults = beginningFaults } = options;
  const { faultsMax = 6, durationMs = 60_000 } = options;
  if (nodes.length < 2) throw new RangeError(`a fault schedule needs at least two nodes, but got ${nodes.length}`);
  const time = fc.nat({ max: durationMs });
  const episode = fc
    .tuple(
      fc.constantFrom(...faults).chain((f) => faultsOfKind(f, nodes)),
      time,
      time,
    )
    .map(([fault, a, b]): Episode => ({ fault, fromMs: Math.min(a, b), toMs: Math.max(a, b) }));
  return boundedArray(episode, 1, faultsMax).map((episodes) => buildSchedule(episodes, nodes));
}

/** A power of two from 1 to `2 ** log2Max`, with a uniformly distributed exponent. */
const powerOfTwo = (log2Max: number): fc.Arbitrary<number> => fc.nat({ max: log2Max }).map((log2) => 2 ** log2);

/** The values of numeric fields. Any other is a power of two up to 1,024. */
const amounts: Readonly<Record<string, fc.Arbitrary<number>>> = {
  percent: fc.integer({ min: 1, max: 100 }),
  seed: fc.nat({ max: 0xffffffff }),
  timeMs: powerOfTwo(12),
  jitterMs: fc.nat({ max: 1000 }),
  bitsPerSecond: powerOfTwo(30),
  deltaMs: powerOfTwo(18),
  durationMs: powerOfTwo(15),
  dropBytes: powerOfTwo(16),
  probability: powerOfTwo(20).map((denominator) => 1 / denominator),
};

function faultsOfKind(f: BeginningFault, nodes: readonly string[]): fc.Arbitrary<Fault> {
  if (f === 'partition') return partitions(nodes);
  const fields = faultWording[f].syntax.map((part) => [part.field, valuesOf(part, nodes)] as const);
  // A record uses up a random number, which would change the schedules of existing seeds.
  if (fields.length === 1) return fields[0]![1].map((value) => ({ f, [fields[0]![0]]: value }) as Fault);
  return fc.record(Object.fromEntries(fields)).map((values) => ({ f, ...values }) as Fault);
}

const partitions = (nodes: readonly string[]): fc.Arbitrary<Fault> =>
  fc
    .tuple(
      fc.constantFrom(...shapesFor(nodes.length).filter((shape) => shape !== 'primaries')),
      fc.constantFrom('both' as const, 'to' as const, 'from' as const),
      fc.nat({ max: 0xffff }),
    )
    .map(([shape, direction, seed]) =>
      partition(shape, direction, randomStream(seed, 'partition'), { nodeIds: nodes, primaries: () => [] }),
    );

function valuesOf(part: FieldSyntax, nodes: readonly string[]): fc.Arbitrary<unknown> {
  const nodeSubset = fc.subarray([...nodes], { minLength: 1 });
  if (part.is === 'nodes') return nodeSubset;
  if (part.is === 'node') return fc.constantFrom(...nodes);
  if (part.is === 'links') return fc.subarray(linksBetween(nodes), { minLength: 1 });
  if (part.is !== 'amounts') return amounts[part.field] ?? powerOfTwo(10);
  const signed = fc.tuple(powerOfTwo(18), fc.boolean()).map(([size, isBehind]) => (isBehind ? -size : size));
  const amount = part.unit === 'ppm' ? fc.integer({ min: -50_000, max: 50_000 }) : signed;
  return nodeSubset.chain((chosen) =>
    fc.tuple(...chosen.map((node) => amount.map((offset) => [node, offset] as const))).map(Object.fromEntries),
  );
}

const linksBetween = (nodes: readonly string[]): Link[] =>
  nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })));

/** Returns the fault's inverse, which may undo other active faults too. */
function inverseOf(fault: Fault): Fault {
  if (fault.f === 'remove') return { f: 'add', node: fault.node };
  return inverseOn(faultDescriptors.get(fault.f)!.inverse, 'nodes' in fault ? fault.nodes : []);
}

/** Whether injecting `inverse` ends the active `fault`. */
function undoes(inverse: Fault, fault: Fault): boolean {
  if ('nodes' in inverse && 'nodes' in fault) {
    return isInverse(inverse, fault) && fault.nodes.every((node) => inverse.nodes.includes(node));
  }
  if (inverse.f === 'add') return fault.f === 'remove' && fault.node === inverse.node;
  return isInverse(inverse, fault);
}

const isInverse = (inverse: Fault, fault: Fault): boolean => inverses[inverse.f]?.includes(fault.f) === true;

function buildSchedule(episodes: readonly Episode[], nodes: readonly string[]): readonly ScheduledFault[] {
  const events = episodes
    .flatMap(({ fromMs, toMs }, episode) => [
      { atMs: fromMs, episode, begins: true },
      { atMs: toMs, episode, begins: false },
    ])
    .sort((a, b) => a.atMs - b.atMs || a.episode - b.episode);
  const activeFaults = new Map<number, Fault>();
  const schedule: ScheduledFault[] = [];
  for (const { atMs, episode, begins } of events) {
    if (begins) {
      const fault = restrictToUnaffected(episodes[episode]!.fault, [...activeFaults.values()], nodes);
      if (fault === undefined) continue;
      activeFaults.set(episode, fault);
      schedule.push({ atMs, fault });
    } else if (activeFaults.has(episode)) {
      const inverse = inverseOf(activeFaults.get(episode)!);
      for (const [other, fault] of activeFaults) if (undoes(inverse, fault)) activeFaults.delete(other);
      schedule.push({ atMs, fault: inverse });
    }
  }
  return withToString(schedule, () => schedule.map(({ atMs, fault }) => `${atMs} ms ${formatFault(fault)}`).join('\n'));
}

/** Restricts a fault to nodes that it does not already affect. Returns undefined if none are left. */
function restrictToUnaffected(
  fault: Fault,
  activeFaults: readonly Fault[],
  nodes: readonly string[],
): Fault | undefined {
  if (fault.f === 'remove') {
    const removed = activeFaults.flatMap((other) => (other.f === 'remove' ? [other.node] : []));
    return removed.includes(fault.node) || removed.length === nodes.length - 1 ? undefined : fault;
  }
  if (fault.f !== 'kill' && fault.f !== 'pause') return fault;
  const affected = activeFaults.flatMap((other) => (other.f === fault.f ? other.nodes : []));
  const unaffected = fault.nodes.filter((node) => !affected.includes(node));
  return unaffected.length === 0 ? undefined : { ...fault, nodes: unaffected };
}

/**
 * Formats a fault as in `partition shape one direction both cut n1-n2 n1-n3`. A two-way link is written `n1-n2`, and a
 * one-way link `n1>n2`.
 */
function formatFault({ f, ...fields }: Fault): string {
  const details = Object.entries(fields).map(([name, value]) => ` ${name} ${formatParameter(value)}`);
  return `${f}${details.join('')}`;
}

function formatParameter(
  value: string | number | readonly (string | Link)[] | Readonly<Record<string, number>>,
): string {
  if (typeof value !== 'object') return String(value);
  if (!Array.isArray(value)) return Object.entries(value).join(' ').replaceAll(',', ' ');
  const nodes = value.filter((each) => typeof each === 'string');
  const links = value.filter((each) => typeof each !== 'string');
  const isBlocked = (from: string, to: string): boolean => links.some((link) => link.from === from && link.to === to);
  const words = links.flatMap(({ from, to }) => {
    if (!isBlocked(to, from)) return [`${from}>${to}`];
    return from < to ? [`${from}-${to}`] : [];
  });
  return [...nodes, ...words].join(' ');
}
