/**
 * Chooses the settings of runs in real time. A search has only a few runs a minute, so it goes through the scenarios that
 * reveal the commonest bugs in turn, between runs with random faults. Each choice is kept only if the target still
 * guarantees everything that the run checks.
 */
import { beginsFault, faultNames } from '../../harness/fault.ts';
import type { Runtime } from '../../harness/ports.ts';
import type { Random } from '../../harness/random.ts';
import { type Registry, resolveTest, type Test } from '../../harness/resolved-test.ts';
import { defaultNemesisIntervalMs, SpecError, type TestSpec } from '../../harness/spec.ts';
import { isKnownLimitation } from '../../harness/systems/guarantees.ts';
import { holdsSyncs } from '../../harness/systems/server-triggers.ts';
import { testCommands } from '../../harness/systems/stack.ts';
import type { Nemesis } from '../../harness/test-parts.ts';
import { type Guarantee, type TuningParameter, tuningParametersOf, valueSizeName } from '../../node-contract/system.ts';
import { drawTuning, serverNemeses, withDiskModel, withGivenOptions } from './settings.ts';

/** The settings that a search in real time can choose from. */
export interface RealSpace {
  /** The test with the user's settings and the defaults. */
  readonly test: Test;
  /** The names of the spec fields and options that the user gave. */
  readonly fixed: ReadonlySet<string>;
  readonly registry: Registry;
  readonly runtime: Pick<Runtime, 'refuses'>;
}

/** The knowledge that earlier runs have provided. */
export interface Experience {
  /** A run that showed new behaviour. */
  readonly novel: TestSpec | undefined;
  /** Phrases that nodes have logged under load. */
  readonly phrases: readonly string[];
}

interface Scenario {
  /** The lists of nemeses to choose from. If absent, or if the target tolerates none of them, the faults are random. */
  readonly faults?: readonly (readonly string[])[];
  readonly seconds: readonly number[];
  readonly rates: readonly number[];
  readonly clients: readonly number[];
  /** The mean times between faults, in milliseconds. 0 paces the faults instead. */
  readonly intervalsMs: readonly number[];
  /** The numbers of nodes to choose from, as far as the target supports them. */
  readonly sizes: readonly number[];
  /** The workloads to prefer. Default: usually the target's default. */
  readonly workloads?: readonly string[];
  readonly aims?: Readonly<Record<string, readonly string[]>>;
  /** The scenario for a target that tolerates none of `faults`. */
  readonly otherwise?: Scenario;
}

/** Races need many concurrent ops, and no faults. */
const contention: Scenario = {
  faults: [[]],
  seconds: [10, 15],
  rates: [1000, 3000],
  clients: [10, 20, 30],
  intervalsMs: [0],
  sizes: [1, 3, 3],
};

/** Every node restarts at once, so the cluster must rebuild all of its state from disk. */
const fullRestarts: Scenario = {
  faults: [['kill']],
  seconds: [15, 20],
  rates: [100, 300],
  clients: [10],
  intervalsMs: [2000, 4000],
  sizes: [3],
  aims: { kill: ['all'] },
};

/** A write that is acknowledged too early is lost only if every copy is, and only a workload that never overwrites notices. */
const powerFailures: Scenario = {
  faults: [['torn-write'], ['lose-unfsynced'], ['lose-unfsynced'], ['lose-unfsynced', 'slow-disk']],
  seconds: [20],
  rates: [300, 1000],
  clients: [20, 30],
  // A failure loses nothing unless the cluster is serving again, so most runs are paced.
  intervalsMs: [0, 0, 1500],
  sizes: [1, 1, 3],
  workloads: ['set', 'queue', 'kafka', 'counter', 'list-append'],
  aims: { 'lose-unfsynced': ['fsync:1', 'fsync:3', 'all,fsync:1'] },
  otherwise: fullRestarts,
};

/** Each fault lasts long enough for another node to take over. */
const failover: Scenario = {
  faults: [['partition'], ['partition', 'kill'], ['partition', 'pause'], ['partition', 'kill', 'pause']],
  seconds: [30],
  rates: [100, 300],
  clients: [10, 20],
  intervalsMs: [0],
  sizes: [3, 3, 5],
  aims: { partition: ['primaries', 'primaries,bridge,one'], kill: ['primaries,one'], pause: ['primaries'] },
};

