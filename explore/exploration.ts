/**
 * The loop of `explore`: the scheduler picks a strategy, that proposes a run, and the corpus learns from the result.
 *
 * It proceeds in rounds. Each is planned from the results of the rounds that are a fixed distance behind it, so that workers have jobs
 * while the slowest run of a round ends. The distance depends only on the round's number, and never on which worker finished first. In the
 * simulator, the same seed and number of rounds therefore give the same findings with any number of workers.
 */

import type { ClusterObservations } from '../harness/recording/cluster-behaviour.ts';
import { GapTally } from '../harness/results/gaps.ts';
import { isRoutineGap } from '../harness/results/run-gap-kinds.ts';
import { UnmodelledFeatures } from '../harness/results/unmodelled.ts';
import { withBothNames } from '../harness/spec/former-names.ts';
import { randomStream } from '../harness/support/random.ts';
import { type FailedRun, failedRunOf, isDeterministic, keptRunsOf, Repetitions } from './continuation/failed-runs.ts';
import type { SavedSearch } from './continuation/saved-search.ts';
import type { FiredFault } from './corpus/cause-windows.ts';
import { Corpus, type SiteCoverage } from './corpus/corpus.ts';
import { Findings } from './corpus/findings.ts';
import { ScenarioTally } from './corpus/scenario-tally.ts';
import type { ViolationKinds } from './corpus/violation-kinds.ts';
import { CoveredLines, type UnreachedCode } from './runs/code-coverage.ts';
import { hasCoveragePoint } from './runs/coverage-features.ts';
import type { SearchGap } from './runs/job.ts';
import {
  addInconclusiveRun,
  addRunError,
  type Finding,
  type InconclusiveRun,
  type Job,
  type JobReport,
  type RunError,
} from './runs/job.ts';
import { addReports, initialProgress, type Progress } from './runs/progress.ts';
import { Scheduler, type Turn } from './scheduler/scheduler.ts';
import type { StrategySummary } from './scheduler/strategy.ts';
import type { ControlSetting } from './self-checks/control.ts';
import type { SelfCheckGap } from './self-checks/self-check.ts';
import { SelfChecks } from './self-checks/self-checks.ts';
import type { RealSpace } from './space/real-settings.ts';
import type { SearchSpace } from './space/settings.ts';
import { usableAimsOf } from './space/site-aims.ts';
import type { CrashPointCoverage } from './strategies/crash-points/crash-points.ts';
import { Mutator } from './strategies/mutator.ts';
import type { Portfolio } from './strategies/portfolio.ts';
import { ProgramPortfolio, programContextOf } from './strategies/programs.ts';
import { realTimePortfolio } from './strategies/real-time.ts';
import type { SituationCoverage } from './strategies/situations/situation-runs.ts';
import { type UntriedSituation, untriedSituationsOf } from './strategies/situations/untried.ts';
import { stateMachinePortfolio } from './strategies/state-machines.ts';

function portfolioOf(space: SearchSpace | RealSpace, seed: number, corpus: Corpus, findings: Findings): Portfolio {
  const random = randomStream(seed, 'explore');
  if ('test' in space) return realTimePortfolio(space, corpus, random);
  const mutator = new Mutator(corpus, findings, random);
  if (space.base.simulator === undefined) return stateMachinePortfolio(space, corpus, mutator, random);
  return new ProgramPortfolio(programContextOf(space, corpus, random), mutator);
}

/** Gives each search of a corpus other random choices, even if all have the same seed. */
function reseeded(
  space: SearchSpace | RealSpace,
  seed: number,
  earlierSearches: number,
): [SearchSpace | RealSpace, number] {
  if (earlierSearches === 0) return [space, seed];
  const next = randomStream(seed, `search ${earlierSearches}`).uint32();
  return ['test' in space ? space : { ...space, base: { ...space.base, seed: next } }, next];
}

/** A short search gains more from each result than from further workers, so the distance grows with the search. */
const distance = { roundsPerStep: 3, max: 8 };

/** Returns how many of the rounds directly before a round may be unfinished when it is planned. Rounds count from 0. */
export const unfinishedRoundsBefore = (round: number): number =>
  Math.min(distance.max, Math.floor(round / distance.roundsPerStep));

/** Jobs that were planned together. */
interface Plan {
  /** Only rounds may overlap. */
  readonly kind: 'repetitions' | 'self-checks' | 'opening' | 'round';
  /** In the order of its jobs. Empty unless strategies have proposed them. */
  readonly turns: readonly Turn[];
  readonly endsRound: boolean;
}

