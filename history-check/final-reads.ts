/** Handles final reads in formats that omit the `final?` field. */
import { finalRound } from '../checkers/properties/final-round.ts';
import type { History } from '../history/history.ts';

/** The workloads that treat reads with `final?` differently from other reads. */
export const eventualWorkloads: ReadonlySet<string> = new Set(['g-counter', 'pn-counter', 'g-set', 'broadcast']);

/** Whether the format omits `final?`, and the history ends in reads that the checkers treat as final. Linear. */
export const hasInferredFinalReads = (history: History): boolean =>
  history.lacksExtras && !history.hasExtras && finalRound(history, 'final').length > 0;

/**
 * Adds a note that the final reads were inferred (see `finalRound`), or a gap if no read follows the last update. A
 * history that marks its final reads is returned unchanged. Linear.
 */
export function withFinalReadsInferred(history: History): History {
  if (!history.lacksExtras || history.hasExtras) return history;
  if (!hasInferredFinalReads(history)) {
    const reason =
      'this format does not mark final reads, and no read follows the last update: check history.edn instead';
    return history.withGaps([{ blocks: 'both', reason }]);
  }
  const note =
    'this format does not mark final reads, so the last round of reads after the last update counts as final; history.edn marks them explicitly';
  return history.revised({ notes: [...history.notes, note] });
}
