/**
 * What `explore` draws: the size of the cluster, the load, the faults, and the thresholds, of which each run has its own
 * (swarm testing: Groce et al., ISSTA 2012). What the user has fixed stays.
 */
import { beginsFault } from '../harness/fault.ts';
import type { Random } from '../harness/random.ts';
import type { Nemesis, Registry, Setting, Workload } from '../harness/resolved-test.ts';
import { nodeIdsOf, SpecError, type TestSpec } from '../harness/spec.ts';
import { isStatedLimit, promisesWithin } from '../harness/systems/promises.ts';
import { withKind } from '../harness/systems/target-kind.ts';
import { readTargetOptions } from '../harness/systems/target-options.ts';
import type { Guarantee, NodeSystem } from '../protocol/system.ts';

export interface Space {
  /** What is not drawn. */
  readonly base: TestSpec;
  /** Fields and options of the spec that the user has given. */
  readonly fixed: ReadonlySet<string>;
  readonly workloads: readonly string[];
  /** Faults under which the target promises all that it promises at all. */
  readonly nemeses: readonly string[];
  /** Those among them that `--nemesis all` means. */
  readonly usualNemeses: readonly string[];
  /** Whether anything may happen next: see any-order.ts. */
  readonly anyOrder: boolean;
  /** How long such runs are, in milliseconds. */
  readonly shortRunsMs: readonly number[];
  readonly thresholds: readonly { readonly name: string; readonly min: number; readonly usual: number }[];
  /** The names of the target's moments, at which its nodes can be hit. */
  readonly moments: readonly string[];
  /** The names of what its nodes say that they have come by. */
  readonly marks: readonly string[];
}

/** Draws among all that the target stands, as far as the simulator can do it. */
export function spaceOf(
  base: TestSpec,
  fixed: ReadonlySet<string>,
  system: NodeSystem,
  { workloads, nemeses }: Registry,
  refuses: (nemesis: Nemesis) => boolean,
): Space {
  const { services, thresholds = [], moments = [] } = system;
  const promises = promisesWithin(system, readTargetOptions(withKind(system), base.options['target-option']), base);
  const isStood = (nemesis: Nemesis): boolean => {
    const begun = nemesis.faults.filter(beginsFault);
    // A target that says nothing is tested under the usual faults.
    if (promises.length === 0) return nemesis.usual === true || nemesis.alone === true;
    return promises.every(({ property, under }) => under === 'never' || !isStatedLimit(promises, property, begun));
  };
  const setting = { spec: base, nodeIds: nodeIdsOf(base), moments };
  const hasEnoughNodes = ({ nodesMin = 1 }: Nemesis): boolean => !fixed.has('nodes') || base.nodes >= nodesMin;
  const stood = [...nemeses.values()].filter(
    (nemesis) => !refuses(nemesis) && hasEnoughNodes(nemesis) && isStood(nemesis) && hasWhatItHits(nemesis, setting),
  );
  return {
    base,
    fixed,
    workloads: withPromises(
      [...workloads.values()].filter(({ service }) => services.includes(service)),
      promises,
      setting,
    ).map(({ name }) => name),
    nemeses: stood.filter(({ alone }) => !alone).map(({ name }) => name),
    usualNemeses: stood.filter(({ usual }) => usual).map(({ name }) => name),
    anyOrder: stood.some(({ name }) => name === 'any-order'),
    // What depends on time, such as the end of a lease, takes some; most of it passes without a step.
    shortRunsMs: system.trustsClocks ? [2000, 4000, 8000, 16_000] : [200, 500, 1000, 2000],
    thresholds,
    marks: Object.keys(system.marks),
    moments: moments.map(({ name }) => name),
  };
}

/** Where a target has nothing to say for what a workload judges, nothing is to be found, unless there is no other. */
function withPromises(
  workloads: readonly Workload[],
  promises: readonly Guarantee[],
  setting: Setting,
): readonly Workload[] {
  const never = new Set(promises.filter(({ under }) => under === 'never').map(({ property }) => property));
  if (never.size === 0) return workloads;
  const promised = workloads.filter((each) => each.create(setting).checkers.some(({ name }) => !never.has(name)));
  return promised.length === 0 ? workloads : promised;
}

