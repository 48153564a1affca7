/** Turns the input of `races` into a spec for each of its tests. */

import { imageDigestsIn } from '../../engine/inputs/test-images.ts';
import type { Session } from '../../engine/progress.ts';
import type { PreparedTest } from '../../engine/spec/prepare-test.ts';
import { startAfter } from '../../engine/spec/start-time/start-time.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { withOptions } from '../../harness/options/spec-options.ts';
import { startMsOf } from '../../harness/options/start-time.ts';
import { formatInstant } from '../../harness/options/value-types.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { commandWorkload } from '../../harness/scenarios/scenario.ts';
import { type TestSpec, unlessRejected } from '../../harness/spec/spec.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { roleOfHost } from '../../harness/systems/stand-ins.ts';
import type { TestSelection } from '../model/harvest/harvest.ts';
import type { RaceResults } from '../model/verdict.ts';
import type { RacedTest } from '../search/trials.ts';
import { withRecording } from './har-source.ts';
import { prepareTrial } from './prepare-trial.ts';

type Prepared = PreparedTest<'races'>;

export interface PreparedRaces extends Prepared {
  readonly tests: readonly RacedTest[];
  /** The scenarios that choose their own order or faults. */
  readonly skippedScenarios: readonly string[];
  /** They say which requests of a recording are used, and which inputs have moved the clocks. */
  readonly notices?: readonly string[];
}

/** A whole test is one step of a scenario. */
const testMsMax = 3_600_000;

/** Most orders need only one copy of the application, which halves the cost of a boot and of a restore. */
export function racedTestOf({ spec: given, registry, test }: Prepared): RacedTest {
  const spec = { ...given, opTimeoutMs: testMsMax };
  const { nodeNames: _, roles, ...unnamed } = spec;
  const { webhooks, notifications, cron, stack, databases = {}, standIns = {} } = test.system as ServerDefinition;
  const withCopies = (nodes: number): TestSpec =>
    (stack === undefined &&
      !roles?.[0]?.hasQuorum &&
      roles?.[0]?.hasClients !== false &&
      unlessRejected(() => resolveTest({ ...unnamed, nodes }, registry).spec)) ||
    spec;
  const hasCopies = roles?.some(({ hasClients, nodes }) => hasClients && nodes.length > 1);
  const services = [...Object.keys(databases), ...Object.keys(standIns).map(roleOfHost)];
  return {
    workerRoles: (roles ?? []).flatMap(({ role, hasClients }) => (hasClients || services.includes(role) ? [] : role)),
    webhooks,
    notifications,
    cron,
    spec: withCopies(1),
    withTwoCopies: hasCopies ? withCopies(Math.min(2, spec.nodes)) : undefined,
  };
}

const runsIn = (runtime: TestSpec['runtime'], { spec, registry }: Prepared): boolean =>
  unlessRejected(() =>
    resolveTest(withOptions({ ...spec, runtime }, { supervised: undefined, yieldAt: undefined }), registry),
  ) !== undefined;

export const runsAsProcesses = (prepared: Prepared): boolean => runsIn('process', prepared);

export function imageFactsOf(prepared: Prepared): Pick<RaceResults, 'images' | 'runsInDocker'> {
  const images = imageDigestsIn(prepared.test.system);
  return Object.keys(images).length === 0 ? {} : { images, runsInDocker: runsIn('docker', prepared) };
}

/** Returns the scenarios that the target lists. Without a list, it has those that no other target names. */
function scenariosOf({ registry, test: { system } }: Prepared): readonly string[] {
  const all = [...registry.workloads.values()].flatMap(({ name, scenario }) => (scenario === undefined ? [] : name));
  const ofOthers = [...registry.targets.values()].flatMap((other) =>
    other === system ? [] : [other.defaultWorkload, ...(other.workloads ?? [])],
  );
  return all.filter(
    (name) => name === system.defaultWorkload || (system.workloads?.includes(name) ?? !ofOthers.includes(name)),
  );
}

