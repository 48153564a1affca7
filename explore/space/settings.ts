/**
 * Chooses random settings for each run of `explore`: cluster size, load, faults, and tuning parameters. This is swarm
 * testing (Groce et al., ISSTA 2012). Settings that the user gave are never changed.
 */

import type { SearchPart } from '../../harness/options/search-parts.ts';
import {
  fieldOf,
  type OptionField,
  type OptionValues,
  specOptions,
  withDefaultOptions,
  withOptions,
} from '../../harness/options/spec-options.ts';
import { pauseBetweenRoundsMs } from '../../harness/parts/recovery-phases.ts';
import { isSearched, type Nemesis, type Setting, type Workload } from '../../harness/parts/test-parts.ts';
import { versionOf } from '../../harness/parts/versions.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { episodesOf, isFaultEntry, withEpisodes } from '../../harness/schedule/episodes/episode-syntax.ts';
import { powerFailures } from '../../harness/spec/fault.ts';
import { nodeIdsOf, type TestSpec, unlessRejected } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import { replicasOf } from '../../harness/systems/replicas.ts';
import { operationsOf } from '../../harness/systems/server-definition.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';
import { processesOf } from '../../harness/systems/validate-target.ts';
import {
  type Guarantee,
  type TargetOption,
  type TuningParameter,
  tuningParametersOf,
} from '../../node-contract/system.ts';
import { everyRestart } from './presets.ts';
import { declaresNoFaults, isNarrowNemesis, isServerNemesis, tolerates } from './tolerance.ts';
import { tolerancesOf, type WorkloadTolerance } from './tolerant-workloads.ts';

/** The settings that an exploration can choose from. */
export interface SearchSpace {
  /** The values of all settings that are not randomized. */
  readonly base: TestSpec;
  /** The names of the spec fields and options that the user gave. */
  readonly fixed: ReadonlySet<string>;
  readonly workloads: readonly string[];
  /** The same workloads, grouped by their service. */
  readonly services: readonly (readonly string[])[];
  /** The workloads whose clients stay with one node, because they have a session there. */
  readonly sessionWorkloads?: readonly string[];
  /** Whether the nodes report which of them are primaries, or the search has observed a leader. */
  readonly hasPrimaries: boolean;
  /** Whether the nodes are servers of one kind that talk to each other. */
  readonly isReplicated?: boolean;
  /** The nodes of the base that may be such servers. */
  readonly replicas?: readonly string[];
  /** The fields that apply once a run has shown that those talk to each other. */
  readonly ifReplicated?: Pick<SearchSpace, 'isReplicated' | 'tolerances'>;
  readonly clusterFile?: string | undefined;
  readonly hasMembership?: boolean;
  /** Whether only repeated final reads show that the nodes have converged. */
  readonly repeatsFinalReads?: boolean;
  /** The names of the target's own operations. */
  readonly operations?: readonly string[] | undefined;
  /** The fewest nodes that each of them needs. Default: 1. */
  readonly operationNodesMin?: Readonly<Record<string, number | undefined>>;
  /** The numbers of nodes that the target supports, if it limits them. */
  readonly sizes?: readonly number[] | undefined;
  /** The nemeses under which all of the target's guarantees hold. */
  readonly nemeses: readonly string[];
  /** Further ones that only episodes use. They show no bug by themselves, but widen the windows of other faults. */
  readonly episodeNemeses?: readonly string[];
  /** The subset of `nemeses` that `--nemesis all` includes. */
  readonly defaultNemeses: readonly string[];
  /** The nemeses of each workload by itself. Present only for a replicated server. */
  readonly tolerances?: readonly WorkloadTolerance[];
  /** Whether the any-order simulator can be used. */
  readonly anyOrder: boolean;
  /** Whether the search makes short runs. They choose their own duration and faults, so the user must not have fixed those. */
  readonly hasShortRuns: boolean;
  /** Set if the latest round reached little new coverage. */
  readonly isStalled?: boolean;
  /** The possible durations of any-order runs, in milliseconds. */
  readonly shortRunsMs: readonly number[];
  readonly tuningParameters: readonly TuningParameter[];
  /** The target's options whose other values the search tries. */
  readonly exploredOptions?: readonly TargetOption[];
  /** The names of the target's triggers. */
  readonly triggers: readonly string[];
  /** The names of the target's coverage points. */
  readonly coveragePoints: readonly string[];
  /** Whether the nodes' first start may be interrupted. */
  readonly coldStarts?: 'always' | 'if-node-js' | undefined;
  /** Whether the search may raise the time limit of a scenario, which is the least length of its fault period. */
  readonly variesFaultPeriod?: boolean;
  /** Returns the faults that the target tolerates with another size or other target options, such as a stricter sync policy. */
  toleranceOf?(spec: TestSpec): Pick<SearchSpace, 'nemeses' | 'defaultNemeses' | 'tolerances'>;
  /** Whether a workload arranges its whole run, as test commands do. */
  readonly hasOwnLoad?: boolean;
  /** The parts of the search that the user has turned off. */
  readonly without?: readonly SearchPart[] | undefined;
  /** Whether runs can share checkpoints. */
  readonly hasCheckpoints?: boolean;
  /** The dependencies that the code coverage includes. */
  readonly coveredPackages?: readonly string[] | undefined;
}