export class Exploration {
  /** The first inconclusive run of each kind and checker. */
  readonly inconclusiveRuns: InconclusiveRun[] = [];
  /** The first error without a fault of each kind. */
  readonly errors: RunError[] = [];
  readonly unmodelled = new UnmodelledFeatures();
  readonly scenarios = new ScenarioTally();
  readonly repetitions: Repetitions;
  readonly selfChecks: SelfChecks;
  readonly #earlier: SavedSearch | undefined;
  readonly #corpus = new Corpus();
  readonly #findings: Findings;
  /** Those of the runs that are not isolated, from which the strategies may learn. */
  readonly #sharedFindings: Findings;
  readonly #portfolio: Portfolio;
  readonly #scheduler: Scheduler;
  readonly #jobsPerRound: number;
  readonly #coveragePoints: Set<string>;
  readonly #gaps = new GapTally<SearchGap>();
  readonly #lines = new CoveredLines();
  readonly #planned = { rounds: 0, jobs: 0, runs: 0, isolatedRuns: 0, jobsOfRound: 0 };
  /** The plans whose reports have not been recorded, the oldest first. */
  readonly #unfinished: Plan[] = [];
  #progress: Progress;

  /**
   * @param breadth multiplies the number of runs per round, to keep the workers of several machines busy
   * @param earlier the search to continue, whose objects this one takes over
   * @param control the setting of the control run, if the search needs one
   */
  constructor(
    space: SearchSpace | RealSpace,
    seed: number,
    breadth = 1,
    earlier?: SavedSearch,
    control?: ControlSetting,
  ) {
    const mayAimFaults = !('test' in space) && usableAimsOf(space).length > 0;
    this.#findings = new Findings(mayAimFaults);
    this.#sharedFindings = new Findings(mayAimFaults);
    this.#portfolio = portfolioOf(...reseeded(space, seed, earlier?.searches ?? 0), this.#corpus, this.#sharedFindings);
    this.#scheduler = new Scheduler(this.#portfolio.strategies, () => this.#programs?.context.starts.boots.costs);
    this.#jobsPerRound = breadth * this.#portfolio.jobsPerRound;
    this.#coveragePoints = new Set('coveragePoints' in space ? space.coveragePoints : []);
    this.#progress = 'test' in space ? { ...initialProgress, realTime: true } : initialProgress;
    this.#earlier = earlier;
    this.selfChecks = new SelfChecks(this.#programs?.context, control);
    this.repetitions = new Repetitions(earlier?.failedRuns ?? [], 'test' in space ? space.test.spec : space.base);
    if (earlier !== undefined) this.#corpus.restoreSettings(earlier);
    if (!this.repetitions.areDue) this.#restoreCoverage();
  }

  /** Must follow the repetitions, which may show that the coverage is that of another program. */
  #restoreCoverage(): void {
    const known = this.#earlier?.ofProgram;
    if (known === undefined || this.repetitions.showChange) return;
    this.#corpus.restoreCoverage(known.coverage);
    if (known.strategies !== undefined) this.#programs?.restore(known.strategies);
  }

