/** Recovers the final reads of a history whose format omits the field `final?`. */
import type { History } from '../history/history.ts';

/** The workloads that treat reads with `final?` differently from other reads. */
export const eventualWorkloads: ReadonlySet<string> = new Set(['g-counter', 'pn-counter', 'g-set', 'broadcast']);

/**
 * Marks the last op of each process as final if it is a read that was invoked after the last update, which is how a
 * Jepsen test ends. Adds a gap if there is no such read. Leaves a history that has its own marks unchanged. Linear.
 */
export function withFinalReadsInferred(history: History): History {
  if (!history.lacksExtras || history.hasExtras) return history;
  const lastReads = new Map<number, number>();
  for (const line of history.clientInvocations()) {
    if (history.f(line) === 'read') lastReads.set(history.processes[line]!, line);
    else lastReads.clear();
  }
  if (lastReads.size === 0) {
    const reason =
      'this format does not mark final reads, and no read follows the last update: check history.edn instead';
    return history.withGaps([{ blocks: 'both', reason }]);
  }
  const lines = [...lastReads.values()]
    .flatMap((line) => [line, history.completionOf(line)])
    .filter((line) => line >= 0);
  const note =
    'this format does not mark final reads, so the last read of each process after the last update counts as one; history.edn has the marks';
  return history.withExtra(lines, { 'final?': true }).revised({ notes: [...history.notes, note] });
}
