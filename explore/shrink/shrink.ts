/**
 * Shrinks a failing run by removing faults, ops, clients, nodes, and time for as long as the violation remains.
 *
 * Removing part of a run changes its random latencies, so each candidate is tried with several seeds. Any-order runs
 * have no latencies. Their steps are recorded and removed like faults and ops.
 *
 * Unless time runs out, the last pass has tried in vain to remove each entry, and to replace it with a milder one.
 */

import { deltaDebugging } from '../../checkers/delta-debugging.ts';
import { flagOf, specOptions, withOptions } from '../../harness/options/spec-options.ts';
import {
  bootFields,
  bootOptionsOf,
  bootPlanOf,
  mayShareBoot,
  withoutSharedBoot,
} from '../../harness/results/boot-plan.ts';
import { scenarioTimeLimitMs } from '../../harness/scenarios/scenario.ts';
import { readTimedFault } from '../../harness/schedule/fault-syntax.ts';
import { readTimedOp } from '../../harness/schedule/op-syntax.ts';
import { readTimedStep } from '../../harness/schedule/step-syntax.ts';
import {
  defaultNemesisIntervalMs,
  defaultSpec,
  nodeIdsOf,
  type ScheduleSpec,
  type TestSpec,
} from '../../harness/spec/spec.ts';
import type { Finding } from '../runs/job.ts';
import { withoutFaults, withoutTargetOptions, withoutUnusedOptions } from '../space/settings.ts';
import { bursts } from './bursts.ts';
import type { RecordedSchedule } from './recorded-schedule.ts';
import { parsed, placedTextsOf, withDiskModelOf, withEntry, withoutDiskModel } from './schedule-entries.ts';
import { shorterSchedules } from './shorter-schedule.ts';
import { actionsOf, fewestEpisodes, withActions } from './shrink-episodes.ts';
import {
  kindsOfSteps,
  milderEntries,
  milderStepsOf,
  withMilderFaultStep,
  withoutDuplicates,
  withoutSteps,
} from './simpler-schedule.ts';
import { smallerClusters } from './smaller-cluster.ts';

/**
 * Runs each spec with up to `seeds` seeds. Returns, for each, the first run with the wanted violation, or undefined.
 */
export type Attempt = (specs: readonly TestSpec[], seeds: number) => Promise<readonly (Finding | undefined)[]>;

export interface Shrinker {
  readonly attempt: Attempt;
  /** The number of specs to try in parallel. */
  readonly width: number;
  /** Whether the nodes are a cluster of servers. Time often runs out for those, so their faults are removed first. */
  readonly isCluster?: boolean;
  /** The names of the target's tuning parameters. */
  readonly tuningParameters?: readonly string[] | undefined;
  /** The names of the target's options that the search may have set. */
  readonly exploredOptions?: readonly string[] | undefined;
  /** Records a run as a schedule. Returns undefined if it did not finish in time. */
  record(spec: TestSpec): Promise<RecordedSchedule | undefined>;
  /**
   * Returns a workload that can check any subset of this workload's ops: the workload itself, or another one of the
   * same service with `checksAnyOps`. Violations such as broken invariants and outages do not depend on the choice.
   */
  workloadForExplicitOps(workload: string): string | undefined;
  /** Whether shrinking must stop and return its best result so far. */
  isOver(): boolean;
}

const lists = ['ops', 'faults', 'episodes', 'steps'] as const;
type List = (typeof lists)[number];
type TextList = Exclude<List, 'episodes'>;

/** With about this many chunks, each is large enough to be worth several seeds. */
const fewParts = 8;
const seedsTried = 6;
/** The default op timeout. */
const defaultOpTimeoutMs = 5000;
/** A run of programs costs a hundred times as much. */
const seedsTriedForPrograms = 3;

function seedsFor({ schedule, simulator }: TestSpec): number {
  // Explicit steps leave almost nothing to chance, so one seed is enough.
  if (schedule?.steps !== undefined) return 1;
  return simulator === undefined ? seedsTried : seedsTriedForPrograms;
}

