/** Runs the rounds of an exploration on workers until it finds a violation or runs out of time. */

import { getOrInsert } from '../../checkers/group-by.ts';
import { type FailedRun, isDeterministic } from '../../explore/continuation/failed-runs.ts';
import { symptomOf } from '../../explore/corpus/causes.ts';
import type { Exploration } from '../../explore/exploration.ts';
import type { Finding, Job, JobReport } from '../../explore/runs/job.ts';
import { addReports } from '../../explore/runs/progress.ts';
import { failedJob } from '../../explore/runs/real-job.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { WorkerEnded } from '../../harness/diagnostics/failures.ts';
import { startUpChecker } from '../../harness/run/start-up.ts';
import { packError, unpackError } from '../../harness/run/worker-pool.ts';
import { withDeadline } from '../../harness/support/deadline.ts';
import type { SearchSnapshot } from '../../reports/terminal/search-progress.ts';
import type { Options } from '../options/table.ts';
import type { Session } from '../progress.ts';
import { restartAfter } from '../simulator/restarts.ts';
import { AbortedRuns } from './aborted-runs.ts';
import { StallDetector } from './hang-detector.ts';
import { storedCommandOf } from './shrink-finding.ts';
import { Slots } from './slots.ts';
import { StaleReads } from './stale-reads.ts';

/** A job is abandoned if it computes this much longer than the time that it simulates. */
const stuckMs = 300_000;
const stuckHeavyMs = 3_600_000;

/** The part of `Workers` that a search needs. */
export interface Searchers {
  readonly width: number;
  run(request: { readonly job: Job }, signal?: AbortSignal): Promise<unknown>;
  /** Resolves when the machine has capacity for another job. Default: at once. */
  ready?(): Promise<void>;
  close(): Promise<void>;
}

/** The rules for running and ending a search. */
export interface SearchPolicy {
  /** Adjusts each job to the runs before it, even within a round. Only in real time may it change the run. */
  readonly feedback?: { adjust(job: Job): Job; record(job: Job, report: JobReport): void };
  /** The time limit for starting jobs, unless the user gave a number of rounds. */
  readonly forMs: number;
  /** How much longer the jobs in flight may run. */
  readonly graceMs: number;
  /** Whether a job that exceeds the grace period makes the search inconclusive. */
  readonly reportsLateJobs: boolean;
  /** The rest of a round may find a shorter example, but is not worth its time if runs are slow. */
  readonly afterFinding: 'finish-round' | 'finish-jobs' | 'cancel-jobs';
  /** If present, the search goes on after stale reads that need no fault, and reports this sentence. */
  readonly weakerGuarantee?: string | undefined;
}

interface Round {
  readonly jobs: readonly Job[];
  /** A job's report is undefined if the job has not ended, or did not start or finish in time. */
  readonly reports: (JobReport | undefined)[];
  /** Resolves when none of its jobs is running or waiting. */
  readonly ended: Promise<readonly PromiseSettledResult<void>[]>;
}

/** If no run has begun at all, the target is misconfigured, and more runs would not help. */
function throwIfNoneStarted({ progress, inconclusiveRuns, findings }: Exploration): void {
  const failed = inconclusiveRuns.find(({ checker }) => checker === startUpChecker);
  if (failed !== undefined && progress.simulatedMs === 0 && findings.length === 0)
    throw BadInput.invalidDefinition(failed.reason);
}

const endedWorker = (error: unknown): error is Error =>
  error instanceof WorkerEnded || (error as NodeJS.ErrnoException | undefined)?.code === 'ERR_WORKER_OUT_OF_MEMORY';

