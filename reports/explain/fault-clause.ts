/**
 * Lists the faults within the time window of a violation. One run cannot show that a fault caused it, so the sentence claims
 * no cause and never singles out one of several faults.
 */
import { displayList, displayText, displayTime, plural, truncate } from '../../history/display.ts';
import type { FaultWindow } from './fault-windows.ts';

const detailMax = 80;
/** More faults are only counted. */
const listedMax = 3;

/** Returns the faults that were active at some point from history index `from` to `to`. */
export const faultsWithin = (windows: readonly FaultWindow[], from: number, to: number): readonly FaultWindow[] =>
  windows.filter((window) => window.from <= to && (!window.healed || window.to > from));

/** Returns a sentence such as `Faults in that time: partition (n1 | n2 n3) from 4.1 s; kill n2 from 5.0 s.` */
export function describeContext(faults: readonly FaultWindow[], period = 'in that time'): string {
  if (faults.length === 0) return `No fault was active ${period}.`;
  if (faults.length <= listedMax) return `Faults ${period}: ${faults.map(describeFault).join('; ')}.`;
  const counts = [...new Set(faults.map(({ f }) => f))].map(
    (kind) => `${faults.filter(({ f }) => f === kind).length} × ${displayText(kind)}`,
  );
  return `${plural(faults.length, 'fault')} ${period}: ${displayList(counts)}.`;
}

export function describeFault({ f, label, detail, startNs }: FaultWindow): string {
  // A partition that does not split the nodes into groups is described by its shape if its links are too many to list.
  const hasDetail = detail !== '' && (f !== 'partition' || label === f || detail.includes('|') || detail.length <= 40);
  const name = displayText(f === 'partition' && hasDetail && !label.includes(' at ') ? f : label);
  const startText = Number.isFinite(startNs) ? ` from ${displayTime(startNs)}` : '';
  return `${name}${hasDetail ? ` (${truncate(displayText(detail), detailMax)})` : ''}${startText}`;
}
