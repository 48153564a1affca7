/** Finds the log lines and file operations that set a failing run apart from its passing neighbours. */

import type { LogComparison } from '../../harness/explanations/log-comparison.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { SteppedRun } from './experiments.ts';
import type { Neighbours } from './neighbours.ts';
import { fileEventOf, unusualRemovalsOf } from './unusual-file-operations.ts';
import { kindOf, logEventOf, logKindsIn, logsIn, unusualLogsOf } from './unusual-logs.ts';

const linesMax = 6;

/** An older line is unlikely to belong to the same work as a file operation. */
const leadNsMax = 100 * nsPerMs;

/** Returns the last line that each operation's node has logged shortly before it. */
function linesBefore(operations: readonly ProgramStep[], steps: readonly ProgramStep[]): readonly ProgramStep[] {
  const lines = operations.flatMap((operation) => {
    const recent = steps
      .slice(0, steps.indexOf(operation))
      .filter(({ from, sentNs }) => from === operation.from && sentNs >= operation.sentNs - leadNsMax);
    return logsIn(recent).slice(-1);
  });
  return [...new Set(lines)];
}

/** Returns undefined if the run has no fault, or no passing neighbour. */
export function compareLogs(run: SteppedRun, { passing, failing }: Neighbours): LogComparison | undefined {
  const [firstFault] = run.faults;
  if (firstFault === undefined || passing.length === 0) return undefined;

  const afterFault = run.steps.filter(({ sentNs }) => sentNs >= firstFault.at);
  const usual = passing.flatMap(({ steps }) => steps);
  const kindsOfFailures = failing.map(({ steps }) => logKindsIn(steps));
  const inEveryFailure = logsIn(afterFault).filter((step) => kindsOfFailures.every((kinds) => kinds.has(kindOf(step))));
  const consistent = unusualLogsOf(inEveryFailure, usual, linesMax);
  const lines = consistent.length > 0 ? consistent : unusualLogsOf(afterFault, usual, linesMax);
  const removals = unusualRemovalsOf(afterFault, usual);
  const precedingLines = linesBefore(removals, afterFault).filter((step) => !lines.includes(step));
  return {
    passingRuns: passing.length,
    lines: lines.map(logEventOf),
    ...(removals.length > 0 && { fileOperations: removals.map(fileEventOf) }),
    ...(precedingLines.length > 0 && { precedingLines: precedingLines.map(logEventOf) }),
  };
}
