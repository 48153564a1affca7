/** Turns the input of any command into a test that is ready to run, and fails early if it cannot be. */

import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { readAudit } from '../../application/sql/audit-file.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { withDefaultOptions } from '../../harness/options/spec-options.ts';
import type { Test } from '../../harness/parts/test.ts';
import { withVersion } from '../../harness/parts/versions.ts';
import type { CustomParts } from '../../harness/run/custom-parts.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { commandWorkload, scenarioTimeLimitMs } from '../../harness/scenarios/scenario.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { clusterFileName, isClusterFile } from '../../harness/spec/cluster-file-name.ts';
import {
  defaultNemesisIntervalMs,
  type ProgramSpec,
  type ScheduleSpec,
  type TestSpec,
} from '../../harness/spec/spec.ts';
import { runsOnlyNode, runsScript } from '../../harness/systems/node-command.ts';
import { checkProgramDir } from '../../harness/systems/program-dir.ts';
import { defaultNodeCountOf } from '../../harness/systems/server-definition.ts';
import { recordedVariables, unnamedStack } from '../../harness/systems/stack.ts';
import { type RegisteredSystem, type TestedSystem, withKind } from '../../harness/systems/target-kind.ts';
import { firstPlan, runtimesFor } from '../../harness/systems/validate-target.ts';
import { nemeses } from '../../nemesis/index.ts';
import { workloads } from '../../workloads/index.ts';
import { findConfigFor, type LoadedConfig } from '../config/config.ts';
import { withStack } from '../inputs/stack-target.ts';
import { withImages } from '../inputs/test-images.ts';
import { readOptions, reportUnknown, warn } from '../options/read-options.ts';
import { type GivenOptions, type Options, optionsOf, withDefaults } from '../options/table.ts';
import { builtInTargets, createRegistry, fullTargetName } from '../registry.ts';
import { createSpec, type SpecOptions, textOptionsOf } from './create-spec.ts';
import { mergeParts, type Parts, type Subject, splitParts } from './parts.ts';
import { isJavaScript } from './program-spec.ts';
import { type RequestedSeeds, requestedSeeds } from './seed-range.ts';
import { chooseStart } from './start-time/start-time.ts';

/** Races in a single server, or in a stack with one replica, need more than two clients. */
const contendingClients = 10;

type TestCommand = 'test' | 'explore' | 'scorecard' | 'races';

/** The fields of a TestSpec that are not options. They are accepted so that the spec of one run can start another. */
export interface SpecFields {
  /** The program to test, as an alternative to `bin` and `args`. */
  readonly program?: ProgramSpec | undefined;
  readonly nodeNames?: readonly string[] | undefined;
  /** Ignored, because the target determines the roles. */
  readonly roles?: TestSpec['roles'] | undefined;
  /** Ignored, because the target and the runtime determine it. */
  readonly simulator?: TestSpec['simulator'] | undefined;
  /** Ignored, because the workload determines it. */
  readonly isScenario?: TestSpec['isScenario'] | undefined;
  /** Paces the faults even though `nemesisIntervalMs` is given. */
  readonly paced?: TestSpec['paced'] | undefined;
  /** The path of a schedule file, or its content. */
  readonly schedule?: string | ScheduleSpec | undefined;
  /**
   * Options as text, under the names of their flags: `{ 'max-outage': '2s' }`. Prefer the camelCase fields, which the
   * compiler checks.
   */
  readonly options?: Readonly<Record<string, string>> | undefined;
}

interface TestInput extends Parts, SpecFields {
  readonly bin?: string | undefined;
  readonly args?: readonly string[] | undefined;
  /** Loads the default config file even if the test names only built-in parts, because it may redefine some. */
  readonly loadsDefaultConfig?: boolean;
  /** The start time in a finding's file. */
  readonly storedStartTime?: string | undefined;
}

export interface PreparedTest<Command extends TestCommand> extends Subject {
  readonly test: Test;
  /** The options that the caller or a schedule file set. */
  readonly given: GivenOptions<Command>;
  readonly options: Options<Command>;
  readonly seeds: RequestedSeeds;
}

/** The demands of a search whose runs have a driver. Such a search has no load, and calls the front of an application. */
export interface DrivenSearch {
  /** Throws a SpecError if the search cannot test the target. */
  checkTarget(system: RegisteredSystem | undefined): void;
  /** Returns the spec with the input of its driver. */
  withDriverInput(spec: TestSpec): TestSpec;
}

