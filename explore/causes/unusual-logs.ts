/** Compares the logs of a failing run with those of similar runs that pass. */

import { groupBy } from '../../checkers/group-by.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import { phraseOf } from '../search/coverage-features.ts';

const routineLinesMin = 8;

/** The length to which an explanation shortens a log line or a file operation. */
export const textLengthMax = 150;

const warning = /\b(?:warn(?:ing)?|wrn|err(?:or)?|fatal|ftl|panic)\b| [WEC] \| /i;

const stackFrame = /^\s*at \S+ ?\(.*\)\s*$/;

/** The fields in which structured loggers put the message. */
const jsonMessage = /"(?:msg|message)":"((?:[^"\\]|\\.)*)"/;

/** A time, a level, and the names of a thread and a class. */
const prefix = /^(?:\s*(?:\[(?:[^[\]]|\[[^[\]]*\])*\]\S*|[\d:.,/TZ+-]+|[A-Z]+|[a-z]\w*(?:\.\w+){2,}|[-|])(?=\s))+\s*/;

/** Returns a log line without the parts that every line has. */
export const messageOf = (line: string): string => jsonMessage.exec(line)?.[1] ?? line.replace(prefix, '');

export const logTextOf = ({ text }: ProgramStep): string => shortened(messageOf(text), textLengthMax);

/** Lines of one kind differ only in their numbers and names. */
const kindOf = ({ text }: ProgramStep): string =>
  phraseOf(messageOf(text)) ?? messageOf(text).replace(/\S*\d\S*/g, '*');

const logsIn = (steps: readonly ProgramStep[]): readonly ProgramStep[] =>
  steps.filter(({ kind, text }) => kind === 'log' && !stackFrame.test(text));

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
  const known = new Set(logsIn(passing).map(kindOf));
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