/** The options that name sources of requests. Without any, a search uses all of the target's scenarios. */
interface SourceOptions {
  readonly workload?: unknown;
  readonly test?: unknown;
  readonly har?: unknown;
  readonly harvest?: unknown;
}

const noSources: SourceOptions = { workload: commandWorkload, test: undefined, har: undefined, harvest: undefined };

/** Throws a SpecError unless the input names an application with a database, and at least one test. */
export async function prepareRaces(
  input: SourceOptions & { readonly runtime?: unknown; readonly storedStartTime?: unknown },
  session: Session,
  selection?: TestSelection,
): Promise<PreparedRaces> {
  const { workload, test: command, har, harvest, runtime = 'sim' } = input;
  const prepare = async (source: SourceOptions): Promise<Prepared> =>
    checked(await prepareTrial({ ...input, runtime, ...noSources, ...source }));
  const recorded = har === undefined ? undefined : withRecording(await prepare({ har }));
  const named = [
    ...(workload === undefined || workload === commandWorkload ? [] : [await prepare({ workload })]),
    ...(command === undefined ? [] : [await prepare({ test: command })]),
    ...(recorded === undefined ? [] : [recorded]),
    ...(harvest === undefined ? [] : [await withHarvest(await prepare({ harvest }), session, selection)]),
  ];
  if (named[0] !== undefined) {
    const isFixed = (named[0].given.startTime ?? input.storedStartTime) !== undefined;
    const dated = named.map((each) => ({
      ...each,
      notice: undefined,
      ...startAfter(each.spec, recorded?.date, isFixed),
    }));
    const notices = [recorded?.notice, dated[0]!.notice, ...dated.map(describeHarvestTime)].flatMap(
      (each) => each ?? [],
    );
    return { ...dated[0]!, tests: dated.map(racedTestOf), skippedScenarios: [], notices };
  }

  const prepared = await prepare({});
  const names = scenariosOf(prepared);
  const ordered = names.filter((name) =>
    /\b(?:hold|inject)\s*\(/.test(String(prepared.registry.workloads.get(name)?.scenario)),
  );
  const usable = names.filter((name) => !ordered.includes(name));
  const all = await Promise.all(usable.map((name) => prepare({ workload: name })));
  if (all[0] === undefined)
    throw SpecError.missingValue(
      `${prepared.spec.target} has no scenario${ordered.length > 0 ? ' without hold and inject' : ''}: add one to the config's workloads, name your tests with --test 'COMMAND', or a recording with --har FILE`,
    );
  return { ...all[0], tests: all.map(racedTestOf), skippedScenarios: ordered };
}

/** A harvest brings its own rows, so it shifts only the clocks of its own trials, and needs no new initial data. */
function describeHarvestTime({ spec }: Prepared): string | undefined {
  const { source } = spec.trial!;
  if (source.kind !== 'harvest' || source.endedAtMs <= startMsOf(spec)) return undefined;
  return `simulated time starts at ${formatInstant(source.endedAtMs)} for the harvested requests, because their suite ended then`;
}

async function withHarvest(prepared: Prepared, session: Session, selection?: TestSelection): Promise<Prepared> {
  const { spec, test, options } = prepared;
  if (options.queue !== undefined)
    throw SpecError.conflict('--harvest and --queue cannot be combined, because harvested data stays on this machine');
  const { harvestSourceOf } = await import('./harvest-source.ts');
  const source = await harvestSourceOf(options.harvest!, test, session, selection);
  return { ...prepared, spec: { ...spec, trial: { ...spec.trial!, source } } };
}

function checked(prepared: Prepared): Prepared {
  const { spec, test, options, isLocal } = prepared;
  if (test.scenario === undefined)
    throw SpecError.unsupported(`races needs a scenario or --test, but ${spec.workload} is another kind of workload`);
  if (options.queue !== undefined && isLocal)
    throw SpecError.unsupported(
      'a target or scenario that is passed by value cannot go through the queue: put it in a config file',
    );
  return prepared;
}