/**
 * Validates the input before anything is started or stored. Throws a SpecError or a BadInput.
 *
 * @param overrides options that replace the given ones in the spec.
 * @param definitions parts that a schedule file may name. They do not select anything themselves.
 */
export async function prepareTest<Command extends TestCommand>(
  command: Command,
  input: object,
  overrides: Partial<SpecOptions> = {},
  definitions: Parts = {},
  driven?: DrivenSearch,
): Promise<PreparedTest<Command>> {
  const {
    target,
    workload,
    nemesis,
    program,
    args,
    nodeNames,
    roles: _roles,
    simulator: _simulator,
    isScenario: _isScenario,
    paced,
    schedule,
    options: texts,
    loadsDefaultConfig,
    storedStartTime,
    ...rest
  } = input as TestInput;
  const { names, byValue = splitParts(definitions).byValue } = splitParts({ target, workload, nemesis });
  const { target: explicitTarget, ...parts } = names;
  const path = typeof schedule === 'string' ? schedule : undefined;
  const givenBin = rest.bin ?? program?.bin;
  const variantFor = (bin: string | undefined) => (command === 'test' && bin !== undefined ? 'bin' : command);
  const mayNameProgram = command === 'test' && explicitTarget === undefined;
  const file =
    path === undefined
      ? undefined
      : (await import('./schedule.ts')).loadSchedule(path, variantFor(givenBin), mayNameProgram);
  const bin = givenBin ?? (mayNameProgram ? file?.program?.bin : undefined);
  const variant = variantFor(bin);
  const fields = readOptions(variant, { ...rest, ...parts, bin, schedule: path }, ['target', 'options', 'args']);
  const fromText = readTextOptions(texts ?? {}, bin === undefined && isCustomWorkload(parts.workload));
  const { startTime: stored = storedStartTime, ...ofFile }: GivenOptions<'test'> = file?.options ?? {};
  const given = withCommandWorkload({ ...ofFile, ...fromText.known, ...fields } as GivenOptions<'test'>);
  const loadDefaults = driven && withDefaults('test', {});
  const options = { ...loadDefaults, ...withDefaults(variant as 'test', given), ...overrides } as SpecOptions;
  // The `forMs` of a search limits that search, not a range of seeds.
  const seeds = requestedSeeds(command === 'explore' || driven ? { seed: options.seed } : options);

  const stack = options.compose === undefined ? undefined : unnamedStack;
  const namedTarget = explicitTarget ?? (bin === undefined ? (file?.target ?? stack) : basename(bin));
  const hasClusterFile = options.config === undefined ? existsSync(clusterFileName) : isClusterFile(options.config);
  const cluster =
    namedTarget === undefined && hasClusterFile ? await findConfigFor(undefined, options.config) : undefined;
  const targetName = namedTarget ?? cluster?.targets[0]?.name;
  if (targetName === undefined) {
    throw SpecError.missingValue(
      path === undefined
        ? "target is missing: name one, such as 'raft'"
        : `${path} does not name a target: add one, such as target: raft`,
    );
  }
  const needsConfig = loadsDefaultConfig || options.config !== undefined || !isBuiltIn(targetName, options, byValue);
  const config =
    cluster ?? (bin === undefined && needsConfig ? await findConfigFor(targetName, options.config) : undefined);
  const callsFront = driven !== undefined || options.test !== undefined;
  const registry = await withStack(
    createRegistry({
      keep: options.keep === true,
      custom: mergeParts(config, byValue),
      isLocal: byValue !== undefined,
      isProgram: bin !== undefined,
    }),
    { target: targetName, options: textOptionsOf(options), nodes: given.nodes, runtime: options.runtime, callsFront },
  );
  const system = registry.targets.get(fullTargetName(targetName));
  const needsContention =
    system?.kind === 'server' && (system.stack || (given.nodes ?? defaultNodeCountOf(system)) === 1);
  const clients = needsContention && !given.concurrency && { concurrency: contendingClients };
  const programArgs = args ?? program?.args ?? (givenBin === undefined ? file?.program?.args : undefined) ?? [];
  const programSpec = bin === undefined ? undefined : { bin, args: programArgs };
  const mayBeSimulated = programSpec === undefined ? system && prefersSimulator(system) : isJavaScript(programSpec);
  const needsRealTime = ['client', 'image', 'dockerfile', 'programDir'].some((field) => field in given);
  const simulated = command === 'explore' && mayBeSimulated && !needsRealTime && { runtime: options.runtime ?? 'sim' };
  const service = callsFront && system?.kind === 'server' && system.stack?.service;
  const created = await createSpec(
    { target: targetName, program: programSpec, registry, seed: seeds.first },
    { ...options, ...clients, ...simulated, ...(service && { service: [service].flat() }) },
  );
  // Only its images reveal the databases of a stack.
  if (!(system?.kind === 'server' && system.stack)) driven?.checkTarget(system);
  checkHosting(created, config, byValue);
  checkOptionsApply(created, system, options, (field) => field in fromText.known && !(field in fields));

  const isCustom = byValue !== undefined || usesConfig(created, config);
  const isPaced =
    !capabilitiesOf(created.runtime).deterministic &&
    created.program === undefined &&
    created.nemesis.length > 0 &&
    (paced ?? options.nemesisIntervalMs === undefined);
  const { target: _, ...others } =
    given.timeLimitMs === undefined ? withScenarioDefaults(created, command, registry, options, driven) : created;
  const withoutSchedule: TestSpec = {
    target: created.target,
    ...(usesConfig(created, config) ? { config: config!.path } : {}),
    ...others,
    ...(nodeNames === undefined ? {} : { nodeNames }),
    ...(isPaced && { paced: true }),
    // Only custom parts can read an option that ftest does not know.
    options: { ...recordedVariables(system), ...others.options, ...(isCustom ? fromText.unknown : {}) },
    ...(typeof schedule === 'object' ? { schedule } : {}),
  };
  const scheduled = file?.addTo(withoutSchedule) ?? withoutSchedule;
  const spec = driven?.withDriverInput(scheduled) ?? scheduled;
  const test = resolveTest(spec, registry);
  checkProgramDir(test.system, test.spec);
  readAudit(test.spec);
  for (const to of test.versions ?? []) checkProgramDir(test.system, withVersion(test, to).spec);
  const completed = await withImages(registry, test.spec, 'fresh', options.quiet ? () => {} : undefined);
  driven?.checkTarget(completed.targets.get(spec.target));
  const undated = completed === registry ? test : resolveTest(spec, completed);
  const start = await chooseStart(undated, { given: given.startTime, stored, usesProject: isCustom });
  if (start.notice !== undefined && !options.quiet) noteOnce(start.notice);
  return {
    spec: start.spec,
    test: { ...undated, spec: start.spec },
    registry: completed,
    isLocal: byValue !== undefined,
    given,
    options,
    seeds,
  } as PreparedTest<Command>;
}

