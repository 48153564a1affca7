/** Finds runs that resemble a failing one but pass, and the log lines that set the failing run apart from them. */

import type { LogComparison } from '../../harness/causes/log-comparison.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { faultDescriptors } from '../../harness/spec/fault.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { entriesOf } from '../search/site-schedules.ts';
import type { Repeat, SteppedRun } from './experiments.ts';
import { logTextOf, unusualLogsOf } from './unusual-logs.ts';

interface Neighbour {
  readonly spec: TestSpec;
  /** The entry of the schedule that it lacks. */
  readonly withoutFault?: string;
}

const otherSeeds = 3;
const omittedFaultsMax = 4;
const linesMax = 6;

/** Other seeds keep all faults, and so have the lines that those cause in any case. The last faults are omitted first. */
function neighboursOf(spec: TestSpec): readonly Neighbour[] {
  const schedule = spec.schedule!;
  const reseeded = Array.from({ length: otherSeeds }, (_, i) => ({
    spec: { ...spec, seed: (spec.seed + i + 1) % 2 ** 32 },
  }));
  const reduced = entriesOf(spec).flatMap(({ fault }, index) => {
    if (!faultDescriptors.has(fault.f)) return [];
    const faults = schedule.faults.toSpliced(index, 1);
    return { spec: { ...spec, schedule: { ...schedule, faults } }, withoutFault: schedule.faults[index]! };
  });
  return [...reseeded, ...reduced.toReversed().slice(0, omittedFaultsMax)];
}

/**
 * Resolves with undefined if the run has no fault, or no passing neighbour.
 *
 * @param known Passing runs of earlier experiments. They are closer than any other, so no further runs are made if there are some.
 */
export async function compareLogs(
  spec: TestSpec,
  failing: SteppedRun,
  known: readonly SteppedRun[],
  repeat: Repeat,
): Promise<LogComparison | undefined> {
  const [firstFault] = failing.faults;
  if (firstFault === undefined || spec.schedule === undefined) return undefined;
  const passing: (SteppedRun & Pick<Neighbour, 'withoutFault'>)[] = [...known];
  for (const { spec: changed, ...difference } of known.length > 0 ? [] : neighboursOf(spec)) {
    const run = await repeat(changed);
    if (run?.hasPassed) passing.push({ ...run, ...difference });
  }
  if (passing.length === 0) return undefined;

  const candidates = failing.steps.filter(({ sentNs }) => sentNs >= firstFault.at);
  const linesAbsentFrom = (steps: readonly ProgramStep[]): LogComparison['lines'] =>
    unusualLogsOf(candidates, steps, linesMax).map((step) => ({
      node: step.from,
      atNs: step.sentNs,
      text: logTextOf(step),
    }));
  const lines = linesAbsentFrom(passing.flatMap(({ steps }) => steps));
  const reduced = passing.find(({ withoutFault }) => withoutFault !== undefined);
  if (lines.length > 0 || reduced === undefined) return { passingRuns: passing.length, lines };
  return { passingRuns: 1, withoutFault: reduced.withoutFault, lines: linesAbsentFrom(reduced.steps) };
}
