/** The explanation of a cluster's finding. It calls a crash the cause only if moving it has made the violation disappear. */

import type { CrashWindow, MovedCrash } from '../../harness/causes/crash-window.ts';
import type { LogComparison } from '../../harness/causes/log-comparison.ts';
import type { Results } from '../../harness/results/results.ts';
import { displayText, displayTime, plural } from '../../history/display.ts';

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${displayText(line)}`);

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [displayText(title), ...indented(lines)];

function describeMove(moved: MovedCrash | undefined, direction: 'earlier' | 'later'): readonly string[] {
  if (moved === undefined) return [];
  const distance = `${plural(moved.distance, 'file operation')} ${direction}`;
  if (!moved.passes) return [`The run also fails if the crash comes ${distance}.`];
  return section(`Confirmed: the run passes if the crash comes ${distance}, after:`, [moved.operation]);
}

function describeCrashWindow(window: CrashWindow): readonly string[] {
  const { node, fault, atNs, after, before, earlier, later, lastLogs } = window;
  const isConfirmed = earlier?.passes === true || later?.passes === true;
  const crash = `${node} ${fault === 'kill' ? 'is killed' : 'loses power'} at ${displayTime(atNs)}`;
  return [
    ...section(`${isConfirmed ? 'Cause: ' : ''}${crash}, directly after:`, [after]),
    ...section('Its next file operation would have been:', before === undefined ? [] : [before]),
    ...describeMove(earlier, 'earlier'),
    ...describeMove(later, 'later'),
    ...(isConfirmed ? [] : ['No experiment confirmed that the moment of the crash matters.']),
    ...section(`Before the crash, ${node} logged:`, lastLogs),
  ];
}

function describeLogComparison({ passingRuns, lines }: LogComparison): readonly string[] {
  const others = `${plural(passingRuns, 'similar run')} that ${passingRuns === 1 ? 'passes' : 'pass'}`;
  if (lines.length === 0) return [`Every kind of log line also occurs in ${others}.`];
  return section(
    `Compared with ${others}, only the failing run logs:`,
    lines.map(({ node, atNs, text }) => `${displayTime(atNs)} ${node}: ${text}`),
  );
}

/** Returns at most 21 lines of plain text, or none if no experiment was made. */
export const describeClusterCause = ({
  crashWindow,
  logComparison,
}: Pick<Results, 'crashWindow' | 'logComparison'>): readonly string[] => [
  ...(crashWindow === undefined ? [] : describeCrashWindow(crashWindow)),
  ...(logComparison === undefined ? [] : describeLogComparison(logComparison)),
];

/** The trace of a Node.js program has its source lines, whereas that of a native server has little more than its logs. */
export const hasOnlyNativeNodes = ({ cost }: Pick<Results, 'cost'>): boolean =>
  Object.keys(cost?.nodejsStarts ?? {}).length === 0;
