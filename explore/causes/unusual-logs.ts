/** Compares the logs of a failing run with those of similar runs that pass. */

import { groupBy } from '../../checkers/group-by.ts';
import { isStackFrame, logKindOf, messageOf, summaryOfJsonLog } from '../../harness/recording/log-kinds.ts';
import type { NodeEvent } from '../../harness/recording/node-event.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';

const routineLinesMin = 8;

/** The length to which an explanation shortens a log line or a file operation. */
export const textLengthMax = 150;

const warning = /\b(?:warn(?:ing)?|wrn|err(?:or)?|fatal|ftl|panic)\b| [WEC] \| /i;

export const logTextOf = ({ text }: ProgramStep): string =>
  shortened(summaryOfJsonLog(text) ?? messageOf(text), textLengthMax);

export const logEventOf = (step: ProgramStep): NodeEvent => ({
  node: step.from,
  atNs: step.sentNs,
  text: logTextOf(step),
});

export const kindOf = ({ text }: ProgramStep): string => logKindOf(text);

/** Returns the log lines that say something, which those of a stack trace or a banner do not. */
export const logsIn = (steps: readonly ProgramStep[]): readonly ProgramStep[] =>
  steps.filter(({ kind, text }) => kind === 'log' && !isStackFrame(text) && /\p{L}/u.test(messageOf(text)));

export const logKindsIn = (steps: readonly ProgramStep[]): Set<string> => new Set(logsIn(steps).map(kindOf));

/** Returns the log lines of a node without those that it writes routinely, such as one for each status request. */
export function rareLogsOf(steps: readonly ProgramStep[]): readonly ProgramStep[] {
  const logs = logsIn(steps);
  const byKind = groupBy(logs, kindOf);
  return logs.filter((step) => byKind.get(kindOf(step))!.length < routineLinesMin);
}

/**
 * Returns the first line of each kind that no passing run has, in their order. If there are too many, it prefers warnings, and
 * then later lines, because a restart begins with a banner.
 *
 * @param failing The steps that follow the fault.
 */
export function unusualLogsOf(
  failing: readonly ProgramStep[],
  passing: readonly ProgramStep[],
  countMax: number,
): readonly ProgramStep[] {
  const known = logKindsIn(passing);
  const unusual = logsIn(failing).filter((step) => !known.has(kindOf(step)) && known.add(kindOf(step)));
  const isWarning = ({ text }: ProgramStep): number => Number(warning.test(text));
  const chosen = new Set(
    unusual
      .toReversed()
      .sort((a, b) => isWarning(b) - isWarning(a))
      .slice(0, countMax),
  );
  return unusual.filter((step) => chosen.has(step));
}
