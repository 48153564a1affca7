/** What a valid queue was given the benefit of the doubt for. */
import type { TotalQueueVerdict } from '../../checkers/properties/total-queue.ts';
import { plural } from '../../history/display.ts';

/** Empty where there is nothing of the kind, also of other verdicts. */
export function describeExcused(verdict: object): string {
  const { valid, missingCount = 0, crashedCount } = verdict as Partial<TotalQueueVerdict>;
  if (valid === false || valid === 'unknown' || missingCount === 0 || crashedCount === undefined) return '';
  return `${plural(missingCount, 'acknowledged element')} never came out, which ${plural(crashedCount, 'dequeue')} without an answer may have taken`;
}