/** Returns the search space: every workload and fault that the target tolerates and the simulator supports. */
export function spaceOf(
  base: TestSpec,
  fixed: ReadonlySet<string>,
  system: TestedSystem,
  { workloads, nemeses }: Registry,
  refuses: (nemesis: Nemesis) => boolean,
): SearchSpace {
  const { services } = system;
  const stateMachine = system.kind === 'state-machine' ? system : undefined;
  const triggers = stateMachine?.triggers ?? [];
  const { guarantees } = versionOf(system, base, workloads.get(base.workload)?.service ?? '');
  // A run may combine any workload with any of the faults, so every guarantee must hold.
  const properties = guarantees.map(({ property }) => property);
  const processes =
    system.kind === 'server' ? { processes: processesOf(system, base), operations: operationsOf(system, base) } : {};
  const setting = {
    spec: base,
    nodeIds: nodeIdsOf(base),
    triggers,
    ...(base.roles && { roles: base.roles }),
    ...processes,
  };
  const sizes = system.kind === 'server' ? (system.sizes ?? (base.roles && [base.nodes])) : undefined;
  const nodesMax =
    fixed.has('nodes') || base.roles ? nodeIdsOf(base).length : Math.max(...(sizes ?? [Number.POSITIVE_INFINITY]));
  const hasEnoughNodes = ({ nodesMin = 1 }: Nemesis): boolean => nodesMax >= nodesMin;
  const applicable = [...nemeses.values()].filter(
    (nemesis) =>
      (!nemesis.onRequest ||
        (system.kind === 'server' && isNarrowNemesis(nemesis.name)) ||
        (system.kind !== 'state-machine' && isServerNemesis(nemesis))) &&
      !refuses(nemesis) &&
      hasEnoughNodes(nemesis) &&
      appliesToTarget(nemesis, setting),
  );
  const tolerated = applicable.filter((nemesis) => tolerates({ system, guarantees }, [nemesis], properties));
  const offered = [...workloads.values()].filter(
    (each) => services.includes(each.service) && isSearched(each, system, base),
  );
  const checked = offered.filter((each) =>
    withGuarantees(offered, versionOf(system, base, each.service).guarantees, setting).includes(each),
  );
  const { peerPorts = [], clusterFile, membership, operations = [] } = system.kind === 'server' ? system : {};
  const replicas = replicasOf(system, base);
  const isDeclared = clusterFile !== undefined || (base.roles === undefined && peerPorts.length > 0);
  const ifReplicated = replicas.length > 0 && {
    isReplicated: true,
    tolerances: tolerancesOf(system, checked, applicable, setting),
  };
  const toleratesSlowDisks =
    replicas.length > 0 && declaresNoFaults(system, guarantees) && applicable.some(({ name }) => name === 'slow-disk');
  const anyOrder = tolerated.some(({ name }) => name === 'any-order');
  const chosenByShortRuns = ['nemesis', 'timeLimitMs', ...(anyOrder ? [] : ['nemesisIntervalMs', 'rate'])];
  return {
    base,
    fixed,
    workloads: checked.map(({ name }) => name),
    services: [...new Set(checked.map(({ service }) => service))].map((service) =>
      checked.filter((each) => each.service === service).map(({ name }) => name),
    ),
    hasOwnLoad:
      system.kind === 'server' &&
      [workloads.get(base.workload), ...(fixed.has('workload') ? [] : checked)].some(
        (each) => unlessRejected(() => each?.create(setting))?.wholeRun !== undefined,
      ),
    sessionWorkloads: checked.filter(({ keepsToNode }) => keepsToNode).map(({ name }) => name),
    hasPrimaries: system.kind === 'server' ? system.status !== undefined : system.kind === 'state-machine',
    isReplicated: false,
    ...(ifReplicated && (isDeclared ? ifReplicated : { ifReplicated })),
    replicas,
    clusterFile,
    hasMembership: membership !== undefined,
    repeatsFinalReads: pauseBetweenRoundsMs(base, system) !== undefined,
    operations: processes.operations,
    operationNodesMin: Object.fromEntries(operations.map(({ name, nodesMin }) => [name, nodesMin])),
    nemeses: tolerated.filter(({ alone }) => !alone).map(({ name }) => name),
    defaultNemeses: tolerated.filter(({ isStandard }) => isStandard).map(({ name }) => name),
    ...(toleratesSlowDisks && { episodeNemeses: ['slow-disk'] }),
    anyOrder,
    hasShortRuns: stateMachine !== undefined && !chosenByShortRuns.some((field) => fixed.has(field)),
    // Timed behaviour, such as lease expiry, needs longer runs. They stay cheap because most of the time passes without
    // steps.
    shortRunsMs: stateMachine?.trustsClocks ? [4000, 8000, 8000, 12_000] : [500, 1000, 1000, 2000],
    tuningParameters: tuningParametersOf(system),
    exploredOptions: exploredOptionsOf(system, base),
    sizes,
    coveragePoints: Object.keys(stateMachine?.coveragePoints ?? {}),
    triggers: triggers.map(({ name }) => name),
  };
}

