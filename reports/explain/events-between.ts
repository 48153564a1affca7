/** What happened to the cluster while ops came to contradict each other: faults, and who took the lead. */
import type { KeyFailure } from '../../checkers/linearizable/evidence.ts';
import type { NodeChange } from '../../harness/ports.ts';
import { displayText, displayTime } from '../../history/display.ts';
import type { FaultWindow } from './fault-windows.ts';
import type { Lines } from './spans.ts';

/** Lines of one instant differ by nanoseconds, and never by as many as these. */
export const instantNs = 1000;

/** Sentences at most; the last are kept. */
const eventsMax = 10;

/**
 * Sentences without full stops, each with its time: from the op whose newer value was not seen, or else from the first
 * that is told of, to the one that cannot be. None where the history has no times.
 */
export function eventsBetween(
  { clash, conflict, minimal, completion }: KeyFailure,
  windows: readonly FaultWindow[],
  changes: readonly NodeChange[],
  lines: Lines,
): readonly string[] {
  const first = clash?.by ?? (conflict ?? minimal)[0];
  if (first === undefined || completion < 0 || completion >= lines.length) return [];
  const [fromNs, toNs] = [lines.op(first).time, lines.op(completion).time];
  const isBetween = (timeNs: number): boolean => fromNs <= timeNs && timeNs <= toNs;
  const goesOn = ({ f, endNs }: FaultWindow): boolean =>
    f === 'upgrade' && windows.some((other) => other.f === f && other.startNs === endNs);
  const faults = windows.flatMap((window) => [
    { timeNs: window.startNs, text: window.detail === '' ? window.label : `${window.label}: ${window.detail}` },
    ...(window.healed && !goesOn(window) ? [{ timeNs: window.endNs, text: `the end of ${window.label}` }] : []),
  ]);
  const taken = changes.flatMap(({ time, node, role, term, primary }) =>
    primary ? [{ timeNs: time, text: `${node} becomes ${role}${term > 0 ? ` in term ${term}` : ''}` }] : [],
  );
  // What a node does follows the faults of the same instant.
  return [...faults.map((each) => ({ ...each, lagNs: 0 })), ...taken.map((each) => ({ ...each, lagNs: instantNs }))]
    .filter(({ timeNs }) => isBetween(timeNs))
    .sort((a, b) => a.timeNs + a.lagNs - (b.timeNs + b.lagNs))
    .slice(-eventsMax)
    .map(({ timeNs, text }) => displayText(`${displayTime(timeNs)}: ${text}`));
}
