/**
 * Chooses the settings of a run in real time from a preset. Each choice is kept only if the target still guarantees
 * everything that the run checks.
 */

import { type OptionField, type OptionValues, specOptions } from '../../harness/options/spec-options.ts';
import type { Test } from '../../harness/parts/test.ts';
import { isSearched } from '../../harness/parts/test-parts.ts';
import type { Runtime } from '../../harness/run/interfaces.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { faultNames } from '../../harness/spec/fault.ts';
import { defaultNemesisIntervalMs, type TestSpec, unlessRejected } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import { hasTriggerOn } from '../../harness/systems/server-triggers.ts';
import { testCommands } from '../../harness/systems/stack.ts';
import { type Guarantee, type TuningParameter, tuningParametersOf, valueSizeName } from '../../node-contract/system.ts';
import { type OptionChoices, presets, type RealTimeBudget, realTimeRotation } from './presets.ts';
import {
  chooseTuning,
  nemesisByOption,
  targetOptionsOf,
  unlessFixed,
  withChosenOptions,
  withDiskModel,
} from './settings.ts';
import { declaresNoFaults, isNarrowNemesis, isServerNemesis, tolerates } from './tolerance.ts';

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
export interface SearchFeedback {
  /** A run that showed new behaviour. */
  readonly novel: TestSpec | undefined;
  /** Phrases that nodes have logged under load. */
  readonly phrases: readonly string[];
}

/** Returns the settings of the search's nth run. The first has the default size, to show that the target starts. */
export function chooseRealRun(random: Random, space: RealSpace, run: number, feedback: SearchFeedback): TestSpec {
  const preset = presetOf(run, space);
  const { test, fixed } = space;
  const parent = preset.faults === undefined && random.chance(1, 2) ? feedback.novel : undefined;
  let spec = test.spec;
  /** Applies the first change that is acceptable, and returns whether there was one. */
  const apply = (changes: readonly Partial<TestSpec>[], isAcceptable = (each: TestSpec) => isTestable(each, space)) => {
    const next = changes.map((change) => ({ ...spec, ...unlessFixed(change, fixed) })).find(isAcceptable);
    spec = next ?? spec;
    return next !== undefined;
  };
  const set = (values: OptionValues): Partial<TestSpec> => ({
    options: withChosenOptions(spec, values, test.spec).options,
  });

  const sizes = run === 0 ? [] : parent === undefined ? chooseSizes(random, test, preset) : [parent.nodes];
  if (isResizable(test)) apply(sizes.map((nodes) => ({ nodes })));
  apply(
    (parent === undefined ? chooseWorkloads(random, space, preset) : [parent.workload]).map((workload) => ({
      workload,
    })),
  );
  spec = withLoad(spec, random, space, preset);
  for (const values of chooseWorkloadOptions(random, spec)) apply([set(values)]);
  if (run > 0) apply([set(chooseParameters(random, tuningParametersOf(test.system), spec))]);

  const targetOptions = test.system.kind === 'server' ? test.system.options : [];
  for (const { name, values } of run > 0 && random.chance(1, 2) ? targetOptions : []) {
    const current = strengthOf(spec, space);
    const others = targetOptionsOf(spec);
    if (others.some((pair) => pair.startsWith(`${name}=`))) continue;
    const choices = values.slice(1).map((value) => set({ targetOption: [...others, `${name}=${value}`].join(',') }));
    apply(choices, (each) => strengthOf(each, space) > current);
  }

  const allows = (each: TestSpec): boolean => isAllowed(each, space);
  const planned = parent === undefined ? random.shuffle(preset.faults ?? []) : [parent.nemesis];
  const isPlanned = apply(
    planned.map((nemesis) => ({ nemesis })),
    allows,
  );
  const nemesisCount =
    (isPlanned ? spec.nemesis.length : 0) + (isPlanned && parent === undefined ? 0 : random.between(1, 2));
  for (const name of chooseNemeses(random, space)) {
    if (spec.nemesis.length >= nemesisCount) break;
    if (!spec.nemesis.includes(name)) apply([{ nemesis: [...spec.nemesis, name] }], allows);
  }
  // A target's own operations, such as snapshots and transfers of leadership, go wrong mostly during other faults.
  if (spec.nemesis.length > 0 && !spec.nemesis.includes('operation') && random.chance(1, 2))
    apply([{ nemesis: [...spec.nemesis, 'operation'] }], allows);
  const aims: OptionChoices = {
    ...preset.aims,
    ...(preset.usesTriggers && chooseTriggers(random, feedback.phrases)),
  };
  for (const [field, values] of Object.entries(aims) as [OptionField, readonly unknown[]][]) {
    const usable = values.filter((value) => hasPrimaries(test) || !/primaries|status:/.test(String(value)));
    if (spec.nemesis.includes(nemesisByOption[field]!))
      apply(random.shuffle(usable).map((value) => set({ [field]: value })));
  }
  if (test.system.kind === 'server') spec = withDiskModel(random, spec);
  return { ...withTiming(spec, random, space, preset), seed: random.below(2 ** 31) };
}