/** Removes the workloads that a search skips. The default one remains if no other does. */
export function withoutWorkloads(space: SearchSpace, names: readonly string[]): SearchSpace {
  const kept = (workloads: readonly string[]): readonly string[] => workloads.filter((name) => !names.includes(name));
  const services = space.services.map(kept).filter(({ length }) => length > 0);
  const fallback = [space.base.workload];
  return {
    ...space,
    workloads: services.length > 0 ? kept(space.workloads) : fallback,
    services: services.length > 0 ? services : [fallback],
  };
}

export const exploredOptionsOf = (system: TestedSystem, spec?: TestSpec): readonly TargetOption[] =>
  ('options' in system ? (system.options ?? []) : []).filter(
    (each) => each.isExplored || (spec && each.isExploredWith?.(specOptions(spec))),
  );

/** Drops the workloads that check only properties the target never guarantees, unless that would leave none. */
function withGuarantees(
  workloads: readonly Workload[],
  guarantees: readonly Guarantee[],
  setting: Setting,
): readonly Workload[] {
  const never = new Set(guarantees.filter(({ under }) => under === 'never').map(({ property }) => property));
  if (never.size === 0) return workloads;
  const guaranteed = workloads.filter((each) => each.create(setting).checkers.some(({ name }) => !never.has(name)));
  return guaranteed.length === 0 ? workloads : guaranteed;
}

