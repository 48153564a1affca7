/** Lists the faults and leader changes that occurred during a linearizability violation. */
import type { KeyFailure } from '../../checkers/linearizable/evidence.ts';
import type { NodeChange } from '../../harness/ports.ts';
import { displayText, displayTime } from '../../history/display.ts';
import type { FaultWindow } from './fault-windows.ts';
import { certainUntilNs, describePromotion, instantNs, promotionsIn, titlesOf } from './roles.ts';
import type { Lines } from './spans.ts';

/** Only this many of the latest events are listed. */
const eventsMax = 10;

/**
 * Returns a timestamped phrase for each event between the missed write (or otherwise the first conflicting op) and the
 * impossible op. Returns an empty list if the history has no times.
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
  const continues = ({ f, endNs }: FaultWindow): boolean =>
    f === 'upgrade' && windows.some((other) => other.f === f && other.startNs === endNs);
  const faults = windows.flatMap((window) => [
    { timeNs: window.startNs, text: window.detail === '' ? window.label : `${window.label}: ${window.detail}` },
    ...(window.healed && !continues(window) ? [{ timeNs: window.endNs, text: `${window.label} ends` }] : []),
  ]);
  const [titleOf, untilNs] = [titlesOf(changes), certainUntilNs(lines, completion)];
  const promotions = promotionsIn(changes)
    .filter(({ time }) => fromNs < time && time <= untilNs)
    .map((change) => ({ timeNs: change.time, text: describePromotion(change, titleOf(change)) }))
    // In some systems every request makes a node a primary, which must not displace the faults.
    .slice(-Math.max(eventsMax / 2, eventsMax - faults.filter(({ timeNs }) => isBetween(timeNs)).length));
  // Within one instant, sort a node's reaction after the fault that caused it.
  return [
    ...faults.map((each) => ({ ...each, lagNs: 0 })),
    ...promotions.map((each) => ({ ...each, lagNs: instantNs })),
  ]
    .filter(({ timeNs }) => isBetween(timeNs))
    .sort((a, b) => a.timeNs + a.lagNs - (b.timeNs + b.lagNs))
    .slice(-eventsMax)
    .map(({ timeNs, text }) => displayText(`${displayTime(timeNs)}: ${text}`));
}
