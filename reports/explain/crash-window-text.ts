/** The explanation of a cluster's finding. It calls a crash the cause only if moving it has made the violation disappear. */

import type { CrashWindow, MovedCrash } from '../../harness/causes/crash-window.ts';
import { displayText, displayTime, plural } from '../../history/display.ts';

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${displayText(line)}`);

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [displayText(title), ...indented(lines)];

function describeMove(moved: MovedCrash | undefined, direction: 'earlier' | 'later'): readonly string[] {
  if (moved === undefined) return [];
  const distance = `${plural(moved.distance, 'file operation')} ${direction}`;
  if (!moved.passes) return [`The run also fails if the crash comes ${moved.distance > 1 ? 'up to ' : ''}${distance}.`];
  return section(`Confirmed: the run passes if the crash comes ${distance}, after:`, [moved.operation]);
}

/** Returns at most 22 lines of plain text. */
export function describeCrashWindow(window: CrashWindow): readonly string[] {
  const { node, fault, atNs, after, before, earlier, later, lastLogs, unusualLogs } = window;
  const isConfirmed = earlier?.passes === true || later?.passes === true;
  const crash = `${node} ${fault === 'kill' ? 'is killed' : 'loses power'} at ${displayTime(atNs)}`;
  return [
    ...section(`${isConfirmed ? 'Cause: ' : ''}${crash}, directly after:`, [after]),
    ...section('Its next file operation would have been:', before === undefined ? [] : [before]),
    ...describeMove(earlier, 'earlier'),
    ...describeMove(later, 'later'),
    ...(isConfirmed ? [] : ['No experiment confirmed that the moment of the crash matters.']),
    ...section(`Before the crash, ${node} logged:`, lastLogs),
    ...section(
      'After the crash, only the failing run logs:',
      unusualLogs.map((line) => `${line.node}: ${line.text}`),
    ),
  ];
}