/** Whether the nemesis applies to the target. Some faults need a kind of node that few targets have. */
const appliesToTarget = (nemesis: Nemesis, setting: Setting): boolean =>
  unlessRejected(() => nemesis.create(setting)) !== undefined;

const longRunMsMin = 5000;

/**
 * Chooses the settings of a timed run with up to a minute of load. Every run has several hundred ops and a similar
 * number of faults. The fault interval ranges from so short that faults overlap to so long that the cluster settles
 * during each.
 */
export function chooseLongRun(random: Random, space: SearchSpace): TestSpec {
  const nodes = chooseNodes(random, space, [3, 3, 3, 3, 4, 5, 5]);
  const { base, fixed } = space;
  const randomIntervalMs = random.pick([100, 200, 500, 1000, 1000, 2000, 2000, 5000, 10_000]);
  const intervalMs = fixed.has('nemesisIntervalMs') ? base.nemesisIntervalMs : randomIntervalMs;
  const longEnoughMs = Math.min(60_000, Math.max(longRunMsMin, intervalMs * random.pick([10, 20])));
  const timeLimitMs = fixed.has('timeLimitMs') ? base.timeLimitMs : longEnoughMs;
  const nemesisIntervalMs = Math.min(intervalMs, Math.ceil(timeLimitMs / 4));
  return chooseSpec(random, space, {
    nodes,
    concurrency: nodes * random.pick([1, 2, 2]),
    rate: Math.round((random.pick([300, 600, 1200]) * 1000) / Math.min(60_000, Math.max(longRunMsMin, timeLimitMs))),
    timeLimitMs,
    opTimeoutMs: random.pick([500, 1000, 5000]),
    nemesisIntervalMs,
    nemesis: withFailover(random, space, chooseFaults(random, space)),
  });
}

/** Adds a partition or a pause to half of the runs. Both leave a node with outdated beliefs, which most bugs need. */
function withFailover(random: Random, { nemeses }: SearchSpace, chosen: readonly string[]): readonly string[] {
  const added = random.pick(['partition', 'partition', 'pause']);
  return random.chance(1, 2) && nemeses.includes(added) && !chosen.includes(added) ? [...chosen, added] : chosen;
}

/**
 * Chooses the settings of an any-order run with hundreds of steps and dozens of ops. Its setup and teardown cost as
 * much as a thousand steps. Several clients per node let even an isolated node make progress.
 */
export function chooseShortRun(random: Random, space: SearchSpace): TestSpec {
  if (!space.anyOrder) return chooseShortTimedRun(random, space);
  const nodes = chooseNodes(random, space, [3, 3, 3, 3, 3, 3, 2, 4, 5, 5]);
  const timeLimitMs = random.pick(space.shortRunsMs);
  const spec = chooseSpec(random, space, {
    nodes,
    concurrency: nodes * random.pick([1, 2, 3, 4]),
    rate: random.pick([20, 40, 80, 160]),
    timeLimitMs,
    opTimeoutMs: random.pick([200, 1000]),
    nemesisIntervalMs: timeLimitMs / 4,
    nemesis: ['any-order'],
  });
  // A stale read shows only if another client has written the same register. Small values would make the check slow.
  const hasOneKey = spec.workload === 'register' && specOptions(spec).values === undefined && random.chance(1, 2);
  return hasOneKey ? withDefaultOptions(spec, { keyCount: 1 }) : spec;
}

/**
 * Chooses a short run for a target that does not tolerate any-order. Its faults follow each other within a few round trips, so
 * that nodes fail and return while the messages of one op are in flight.
 */
