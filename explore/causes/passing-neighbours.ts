/** Finds runs that resemble a failing one but pass, and the log lines that set the failing run apart from them. */

import type { LogComparison } from '../../harness/causes/log-comparison.ts';
import { faultDescriptors } from '../../harness/spec/fault.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { entriesOf } from '../search/site-schedules.ts';
import type { Repeat, SteppedRun } from './experiments.ts';
import { fileEventOf, unusualRemovalsOf } from './unusual-file-operations.ts';
import { logEventOf, unusualLogsOf } from './unusual-logs.ts';

const otherSeeds = 3;
const omittedFaultsMax = 4;
const linesMax = 6;

/** Other seeds keep all faults, and so have the lines that those cause in any case. The last faults are omitted first. */
function neighboursOf(spec: TestSpec): readonly TestSpec[] {
  const schedule = spec.schedule!;
  const reseeded = Array.from({ length: otherSeeds }, (_, i) => ({ ...spec, seed: (spec.seed + i + 1) % 2 ** 32 }));
  const reduced = entriesOf(spec).flatMap(({ fault }, index) =>
    faultDescriptors.has(fault.f)
      ? { ...spec, schedule: { ...schedule, faults: schedule.faults.toSpliced(index, 1) } }
      : [],
  );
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
  const passing = [...known];
  for (const neighbour of known.length > 0 ? [] : neighboursOf(spec)) {
    const run = await repeat(neighbour);
    if (run?.hasPassed) passing.push(run);
  }
  if (passing.length === 0) return undefined;

  const afterFault = failing.steps.filter(({ sentNs }) => sentNs >= firstFault.at);
  const usual = passing.flatMap(({ steps }) => steps);
  const lines = unusualLogsOf(afterFault, usual, linesMax).map(logEventOf);
  const fileOperations = unusualRemovalsOf(afterFault, usual).map(fileEventOf);
  return { passingRuns: passing.length, lines, ...(fileOperations.length > 0 && { fileOperations }) };
}