/** Any change reshuffles an any-order run that has no recorded steps, so the violation has to be found again. */
const seedsTriedAnyOrder = 300;
/** Without a schedule, no fault can be removed, so finding one is worth many seeds. */
const seedsToSchedule = 40;
const seedsForRareEpisodes = 16;
const seedsForSourceLines = 10;
const seedsAtOnce = 20;
const cachedFailuresMax = 500;

/** Caches failed candidates, because later passes try them again. */
function cachingFailures(attempt: Attempt): Attempt {
  const failed = new Set<string>();
  return async (specs, seeds) => {
    const nameOf = (spec: TestSpec): string => `${seeds} ${JSON.stringify(spec)}`;
    const fresh = specs.filter((spec) => !failed.has(nameOf(spec)));
    const found = await attempt(fresh, seeds);
    // After a success, all candidates derive from the smaller run and the cache is stale.
    if (found.some((each) => each !== undefined) || failed.size > cachedFailuresMax) failed.clear();
    else for (const spec of fresh) failed.add(nameOf(spec));
    return specs.map((spec) => found[fresh.indexOf(spec)]);
  };
}

export interface FindingToShrink extends Finding {
  /** The schedule of the finding's run, if it is known without repeating that. */
  readonly recorded?: RecordedSchedule | undefined;
}

export async function shrink({ recorded, ...finding }: FindingToShrink, uncached: Shrinker): Promise<Finding> {
  const shrinker = { ...uncached, attempt: cachingFailures(uncached.attempt) };
  // No seed reproduces a nondeterministic run.
  if (finding.violation.checker === 'determinism') return finding;
  if (finding.spec.schedule?.episodes !== undefined) return shrinkRunOfEpisodes(finding, shrinker);
  const shared = withBootSeed(finding);
  if (shrinker.isCluster && hasFaults(finding.spec)) {
    const faultless = await firstOf([withoutFaults(shared ?? finding.spec)], shrinker, 1);
    if (faultless !== undefined) return shrinkRun(faultless, shrinker);
  }
  const burst = recorded && (await asBurst({ ...finding, spec: shared ?? finding.spec }, recorded, shrinker));
  if (burst !== undefined) return shrinkSchedule(burst, shrinker);
  const fromCheckpoint = shared && (await firstOf([shared], shrinker, seedsTried));
  return shrinkRun(fromCheckpoint ?? finding, shrinker);
}

async function shrinkRunOfEpisodes(finding: Finding, shrinker: Shrinker): Promise<Finding> {
  const faultless = await firstOf([withoutFaults(finding.spec)], shrinker, 1);
  const few = await fewestEpisodes(faultless ?? finding, (specs, seeds) => firstOf(specs, shrinker, seeds));
  let small = await shrinkSchedule(few, shrinker);
  if (!(await recursReadily(small, shrinker))) {
    const persistent: Shrinker = { ...shrinker, attempt: (specs) => shrinker.attempt(specs, seedsForRareEpisodes) };
    const smaller = await removeChunks('episodes', Number.POSITIVE_INFINITY, small, persistent);
    if (smaller !== small) small = await minimize(smaller, shrinker);
  }
  const recorded = shrinker.isOver() ? undefined : await shrinker.record(small.spec);
  const schedules = recorded === undefined ? [] : withExplicitOps(small.spec, recorded, shrinker);
  const timed = await firstOf(
    schedules.map((spec) => withDiskModelOf(small.spec, spec)),
    shrinker,
    1,
  );
  const smallest = timed && (await shrinkSchedule(timed, shrinker));
  // Until it is shrunk, a list of ops includes all probes and final reads.
  return smallest === undefined || shrinker.isOver() ? small : smallest;
}

async function recursReadily({ spec }: Finding, shrinker: Shrinker): Promise<boolean> {
  const recursWith = async (seed: number): Promise<boolean> =>
    (await firstOf([{ ...spec, seed }], shrinker, 1)) !== undefined;
  return (await recursWith(spec.seed + 1)) && recursWith(spec.seed + 2);
}

const hasFaults = ({ nemesis, schedule }: TestSpec): boolean => nemesis.length > 0 || Boolean(schedule?.faults.length);