/** Full restarts replace power failures if the target does not tolerate those. */
function presetOf(run: number, space: RealSpace): RealTimeBudget {
  const preset = realTimeRotation[run % realTimeRotation.length]!;
  const isPossible = (nemesis: readonly string[]): boolean => isAllowed({ ...space.test.spec, nemesis }, space);
  return preset !== presets.powerFailures.realTime || preset.faults?.some(isPossible)
    ? preset
    : presets.fullRestarts.realTime;
}

/** Returns sizes in order of preference. Runs with random faults may have any size that the target declares. */
function chooseSizes(random: Random, { system }: Test, { sizes, faults }: RealTimeBudget): readonly number[] {
  const declared = (system.kind === 'server' && system.sizes) || [];
  return faults === undefined
    ? random.shuffle([...sizes, ...declared])
    : [...random.shuffle(sizes), ...random.shuffle(declared)];
}

/** The nodes of roles and the named nodes of programs are part of the target's definition. */
const isResizable = ({ spec }: Test): boolean => spec.nodeNames === undefined;

const hasPrimaries = ({ system }: Test): boolean =>
  system.kind === 'state-machine' || (system.kind === 'server' && system.status !== undefined);

/** Returns workloads in order of preference. Each service is equally likely, however many workloads it has. */
function chooseWorkloads(
  random: Random,
  { test, registry }: RealSpace,
  { workloads }: RealTimeBudget,
): readonly string[] {
  const { system, spec } = test;
  // A program or a client command implements only one workload.
  if (spec.program !== undefined || specOptions(spec).client !== undefined) return [];
  const offered = random.shuffle([...registry.workloads.values()].filter((each) => isSearched(each, system, spec)));
  const services = system.services.filter((service) => service !== testCommands || spec.workload === testCommands);
  const anyWorkloads = random.shuffle(services).flatMap((each) => offered.filter(({ service }) => service === each));
  const preferred = workloads ?? (random.chance(2, 3) ? [spec.workload] : []);
  return [...preferred, ...anyWorkloads.map(({ name }) => name)];
}

function withLoad(spec: TestSpec, random: Random, { fixed, test }: RealSpace, preset: RealTimeBudget): TestSpec {
  // These clients are processes, or the nodes are usually written for Maelstrom's low rates.
  const isCostly =
    spec.program !== undefined || specOptions(spec).client !== undefined || spec.workload === testCommands;
  const perNode = 2 * spec.nodes;
  const clients = random.pick(preset.clients) / (isCostly ? 2 : 1);
  const load = {
    concurrency: Math.max(1, Math.round(clients / perNode)) * perNode,
    rate: random.pick(preset.rates) / (isCostly ? 5 : 1),
    timeLimitMs: random.pick(preset.durationsMs),
    // Clients that wait for a dead node are missing from the load.
    opTimeoutMs:
      preset === presets.contention.realTime || isCostly ? test.spec.opTimeoutMs : random.pick([1000, 2000, 5000]),
  };
  return { ...spec, ...unlessFixed(load, fixed) };
}

/** Varies the contention on keys, and the sizes of transactions and values. */
function chooseWorkloadOptions(random: Random, { workload }: TestSpec): readonly OptionValues[] {
  const choices: OptionChoices =
    workload === 'list-append' || workload === 'rw-register'
      ? { keyCount: [3, 5, 10], maxTxnLength: [2, 3, 8], maxWritesPerKey: [8, 16, 256] }
      : workload === 'register'
        ? { reads: [20, 80], values: ['small'] }
        : {};
  const chosen = Object.entries(choices).filter(() => random.chance(1, 3));
  return chosen.map(([field, values]) => ({ [field]: random.pick<unknown>(values) }));
}

/** Limits the size of a value times the number of ops. A transaction may store several values. */
const loadBytesMax = 64 * 2 ** 20;

