/** Converts the results of runs into GitHub annotations. */
import type { Validity } from '../../checkers/checker.ts';
import type { ListedRun, RunsResults } from '../../engine/runs/runs-results.ts';
import type { Results } from '../../harness/results.ts';
import { describeVerdict, verdictSign, verdictWord } from '../../reports/explain/verdict.ts';
import { describeMissing } from '../../reports/terminal/seeds-summary.ts';
import type { Problem } from './annotations.ts';

type Of = Pick<Results, 'target' | 'workload'>;

const problemOf = ({ target, workload }: Of, valid: Validity, { seed, reason }: Omit<ListedRun, 'reproduce'>) => ({
  title: `${target}, ${workload}, seed ${seed}`,
  message: `${verdictWord(valid)} ${verdictSign(valid)} ${reason}.`,
});

/** Returns the problem of one run, or none if it is valid. */
export function problemsOfRun(results: Results): readonly Problem[] {
  const { valid, seed } = results;
  return valid === true ? [] : [problemOf(results, valid, { seed, reason: describeVerdict(results) })];
}

/** Returns the problems of many runs, worst first. */
export function problemsOfRuns(test: Of, results: RunsResults): readonly Problem[] {
  const { valid, failedRuns, unknownRuns, untested, interrupted, missingShards = [] } = results;
  const runs = [
    ...failedRuns.map((run) => problemOf(test, false, run)),
    ...unknownRuns.map((run) => problemOf(test, 'unknown', run)),
  ];
  if (runs.length > 0 || valid === true) return runs;
  const why = [
    ...(interrupted ? ['The runs were interrupted.'] : []),
    ...(missingShards.length > 0 ? [describeMissing(missingShards)] : []),
    ...untested,
  ].join(' ');
  return [{ title: `${test.target}, ${test.workload}`, message: `${verdictWord(valid)} ${verdictSign(valid)} ${why}` }];
}