/** Gives a boot seed to a run that booted by itself. Returns undefined unless that makes the attempts cheaper. */
function withBootSeed({ spec, cost }: Finding): TestSpec | undefined {
  // A scenario without faults has so little to remove that the boot would not pay.
  if (spec.isScenario && spec.nemesis.length === 0 && spec.schedule === undefined) return undefined;
  const plan = mayShareBoot(spec) ? bootPlanOf(cost) : undefined;
  return plan && withOptions(spec, { ...plan, bootSeed: spec.seed });
}

/**
 * Finds the violation of supervised Node.js programs again in the simulator for Node.js, whose traces have source lines.
 * Returns undefined if it does not recur there.
 */
export async function withSourceLines(finding: Finding, shrinker: Shrinker): Promise<Finding | undefined> {
  if (!bootOptionsOf(finding.spec)?.bootSupervised) return finding;
  const spec = withoutSharedBoot(finding.spec);
  const seeds = Array.from({ length: seedsForSourceLines }, (_, i) => ({ ...spec, seed: (spec.seed + i) >>> 0 }));
  return firstOf(seeds, shrinker, 1);
}

const withoutNemeses = (spec: TestSpec): TestSpec => withoutUnusedOptions({ ...spec, nemesis: [] });

/** Returns the run as a schedule with its ops, or nothing if no workload can check those. */
function withExplicitOps(spec: TestSpec, { whole }: RecordedSchedule, shrinker: Shrinker): readonly TestSpec[] {
  const workload = shrinker.workloadForExplicitOps(spec.workload);
  return workload === undefined ? [] : [{ ...withoutNemeses(spec), workload, schedule: whole }];
}

/** A burst is far shorter than the whole schedule of a run of programs, which then does not have to run at all. */
async function asBurst(
  { spec, cost }: Finding,
  recorded: RecordedSchedule,
  shrinker: Shrinker,
): Promise<Finding | undefined> {
  if (spec.simulator === undefined) return undefined;
  // A burst has no faults, and this costly cluster has already passed without them.
  if (shrinker.isCluster && hasFaults(spec) && cost && Object.keys(cost.nodejsStarts ?? {}).length === 0)
    return undefined;
  return firstOf(withExplicitOps(spec, recorded, shrinker).flatMap(bursts), shrinker, 1);
}

/** Replaces a run by a schedule that has the same violation, and shrinks that. */
async function shrinkRun(finding: Finding, shrinker: Shrinker): Promise<Finding> {
  const { spec } = finding;
  const recorded = await shrinker.record(spec);
  if (recorded === undefined) return finding;
  const schedules = [
    ...withExplicitOps(spec, recorded, shrinker),
    { ...withoutNemeses(spec), schedule: recorded.faultsOnly },
  ];
  const repeated =
    (await asBurst(finding, recorded, shrinker)) ??
    (await firstOf(schedules, { ...shrinker, isOver: () => false }, 1)) ??
    // A schedule may heal its faults in another order than the nemeses did, so it may need another seed.
    (await firstOf(schedules, shrinker, seedsToSchedule));
  if (spec.nemesis.includes('any-order') && repeated === undefined) {
    return shrinkToFixpoint(finding, (each) => smallerShortRuns(each, shrinker), shrinker, seedsTriedAnyOrder);
  }
  return shrinkSchedule(repeated ?? finding, shrinker);
}

async function shrinkSchedule(finding: Finding, shrinker: Shrinker): Promise<Finding> {
  const hasPrograms = finding.spec.simulator !== undefined;
  let smallest = finding;
  // While much can be removed, another candidate is a better use of a run than another seed.
  const withOneSeed: Shrinker = { ...shrinker, attempt: (specs) => shrinker.attempt(specs, 1) };
  if (shrinker.isCluster) smallest = await removeChunks('faults', fewParts, smallest, withOneSeed);
  smallest = await removeChunks('episodes', fewParts, smallest, withOneSeed);
  if (hasPrograms) smallest = await minimize(smallest, withOneSeed);
  // The heal delivers everything that is in flight, so it could replace most steps, and would bury the cause in noise.
  const beforeHeal: Shrinker = {
    ...shrinker,
    attempt: async (specs, seeds) =>
      (await shrinker.attempt(specs, seeds)).map((found) => (found && breaksBeforeHeal(found) ? found : undefined)),
  };
  while (breaksBeforeHeal(smallest)) {
    smallest = await minimize(smallest, beforeHeal);
    if (shrinker.isOver()) return smallest;
    // A fault is needed only if the violation disappears altogether without it.
    const milder = await firstOf(withMilderFaultStep(smallest.spec), shrinker, 1);
    if (milder === undefined) return smallest;
    smallest = milder;
  }
  return minimize(smallest, shrinker);
}

