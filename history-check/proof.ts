/** Classifies the proof behind a valid verdict. */
import type { Verdict } from '../checkers/checker.ts';
import type { TransactionalVerdict } from '../checkers/transactional/evidence.ts';
import { displayCount } from '../history/display.ts';
import type { HistoryChecker } from './history-checker.ts';

/** `order` means that a legal order of all ops was found. `none` means only that no contradiction was found. */
export type ProofKind = 'order' | 'none';

/**
 * Returns the kind of proof behind a valid verdict. Linearizability and sequential consistency always have an order,
 * and session guarantees never do. Returns undefined for property checkers, which examine every op and need no order.
 */
export function proofOf(verdict: Verdict, checker: Pick<HistoryChecker, 'model'>): ProofKind | undefined {
  if (verdict.valid !== true) return undefined;
  const { proof } = verdict as Partial<TransactionalVerdict>;
  if (proof !== undefined) return proof;
  if (checker.model === null) return undefined;
  return checker.model === 'linearizable' || checker.model === 'sequential' ? 'order' : 'none';
}

/** For example, `no contradiction found; 1,204 pairs of writes have no known order`. */
export function describeOpenPairs(openPairs: number | undefined): string {
  const pairs =
    openPairs === undefined || openPairs === 0
      ? ''
      : `; ${displayCount(openPairs)} ${openPairs === 1 ? 'pair of writes has' : 'pairs of writes have'} no known order`;
  return `no contradiction found${pairs}`;
}

/** Applies strict mode: a valid verdict becomes unknown if no legal order was found or no op succeeded. */
export function applyStrictMode(verdict: Verdict, checker: Pick<HistoryChecker, 'model'>): Verdict {
  if (verdict.valid !== true) return verdict;
  if (verdict.reason !== undefined) return { ...verdict, valid: 'unknown' };
  if (proofOf(verdict, checker) !== 'none') return verdict;
  const description = describeOpenPairs((verdict as Partial<TransactionalVerdict>).openPairs);
  return { ...verdict, valid: 'unknown', reason: `${description}, but no order was found that explains the history` };
}
