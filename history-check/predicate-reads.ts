/** Rejects predicate reads in workloads whose checkers would misread them. */
import type { History } from '../history/history.ts';
import { HistoryError } from '../history/malformed.ts';
import { isArray, nameOf } from '../history/value.ts';

/** Throws a HistoryError at the first predicate read `[:rp predicate result]`. Linear. */
export function rejectPredicateReads(history: History, file: string): void {
  if (!history.hasCompounds || history.packed !== undefined) return;
  for (const line of history.clientInvocations()) {
    const value = history.value(line);
    if (isArray(value) && value.some((micro) => isArray(micro) && nameOf(micro[0]) === 'rp')) {
      const message = 'predicate reads (rp) can be checked only in txn ops of the workload closed-predicate';
      throw new HistoryError(message, line, file, history.line(line));
    }
  }
}