/** Whether an invariant broke while a schedule's steps were still in control. */
function breaksBeforeHeal({ spec, brokenAtNs }: Finding): boolean {
  const heal = spec.schedule?.faults.find((text) => text.endsWith(' in-order'));
  return heal !== undefined && brokenAtNs !== undefined && !isBefore(heal, (brokenAtNs + 1) / 1e6, spec);
}

/** Shrinks a schedule until no candidate keeps the violation. */
async function minimize(finding: Finding, shrinker: Shrinker): Promise<Finding> {
  let smallest = finding;
  // Remove large chunks of every list before small chunks of any, because that makes all later attempts faster.
  for (const partsMax of [fewParts, Number.POSITIVE_INFINITY]) {
    const isFine = partsMax > fewParts;
    for (let before: Finding | undefined; before !== smallest && !shrinker.isOver(); ) {
      before = smallest;
      smallest = await shrinkToFixpoint(smallest, shorterSchedules, shrinker);
      smallest = await shrinkToFixpoint(smallest, (spec) => smallerRuns(spec, shrinker), shrinker);
      if (isFine) smallest = await removeKindsOfSteps(smallest, shrinker);
      for (const list of lists) smallest = await removeChunks(list, partsMax, smallest, shrinker);
      smallest = await withPerformedEntries(smallest, shrinker);
      if (isFine) smallest = await shrinkToFixpoint(smallest, withoutDuplicates, shrinker);
      if (isFine) smallest = await makeMilder(smallest, shrinker);
      smallest = await shrinkToFixpoint(smallest, smallerClusters, shrinker);
    }
  }
  return smallest;
}

/** Repeatedly takes the first smaller spec that still has the violation, until there is none. */
async function shrinkToFixpoint(
  finding: Finding,
  smaller: (spec: TestSpec) => readonly TestSpec[],
  shrinker: Shrinker,
  seeds = seedsFor(finding.spec),
): Promise<Finding> {
  let smallest = finding;
  // Listing the candidates of a long schedule takes time too.
  while (!shrinker.isOver()) {
    const found = await firstOf(smaller(smallest.spec), shrinker, seeds);
    if (found === undefined) break;
    smallest = found;
  }
  return smallest;
}

/** Tries `width` specs at a time and returns the first success in list order. */
async function firstOf(specs: readonly TestSpec[], shrinker: Shrinker, seeds: number): Promise<Finding | undefined> {
  for (let i = 0; i < specs.length && !shrinker.isOver(); i += shrinker.width) {
    const first = await firstAmong(specs.slice(i, i + shrinker.width), shrinker, seeds);
    if (first !== undefined) return first;
  }
  return undefined;
}

/** Tries the seeds in batches and checks the deadline between them. Batching does not change which spec wins. */
async function firstAmong(specs: readonly TestSpec[], shrinker: Shrinker, seeds: number): Promise<Finding | undefined> {
  let before = specs;
  let first: Finding | undefined;
  for (let tried = 0; tried < seeds && before.length > 0 && !shrinker.isOver(); tried += seedsAtOnce) {
    const reseeded = before.map((spec) => ({ ...spec, seed: spec.seed + tried }));
    const found = await shrinker.attempt(reseeded, Math.min(seedsAtOnce, seeds - tried));
    const index = found.findIndex((each) => each !== undefined);
    if (index < 0) continue;
    first = found[index];
    before = before.slice(0, index);
  }
  return first;
}