function chooseShortTimedRun(random: Random, space: SearchSpace): TestSpec {
  const nodes = chooseNodes(random, space, [2, 3, 3, 3, 4]);
  const spec = chooseSpec(random, space, {
    nodes,
    concurrency: nodes * random.pick([2, 4, 8]),
    rate: random.pick([200, 400]),
    timeLimitMs: random.pick([300, 600]),
    opTimeoutMs: random.pick([200, 1000]),
    nemesisIntervalMs: random.pick([2, 5, 10, 30]),
    nemesis: chooseFaults(random, space),
  });
  // A run has time for only a dozen faults, so half of the runs aim all of theirs alike.
  const kill = [random.pick(['one', 'primaries', 'majority', 'all'])];
  return random.chance(1, 2) ? spec : withoutUnusedOptions(withChosenOptions(spec, { kill }, space.base));
}

/** Whether a run of a search that has short runs is one of them. */
export const isShortRun = ({ nemesis, timeLimitMs }: TestSpec): boolean =>
  nemesis.includes('any-order') || timeLimitMs < longRunMsMin;

/** A stalled search uses five nodes more often, because their majorities overlap in ways that those of three cannot. */
export function chooseNodes(random: Random, space: SearchSpace, preferred: readonly number[]): number {
  const { base, fixed, sizes, isStalled } = space;
  const supported = [...preferred, ...(isStalled ? [5, 5, 5] : [])].filter((size) => sizes?.includes(size) ?? true);
  const size = random.pick(supported.length > 0 ? supported : (sizes as readonly number[]));
  return fixed.has('nodes') ? base.nodes : size;
}

/**
 * Chooses the nemeses of a run. Most runs get a few, often default ones, because no cluster state lasts when all faults
 * are mixed. The other runs include each nemesis independently, and about one in ten has none.
 */
export function chooseFaults(random: Random, { nemeses: all, defaultNemeses }: SearchSpace): readonly string[] {
  const nemeses = all.filter((name) => !isNarrowNemesis(name));
  const candidates = defaultNemeses.length > 0 && random.chance(1, 2) ? defaultNemeses : nemeses;
  if (candidates.length === 0 || random.chance(1, 10)) return [];
  const independent = random.chance(1, 4) ? candidates.filter(() => random.chance(2, 5)) : [];
  const chosen = independent.length > 0 ? independent : random.shuffle(candidates).slice(0, random.between(1, 3));
  // A disk fault takes effect only when the node restarts.
  const mayKill = candidates === nemeses && nemeses.includes('kill') && !chosen.includes('kill');
  return mayKill && random.chance(1, 2) ? [...chosen, 'kill'] : chosen;
}

/** Gives half of a server's runs with power failures the disk model of XFS, which keeps less than the default. */
export function withDiskModel(random: Random, spec: TestSpec, nemeses = spec.nemesis): TestSpec {
  const losesPower = powerFailures.some((name) => nemeses.includes(name));
  if (!losesPower || specOptions(spec).diskModel !== undefined || random.chance(1, 2)) return spec;
  return withOptions(spec, { diskModel: 'xfs' });
}

/** Maps each option that targets or times faults to the nemesis that reads it. */
export const nemesisByOption: Readonly<Partial<Record<OptionField, string>>> = {
  partition: 'partition',
  direction: 'partition',
  kill: 'kill',
  loseUnfsynced: 'lose-unfsynced',
  restart: 'kill',
  pause: 'pause',
  operation: 'operation',
  upgradeTo: 'upgrade',
};