/** Nodes crash under load, often before they have caught up. */
const crashes: Scenario = {
  faults: [['kill']],
  seconds: [20],
  rates: [300, 1000],
  clients: [10, 20],
  intervalsMs: [1000, 2000],
  sizes: [1, 3, 3, 3],
  aims: { kill: ['one,all', 'primaries,all', 'one,fsync:5'], restart: ['together,one-by-one,storm'] },
};

const anything: Scenario = {
  seconds: [12, 20, 30],
  rates: [100, 300, 1000],
  clients: [5, 10, 20],
  intervalsMs: [0, 0, 1000, 3000],
  sizes: [1, 3, 3, 3, 5],
  workloads: [],
  aims: { direction: ['both', 'random'], restart: ['together', 'together,one-by-one,storm'] },
};

const rotation = [contention, powerFailures, failover, anything, contention, crashes, powerFailures, anything];

export const realRunsPerRound = rotation.length;

/** Returns the settings of the search's nth run. The first has the default size, to show that the target starts. */
export function drawRealRun(random: Random, space: RealSpace, run: number, experience: Experience): TestSpec {
  const scenario = scenarioFor(rotation[run % rotation.length] as Scenario, space);
  const { test, fixed } = space;
  const like = scenario === anything && random.chance(1, 2) ? experience.novel : undefined;
  let spec = test.spec;
  /** Applies the first change that is acceptable, and returns whether there was one. */
  const apply = (changes: readonly Partial<TestSpec>[], isAcceptable = (each: TestSpec) => isTestable(each, space)) => {
    const free = (change: Partial<TestSpec>) => Object.entries(change).filter(([field]) => !fixed.has(field));
    const next = changes.map((change) => ({ ...spec, ...Object.fromEntries(free(change)) })).find(isAcceptable);
    spec = next ?? spec;
    return next !== undefined;
  };
  const set = (options: Readonly<Record<string, string>>): Partial<TestSpec> => ({
    options: withGivenOptions({ ...spec.options, ...options }, test.spec.options),
  });

  const sizes = run === 0 ? [] : like === undefined ? random.shuffle(scenario.sizes) : [like.nodes];
  if (isResizable(test)) apply(sizes.map((nodes) => ({ nodes })));
  apply(
    (like === undefined ? drawWorkloads(random, space, scenario) : [like.workload]).map((workload) => ({ workload })),
  );
  spec = withLoad(spec, random, space, scenario);
  for (const [name, value] of Object.entries(drawWorkloadOptions(random, spec))) apply([set({ [name]: value })]);
  if (run > 0) apply([set(drawParameters(random, tuningParametersOf(test.system), spec))]);

  const targetOptions = test.system.kind === 'server' ? test.system.options : [];
  for (const { name, values } of run > 0 && random.chance(1, 2) ? targetOptions : []) {
    const current = strengthOf(spec, space);
    const others = spec.options['target-option']?.split(',') ?? [];
    if (others.some((pair) => pair.startsWith(`${name}=`))) continue;
    const choices = values.slice(1).map((value) => set({ 'target-option': [...others, `${name}=${value}`].join(',') }));
    apply(choices, (each) => strengthOf(each, space) > current);
  }

  const tolerates = (each: TestSpec): boolean => isTolerated(each, space);
  const planned = like === undefined ? random.shuffle(scenario.faults ?? []) : [like.nemesis];
  const isPlanned = apply(
    planned.map((nemesis) => ({ nemesis })),
    tolerates,
  );
  const wanted = (isPlanned ? spec.nemesis.length : 0) + (isPlanned && like === undefined ? 0 : random.between(1, 2));
  for (const name of drawNemeses(random, space)) {
    if (spec.nemesis.length >= wanted) break;
    if (!spec.nemesis.includes(name)) apply([{ nemesis: [...spec.nemesis, name] }], tolerates);
  }
  const aims = {
    ...scenario.aims,
    ...([anything, crashes].includes(scenario) && drawTriggers(random, experience.phrases)),
  };
  for (const [name, values] of Object.entries(aims)) {
    const nemesis = { direction: 'partition', restart: 'kill' }[name] ?? name;
    const usable = values.filter((value) => hasPrimaries(test) || !/primaries|status:/.test(value));
    if (spec.nemesis.includes(nemesis)) apply(random.shuffle(usable).map((value) => set({ [name]: value })));
  }
  if (test.system.kind === 'server') spec = withDiskModel(random, spec);
  return { ...withTiming(spec, random, space, scenario), seed: random.below(2 ** 31) };
}