const shownNotices = new Set<string>();

/** A command may prepare several tests of one target. */
function noteOnce(notice: string): void {
  if (!shownNotices.has(notice)) process.stderr.write(`${notice}\n`);
  shownNotices.add(notice);
}

function withCommandWorkload(given: GivenOptions<'test'>): GivenOptions<'test'> {
  if (given.test === '') throw SpecError.missingValue('--test needs a command');
  return given.test === undefined ? given : { ...given, workload: given.workload ?? commandWorkload };
}

/** Sets the duration of a scenario's faults, if the user has given no time limit. */
function withScenarioDefaults(
  spec: TestSpec,
  command: TestCommand,
  { targets, workloads }: Registry,
  { workload, nemesisIntervalMs }: SpecOptions,
  driven: DrivenSearch | undefined,
): TestSpec {
  const isScenario = (name: string): boolean =>
    workloads.get(name)?.scenario !== undefined || (name === commandWorkload && !driven);
  const extended = withDefaultOptions(spec, { faultsUntil: command === 'explore' ? 'eventually' : 'auto' });
  if (!isScenario(spec.workload)) {
    const isRotating = command === 'explore' && workload === undefined;
    return isRotating && targets.get(spec.target)?.workloads?.some(isScenario) ? extended : spec;
  }
  const timeLimitMs = scenarioTimeLimitMs(spec);
  return { ...extended, timeLimitMs, nemesisIntervalMs: nemesisIntervalMs ?? defaultNemesisIntervalMs(timeLimitMs) };
}

