/** The result of `explore`, and the conditions under which finding nothing is inconclusive. */

import type { Validity, Verdict } from '../../checkers/checker.ts';
import type { SiteCoverage } from '../../explore/corpus/corpus.ts';
import type { UnreachedCode } from '../../explore/runs/code-coverage.ts';
import type { InconclusiveRun } from '../../explore/runs/job.ts';
import type { NearMiss } from '../../explore/runs/near-misses.ts';
import type { Progress } from '../../explore/runs/progress.ts';
import type { Violation } from '../../explore/runs/violation.ts';
import type { StrategySummary } from '../../explore/scheduler/strategy.ts';
import type { Formation } from '../../explore/self-checks/formation.ts';
import type { SelfCheckCode } from '../../explore/self-checks/self-check.ts';
import type { CrashPointCoverage } from '../../explore/strategies/crash-points/crash-points.ts';
import type { SituationCoverage } from '../../explore/strategies/situations/situation-runs.ts';
import type { UntriedSituation } from '../../explore/strategies/situations/untried.ts';
import type { ClusterObservations } from '../../harness/recording/cluster-behaviour.ts';
import type { ErrorWithoutFault } from '../../harness/results/errors-without-faults.ts';
import type { FunctionCoverage } from '../../harness/results/function-coverage.ts';
import { conclude, type EvidenceGap } from '../../harness/results/gaps.ts';
import type { RunGap } from '../../harness/results/run-gap-kinds.ts';
import { describeUnmodelled } from '../../harness/results/unmodelled.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { PreparedTest } from '../spec/prepare-test.ts';
import type { AbortedRun } from './aborted-runs.ts';
import { limitationOf } from './known-limitation.ts';
import type { Search } from './search.ts';
import type { ShrinkResults } from './shrink.ts';
import { storedCommandOf } from './shrink-finding.ts';
import type { SkippedWorkload } from './workload-checks.ts';

/** A violation that `explore` found and stored. */
export interface ExploreFinding extends ShrinkResults {
  /** The checker that failed, and its reason. */
  readonly violation: Violation;
  /** The situation in which it was found, such as `election`. Absent if it was found in another run. */
  readonly situation?: string;
  /** The strategy that had chosen its run, such as `crash-points`. Absent for a self-check, or a run of an earlier search. */
  readonly strategy?: string;
  /** Seconds since the search began. */
  readonly foundAfterS: number;
  /** The command for the run in which the violation was found. */
  readonly reproduce: string;
  /** Set if the search has not shrunk it, so that `shrunk` is the whole run. */
  readonly isUnshrunk?: true;
}

/** The corpus of a search with `--continue`. */
export interface CorpusSummary {
  /** Its path in the store. */
  readonly file: string;
  /** False if the search could not write it. */
  readonly isStored: boolean;
  /** The number of searches that this one has continued. It is 0 if it started afresh. */
  readonly earlierSearches: number;
  /** The number of their runs. */
  readonly earlierRuns: number;
  /** The number of their failed runs, which this search had to repeat first. */
  readonly earlierFailures: number;
  /** The number of those that no longer fail. */
  readonly passingFailures: number;
  /** The changed files and other evidence of a changed program. If it is present, the earlier coverage was dropped. */
  readonly programChanges?: readonly string[];
  /** Why the stored corpus could not be used. */
  readonly whySetAside?: string;
}

/** The result of `explore`. */
export interface ExploreResults {
  /** False if there is a finding, and unknown if the search was inconclusive. */
  readonly valid: Validity;
  /** Why the verdict is unknown. */
  readonly reason?: string;
  readonly target: string;
  /** The seed of the search. With the same number of rounds, it gives the same findings in the simulator. */
  readonly seed: number;
  /** The number of runs. */
  readonly runs: number;
  /** The number of runs whose verdict was unknown. */
  readonly unknown: number;
  /** The workloads of the runs. */
  readonly workloads?: readonly string[];
  /** The numbers of nodes that the runs had, in ascending order. */
  readonly nodeCounts?: readonly number[];
  /** Statistics of the search. */
  readonly progress: Progress;
  /** The part that each strategy had in it, or why it had none. */
  readonly strategies?: readonly StrategySummary[];
  /** Present with `--continue`. `unreached`, `sites`, `crashPoints`, `situations`, and `observations` then include the earlier searches. */
  readonly corpus?: CorpusSummary;
  /** The target's coverage points that no run reached. */
  readonly unreached: readonly string[];
  /** For each of the user's files, the lines that no run executed. Present only for Node.js programs. */
  readonly unreachedCode?: readonly UnreachedCode[];
  /** The functions that no run reached. Present only if simulated nodes ran native programs. */
  readonly functionCoverage?: FunctionCoverage;
  /** The I/O sites of simulated programs, and the faults that were injected at each. Absent if there is none. */
  readonly sites?: readonly SiteCoverage[];
  /** The file operations of simulated servers in each of their contexts, and the crashes at each. Absent if there is none. */
  readonly crashPoints?: readonly CrashPointCoverage[];
  /** The situations that the search has planned for a simulated replicated system. Absent if there is none. */
  readonly situations?: readonly SituationCoverage[];
  /** The other situations, each with the changes that would enable it. Absent if there is none. */
  readonly untriedSituations?: readonly UntriedSituation[];
  /** The peer ports, the leader, the failover time, and the snapshots of a simulated cluster, as far as the runs have shown them. */
  readonly observations?: ClusterObservations;
  /** For each checker, the first run that was unknown or showed a known limitation. `limitation` is the target's description of that. */
  readonly doubts: readonly (Omit<InconclusiveRun, 'spec'> & {
    readonly reproduce: string;
    readonly limitation?: string;
  })[];
  /** The first run that ended in each of up to five errors, instead of a verdict. Absent if there is none. */
  readonly abortedRuns?: readonly AbortedRun[];
  /** The evidence that the search has set aside, each with the command of the first run that shows it. Absent if there is none. */
  readonly gaps?: readonly (EvidenceGap<RunGap['code'] | SelfCheckCode> & { readonly reproduce?: string })[];
  /** When a simulated cluster first survived the loss of its leader. Absent if it never did, or if that was not tried. */
  readonly formation?: Formation;
  /** The checker that noticed the data which the control run lost on purpose. Absent if none did, or if there was no such run. */
  readonly controlNoticedBy?: string;
  /** The ways in which the runs tested less than they seem to. Absent if there is none. */
  readonly warnings?: readonly string[];
  /** In real time, up to three stored runs of each kind that came close to a violation. Absent if there is none. */
  readonly nearMisses?: readonly NearMiss[];
  /** For each kind of error that a client threw before any fault, the first run that had it. Absent if there is none. */
  readonly errorsWithoutFaults?: readonly (ErrorWithoutFault & { readonly reproduce: string })[];
  /** The workloads of the target's services that the search left out. Absent if there is none. */
  readonly skippedWorkloads?: readonly SkippedWorkload[];
  /** A clause that says which faults the search left out, and why. Absent if it left out none. */
  readonly skippedFaults?: string;
  /** Every kind of violation that the search saw, with lost or wrong data first. */
  readonly findings: readonly ExploreFinding[];
  /** Whether the search was aborted. */
  readonly interrupted: boolean;
  /** The search's folder in the store. Absent if it could not be written. */
  readonly path?: string;
  /** The path of the search's HTML report. Absent if there is none. */
  readonly report?: string;
}

