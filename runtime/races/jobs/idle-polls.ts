import type { ApplicationStep } from '../../../harness/causes/application-trace.ts';

const hasFoundWork = ({ rows, result, reads = [], writes = [] }: ApplicationStep): boolean =>
  reads.length + writes.length > 0 && (rows?.count ?? result?.affectedRows ?? 0) > 0;

/** Removes the polls that have found nothing, of which hours of recovery have thousands. */
export function withoutIdlePolls(
  steps: readonly ApplicationStep[],
  pollSites: ReadonlySet<string>,
): readonly ApplicationStep[] {
  const isWork = (step: ApplicationStep): boolean =>
    step.request !== undefined || !pollSites.has(step.site ?? '') || hasFoundWork(step);
  const transactions = new Set(steps.filter(isWork).flatMap(({ transaction }) => transaction ?? []));
  return steps.filter((step) => isWork(step) || transactions.has(step.transaction ?? -1));
}