/** Tries to remove each kind of step once. */
async function removeKindsOfSteps(finding: Finding, shrinker: Shrinker): Promise<Finding> {
  let smallest = finding;
  for (const kind of kindsOfSteps(finding.spec)) {
    if (shrinker.isOver()) break;
    smallest = (await firstOf([withoutSteps(kind, smallest.spec)], shrinker, 1)) ?? smallest;
  }
  return smallest;
}

/** Replaces each fault, burst, and step with its mildest form that keeps the violation. */
async function makeMilder(finding: Finding, shrinker: Shrinker): Promise<Finding> {
  let smallest = finding;
  for (let position = 0; position < placedTextsOf(smallest.spec).length && !shrinker.isOver(); position++) {
    const milder = (spec: TestSpec): readonly TestSpec[] => {
      const { episode, entry } = parsed(placedTextsOf(spec)[position]!, spec);
      const specs = milderEntries(entry).map((each) => withEntry(spec, position, each));
      return episode === 0 ? specs : specs.map((each) => withDiskModelOf(spec, each));
    };
    smallest = await shrinkToFixpoint(smallest, milder, shrinker);
  }
  for (let i = 0; i < itemsOf(smallest.spec, 'steps').length && !shrinker.isOver(); i++) {
    const milder = (spec: TestSpec): readonly TestSpec[] => {
      const steps = itemsOf(spec, 'steps');
      return milderStepsOf(steps[i]!, spec).map((text) => withList(spec, 'steps', steps.with(i, text)));
    };
    smallest = await shrinkToFixpoint(smallest, milder, shrinker);
  }
  return smallest;
}

/**
 * Replaces the steps and ops with those that the run performs. This removes all steps whose message is no longer sent at
 * once, and updates the ops that the workload adapts.
 */
async function withPerformedEntries(finding: Finding, shrinker: Shrinker): Promise<Finding> {
  const { spec } = finding;
  const { schedule } = spec;
  if (schedule === undefined || (schedule.ops ?? schedule.steps) === undefined || shrinker.isOver()) return finding;
  const performed = (await shrinker.record(spec))?.[schedule.ops === undefined ? 'faultsOnly' : 'whole'];
  let smallest = finding;
  const untimed = (texts: readonly string[]): string => `${texts.map((text) => text.replace(/^at \S+/, '')).sort()}`;
  for (const list of ['steps', 'ops'] as const) {
    const [before, after] = [schedule[list], performed?.[list]];
    if (before === undefined || after === undefined || after.length > before.length) continue;
    if (list === 'steps' ? after.length === before.length : untimed(after) === untimed(before)) continue;
    smallest = (await firstOf([withList(smallest.spec, list, after)], shrinker, 1)) ?? smallest;
  }
  return smallest;
}

/** Removes chunks from one list of the schedule, large chunks first. */
async function removeChunks(list: List, partsMax: number, finding: Finding, shrinker: Shrinker): Promise<Finding> {
  let smallest = finding;
  const { spec } = finding;
  const texts = list === 'episodes' ? [] : itemsOf(spec, list);
  const textsAt = (indexes: readonly number[]): readonly string[] => indexes.map((index) => texts[index]!);
  const only = (kept: readonly number[]): TestSpec =>
    list === 'episodes' ? withActions(spec, kept) : withList(spec, list, textsAt(kept));
  const all = list === 'episodes' ? actionsOf(spec) : [...texts.keys()];
  // Work backwards, so that entries after the violation are removed first.
  const search = deltaDebugging(all.toReversed(), shrinker.width);
  for (let step = search.next(); !step.done && step.value.chunks <= partsMax && !shrinker.isOver(); ) {
    const { lists, chunks } = step.value;
    const specs = lists.map((kept) => ({ ...only(kept.toReversed()), seed: smallest.spec.seed }));
    const found = await shrinker.attempt(specs, chunks > 2 * fewParts ? 1 : seedsFor(smallest.spec));
    const first = found.findIndex((each) => each !== undefined);
    smallest = found[first] ?? smallest;
    step = search.next(first);
  }
  return smallest;
}