function scenarioFor(scenario: Scenario, space: RealSpace): Scenario {
  const { faults = [], otherwise } = scenario;
  const isPossible = (nemesis: readonly string[]): boolean => isTolerated({ ...space.test.spec, nemesis }, space);
  return otherwise === undefined || faults.some(isPossible) ? scenario : otherwise;
}

/** The nodes of roles and the named nodes of programs are part of the target's definition. */
const isResizable = ({ spec }: Test): boolean => spec.nodeNames === undefined;

const hasPrimaries = ({ system }: Test): boolean =>
  system.kind === 'state-machine' || (system.kind === 'server' && system.status !== undefined);

/** Returns workloads in order of preference. Each service is equally likely, however many workloads it has. */
function drawWorkloads(random: Random, { test, registry }: RealSpace, { workloads }: Scenario): readonly string[] {
  const { system, spec } = test;
  // A program or a client command implements only one workload.
  if (spec.program !== undefined || spec.options.client !== undefined) return [];
  const offered = random.shuffle([...registry.workloads.values()]);
  const services = system.services.filter((service) => service !== testCommands || spec.workload === testCommands);
  const any = random.shuffle(services).flatMap((each) => offered.filter(({ service }) => service === each));
  const preferred = workloads ?? (random.chance(2, 3) ? [spec.workload] : []);
  return [...preferred, ...any.map(({ name }) => name)];
}

function withLoad(spec: TestSpec, random: Random, { fixed, test }: RealSpace, scenario: Scenario): TestSpec {
  // These clients are processes, or the nodes are usually written for Maelstrom's low rates.
  const isCostly = spec.program !== undefined || spec.options.client !== undefined || spec.workload === testCommands;
  const perNode = 2 * spec.nodes;
  const clients = random.pick(scenario.clients) / (isCostly ? 2 : 1);
  const load = {
    concurrency: Math.max(1, Math.round(clients / perNode)) * perNode,
    rate: random.pick(scenario.rates) / (isCostly ? 5 : 1),
    timeLimitMs: 1000 * random.pick(scenario.seconds),
    // Clients that wait for a dead node are missing from the load.
    opTimeoutMs: scenario === contention || isCostly ? test.spec.opTimeoutMs : random.pick([1000, 2000, 5000]),
  };
  return { ...spec, ...Object.fromEntries(Object.entries(load).filter(([field]) => !fixed.has(field))) };
}

/** Varies the contention on keys, and the sizes of transactions and values. */
function drawWorkloadOptions(random: Random, { workload }: TestSpec): Readonly<Record<string, string>> {
  const choices: Readonly<Record<string, readonly (number | string)[]>> =
    workload === 'list-append' || workload === 'rw-register'
      ? { 'key-count': [3, 5, 10], 'max-txn-length': [2, 3, 8], 'max-writes-per-key': [8, 16, 256] }
      : workload === 'register'
        ? { reads: [20, 80], values: ['small'] }
        : {};
  const chosen = Object.entries(choices).filter(() => random.chance(1, 3));
  return Object.fromEntries(chosen.map(([name, values]) => [name, String(random.pick(values))]));
}

/** Limits the size of a value times the number of ops. A transaction may store several values. */
const loadBytesMax = 64 * 2 ** 20;

/** Lowers the tuning parameters, and pads the values of a third of the runs to more than a sector, a page, or several. */
function drawParameters(random: Random, all: readonly TuningParameter[], spec: TestSpec): TestSpec['options'] {
  const size = all.find(({ name }) => name === valueSizeName);
  const tuning = drawTuning(
    random,
    all.filter((each) => each !== size),
  );
  if (size === undefined || !random.chance(1, 3)) return tuning;
  const affordable = Math.floor(loadBytesMax / ((spec.rate * spec.timeLimitMs) / 1000));
  const bytes = Math.max(size.min, Math.min(random.pick([600, 5000, 16_000]), size.max, affordable));
  return { 'target-option': [...Object.values(tuning), `${valueSizeName}=${bytes}`].join(',') };
}