/** Lowers the tuning parameters, and pads the values of a third of the runs to more than a sector, a page, or several. */
function chooseParameters(random: Random, all: readonly TuningParameter[], spec: TestSpec): OptionValues {
  const size = all.find(({ name }) => name === valueSizeName);
  const tuning = chooseTuning(
    random,
    all.filter((each) => each !== size),
  );
  if (size === undefined || !random.chance(1, 3)) return tuning.length === 0 ? {} : { targetOption: tuning.join(',') };
  const affordable = Math.floor(loadBytesMax / ((spec.rate * spec.timeLimitMs) / 1000));
  const bytes = Math.max(size.min, Math.min(random.pick([600, 5000, 16_000]), size.max, affordable));
  return { targetOption: [...tuning, `${valueSizeName}=${bytes}`].join(',') };
}

/** Returns nemeses in order of preference. A target that declares no guarantees gets only the standard ones. */
function chooseNemeses(random: Random, { registry, test }: RealSpace): readonly string[] {
  const all = random.shuffle([...registry.nemeses.values()].filter(({ name }) => !isNarrowNemesis(name)));
  const standard = all.filter((each) => each.isStandard || isServerNemesis(each));
  const others = declaresNoFaults(test.system, test.guarantees)
    ? []
    : all.filter((each) => !each.onRequest && !each.alone);
  return (random.chance(1, 2) ? [...standard, ...others] : [...others, ...standard]).map(({ name }) => name);
}

/** Aims faults at changes of role, syncs, and lines that the system has logged. The selector covers a trigger that never fires. */
function chooseTriggers(random: Random, phrases: readonly string[]): OptionChoices {
  const logs = random.shuffle(phrases).slice(0, 2);
  const triggers = ['status:any', `fsync:${random.between(1, 20)}`, ...logs.map((phrase) => `log:${phrase}`)];
  const aimedOptions = (['kill', 'pause', 'loseUnfsynced', 'partition'] satisfies OptionField[]).filter(() =>
    random.chance(1, 2),
  );
  return Object.fromEntries(aimedOptions.map((name) => [name, triggers.map((trigger) => ['one', trigger])]));
}

function withTiming(
  { paced: _, ...spec }: TestSpec,
  random: Random,
  { fixed }: RealSpace,
  preset: RealTimeBudget,
): TestSpec {
  if (fixed.has('nemesisIntervalMs')) return spec;
  const defaultMs = defaultNemesisIntervalMs(spec.timeLimitMs);
  const intervalMs = spec.nemesis.length === 0 ? 0 : random.pick(preset.intervalsMs);
  if (intervalMs > 0) return { ...spec, nemesisIntervalMs: Math.min(intervalMs, defaultMs) };
  const isPaced = spec.nemesis.length > 0 && spec.program === undefined;
  return { ...spec, nemesisIntervalMs: defaultMs, ...(isPaced && { paced: true }) };
}

/** Returns undefined if the settings conflict, or if the runtime cannot inject their faults. */
function testOf(spec: TestSpec, { registry, runtime }: RealSpace): Test | undefined {
  const test = unlessRejected(() => resolveTest(spec, registry));
  if (test === undefined) return undefined;
  const faults = [...(test.faults ?? []), ...(hasTriggerOn('fsync', test.triggers) ? (['slow-disk'] as const) : [])];
  const isPossible = faults.every((fault) => runtime.refuses(fault, test.system) === undefined);
  return isPossible && test.nemeses?.length === spec.nemesis.length ? test : undefined;
}

/** A measure that grows if a target option adds to the guarantees, as a sync after every write does. */
function strengthOf(spec: TestSpec, space: RealSpace): number {
  const sizeOf = (under: Guarantee['under']): number =>
    under === 'never' ? 0 : 1 + (under === 'all' ? faultNames : under).length;
  return (testOf(spec, space)?.guarantees ?? []).reduce((sum, { under }) => sum + sizeOf(under), 0);
}

/** Whether the test can run, and its workload checks something that the target guarantees at least in a weaker form. */
function isTestable(spec: TestSpec, space: RealSpace): boolean {
  const test = testOf(spec, space);
  if (test === undefined) return false;
  const { checkers } = space.registry.workloads.get(spec.workload)!.create(test);
  const never = test.guarantees.filter(({ under, still }) => under === 'never' && still === undefined);
  return checkers.some(({ name }) => !never.some(({ property }) => property === name));
}

/** Whether the test can run, and its faults void none of the guarantees that it checks. */
function isAllowed(spec: TestSpec, space: RealSpace): boolean {
  const test = testOf(spec, space);
  if (test === undefined) return false;
  const checked = test.checkers.map(({ name }) => name);
  return tolerates(test, test.nemeses ?? [], checked);
}