/** A package's script may start anything, and other native programs are simulated only on request. */
function prefersSimulator(system: RegisteredSystem): boolean {
  const runtimes = runtimesFor(system);
  if (system.kind !== 'server' || runtimes[0] === 'sim') return runtimes.includes('sim');
  const plan = runtimes.includes('sim') && system.databases === undefined ? firstPlan(system) : undefined;
  return plan !== undefined && runsOnlyNode(plan) && !runsScript(plan);
}

const isCustomWorkload = (name: unknown): boolean => typeof name === 'string' && !workloads.has(name);

/** The options that only built-in workloads read. */
const builtInWorkloadOptions = /^(?:values|reads|key-.*|.*-txn-length|max-writes-per-key)$/;

/** Parses the field `options`. A custom workload may give any name its own meaning, unless it resembles a threshold. */
function readTextOptions(
  texts: Readonly<Record<string, string>>,
  isCustom: boolean,
): Record<'known' | 'unknown', Record<string, never>> {
  const options = optionsOf().filter(
    ({ goesTo, name }) => goesTo === 'spec.options' && !(isCustom && builtInWorkloadOptions.test(name)),
  );
  const protectedNames = options.filter(({ group }) => !isCustom || group === 'Verdict').map(({ name }) => name);
  const [known, unknown]: Record<string, never>[] = [{}, {}];
  for (const [name, text] of Object.entries(texts).filter(([, text]) => text !== undefined)) {
    const option = options.find((each) => each.name === name);
    if (option !== undefined) known![option.field] = option.type.parse(String(text), name) as never;
    else {
      reportUnknown(name, protectedNames);
      unknown![name] = text as never;
    }
  }
  return { known: known!, unknown: unknown! };
}

/** Whether every part that the test names is built in or was passed by value. */
function isBuiltIn(target: string, options: SpecOptions, byValue: CustomParts = {}): boolean {
  const has = (parts: readonly { readonly name: string }[] = [], name: string): boolean =>
    parts.some((part) => part.name === name);
  return (
    (builtInTargets.has(fullTargetName(target)) ||
      (target === unnamedStack && options.compose !== undefined) ||
      has(byValue.targets, target)) &&
    (options.workload === undefined ||
      options.test !== undefined ||
      workloads.has(options.workload) ||
      has(byValue.workloads, options.workload)) &&
    (options.nemesis ?? []).every(
      (name) => nemeses.has(name) || has(byValue.nemeses, name) || /^(?:all|none)$/.test(name),
    )
  );
}

const usesConfig = ({ target, workload, nemesis }: TestSpec, config: LoadedConfig | undefined): boolean =>
  config !== undefined &&
  (config.targets.some(({ name }) => name === target) ||
    config.workloads.some(({ name }) => name === workload) ||
    config.nemeses.some(({ name }) => nemesis.includes(name)));

/** Outside the simulator, each node's process must be able to load the code of a custom state machine. */
function checkHosting(
  { target, runtime }: TestSpec,
  config: LoadedConfig | undefined,
  byValue: CustomParts = {},
): void {
  const isStateMachineOf = ({ targets = [] }: CustomParts): boolean =>
    targets.some((system) => system.name === target && withKind(system).kind === 'state-machine');
  if (isStateMachineOf(byValue) && !capabilitiesOf(runtime).inProcess) {
    throw SpecError.unsupported(
      `${target} is a state machine that was passed by value, so it runs only in sim, not in ${runtime}: put it in a config file`,
    );
  }
  if (config !== undefined && isStateMachineOf(config) && runtime === 'docker') {
    throw SpecError.unsupported(
      `${target} is a state machine from ${config.path}, which the container image does not include: use --runtime sim or process`,
    );
  }
}

/**
 * Rejects an option that has no effect on the test. For compatibility, one in the field `options` only causes a
 * warning.
 */
function checkOptionsApply(
  spec: TestSpec,
  system: TestedSystem | undefined,
  options: Readonly<Record<string, unknown>>,
  isTolerated: (field: string) => boolean,
): void {
  for (const { name, field, misuse } of optionsOf()) {
    const problem = options[field] === undefined || options[field] === false ? undefined : misuse?.(spec, system);
    if (problem === undefined) continue;
    if (!isTolerated(field)) throw SpecError.conflict(`--${name} ${problem}`);
    warn(`--${name} ${problem}`);
  }
}