  /** @param otherFailures the failed runs that only the caller knows */
  save(otherFailures: readonly FailedRun[] = []): SavedSearch {
    const { searches = 0, runs = 0, ofProgram } = this.#earlier ?? {};
    const findings = [...this.findings, ...this.kinds.missingFrom(this.findings), ...this.findingsByCause];
    const unexplained =
      this.scenarios.doubts.length > 0 ? this.inconclusiveRuns.filter((run) => run.isUnexplained) : [];
    return {
      ...this.#corpus.saveSettings(),
      searches: searches + 1,
      runs: runs + this.#progress.shortRuns + this.#progress.longRuns,
      failedRuns: keptRunsOf([
        ...findings.map(failedRunOf),
        ...this.repetitions.runsThat('failed', 'undecided'),
        ...otherFailures,
        ...unexplained.filter(isDeterministic).map(({ spec }) => ({ spec })),
      ]),
      ofProgram: this.repetitions.areDue
        ? ofProgram
        : { coverage: this.#corpus.saveCoverage(), strategies: this.#programs?.save() },
    };
  }

  /** The number of rounds that have been planned in full. */
  get plannedRounds(): number {
    return this.#planned.rounds;
  }

  /** Whether the next plan is due. The caller must make it before it records any further reports. */
  get isPlanDue(): boolean {
    const unfinished = this.#unfinished;
    if (unfinished.length === 0) return true;
    const mayOverlap = unfinished.every(({ kind }) => kind === 'round') && !this.selfChecks.areDue;
    return mayOverlap && unfinished.length <= unfinishedRoundsBefore(this.plannedRounds);
  }

  /** Returns the next jobs: an earlier search's failed runs, a single run that must precede all others, self-checks, or else the rest of a round. */
  plan(): readonly Job[] {
    if (this.repetitions.areDue) {
      this.#unfinished.push({ kind: 'repetitions', turns: [], endsRound: false });
      return this.repetitions.jobs;
    }
    const planned = this.#planned;
    const opening = this.#portfolio.opening?.(planned.jobs);
    const checks = opening === undefined ? this.selfChecks.plan() : [];
    if (checks.length > 0) {
      this.#unfinished.push({ kind: 'self-checks', turns: [], endsRound: false });
      return checks;
    }
    const count = opening === undefined ? this.#jobsPerRound - planned.jobsOfRound : 1;
    const runs = Array.from({ length: count }, () => {
      const turn = opening ? this.#scheduler.grant(opening.strategy, opening.candidate) : this.#scheduler.next();
      return { turn, job: this.#jobOf(turn) };
    });
    if (opening === undefined)
      for (const turn of this.#scheduler.dueIsolatedTurns()) runs.push({ turn, job: this.#jobOf(turn) });
    const endsRound = opening === undefined || opening.isRound === true;
    planned.jobsOfRound = endsRound ? 0 : planned.jobsOfRound + 1;
    if (endsRound) planned.rounds++;
    this.#unfinished.push({ kind: opening ? 'opening' : 'round', turns: runs.map(({ turn }) => turn), endsRound });
    return runs.map(({ job }) => job);
  }

  #jobOf({ candidate, account }: Turn): Job {
    const { runs = 1, situation, isHeavy, takesCensus } = candidate;
    const before = this.#planned.runs;
    const spec = candidate.withStart?.(candidate.spec, before - this.#planned.isolatedRuns) ?? candidate.spec;
    this.#planned.jobs++;
    this.#planned.runs += runs;
    if (account.strategy.isIsolated) this.#planned.isolatedRuns += runs;
    const job = {
      spec,
      runs,
      before,
      strategy: account.strategy.name,
      ...(situation && { situation }),
      ...(isHeavy && { isHeavy }),
      ...(takesCensus && { takesCensus }),
    };
    return this.#programs?.context.starts.plan(job, candidate.skipsSites) ?? job;
  }

  /** Records the reports of the oldest unfinished plan, in the order of its jobs. A round with a missing report is incomplete. */
  recordRound(jobs: readonly Job[], reports: readonly (JobReport | undefined)[]): void {
    const { kind, turns, endsRound } = this.#unfinished.shift()!;
    this.#progress = addReports(this.progress, jobs, reports, endsRound);
    if (kind === 'repetitions') {
      this.#recordRepetitions(jobs, reports);
      return;
    }
    if (kind === 'self-checks') {
      this.#recordSelfChecks(jobs, reports);
      return;
    }
    for (const [index, report] of reports.entries()) {
      if (report !== undefined) this.#record(turns[index]!, jobs[index]!, report);
    }
    this.#corpus.endRound();
  }

  #recordRepetitions(jobs: readonly Job[], reports: readonly (JobReport | undefined)[]): void {
    for (const [index, report] of reports.entries())
      if (report !== undefined) this.#recordVerdicts(jobs[index]!, report);
    this.repetitions.record(reports);
    this.#restoreCoverage();
  }

  /** No strategy learns from them, but their violations are findings. */
  #recordSelfChecks(jobs: readonly Job[], reports: readonly (JobReport | undefined)[]): void {
    for (const [index, report] of reports.entries())
      if (report !== undefined) this.#recordVerdicts(jobs[index]!, report, undefined, true);
    this.selfChecks.record(jobs, reports);
  }

  #record(turn: Turn, job: Job, report: JobReport): void {
    this.#programs?.context.starts.record(job, report);
    const { isIsolated = false } = turn.account.strategy;
    const entry = isIsolated
      ? this.#corpus.addIsolated(job.spec, report)
      : this.#corpus.add({ ...turn.candidate, spec: job.spec }, report);
    this.#scheduler.record(turn, entry);
    this.#recordVerdicts(job, report, entry.fired, isIsolated);
  }