/** Chooses triggers, one-way partitions, and restart storms. Each option is set in at least half of the runs. */
function chooseFaultOptions(random: Random, { triggers, hasPrimaries }: SearchSpace): OptionValues {
  // The fewer the selectors, the more faults wait for a trigger. One remains, because the triggers may never fire.
  const candidates = (...selectors: readonly string[]): readonly string[] => {
    if (triggers.length === 0) return selectors;
    const chosen = random.chance(1, 2) ? triggers : [random.pick(triggers)];
    return [...chosen, ...random.pick([['one'], ['primaries'], selectors])];
  };
  const usable = (names: readonly string[]) => names.filter((name) => hasPrimaries || name !== 'primaries');
  const isolatesPrimaries = random.chance(1, triggers.length === 0 ? 2 : 3);
  const options: OptionValues = {
    partition: usable(isolatesPrimaries ? ['primaries'] : candidates('one', 'halves', 'primaries', 'swizzle')),
    direction: 'random',
    kill: usable(candidates('one', 'primaries', 'all')),
    restart: everyRestart,
    pause: usable(candidates('one', 'primaries')),
  };
  return Object.fromEntries(Object.entries(options).filter(() => random.chance(triggers.length === 0 ? 2 : 3, 4)));
}

/** Removes the options of nemeses that the spec does not use. */
export function withoutUnusedOptions(spec: TestSpec): TestSpec {
  const isUsed = (name: string): boolean => {
    const field = fieldOf(name);
    const nemesis = field && nemesisByOption[field];
    return nemesis === undefined || spec.nemesis.includes(nemesis);
  };
  const options = Object.entries(spec.options).filter(([name]) => isUsed(name));
  return { ...spec, options: Object.fromEntries(options) };
}

type RandomFields = Pick<
  TestSpec,
  'nodes' | 'concurrency' | 'rate' | 'timeLimitMs' | 'opTimeoutMs' | 'nemesisIntervalMs' | 'nemesis'
>;

/** Returns the base spec with the random values applied to every field that is not fixed. */
export function chooseSpec(random: Random, space: SearchSpace, fields: RandomFields): TestSpec {
  const { base, fixed, workloads } = space;
  const workload = random.chance(1, 2) ? base.workload : random.pick(workloads);
  const options = chooseOptions(random, space, fixed.has('workload') ? base.workload : workload);
  const spec = { ...base, ...unlessFixed({ workload, ...fields }, fixed), options: {} };
  return withoutUnusedOptions(withChosenOptions(spec, { ...options, ...chooseFaultOptions(random, space) }, base));
}

/** Like `chooseSpec`, for a run of a chosen workload whose faults come from a schedule, even if the user has named nemeses. */
export function chooseScheduledSpec(
  random: Random,
  space: SearchSpace,
  fields: RandomFields & Pick<TestSpec, 'workload'>,
): TestSpec {
  const base = space.fixed.has('workload') ? space.base : { ...space.base, workload: fields.workload };
  const fixed = new Set([...space.fixed].filter((name) => name !== 'nemesis'));
  return chooseSpec(random, { ...space, base, fixed, workloads: [base.workload] }, fields);
}

export const unlessFixed = (fields: Partial<TestSpec>, fixed: ReadonlySet<string>): Partial<TestSpec> =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !fixed.has(name)));

/** Sets options, except those that the user gave in `given`. Target options are merged by name. */
export function withChosenOptions(spec: TestSpec, values: OptionValues, given: TestSpec): TestSpec {
  const chosen = withOptions(spec, values);
  const kept = targetOptionsOf(given);
  const others = targetOptionsOf(chosen).filter((choice) => !hasTargetOption(given, optionNameOf(choice)));
  const merged = { ...chosen, options: { ...chosen.options, ...given.options } };
  return withOptions(merged, { targetOption: [...kept, ...others].join(',') });
}

/** Returns the `name=value` pairs of `--target-option`. */
export const targetOptionsOf = (spec: TestSpec): readonly string[] => specOptions(spec).targetOption?.split(',') ?? [];

const optionNameOf = (choice: string): string => choice.split('=')[0]!.trim();

export const hasTargetOption = (spec: TestSpec, name: string): boolean =>
  targetOptionsOf(spec).map(optionNameOf).includes(name);

/**
 * Half of the runs lower the tuning parameters so that rare code paths, such as snapshots, run often. Half of those set
 * every parameter very low. With `isEager`, both are more frequent, because short runs reach few paths otherwise.
 * Returns `name=value` pairs.
 */