const itemsOf = ({ schedule }: TestSpec, list: TextList): readonly string[] => schedule?.[list] ?? [];

function withList(spec: TestSpec, list: TextList, items: readonly string[]): TestSpec {
  return { ...spec, schedule: { ...(spec.schedule as ScheduleSpec), [list]: items } };
}

/** Returns candidates with less time, less load, or fewer options. */
function smallerRuns(spec: TestSpec, shrinker: Shrinker): readonly TestSpec[] {
  const { timeLimitMs, rate, schedule } = spec;
  if (schedule?.ops !== undefined) return [...smallerSchedules(spec, schedule.ops), ...withoutOptions(spec, shrinker)];
  if (schedule?.episodes !== undefined)
    return [...fewerClients(spec), ...withoutDiskModel(spec), ...withoutOptions(spec, shrinker)];
  const shorter = (ms: number): TestSpec => ({
    ...spec,
    timeLimitMs: ms,
    nemesisIntervalMs: Math.min(spec.nemesisIntervalMs, defaultNemesisIntervalMs(ms)),
    ...(schedule === undefined || (spec.isScenario && specOptions(spec).faultsUntil === 'eventually')
      ? {}
      : { schedule: { ...schedule, faults: schedule.faults.filter((text) => isBefore(text, ms, spec)) } }),
  });
  // A scenario's work does not depend on the time limit, so a limit below the default is not worth any runs.
  const timeLimitMsMin = spec.isScenario ? scenarioTimeLimitMs(spec) : 100;
  // The rate must allow at least one op.
  const slower = roundedUp(Math.max(rate / 2, 1000 / timeLimitMs));
  // Also round a rate that the user gave with more digits.
  const rounded = Number.isInteger(rate) ? [] : [roundedUp(rate), Number(rate.toPrecision(2))];
  const rates = [...new Set([...(slower < rate ? [slower] : []), ...rounded])].filter((each) => each !== rate);
  return [
    ...(timeLimitMs > timeLimitMsMin
      ? [shorter(roundedUp(timeLimitMs / 2)), shorter(roundedUp(timeLimitMs * 0.8))]
      : []),
    ...(spec.isScenario ? [] : rates).map((each) => ({ ...spec, rate: each })),
    ...fewerClients(spec),
    ...withoutOptions(spec, shrinker),
  ];
}

/** Clients retry until the cluster recovers, so fewer clients and longer timeouts both mean fewer ops. */
function fewerClients(spec: TestSpec): readonly TestSpec[] {
  const { concurrency, nodes, opTimeoutMs } = spec;
  const counts = [...new Set([nodes, 1, concurrency - 1])].filter((count) => count > 0 && count < concurrency);
  return [
    ...counts.map((count) => ({ ...spec, concurrency: count })),
    ...(opTimeoutMs < defaultOpTimeoutMs ? [{ ...spec, opTimeoutMs: defaultOpTimeoutMs }] : []),
  ];
}

/** Rounds up to two significant digits, because people read and type these numbers. */
function roundedUp(number: number): number {
  const nearest = Number(number.toPrecision(2));
  const [digits, exponent] = nearest.toExponential(1).replace('.', '').split('e');
  return nearest >= number ? nearest : Number(`${Number(digits) + 1}e${Number(exponent) - 1}`);
}