  #recordVerdicts(job: Job, report: JobReport, fired?: FiredFault, isIsolated = false): void {
    for (const run of [{ report, fired }, ...this.scenarios.record(job.spec, report, fired)]) {
      this.#findings.record(run.report, run.fired);
      if (!isIsolated) this.#sharedFindings.record(run.report, run.fired);
    }
    this.#lines.add(report.lines);
    for (const coveragePoint of report.missedCoveragePoints) this.#coveragePoints.add(coveragePoint);
    for (const inconclusiveRun of report.inconclusiveRuns) addInconclusiveRun(this.inconclusiveRuns, inconclusiveRun);
    for (const error of report.errors ?? []) addRunError(this.errors, error);
    this.#gaps.add(...(report.gaps ?? []));
    this.unmodelled.add(...(report.unmodelled ?? []));
  }

  /** Undefined unless the nodes are simulated programs. */
  get #programs(): ProgramPortfolio | undefined {
    return this.#portfolio instanceof ProgramPortfolio ? this.#portfolio : undefined;
  }

  /** The gaps of the self-checks and of all runs. Those that prevent a pass come first, and then those that limit it. */
  get account(): readonly (SearchGap | SelfCheckGap)[] {
    const hasFailedOver = this.observations?.failoverMs !== undefined;
    const isMoot = ({ code }: SelfCheckGap): boolean =>
      ['no-failover', 'formation-inconclusive'].includes(code)
        ? hasFailedOver
        : code === 'no-control' && this.findings.length > 0;
    const own = this.selfChecks.gaps.filter((gap) => !isMoot(gap));
    const rankOf = (gap: SearchGap | SelfCheckGap): number =>
      gap.preventsPass ? 0 : gap.caveat ? 1 : isRoutineGap(gap) ? 3 : 2;
    return [...this.#gaps.all, ...own].sort((a, b) => rankOf(a) - rankOf(b));
  }

  get runsMin(): number {
    return this.#portfolio.runsMin;
  }

  get strategies(): readonly StrategySummary[] {
    return this.#scheduler.summary;
  }

  get kinds(): ViolationKinds {
    return this.#findings.kinds;
  }

  isHardToShrink(finding: Finding): boolean {
    return this.#findings.isHardToShrink(finding);
  }

  /** One finding of each kind. Violations that clients can observe come first. */
  get findings(): readonly Finding[] {
    return this.#findings.byKind;
  }

  /** Like `findings`, but simulated programs have one for each cause of a symptom. */
  get findingsByCause(): readonly Finding[] {
    if (this.#programs === undefined) return this.findings;
    const sites = this.sites.map(({ site }) => site);
    return this.#findings.byCause(sites, this.#programs.situations.sites);
  }

  /** The target's coverage points that no run has reached. */
  get unreached(): readonly string[] {
    const { features, isolatedFeatures } = this.#corpus;
    return [...this.#coveragePoints].filter(
      (point) => ![features, isolatedFeatures].some((each) => hasCoveragePoint(each, point)),
    );
  }

  /** Empty unless the nodes are Node.js programs, and all runs have measured their coverage. */
  get unreachedCode(): readonly UnreachedCode[] {
    return this.#programs?.context.starts.boots.plan?.bootSupervised ? [] : this.#lines.unreached;
  }

  /** Empty unless the nodes are simulated programs. */
  get sites(): readonly SiteCoverage[] {
    return this.#corpus.sites;
  }

  /** Empty unless the nodes are simulated servers. */
  get situations(): readonly SituationCoverage[] {
    return this.#programs?.situations.coverage ?? [];
  }

  /** Empty unless the nodes are simulated servers. */
  get crashPoints(): readonly CrashPointCoverage[] {
    return this.#programs?.crashPoints.coverage ?? [];
  }

  get untriedSituations(): readonly UntriedSituation[] {
    const planned = this.situations.map(({ situation }) => situation);
    return this.#programs === undefined ? [] : untriedSituationsOf(this.#programs.context.space, planned);
  }

  /** Undefined unless the nodes are several simulated servers. */
  get observations(): ClusterObservations | undefined {
    return this.#corpus.observations.summary;
  }

  get progress(): Progress {
    return withBothNames({ ...this.#progress, coverageFeatures: this.#corpus.ownFeatureCount });
  }
}
