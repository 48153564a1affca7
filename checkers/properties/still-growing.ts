/**
 * Recognizes a system that is still working through a backlog when the final reads end. An element that it lacks may
 * yet arrive, so the run can show neither a lost write nor a failure to converge.
 */
import { plural } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import type { Process } from '../../history/op.ts';
import { valueKey } from '../../history/value.ts';
import { elementsIn } from './elements.ts';
import { isOk } from './final-round.ts';
import { lineOfPhase } from './phases.ts';

export const stillGrowing = 'the set was still growing at the deadline: extend it with --settle-timeout';

/** The reason for an unknown verdict if `count` elements are missing from a growing set. Undefined if none is. */
export const awaited = (count: number): string | undefined =>
  count === 0 ? undefined : `${plural(count, 'element')} had not appeared, but ${stillGrowing}`;

/**
 * Whether the rounds of final reads ended at their deadline, and the last round only added elements to the one before.
 * Takes time linear in what those reads returned.
 */
export function isStillGrowing(history: History): boolean {
  const begin = lineOfPhase(history, 'final-reads');
  if (begin === undefined || lineOfPhase(history, 'not-converged') === undefined) return false;
  const readsOf = new Map<`${Process} ${number}`, number[]>();
  for (const line of history.clientInvocations()) {
    if (line < begin || history.f(line) !== 'read' || !isOk(history, line)) continue;
    const reader = `${history.process(line)} ${history.keyIds[line]!}` as const;
    readsOf.set(reader, [...(readsOf.get(reader)?.slice(-1) ?? []), history.completionOf(line)]);
  }
  let hasGrown = false;
  for (const lines of readsOf.values()) {
    if (lines.length < 2) continue;
    const [before, after] = lines.map((line) => elementsIn(history.value(line))?.map((each) => valueKey(each)));
    if (before === undefined || after === undefined) return false;
    const kept = new Set(after);
    if (!before.every((element) => kept.has(element))) return false;
    hasGrown ||= kept.size > new Set(before).size;
  }
  return hasGrown;
}