/** Some faults need nodes of a kind that few targets have. */
function hasWhatItHits(nemesis: Nemesis, setting: Setting): boolean {
  try {
    nemesis.create(setting);
    return true;
  } catch (error) {
    if (error instanceof SpecError) return false;
    throw error;
  }
}

/**
 * A minute or less of load. All runs have some hundred ops and about as many faults, at intervals from those in which
 * faults meet to those in which a cluster settles under one.
 */
export function drawLongRun(random: Random, space: Space): TestSpec {
  const nodes = drawNodes(random, space, [3, 3, 3, 3, 4, 5, 5]);
  const { base, fixed } = space;
  const drawnMs = random.pick([100, 200, 500, 1000, 2000, 5000, 10_000]);
  const intervalMs = fixed.has('nemesisIntervalMs') ? base.nemesisIntervalMs : drawnMs;
  const longEnoughMs = Math.min(60_000, Math.max(5000, intervalMs * random.pick([5, 10, 20])));
  const timeLimitMs = fixed.has('timeLimitMs') ? base.timeLimitMs : longEnoughMs;
  const nemesisIntervalMs = Math.min(intervalMs, Math.ceil(timeLimitMs / 4));
  return drawn(random, space, {
    nodes,
    concurrency: nodes * random.pick([1, 2, 2]),
    rate: Math.round((random.pick([300, 600, 1200]) * 1000) / Math.min(60_000, Math.max(5000, timeLimitMs))),
    timeLimitMs,
    opTimeoutMs: random.pick([500, 1000, 5000]),
    nemesisIntervalMs,
    nemesis: drawFaults(random, space),
  });
}

/**
 * Some hundred steps with some dozen ops, under any order. What comes before and after them costs as much as a thousand
 * steps. With several clients a node that is alone still gets further.
 */
export function drawShortRun(random: Random, space: Space): TestSpec {
  const nodes = drawNodes(random, space, [3, 3, 3, 3, 2, 4, 5, 5]);
  const timeLimitMs = random.pick(space.shortRunsMs);
  return drawn(random, space, {
    nodes,
    concurrency: nodes * random.pick([1, 2, 3]),
    rate: random.pick([20, 40, 80, 160]),
    timeLimitMs,
    opTimeoutMs: random.pick([200, 1000]),
    nemesisIntervalMs: timeLimitMs / 4,
    nemesis: ['any-order'],
  });
}

function drawNodes(random: Random, { base, fixed }: Space, sizes: readonly number[]): number {
  const drawn = random.pick(sizes);
  return fixed.has('nodes') ? base.nodes : drawn;
}

/**
 * Mostly few kinds of faults, and the usual ones: where all meet, no state lasts. Of the others each is there or not;
 * about one run in ten has none.
 */
function drawFaults(random: Random, { nemeses, usualNemeses }: Space): readonly string[] {
  const among = usualNemeses.length > 0 && random.chance(1, 2) ? usualNemeses : nemeses;
  if (among.length === 0 || random.chance(1, 10)) return [];
  const some = random.chance(1, 4) ? among.filter(() => random.chance(2, 5)) : [];
  const chosen = some.length > 0 ? some : random.shuffle(among).slice(0, random.between(1, 3));
  // What a fault has done to a disk shows when the node starts again.
  const mayKill = among === nemeses && nemeses.includes('kill') && !chosen.includes('kill');
  return mayKill && random.chance(1, 2) ? [...chosen, 'kill'] : chosen;
}

/** Options that say whom and when a nemesis hits, by its name. */
const aimOptions: Readonly<Record<string, string>> = {
  partition: 'partition',
  direction: 'partition',
  kill: 'kill',
  restart: 'kill',
  pause: 'pause',
};