/** Returns candidates with the ops of only half of the keys, or without the faults and steps after the last op. */
function smallerSchedules(spec: TestSpec, ops: readonly string[]): readonly TestSpec[] {
  const schedule = spec.schedule as ScheduleSpec;
  const timed = ops.map((text) => ({ text, op: readTimedOp(text, spec.concurrency) }));
  const keys = [...new Set(timed.map(({ op }) => JSON.stringify(op.key)))];
  const half = Math.ceil(keys.length / 2);
  const opsOnHalf = [keys.slice(half), keys.slice(0, half)].map((subset) => {
    const kept = new Set(subset);
    return timed.filter(({ op }) => kept.has(JSON.stringify(op.key))).map(({ text }) => text);
  });
  const lastMs = Math.max(0, ...timed.map(({ op }) => op.at / 1e6));
  const faults = schedule.faults.filter((text) => isBefore(text, lastMs, spec));
  const steps = schedule.steps ?? [];
  const stepsBefore = steps.filter((text) => readTimedStep(text, nodeIdsOf(spec)).at <= lastMs * 1e6);
  // These settings have no effect if the ops are explicit, so reset them to their defaults.
  const { rate, timeLimitMs, nemesisIntervalMs } = defaultSpec(spec.target, spec.workload, spec.seed, spec.nodes);
  const isDefault = spec.rate === rate && spec.timeLimitMs === timeLimitMs;
  return [
    ...(keys.length > 1 ? opsOnHalf.map((subset) => withList(spec, 'ops', subset)) : []),
    ...(faults.length < schedule.faults.length ? [withList(spec, 'faults', faults)] : []),
    ...(stepsBefore.length < steps.length ? [withList(spec, 'steps', stepsBefore)] : []),
    ...(isDefault ? [] : [{ ...spec, rate, timeLimitMs, nemesisIntervalMs }]),
  ];
}

const isBefore = (text: string, ms: number, spec: TestSpec): boolean =>
  readTimedFault(text, nodeIdsOf(spec), spec.roles).at < ms * 1e6;

/** Without these options, a run could fail for behaviour that the user has allowed. */
const permissiveOptions = [
  flagOf('allowStaleReads'),
  flagOf('consistencyModels'),
  flagOf('delivery'),
  flagOf('settleMs'),
  flagOf('settleTimeoutMs'),
];

/** Without these options, a run would test another release. */
const releaseOptions = [flagOf('programDir'), flagOf('image'), flagOf('dockerfile')];

/** Without these options, a scenario would be checked by other rules. */
const scenarioOptions = [flagOf('faultsUntil'), flagOf('failOnError'), flagOf('test')];

/** Without these options, the simulator could not run the programs, or would take too long. */
const simulatorOptions = [flagOf('supervised'), flagOf('yieldAt'), flagOf('startTime'), flagOf('floodLimit')];

const withoutOptions = (
  spec: TestSpec,
  { tuningParameters = [], exploredOptions = [] }: Shrinker,
): readonly TestSpec[] =>
  Object.keys(spec.options)
    .filter((name) => !permissiveOptions.includes(name) && !releaseOptions.includes(name))
    .filter((name) => !bootFields.map(flagOf).includes(name) && !simulatorOptions.includes(name))
    .filter((name) => !(spec.isScenario && scenarioOptions.includes(name)))
    .flatMap((name) => {
      // The other target options select the system, and another system may have another bug with the same symptom.
      if (name === flagOf('targetOption'))
        return [tuningParameters, exploredOptions]
          .map((names) => withoutTargetOptions(spec, names))
          .filter((each) => each !== spec);
      const { [name]: _, ...options } = spec.options;
      return { ...spec, options };
    });

/** Returns any-order candidates with fewer nodes, clients, ops, or steps. */
function smallerShortRuns(spec: TestSpec, shrinker: Shrinker): readonly TestSpec[] {
  const { nodes, concurrency, rate, timeLimitMs } = spec;
  const ops = Math.round((rate * timeLimitMs) / 1000);
  const withOps = (count: number, ms: number): TestSpec => ({
    ...spec,
    timeLimitMs: ms,
    nemesisIntervalMs: ms / 4,
    rate: Math.max(1, Math.round((count * 1000) / ms)),
  });
  return [
    ...(nodes > 3 ? [{ ...spec, nodes: 3, concurrency: Math.min(3, concurrency) }] : []),
    ...(ops > 2 ? [withOps(Math.ceil(ops / 2), timeLimitMs)] : []),
    ...(timeLimitMs > 20
      ? [withOps(ops, roundedUp(Math.ceil(timeLimitMs / 2))), withOps(ops, roundedUp(Math.ceil(timeLimitMs * 0.8)))]
      : []),
    ...(ops > 2 ? [withOps(ops - 1, timeLimitMs)] : []),
    ...(concurrency > 2 ? [{ ...spec, concurrency: concurrency - 1 }] : []),
    ...withoutOptions(spec, shrinker),
  ];
}
