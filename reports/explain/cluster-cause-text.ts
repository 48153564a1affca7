/** The explanation of a cluster's finding. It calls a crash the cause only if changing it has made the violation disappear. */

import { type CrashWindow, isConfirmed } from '../../harness/explanations/crash-window.ts';
import type { LogComparison } from '../../harness/explanations/log-comparison.ts';
import type { UnsyncedWrites } from '../../harness/explanations/unsynced-writes.ts';
import type { RunChange, Variations } from '../../harness/explanations/variations.ts';
import type { NodeEvent } from '../../harness/recording/node-event.ts';
import type { Results } from '../../harness/results/results.ts';
import { displayText, displayTime, plural } from '../../history/display.ts';
import { violationsOf, worstAnomaly } from './verdict.ts';

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${displayText(line)}`);

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [displayText(title), ...indented(lines)];

const describeEvent = ({ node, atNs, text }: NodeEvent): string => `${displayTime(atNs)} ${node}: ${text}`;

function describeUnsyncedWrites({ atNs, nodes, count, writes, acknowledged }: UnsyncedWrites): readonly string[] {
  const failure = `the power failure of ${nodes.join(', ')} at ${displayTime(atNs)}`;
  const changes = `${plural(count, 'file operation')} that no sync had made durable`;
  return [
    ...section(
      `Cause: ${failure} hits ${changes}${count > writes.length ? ', such as' : ''}:`,
      writes.map(describeEvent),
    ),
    ...section('This op had already been acknowledged:', acknowledged ? [describeEvent(acknowledged)] : []),
    'Confirmed: the run passes if power failures from then on are only kills, which keep unsynced data.',
  ];
}

function describeMove(window: CrashWindow, direction: 'earlier' | 'later'): readonly string[] {
  const moved = window[direction];
  if (moved === undefined) return [];
  const distance = `${plural(moved.distance, 'file operation')} ${direction}`;
  if (!moved.passes) return [`The run also fails if the crash comes ${distance}.`];
  const isAmbiguous = window.earlier?.operation === window.later?.operation;
  const time = isAmbiguous && moved.atNs !== undefined ? ` at ${displayTime(moved.atNs)},` : '';
  return section(`Confirmed: the run passes if the crash comes ${distance},${time} after:`, [moved.operation]);
}

function describeCrashWindow(window: CrashWindow): readonly string[] {
  const { node, fault, atNs, after, before, lastLogs } = window;
  const crash = `${node} ${fault === 'kill' ? 'is killed' : 'loses power'} at ${displayTime(atNs)}`;
  return [
    ...section(`${isConfirmed(window) ? 'Cause: ' : ''}${crash}, directly after:`, [after]),
    ...section('Its next file operation would have been:', before === undefined ? [] : [before]),
    ...describeMove(window, 'earlier'),
    ...describeMove(window, 'later'),
    ...(isConfirmed(window) ? [] : ['No experiment confirmed that the moment of the crash matters.']),
    ...section(`Before the crash, ${node} logged:`, lastLogs),
  ];
}

function describeChange(change: RunChange): string {
  if (change.kind === 'tuning') return `with the default instead of ${change.setting}`;
  const { fault, replacement } = change;
  return replacement === undefined ? `without "${fault}"` : `with "${replacement}" instead of "${fault}"`;
}

function describeVariations({ seeds, failingSeeds, passingChanges }: Variations): readonly string[] {
  const recurrence = `The violation recurs with ${failingSeeds} of ${plural(seeds, 'other seed')}`;
  if (passingChanges.length === 0) return [`${recurrence}.`];
  return section(`${recurrence}, but the run passes:`, passingChanges.map(describeChange));
}

function describeLogComparison({
  passingRuns,
  lines,
  fileOperations = [],
  precedingLines = [],
}: LogComparison): readonly string[] {
  const others = `${plural(passingRuns, 'similar run')} that ${passingRuns === 1 ? 'passes' : 'pass'}`;
  return [
    ...(lines.length === 0 ? [`Every kind of log line also occurs in ${others}.`] : []),
    ...section(`Compared with ${others}, only the failing run logs:`, lines.map(describeEvent)),
    ...section('Only the failing run has file operations such as:', fileOperations.map(describeEvent)),
    ...section('Directly before those, their nodes logged:', precedingLines.map(describeEvent)),
  ];
}

type ClusterCause = Pick<Results, 'crashWindow' | 'unsyncedWrites' | 'variations' | 'logComparison'>;

/** Returns lines of plain text with the confirmed facts first, or none if no experiment was made. */
export const describeClusterCause = ({
  crashWindow,
  unsyncedWrites,
  variations,
  logComparison,
}: ClusterCause): readonly string[] => [
  ...(unsyncedWrites === undefined ? [] : describeUnsyncedWrites(unsyncedWrites)),
  ...(crashWindow === undefined
    ? []
    : describeCrashWindow({ ...crashWindow, ...(unsyncedWrites && { lastLogs: [] }) })),
  ...(variations === undefined ? [] : describeVariations(variations)),
  ...(logComparison === undefined ? [] : describeLogComparison(logComparison)),
];

/** Whether the explanation says enough to replace the trace. Log lines alone do not replace a checker's own reasoning. */
export function hasClusterCause(results: Results): boolean {
  const { crashWindow, unsyncedWrites, logComparison, checkers } = results;
  if (crashWindow !== undefined || unsyncedWrites !== undefined) return true;
  const hasCounterexample =
    violationsOf(results).length > 0 || Object.values(checkers).some((each) => worstAnomaly(each));
  return !hasCounterexample && logComparison?.lines[0] !== undefined;
}

/** The trace of a Node.js program has its source lines, whereas that of a native server has little more than its logs. */
export const hasOnlyNativeNodes = ({ cost }: Pick<Results, 'cost'>): boolean =>
  Object.keys(cost?.nodejsStarts ?? {}).length === 0;
