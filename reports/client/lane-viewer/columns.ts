/** Assigns lanes to columns, so that a long series of requests needs no more room than its concurrent ones. */

import type { LaneTrace, StepRange } from '../../html/lane-trace.ts';

/** Up to this many lanes get a column each. */
const separateLanesMax = 3;

/** Returns the steps that each lane spans, including its transactions and lock waits, in the order of their beginnings. */
export function extentsOf({ steps, bands }: Pick<LaneTrace, 'steps' | 'bands'>): ReadonlyMap<number, StepRange> {
  const extents = new Map<number, StepRange>();
  const extend = (lane: number, from: number, to: number): void => {
    const known = extents.get(lane) ?? { from, to };
    extents.set(lane, { from: known.from, to: Math.max(known.to, to) });
  };
  for (const [index, { lane, lockWait }] of steps.entries()) extend(lane, index, lockWait?.to ?? index);
  for (const { lane, from, to } of bands) extend(lane, from, to);
  return extents;
}

/** Returns the lanes of each column. Lanes share a column only if they do not overlap. */
export function columnsOf(extents: ReadonlyMap<number, StepRange>): readonly (readonly number[])[] {
  const columns: number[][] = [];
  for (const [lane, { from }] of extents) {
    const free = columns.find((lanes) => extents.get(lanes.at(-1)!)!.to < from);
    if (free === undefined || extents.size <= separateLanesMax) columns.push([lane]);
    else free.push(lane);
  }
  return columns.sort((a, b) => a[0]! - b[0]!);
}
