/** Adapts custom workloads and models for `ftest check --workload`. */
import { checkSafely, worst } from '../checkers/checker.ts';
import type { Model } from '../checkers/models/model.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { defaultSpec, nodeIdsOf } from '../harness/spec/spec.ts';
import type { CheckableWorkload } from './history-checker.ts';
import { workloadOfModel } from './object-workloads.ts';

export const customCheckableWorkloads = (
  workloads: readonly Workload[],
  models: readonly Model[],
): ReadonlyMap<string, CheckableWorkload> =>
  new Map(
    [...workloads.map(fromRunCheckers), ...models.map((model) => workloadOfModel(model))].map((each) => [
      each.name,
      each,
    ]),
  );

/** Checks a history with the same checkers as a run of the workload. */
function fromRunCheckers({ name, summary, create }: Workload): CheckableWorkload {
  return {
    name,
    kind: 'classic',
    summary,
    fs: [],
    models: [],
    createChecker: () => ({
      workload: name,
      model: null,
      property: name,
      breach: `violates ${name}`,
      realTime: true,
      fs: [],
      check(history) {
        const spec = defaultSpec('', name, 0);
        const { checkers } = create({ spec, nodeIds: nodeIdsOf(spec) });
        const verdicts = checkers.map((checker) => checkSafely(checker, history));
        const valid = worst(verdicts.map((verdict) => verdict.valid));
        // Return the verdict of the deciding checker, so that its evidence is kept.
        return verdicts.find((verdict) => verdict.valid === valid) ?? { valid };
      },
      ruledOut: () => ({ anomalies: [], not: [], alsoNot: [] }),
    }),
  };
}