export function chooseTuning(
  random: Random,
  parameters: readonly TuningParameter[],
  isEager = false,
): readonly string[] {
  const percent = isEager ? 65 : 50;
  const isLow = random.chance(percent, 100);
  const isLowest = isLow && random.chance(percent, 100);
  return parameters.flatMap(({ name, min, default: highest }) => {
    const value = Math.min(highest, Math.max(min, random.pick(isLowest ? [0, 0, 2] : [0, 1, 2, 4, 8, 16])));
    return isLowest || (isLow && random.chance(2, 3)) ? [`${name}=${value}`] : [];
  });
}

/** Gives each explored option another value than its default in a third of the runs. Returns `name=value` pairs. */
export const chooseExploredOptions = (random: Random, { exploredOptions = [] }: SearchSpace): readonly string[] =>
  exploredOptions.flatMap(({ name, values: [, ...others] }) =>
    others.length > 0 && random.chance(1, 3) ? [`${name}=${random.pick(others)}`] : [],
  );

export const isTransactional = (workload: string): boolean => ['list-append', 'rw-register'].includes(workload);

/** Chooses workload and target options. */
function chooseOptions(random: Random, space: SearchSpace, workload: string): OptionValues {
  const tuning = chooseTuning(random, space.tuningParameters, space.base.simulator === undefined);
  return {
    ...(workload === 'register' && random.chance(1, 8) ? { values: 'small' } : {}),
    // Cached values matter only if a register is read more often than it is written.
    ...(workload === 'register' && random.chance(1, 4) ? { reads: 80 } : {}),
    // Each dequeue with an unknown outcome excuses a lost element, so some runs have none during their faults.
    ...(workload === 'queue' && space.base.simulator !== undefined && random.chance(1, 3) ? { reads: 0 } : {}),
    // Transaction bugs need contention on a few keys.
    ...(isTransactional(workload) && random.chance(1, 2) ? { keyCount: random.between(1, 3) } : {}),
    targetOption: [...tuning, ...chooseExploredOptions(random, space)].join(','),
  };
}

const fieldGroups: readonly (readonly (keyof TestSpec)[])[] = [
  ['nodes', 'concurrency'],
  ['rate', 'timeLimitMs', 'opTimeoutMs', 'nemesisIntervalMs'],
  ['nemesis'],
  ['workload', 'options'],
];

/** Crossover: takes about two thirds of the settings from `parent` and the rest from `other`. */
export function crossover(random: Random, parent: TestSpec, other: TestSpec): TestSpec {
  const kept = fieldGroups.filter(() => random.chance(2, 3)).flat();
  return withoutUnusedOptions({ ...other, ...Object.fromEntries(kept.map((field) => [field, parent[field]])) });
}

/** Resets some target options to their defaults. Returns the same spec if it has none of them. */
export function withoutTargetOptions(spec: TestSpec, names: readonly string[]): TestSpec {
  const all = targetOptionsOf(spec);
  const kept = all.filter((pair) => !names.some((name) => pair.startsWith(`${name}=`)));
  return kept.length === all.length ? spec : withOptions(spec, { targetOption: kept.join(',') || undefined });
}

/** Returns the test without its nemeses and its scheduled faults. */
export function withoutFaults(spec: TestSpec): TestSpec {
  const plain = withoutUnusedOptions({
    ...spec,
    nemesis: [],
    ...(spec.schedule && { schedule: { ...spec.schedule, faults: [] } }),
  });
  const episodes = episodesOf(spec).map((entries) => entries.filter((entry) => !isFaultEntry(entry)));
  return episodes.length === 0 ? plain : withEpisodes(plain, episodes);
}

/** The nemeses whose faults the search may inject. */
export const allowedNemesesOf = ({ base, fixed, nemeses }: SearchSpace): readonly string[] =>
  fixed.has('nemesis') ? base.nemesis : nemeses;
