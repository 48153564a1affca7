import { tablesOf } from '../../../application/causes/statements.ts';
import type { ApplicationStep } from '../../../harness/explanations/application-trace.ts';

const usesData = (step: ApplicationStep): boolean => tablesOf(step).length > 0;

const hasFoundWork = (step: ApplicationStep): boolean =>
  usesData(step) && (step.rows?.count ?? step.result?.affectedRows ?? 0) > 0;

/** Removes the polls that have found nothing, of which hours of recovery have thousands. */
export function withoutIdlePolls(
  steps: readonly ApplicationStep[],
  pollSites: ReadonlySet<string>,
): readonly ApplicationStep[] {
  const isWork = (step: ApplicationStep): boolean =>
    step.request !== undefined ||
    step.kind !== 'statement' ||
    (pollSites.has(step.site!) ? hasFoundWork(step) : usesData(step));
  const transactions = new Set(steps.filter(isWork).flatMap(({ transaction }) => transaction ?? []));
  return steps.filter((step) => isWork(step) || transactions.has(step.transaction ?? -1));
}
