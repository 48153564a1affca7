/** Selects the contradiction that becomes certain earliest in the history. */
import type { Decision } from '../model.ts';
import { NEVER } from './spans.ts';

/** Converts the result of `findEarliest` to a decision. */
export function earliestContradiction(
  returned: Int32Array,
  contradictionBefore: (limit: number) => readonly number[] | undefined,
): Decision {
  const earliest = findEarliest(returned, contradictionBefore);
  return earliest === undefined ? { linearizable: true } : { linearizable: false, core: ascending(earliest.core) };
}

/**
 * Finds the earliest contradiction, and the position `position` of the return that makes it certain.
 * `contradictionBefore(limit)` returns calls that are contradictory given only the returns before `limit`, or
 * undefined.
 *
 * Linearizability is prefix-closed, so a binary search finds the smallest such limit. Its probes alternate with probes
 * at the last return of the current contradiction, which is often the earliest already.
 */
export function findEarliest(
  returned: Int32Array,
  contradictionBefore: (limit: number) => readonly number[] | undefined,
): { readonly core: readonly number[]; readonly position: number } | undefined {
  let core = contradictionBefore(NEVER);
  if (core === undefined) return undefined;
  let consistentLimit = 0;
  let limit = lastReturnBefore(NEVER, core, returned) + 1;
  let probe = limit - 1;
  while (consistentLimit < limit - 1) {
    const found = contradictionBefore(probe);
    const wasBisecting = probe < limit - 1;
    if (found === undefined) {
      consistentLimit = probe;
    } else {
      core = found;
      limit = lastReturnBefore(probe, core, returned) + 1;
    }
    probe = found !== undefined && wasBisecting ? limit - 1 : (consistentLimit + limit) >>> 1;
  }
  return { core, position: limit - 1 };
}

/** Returns a decision whose core is the contradiction that ends first, or a linearizable one if there is none. */
export function decisionOf(returned: Int32Array, contradictions: readonly (readonly number[] | undefined)[]): Decision {
  let earliest: readonly number[] | undefined;
  for (const core of contradictions) {
    if (core === undefined) continue;
    const isEarlier =
      earliest === undefined || lastReturnBefore(NEVER, core, returned) < lastReturnBefore(NEVER, earliest, returned);
    if (isEarlier) earliest = core;
  }
  return earliest === undefined ? { linearizable: true } : { linearizable: false, core: ascending(earliest) };
}

export const ascending = (calls: readonly number[]): number[] => [...new Set(calls)].sort((a, b) => a - b);

function lastReturnBefore(limit: number, calls: readonly number[], returned: Int32Array): number {
  let last = -1;
  for (const call of calls) {
    const position = returned[call]!;
    if (position < limit && position > last) last = position;
  }
  return last;
}
