/** Workloads and models of the user's own, as `ftest check --workload` judges them. */
import { checkSafely, worst } from '../checkers/checker.ts';
import type { Model } from '../checkers/models/model.ts';
import type { Workload } from '../harness/resolved-test.ts';
import { defaultSpec, nodeIdsOf } from '../harness/spec.ts';
import type { JudgedWorkload } from './judge.ts';
import { workloadOfModel } from './object-workloads.ts';

export const ownJudged = (
  workloads: readonly Workload[],
  models: readonly Model[],
): ReadonlyMap<string, JudgedWorkload> =>
  new Map(
    [...workloads.map(byItsCheckers), ...models.map((model) => workloadOfModel(model))].map((each) => [
      each.name,
      each,
    ]),
  );

/** By the checkers that its runs have. */
function byItsCheckers({ name, summary, create }: Workload): JudgedWorkload {
  return {
    name,
    kind: 'classic',
    summary,
    fs: [],
    models: [],
    judge: () => ({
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
        // The evidence is that of the checker which decides.
        return verdicts.find((verdict) => verdict.valid === valid) ?? { valid };
      },
      ruledOut: () => ({ anomalies: [], not: [], alsoNot: [] }),
    }),
  };
}