/** Jobs start until a limit is reached. Ending the search early lowers the limits, and may cancel the jobs in flight. */
export class Search {
  readonly exploration: Exploration;
  /** The time at which each finding was made. */
  readonly foundAfterMs = new Map<Finding, number>();
  /** The jobs that were abandoned because they did not end. */
  readonly abandoned: Job[] = [];
  readonly aborted = new AbortedRuns();
  readonly #workers: Searchers;
  readonly #policy: SearchPolicy;
  readonly #options: Options<'explore'>;
  readonly #session: Session;
  readonly #beganMs = performance.now();
  /** At first, only one of the two limits is finite. */
  readonly #limits: { rounds: number; ms: number };
  readonly #cancel = new AbortController();
  /** Aborts the jobs in flight, after an interrupt, a cancellation, or the grace period. */
  readonly #signal: AbortSignal;
  readonly #stallDetector = new StallDetector(() => this.#cancel.abort('stalled'));
  /** The findings whose commands have been reported. */
  readonly #announced: Finding[] = [];
  readonly #staleReads = new StaleReads(
    (job) => this.#runJob(job),
    (finding) => this.#noteStaleRead(finding),
  );
  /** The rounds that have not been recorded, the oldest first. */
  readonly #inFlight: Round[] = [];
  readonly #slots: Slots;

  constructor(
    exploration: Exploration,
    workers: Searchers,
    policy: SearchPolicy,
    options: Options<'explore'>,
    session: Session,
  ) {
    this.exploration = exploration;
    this.#workers = workers;
    this.#slots = new Slots(workers.width);
    this.#policy = policy;
    this.#options = options;
    this.#session = session;
    const { rounds } = options;
    const unlimited = Number.POSITIVE_INFINITY;
    this.#limits = rounds === undefined ? { rounds: unlimited, ms: policy.forMs } : { rounds, ms: unlimited };
    this.#signal = withDeadline(
      AbortSignal.any([session.signal, this.#cancel.signal]),
      this.#limits.ms + policy.graceMs,
    );
  }

  async run(afterRound?: (finished: readonly Job[]) => void): Promise<void> {
    try {
      for (let round = this.#nextRound(); round !== undefined; round = this.#nextRound()) {
        const { jobs, reports, ended } = round;
        for (const end of await ended) if (end.status === 'rejected') throw end.reason;
        this.#inFlight.shift();
        this.#record(round);
        afterRound?.(jobs.filter((_, index) => reports[index] !== undefined));
        if (this.#options.keepGoing) this.#announceFurtherCauses();
        else this.#lowerLimitsAfterFinding();
        if (this.#isDecided) return;
      }
    } catch (error) {
      this.#cancel.abort('unneeded');
      throw error;
    } finally {
      // The jobs in flight must end before the workers are closed. Cancelling one costs its worker's warm-up.
      this.#limits.rounds = 0;
      if (this.#unfinishedJobs().some(({ isHeavy }) => isHeavy)) this.#cancel.abort('unneeded');
      await Promise.all(this.#inFlight.splice(0).map(({ ended }) => ended));
      this.#stallDetector.release();
    }
  }

  /** Starts the rounds that are due, and returns the oldest. */
  #nextRound(): Round | undefined {
    const { exploration } = this;
    while (this.#mayStartJob() && exploration.isPlanDue && exploration.plannedRounds < this.#limits.rounds)
      this.#inFlight.push(this.#start(exploration.plan()));
    return this.#inFlight[0];
  }

  #record({ jobs, reports }: Round): void {
    const { exploration } = this;
    exploration.recordRound(jobs, reports);
    for (const report of reports) if (report !== undefined) this.aborted.record(report);
    const isLast = !this.#mayStartJob() && this.#inFlight.length === 0;
    this.aborted.throwIfAllAborted(isLast);
    for (const report of reports) if (report !== undefined) this.#noteReport(report);
    // A scenario's unexpected error becomes a finding only through other runs.
    for (const finding of [...exploration.findings, ...exploration.findingsByCause])
      if (!this.foundAfterMs.has(finding)) this.#noteFinding(finding);
    if (exploration.progress.rounds > 0 || isLast) throwIfNoneStarted(exploration);
  }

  #lowerLimitsAfterFinding(): void {
    const { exploration } = this;
    const [finding] = exploration.findings;
    if (finding === undefined) return;
    // A broken invariant is less informative than a symptom, and random faults than an aimed one, so look a little longer.
    const isGoodEnough = finding.violation.isVisible && !exploration.isHardToShrink(finding);
    this.#limits.rounds = Math.min(this.#limits.rounds, isGoodEnough ? 0 : 2 * exploration.progress.rounds + 2);
    this.#endSoon();
  }

  /** How far the later rounds have come depends on the workers, so they do not count in a search that ends with a whole round. */
  get #endsWithRound(): boolean {
    return this.#policy.afterFinding === 'finish-round' && !this.#options.keepGoing;
  }

  get #isDecided(): boolean {
    return this.#endsWithRound && this.exploration.progress.rounds >= this.#limits.rounds;
  }

  /** A stale read that needs no fault. It is not among the findings of the exploration. */
  get staleRead(): Finding | undefined {
    return this.#staleReads.finding;
  }

  /** The failed runs that are not among the findings of the exploration. */
  get failedRuns(): readonly FailedRun[] {
    return [this.staleRead ?? [], this.aborted.all.filter(isDeterministic)].flat().map(({ spec }) => ({ spec }));
  }

  get #elapsedMs(): number {
    return performance.now() - this.#beganMs;
  }

  #mayStartJob(): boolean {
    const { rounds, ms } = this.#limits;
    return !this.#signal.aborted && this.exploration.progress.rounds < rounds && this.#elapsedMs < ms;
  }

  /** Limits the rest of the search to slightly more than its length so far. Later calls have no effect. */
  #endSoon(): void {
    if (Number.isFinite(this.#limits.ms)) this.#limits.ms = Math.min(this.#limits.ms, 2 * this.#elapsedMs + 5000);
  }

  #start(jobs: readonly Job[]): Round {
    const reports: (JobReport | undefined)[] = jobs.map(() => undefined);
    const perform = async (job: Job, index: number): Promise<void> => {
      // This also lets the caller list the round before its first job starts.
      await (this.#mayStartJob() && this.#workers.ready?.());
      if (!this.#mayStartJob()) return;
      // A queued job may just be waiting for a worker.
      if (this.#options.queue === undefined) this.#stallDetector.expectWithin(this.#timeoutMs());
      const report = await (this.#policy.weakerGuarantee ? this.#staleReads.run(job) : this.#runJob(job));
      reports[index] = report;
      const isCertainToCount = !this.#endsWithRound || this.#inFlight[0]?.jobs === jobs;
      if (report !== undefined && isCertainToCount) this.#noteReport(report);
    };
    // An earlier round may still end the search with a finding, so an error waits for it.
    const fail = (error: unknown): never => {
      if (this.#inFlight[0]?.jobs === jobs) this.#cancel.abort('unneeded');
      throw error;
    };
    const ended = Promise.allSettled(jobs.map((job, index) => this.#slots.use(() => perform(job, index).catch(fail))));
    return { jobs, reports, ended };
  }

  #unfinishedJobs(): readonly Job[] {
    return this.#inFlight.flatMap(({ jobs, reports }) => jobs.filter((_, index) => reports[index] === undefined));
  }

  /** Returns the time that the slowest of the unfinished jobs may take. */
  #timeoutMs(): number {
    const jobs = this.#unfinishedJobs();
    const marginMs = jobs.some(({ isHeavy }) => isHeavy) ? stuckHeavyMs : stuckMs;
    return jobs.reduce((longest, { spec }) => Math.max(longest, spec.timeLimitMs), 0) + marginMs;
  }

  /** A report may be noted twice. */
  #noteReport({ findings, sightings = [] }: JobReport): void {
    for (const finding of findings) if (!this.foundAfterMs.has(finding)) this.#noteFinding(finding);
    for (const sighting of sightings) getOrInsert(this.foundAfterMs, sighting, () => this.#elapsedMs);
  }

  async #runJob(planned: Job): Promise<JobReport | undefined> {
    const { feedback } = this.#policy;
    const job = feedback?.adjust(planned) ?? planned;
    try {
      const report = (await this.#workers.run({ job }, this.#signal)) as JobReport;
      const abortedBy = report.abort?.error && unpackError(report.abort.error);
      const hasFinding = this.foundAfterMs.size > (this.staleRead === undefined ? 0 : 1);
      // A search that already has its finding does not start again.
      if (restartAfter(abortedBy) && (!hasFinding || this.#options.keepGoing)) throw abortedBy;
      feedback?.record(job, report);
      return report;
    } catch (error) {
      if (!this.#signal.aborted && endedWorker(error))
        return failedJob(job.spec, error.message, { error: packError(error) });
      if (!this.#signal.aborted) throw error;
      const isLate = !this.#session.signal.aborted && this.#cancel.signal.reason !== 'unneeded';
      const isExcused = job.isHeavy === true && this.#cancel.signal.reason !== 'stalled';
      if (isLate && !isExcused && this.#policy.reportsLateJobs) this.abandoned.push(job);
      return undefined;
    }
  }

  #noteStaleRead(finding: Finding): void {
    const { spec, violation } = finding;
    this.foundAfterMs.set(finding, this.#elapsedMs);
    this.#session.emit({ type: 'found', finding: { spec, violation } });
    this.#announce(finding);
    const message = `reads are stale even without faults, so the search goes on without checking linearizability. ${this.#policy.weakerGuarantee}`;
    if (!this.#options.quiet) this.#session.emit({ type: 'notice', message });
  }

  #noteFinding(finding: Finding): void {
    const { spec, violation, situation, strategy } = finding;
    this.foundAfterMs.set(finding, this.#elapsedMs);
    const origin = { ...(situation && { situation }), ...(strategy && { strategy }) };
    this.#session.emit({ type: 'found', finding: { spec, violation, ...origin } });
    if (!this.#announced.some((each) => symptomOf(each) === symptomOf(finding))) this.#announce(finding);
    if (this.#options.keepGoing) return;
    const { afterFinding } = this.#policy;
    if (afterFinding === 'cancel-jobs') this.#cancel.abort('unneeded');
    else if (afterFinding === 'finish-jobs' && !this.exploration.isHardToShrink(finding))
      this.#limits.ms = this.#elapsedMs;
    // Runs that fail to recover can make the rest of the round very slow.
    else if (violation.isVisible) this.#endSoon();
  }

  /** Only the other runs of a round show whether a known symptom has another cause. */
  #announceFurtherCauses(): void {
    const causes = this.exploration.findingsByCause;
    for (const finding of causes.toReversed()) {
      const countIn = (all: readonly Finding[]): number =>
        all.filter((each) => symptomOf(each) === symptomOf(finding)).length;
      if (!this.#announced.includes(finding) && countIn(this.#announced) < countIn(causes)) this.#announce(finding);
    }
  }

  #announce(finding: Finding): void {
    this.#announced.push(finding);
    const reproduce = storedCommandOf(finding.spec, this.#options, this.#session);
    this.#session.emit({ type: 'reproducible', violation: finding.violation, reproduce });
  }

  snapshot(): SearchSnapshot {
    const { exploration } = this;
    const progress = this.#inFlight.reduce(
      (sum, { jobs, reports }) => addReports(sum, jobs, reports, false),
      exploration.progress,
    );
    const elapsedMs = this.#elapsedMs;
    return {
      ...progress,
      elapsedMs,
      done: Math.min(1, Math.max(elapsedMs / this.#limits.ms, progress.rounds / Math.max(1, this.#limits.rounds))),
      unreached: exploration.unreached,
      findings: exploration.findings.map(({ violation }) => `${violation.checker}: ${violation.reason}`),
    };
  }
}
