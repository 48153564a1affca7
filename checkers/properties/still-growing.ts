/**
 * Recognizes a system that is still working through a backlog when the final reads end. An element that it lacks may
 * yet arrive, so the run can show neither a lost write nor a failure to converge.
 */
import { plural } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { elementsIn, valueKey } from '../../history/value.ts';
import { isOk } from './final-round.ts';
import { lineOfPhase } from './phases.ts';

export const stillGrowingReason = 'the set was still growing at the deadline: extend it with --settle-timeout';

/** The reason for an unknown verdict if `count` elements are missing from a growing set. Undefined if none is. */
export const pendingElementsReason = (count: number, cause = stillGrowingReason): string | undefined =>
  count === 0 ? undefined : `${plural(count, 'element')} had not appeared, but ${cause}`;

/**
 * Whether the rounds of final reads ended at their deadline, the last one added elements, and no reader has seen an element
 * disappear since the heal. Takes time linear in what those reads returned.
 */
export function isStillGrowing(history: History): boolean {
  const startLine = lineOfPhase(history, 'final-reads');
  if (startLine === undefined || lineOfPhase(history, 'not-converged') === undefined) return false;
  const recovery = lineOfPhase(history, 'recovery') ?? startLine;
  /** Each reader's latest elements, and whether they are more than those of its previous final read. */
  const latest = new Map<
    string,
    { readonly line: number; readonly elements: Set<string>; readonly hasGrown: boolean }
  >();
  for (const line of history.clientInvocations()) {
    if (line < recovery || history.f(line) !== 'read' || !isOk(history, line)) continue;
    const read = elementsIn(history.value(history.completionOf(line)));
    if (read === undefined) return false;
    const reader = `${history.process(line)} ${history.node(line)} ${history.keyIds[line]}`;
    const [before, elements] = [latest.get(reader), new Set(read.map((each) => valueKey(each)))];
    if (before !== undefined && [...before.elements].some((element) => !elements.has(element))) return false;
    const hasGrown = before !== undefined && before.line > startLine && elements.size > before.elements.size;
    latest.set(reader, { line, elements, hasGrown });
  }
  return [...latest.values()].some(({ hasGrown }) => hasGrown);
}
