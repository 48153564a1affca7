/** Checks a stored run's history with the checkers of its workload. */

import { type Checker, checkSafely, type Validity, type Verdict, worst } from '../../checkers/checker.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { defineScenario } from '../../harness/parts/scenario-workload.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import { evidenceChecker } from '../../harness/results/gaps.ts';
import { availabilityOf, thresholdsOf } from '../../harness/results/run-checkers.ts';
import { startUpChecker } from '../../harness/run/start-up.ts';
import { nodeIdsOf } from '../../harness/spec/spec.ts';
import type { History } from '../../history/history.ts';
import { limitToProven } from '../../history-check/run-checkers.ts';
import type { RecordedRun } from '../../reports/store/recorded-run.ts';
import { workloads } from '../../workloads/index.ts';
import { partsOf } from '../config/config.ts';
import { createRegistry } from '../registry.ts';

export const availabilityOfRun = ({ spec }: RecordedRun): Checker =>
  availabilityOf(spec, createRegistry().targets.get(spec.target));

/** Runs the checkers of the run's workload, each through `withDeadline`. Throws a BadInput if the workload is unknown. */
export async function checkWithRunCheckers(
  history: History,
  run: RecordedRun,
  withDeadline: <Result>(work: () => Result) => Result,
): Promise<Verdict> {
  const { spec, results } = run;
  const startUp = results?.checkers[startUpChecker];
  if (startUp !== undefined) return { ...startUp, checkers: { [startUpChecker]: startUp } };
  const parts = (await workloadOf(run)).create({ spec, nodeIds: nodeIdsOf(spec) });
  const runCheckers = [...parts.checkers, ...(parts.wholeRun ? [] : [availabilityOfRun(run)]), ...thresholdsOf(spec)];
  const verdicts = runCheckers.map(
    (checker) => [checker.name, withDeadline(() => checkSafely(checker, history))] as const,
  );
  // These verdicts depend on more than the history, so the stored ones apply.
  const stored = Object.entries(results?.checkers ?? {}).filter(
    ([name]) =>
      ['assertions', 'audit', 'final-checks', 'holds', evidenceChecker].includes(name) ||
      (name === 'commands' && parts.wholeRun) ||
      (name === 'nodes' && spec.isScenario),
  );
  const checkers = Object.fromEntries([...verdicts, ...stored]);
  const valid: Validity = worst(Object.values(checkers).map((verdict) => verdict.valid));
  const reason = Object.values(checkers).find((verdict) => verdict.valid === valid)?.reason;
  return limitToProven(history, { valid, ...(reason === undefined ? {} : { reason }), checkers }, true);
}

async function workloadOf({ spec, path }: RecordedRun): Promise<Workload> {
  // All scenarios have the same checker, so a run that was downloaded from CI needs no config.
  if (spec.isScenario) return defineScenario('stored', () => {});
  const builtIn = spec.program === undefined ? workloads.get(spec.workload) : undefined;
  const workload = builtIn ?? (await partsOf(spec)).workloads.get(spec.workload);
  if (workload !== undefined) return workload;
  throw BadInput.unknownName(
    `${path} uses the unknown workload ${spec.workload}: pass --workload, or --config with the file that defines it`,
  );
}
