/**
 * Selects the workloads of a search. A custom client or state machine may implement only the ops and keys of one workload of
 * its service, and any other workload would then blame the system for the client's gaps.
 */

import type { JobReport } from '../../explore/runs/job.ts';
import type { ControlSetting } from '../../explore/self-checks/control.ts';
import { withoutUnusedOptions } from '../../explore/space/settings.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { orList } from '../../harness/diagnostics/did-you-mean.ts';
import { isDefinitionFailure } from '../../harness/diagnostics/failures.ts';
import { specOptions, withDefaultOptions, withOptions } from '../../harness/options/spec-options.ts';
import { pauseBetweenRoundsMs } from '../../harness/parts/recovery-phases.ts';
import { isSearched, type Workload } from '../../harness/parts/test-parts.ts';
import { describeError } from '../../harness/results/errors-without-faults.ts';
import { reproduceCommand } from '../../harness/results/results.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { startUpChecker } from '../../harness/run/start-up.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { defaultNemesisIntervalMs, type TestSpec } from '../../harness/spec/spec.ts';
import { testCommands } from '../../harness/systems/stack.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';
import { displayText, truncate } from '../../history/display.ts';
import { builtInTargets } from '../registry.ts';
import type { PreparedTest } from '../spec/prepare-test.ts';
import type { Searchers } from './search.ts';

/** A workload of one of the target's services that the search does not use. */
export interface SkippedWorkload {
  readonly workload: string;
  /** Why it was left out. */
  readonly reason: string;
  /** The command that repeats its trial. Absent if it had none. */
  readonly reproduce?: string;
}

/** The ops of a check rarely overlap, so that a race is left for the search to find. */
const checkLoad = { rate: 20, timeLimitMs: 3000, nemesisIntervalMs: defaultNemesisIntervalMs(3000) };
const reasonLengthMax = 300;

/** Tries each workload that the target has not declared in a short run without faults, and returns those that fail. */
export async function skippedWorkloads(
  prepared: PreparedTest<'explore'>,
  searchers: Searchers,
  signal: AbortSignal,
): Promise<readonly SkippedWorkload[]> {
  const { spec, registry, given, test } = prepared;
  // These tests never change their workload.
  if (given.workload !== undefined || spec.program !== undefined || specOptions(spec).client !== undefined) return [];
  const { system } = test;
  const undeclared = [...registry.workloads.values()]
    .filter((each) => isSearched(each, system, spec))
    .filter(
      (each) => system.services.includes(each.service) && each.service !== testCommands && !declares(system, each),
    );
  const skipped: SkippedWorkload[] = [];
  for (const { name: workload } of undeclared) {
    if (signal.aborted) break;
    const failure =
      system.workloads === undefined
        ? await failureOfCheck(checkSpecOf(prepared, workload), prepared, searchers, signal)
        : { reason: `it is not among the workloads of ${system.name}` };
    if (failure === 'not-started') return undeclared.map(({ name }) => ({ workload: name, reason: notStarted }));
    if (failure !== undefined) skipped.push({ workload, ...failure });
  }
  return skipped;
}

const notStarted = 'its trial did not start';

function declares(system: TestedSystem, { name, service, scenario }: Workload): boolean {
  if (name === system.defaultWorkload || scenario !== undefined) return true;
  if (system.workloads !== undefined) return system.workloads.includes(name);
  const implementationOf = (each: TestedSystem): unknown =>
    each.kind === 'state-machine' ? each.step : 'clients' in each ? each.clients[service] : undefined;
  const isBuiltIn = [...builtInTargets.values()].some((each) => implementationOf(each) === implementationOf(system));
  // A client is written for the workload that is named like its service.
  return isBuiltIn || name === service || system.guarantees.some(({ property }) => property === name);
}

function checkSpecOf(
  { spec: { paced: _, schedule: __, ...spec }, test }: PreparedTest<'explore'>,
  workload: string,
): TestSpec {
  const pausesBetweenRounds =
    !capabilitiesOf(spec.runtime).virtualTime && pauseBetweenRoundsMs(spec, test.system) !== undefined;
  const check = withOptions({ ...spec, ...checkLoad, workload, nemesis: [] }, { strict: false });
  return withoutUnusedOptions(withDefaultOptions(check, { settleMs: pausesBetweenRounds ? 2000 : undefined }));
}

/** A client's gap shows with every seed, so a simulated check gets a second one. */
async function failureOfCheck(
  check: TestSpec,
  { registry }: PreparedTest<'explore'>,
  searchers: Searchers,
  signal: AbortSignal,
): Promise<Omit<SkippedWorkload, 'workload'> | 'not-started' | undefined> {
  let problem: string | undefined;
  try {
    resolveTest(check, registry);
    const seeds = capabilitiesOf(check.runtime).deterministic ? [(check.seed + 1) % 2 ** 32, check.seed] : [check.seed];
    for (const seed of seeds) {
      const report = (await searchers.run(
        { job: { spec: { ...check, seed }, runs: 1, before: 0 } },
        signal,
      )) as JobReport;
      const outcomes = [...report.inconclusiveRuns, ...report.findings.map(({ violation }) => violation)];
      if (outcomes.some(({ checker }) => checker === startUpChecker)) return 'not-started';
      problem = problemOf(report);
      if (problem === undefined) return undefined;
    }
  } catch (error) {
    if (signal.aborted) return undefined;
    if (!isDefinitionFailure(error)) throw error;
    problem = error.message;
  }
  const reason = `it failed a trial without faults: ${displayText(truncate(problem ?? '', reasonLengthMax))}`;
  return { reason, reproduce: reproduceCommand(check) };
}

/** A known limitation is not a failure, because the client has done its part. */
function problemOf({ errors = [], unservedOps = [], findings, inconclusiveRuns }: JobReport): string | undefined {
  const [error] = errors;
  if (error !== undefined) return describeError(error);
  if (unservedOps.length > 0) return `no ${orList(unservedOps)} succeeded`;
  return findings[0]?.violation.reason ?? inconclusiveRuns.find(({ kind }) => kind === 'unknown')?.reason;
}

export const describeSkipped = ({ workload, reason, reproduce }: SkippedWorkload): string =>
  `skipping the workload ${workload}, because ${reason}${reproduce === undefined ? '' : `\n  ${asTyped(reproduce)}`}`;

/** Returns undefined unless the target is a server. */
export async function controlSettingOf(
  { spec, registry, given, test: { system } }: PreparedTest<'explore'>,
  skipped: readonly string[],
): Promise<ControlSetting | undefined> {
  if (system.kind !== 'server') return undefined;
  const runtime = await registry.runtimes.get(spec.runtime)!();
  const searched = [...registry.workloads.values()]
    .filter((each) => system.services.includes(each.service) && isSearched(each, system, spec))
    .map(({ name }) => name);
  const isFixed = given.workload !== undefined || specOptions(spec).client !== undefined;
  const workloads = isFixed ? [spec.workload] : searched.filter((name) => !skipped.includes(name));
  return { base: spec, workloads, registry, refusal: runtime.refuses('ignored-fsync', system) };
}
