/** Describes the run of an application in its own terms: requests, statements, and faults instead of ops and nemeses. */

import { specOptions } from '../../harness/options/spec-options.ts';
import type { ResultRows } from '../../harness/recording/decoded-request.ts';
import { describeActivity, testsApplication } from '../../harness/results/activity.ts';
import type { Results } from '../../harness/results/results.ts';
import { nameScenario } from '../../harness/scenarios/scenario.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { displayList, displayMs, plural } from '../../history/display.ts';
import type { Lines } from '../explain/spans.ts';
import { describeFaults, faultCounts } from '../explain/verdict.ts';

export interface ApplicationRun {
  readonly results: Results;
  readonly spec: TestSpec;
  readonly history: Lines;
}

/** An audit can also accompany a workload, whose own results can be explained only by its ops. */
export const isApplicationRun = ({ results, spec }: Omit<ApplicationRun, 'history'>): boolean =>
  spec.isScenario === true || (testsApplication(spec) && results.headline?.checker === 'assertions');

/** Returns phrases such as `shop`, `scenario checkout`, and `faults kill and reset`. */
export function describeTest(spec: TestSpec): readonly string[] {
  const { target, workload, isScenario, nemesis } = spec;
  const { audit } = specOptions(spec);
  return [
    target,
    isScenario && workload !== 'scenario' ? nameScenario(workload) : workload,
    ...(audit === undefined ? [] : [`audit ${audit}`]),
    ...(nemesis.length === 0 ? [] : [`faults ${displayList(nemesis)}`]),
  ];
}

/** Returns a phrase such as `22 requests, 450 statements, and 1 fault (1 kill)`. Older stored runs have only their faults. */
export function describeWork({ activity, faults }: Results): string {
  if (activity === undefined) return describeFaults(faults);
  return `${describeActivity(activity)}${activity.faults === 0 ? '' : ` (${faultCounts(faults).join(', ')})`}`;
}

export const describeTime = ({ runtime, simulatedMs, wallMs }: Results): string =>
  capabilitiesOf(runtime).virtualTime
    ? `${displayMs(simulatedMs)} simulated in ${displayMs(wallMs)}`
    : `${displayMs(wallMs)}, ${runtime} runtime`;

/** The headline of a valid run, without a final period. */
export function describePass({ results, spec }: ApplicationRun): string {
  const faults = faultCounts(results.faults);
  const { audit, test } = specOptions(spec);
  const subject = `The ${test === undefined ? 'scenario' : 'test command'}${audit === undefined ? '' : ' and the audit'}`;
  return `${subject} passed ${faults.length === 0 ? 'without faults' : `with ${displayList(faults)}`}`;
}

export const describeRows = ({ values, count }: ResultRows): string =>
  `Its query returned ${plural(count, 'row')}${count > values.length ? ', starting with' : ''}`;

/** Returns the warnings, and the doubts about a run that is invalid anyway. */
export function warningsOf({ valid, checkers, warnings = [] }: Results): readonly string[] {
  // With --strict, the failure already quotes the warnings.
  if (valid === 'unknown') return warnings.filter((warning) => !checkers.strict?.reason?.includes(warning));
  const doubts = ['determinism', 'scenario', 'audit', 'holds'].map((name) => checkers[name]);
  return [...warnings, ...doubts.flatMap((verdict) => (verdict?.valid === 'unknown' ? `${verdict.reason}.` : []))];
}