const isStandard = ({ name, usual }: Nemesis): boolean => usual === true || serverNemeses.has(name);

/** Returns nemeses in order of preference. A target that declares no guarantees gets only the standard ones. */
function drawNemeses(random: Random, { registry, test }: RealSpace): readonly string[] {
  const all = random.shuffle([...registry.nemeses.values()]);
  const standard = all.filter(isStandard);
  const others = test.promises.length === 0 ? [] : all.filter((each) => !each.onRequest && !each.alone);
  return (random.chance(1, 2) ? [...standard, ...others] : [...others, ...standard]).map(({ name }) => name);
}

/** Aims faults at changes of role, syncs, and lines that the system has logged. The selector covers a trigger that never fires. */
function drawTriggers(random: Random, phrases: readonly string[]): Readonly<Record<string, readonly string[]>> {
  const logs = random.shuffle(phrases).slice(0, 2);
  const triggers = ['status:any', `fsync:${random.between(1, 20)}`, ...logs.map((phrase) => `log:${phrase}`)];
  const aimed = ['kill', 'pause', 'lose-unfsynced', 'partition'].filter(() => random.chance(1, 2));
  return Object.fromEntries(aimed.map((name) => [name, triggers.map((trigger) => `one,${trigger}`)]));
}

function withTiming(
  { paced: _, ...spec }: TestSpec,
  random: Random,
  { fixed }: RealSpace,
  scenario: Scenario,
): TestSpec {
  if (fixed.has('nemesisIntervalMs')) return spec;
  const defaultMs = defaultNemesisIntervalMs(spec.timeLimitMs);
  const intervalMs = spec.nemesis.length === 0 ? 0 : random.pick(scenario.intervalsMs);
  if (intervalMs > 0) return { ...spec, nemesisIntervalMs: Math.min(intervalMs, defaultMs) };
  const isPaced = spec.nemesis.length > 0 && spec.program === undefined;
  return { ...spec, nemesisIntervalMs: defaultMs, ...(isPaced && { paced: true }) };
}

/** Returns undefined if the settings conflict, or if the runtime cannot inject their faults. */
function testOf(spec: TestSpec, { registry, runtime }: RealSpace): Test | undefined {
  try {
    const test = resolveTest(spec, registry);
    const faults = [...(test.faults ?? []), ...(holdsSyncs(test.moments) ? (['slow-disk'] as const) : [])];
    const isPossible = faults.every((fault) => runtime.refuses(fault, test.system) === undefined);
    return isPossible && test.nemeses?.length === spec.nemesis.length ? test : undefined;
  } catch (error) {
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}

/** A measure that grows if a target option adds to the guarantees, as a sync after every write does. */
function strengthOf(spec: TestSpec, space: RealSpace): number {
  const sizeOf = (under: Guarantee['under']): number =>
    under === 'never' ? 0 : 1 + (under === 'all' ? faultNames : under).length;
  return (testOf(spec, space)?.promises ?? []).reduce((sum, { under }) => sum + sizeOf(under), 0);
}

/** Whether the test can run, and its workload checks something that the target guarantees at least in a weaker form. */
function isTestable(spec: TestSpec, space: RealSpace): boolean {
  const test = testOf(spec, space);
  if (test === undefined) return false;
  const { checkers } = space.registry.workloads.get(spec.workload)!.create(test);
  const never = test.promises.filter(({ under, still }) => under === 'never' && still === undefined);
  return checkers.some(({ name }) => !never.some(({ property }) => property === name));
}

/** Whether the test can run, and its faults void none of the guarantees that it checks. */
function isTolerated(spec: TestSpec, space: RealSpace): boolean {
  const test = testOf(spec, space);
  if (test === undefined) return false;
  if (test.promises.length === 0) return test.nemeses?.every(isStandard) === true;
  const promises = test.promises.map((each) =>
    each.still === undefined ? each : { ...each, under: each.still.under },
  );
  const faults = (test.faults ?? []).filter(beginsFault);
  return test.checkers.every(
    ({ name }) => isKnownLimitation(promises, name, []) || !isKnownLimitation(promises, name, faults),
  );
}