/** In half of the runs each: moments besides anybody at any time, one-way partitions, and storms of restarts. */
function drawAims(random: Random, { moments }: Space): Readonly<Record<string, string>> {
  const among = (others: string): string => (moments.length === 0 ? others : `${random.pick(moments)},${others}`);
  const options = {
    partition: random.chance(1, 2) ? 'primaries' : among('one,halves,primaries,swizzle'),
    direction: 'random',
    kill: among('one,primaries,all'),
    restart: 'together,one-by-one,storm',
    pause: among('one,primaries'),
  };
  return Object.fromEntries(Object.entries(options).filter(() => random.chance(1, 2)));
}

/** Without options of nemeses that it does not have. */
export function withoutIdleOptions(spec: TestSpec): TestSpec {
  const isOfUse = (name: string): boolean => {
    const nemesis = aimOptions[name];
    return nemesis === undefined || spec.nemesis.includes(nemesis);
  };
  const options = Object.entries(spec.options).filter(([name]) => isOfUse(name));
  return { ...spec, options: Object.fromEntries(options) };
}

type Drawn = Pick<
  TestSpec,
  'nodes' | 'concurrency' | 'rate' | 'timeLimitMs' | 'opTimeoutMs' | 'nemesisIntervalMs' | 'nemesis'
>;

/** The base with what was drawn in place of all that is not fixed. */
function drawn(random: Random, space: Space, fields: Drawn): TestSpec {
  const { base, fixed, workloads } = space;
  const workload = random.chance(1, 2) ? base.workload : random.pick(workloads);
  const own = drawOptions(random, space, fixed.has('workload') ? base.workload : workload);
  const options = { ...own, ...drawAims(random, space), ...base.options };
  const [given, low] = [base.options['target-option'], own['target-option']];
  if (given !== undefined && low !== undefined) {
    const nameOf = (choice: string): string | undefined => choice.split('=')[0]?.trim();
    const named = given.split(',').map(nameOf);
    options['target-option'] = [given, ...low.split(',').filter((choice) => !named.includes(nameOf(choice)))].join(',');
  }
  const free = Object.entries({ workload, ...fields }).filter(([name]) => !fixed.has(name));
  return withoutIdleOptions({ ...base, ...Object.fromEntries(free), options });
}

const transactional: ReadonlySet<string> = new Set(['list-append', 'rw-register']);

/** In half of the runs thresholds are low, so that what follows from them happens often; in half of these all are very low. */
function drawOptions(random: Random, { thresholds }: Space, workload: string): Readonly<Record<string, string>> {
  const isLow = random.chance(1, 2);
  const isLowest = isLow && random.chance(1, 2);
  const low = thresholds.flatMap(({ name, min, usual }) => {
    const value = Math.min(usual, Math.max(min, random.pick(isLowest ? [0, 0, 2] : [0, 1, 2, 4, 8, 16])));
    return isLowest || (isLow && random.chance(2, 3)) ? [`${name}=${value}`] : [];
  });
  return {
    ...(workload === 'register' && random.chance(1, 8) ? { values: 'small' } : {}),
    // What nodes remember of a register is used where it is read more often than written.
    ...(workload === 'register' && random.chance(1, 4) ? { reads: '80' } : {}),
    // Transactions that meet on few keys are what goes wrong.
    ...(transactional.has(workload) && random.chance(1, 2) ? { 'key-count': `${random.between(1, 3)}` } : {}),
    ...(low.length === 0 ? {} : { 'target-option': low.join(',') }),
  };
}

const fieldGroups: readonly (readonly (keyof TestSpec)[])[] = [
  ['nodes', 'concurrency'],
  ['rate', 'timeLimitMs', 'opTimeoutMs', 'nemesisIntervalMs'],
  ['nemesis'],
  ['workload', 'options'],
];

/** Much like one run, a little like another of the same kind. */
export function crossed(random: Random, like: TestSpec, other: TestSpec): TestSpec {
  const kept = fieldGroups.filter(() => random.chance(2, 3)).flat();
  return withoutIdleOptions({ ...other, ...Object.fromEntries(kept.map((field) => [field, like[field]])) });
}