export function resultsOf(
  { exploration, abandoned, aborted }: Search,
  findings: readonly ExploreFinding[],
  { spec, options, test, registry }: PreparedTest<'explore'>,
  signal: AbortSignal,
): ExploreResults {
  const {
    progress,
    unreached,
    unreachedCode,
    sites,
    crashPoints,
    situations,
    untriedSituations,
    observations,
    runsMin,
  } = exploration;
  const withCommand = <Run extends { readonly spec: TestSpec }>({ spec, ...run }: Run) => ({
    ...run,
    reproduce: storedCommandOf(spec, options),
  });
  const withLimitation = (run: InconclusiveRun): ExploreResults['doubts'][number] => {
    const limitation = limitationOf(run, test.system, registry);
    return { ...withCommand(run), ...(limitation && { limitation }) };
  };
  const runs = progress.shortRuns + progress.longRuns;
  // A user who gives the number of rounds has decided how many runs are enough.
  const isTooShort = options.rounds === undefined && runs < runsMin;
  const tooShort = `the search completed only ${runs} of the ${runsMin} runs that it needs; give it more time with --for`;
  const { doubts, warnings } = exploration.scenarios;
  const unmodelled = describeUnmodelled(exploration.unmodelled.all);
  const allWarnings = [...(test.templateWarnings ?? []), ...warnings, ...unmodelled];
  const gaps = exploration.account.map(({ spec, ...gap }) =>
    spec === undefined ? gap : withCommand({ spec, ...gap }),
  );
  const { formation, control } = exploration.selfChecks;
  const [doubt] = [
    ...(signal.aborted ? ['interrupted'] : []),
    ...gaps.flatMap((gap) => (gap.preventsPass ? gap.reason : [])),
    ...doubts,
    // A very short search also gives its last run too little time to end.
    ...(abandoned.length > 0 ? [isTooShort ? `a run did not end, and ${tooShort}` : 'a run did not end'] : []),
    ...(isTooShort ? [tooShort] : []),
    ...(progress.validWhole === 0 ? ['no complete run was valid'] : []),
    ...(aborted.isEmpty ? [] : ['a run ended in an error']),
    ...(exploration.repetitions.runsThat('undecided').length > 0
      ? ['a failed run of an earlier search has no verdict yet']
      : []),
    ...(2 * progress.unknown > runs ? ['most runs were inconclusive'] : []),
    ...(options.strict && warnings.length > 0 ? ['--strict allows no warning about a scenario'] : []),
    ...(options.strict && unmodelled.length > 0 ? ['--strict allows no unmodelled feature'] : []),
  ];
  const checks: Readonly<Record<string, Verdict>> = {
    findings: { valid: findings.length === 0 },
    search: doubt === undefined ? { valid: true } : { valid: 'unknown', reason: doubt },
  };
  const { valid, headline } = conclude(checks, gaps);
  return {
    valid,
    ...(valid === 'unknown' && { reason: headline }),
    target: spec.target,
    seed: spec.seed,
    runs,
    unknown: progress.unknown,
    progress,
    strategies: exploration.strategies,
    unreached,
    ...(unreachedCode.length === 0 ? {} : { unreachedCode }),
    ...(sites.length === 0 ? {} : { sites }),
    ...(crashPoints.length > 0 && { crashPoints }),
    ...(situations.length === 0 ? {} : { situations }),
    ...(untriedSituations.length > 0 && { untriedSituations }),
    ...(observations && { observations }),
    doubts: exploration.inconclusiveRuns.map(withLimitation),
    ...(exploration.errors.length > 0 && { errorsWithoutFaults: exploration.errors.map(withCommand) }),
    ...(gaps.length > 0 && { gaps }),
    ...(formation?.result && { formation: formation.result }),
    ...(control?.noticedBy && { controlNoticedBy: control.noticedBy }),
    ...(allWarnings.length > 0 && { warnings: allWarnings }),
    findings,
    interrupted: signal.aborted,
  };
}
