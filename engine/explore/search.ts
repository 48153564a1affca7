/** Runs the rounds of an exploration on workers until it finds a violation or runs out of time. */

import type { Exploration } from '../../explore/search/exploration.ts';
import { type Finding, type Job, type JobReport, startUp } from '../../explore/search/job.ts';
import { withDeadline } from '../../harness/deadline.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import type { SearchSnapshot } from '../../reports/terminal/search-progress.ts';
import type { Options } from '../options/table.ts';
import type { Session } from '../progress.ts';
import { stepLimitS } from '../runs/step-watchdog.ts';
import { StallDetector } from './stall-detector.ts';

/** The grace period for runs after the search ends. It is capped at half the search's duration. */
const lateMs = 10_000;

/** The grace period in real time. A run that fails to recover takes minutes, and must not be lost. */
const realLateMs = 600_000;
/** Most queued runs have not started by the end of the search, so they get less time and are dropped silently. */
const queuedRealLateMs = 120_000;

/** A job is abandoned if it computes this much longer than the time that it simulates. */
const stuckMs = 300_000;

/** The part of `Workers` that a search needs. */
export interface Searchers {
  readonly width: number;
  run(question: { readonly job: Job }, signal?: AbortSignal): Promise<unknown>;
  /** Resolves when the machine has capacity for another job. Default: at once. */
  ready?(): Promise<void>;
  close(): Promise<void>;
}

interface Round {
  readonly jobs: readonly Job[];
  readonly reports: readonly (JobReport | undefined)[];
}

const noRound: Round = { jobs: [], reports: [] };

/** If no run has begun at all, the target is misconfigured, and more runs would not help. */
function throwIfNoneStarted({ progress, doubts, findings }: Exploration): void {
  const failed = doubts.find(({ checker }) => checker === startUp);
  if (failed !== undefined && progress.simulatedMs === 0 && findings.length === 0)
    throw new BadInput(failed.reason, { code: 'invalid-definition' });
}

export class Search {
  readonly exploration: Exploration;
  readonly #workers: Searchers;
  readonly #options: Options<'explore'>;
  readonly #onFinding: (finding: Finding) => void;
  readonly #signal: AbortSignal;
  /** Aborts the jobs in flight. */
  readonly #late: AbortSignal;
  readonly #stallDetector = new StallDetector();
  /** Only one of the two limits is finite. */
  #rounds: number;
  #forMs: number;
  #isExtended = false;
  /** Set if the rest of the round is not worth its time, because runs of programs and real systems are slow. */
  #isSatisfied = false;
  /** Stops the other runs in real time once the search has a finding or an error. */
  readonly #stop = new AbortController();
  readonly #isRealTime: boolean;
  readonly #beganMs = performance.now();
  #inFlight: Round = noRound;
  /** The time at which each finding was made. */
  readonly foundAfterMs = new Map<Finding, number>();
  /** The jobs that were abandoned because they did not end. */
  readonly abandoned: Job[] = [];

  constructor(exploration: Exploration, workers: Searchers, options: Options<'explore'>, { signal, emit }: Session) {
    this.#onFinding = (finding) => emit({ type: 'found', finding });
    this.exploration = exploration;
    this.#workers = workers;
    this.#options = options;
    this.#signal = signal;
    this.#rounds = options.rounds ?? Number.POSITIVE_INFINITY;
    this.#forMs = options.rounds === undefined ? options.forMs : Number.POSITIVE_INFINITY;
    this.#isRealTime = exploration.progress.realTime === true;
    const ended = AbortSignal.any([signal, this.#stallDetector.signal, this.#stop.signal]);
    // One run of a program can take many seconds, and its own watchdog ends an endless loop.
    const graceMs = exploration.isOfPrograms ? 2000 * stepLimitS : Math.min(lateMs, this.#forMs / 2);
    const realGraceMs = options.queue === undefined ? realLateMs : queuedRealLateMs;
    this.#late = withDeadline(ended, this.#forMs + (this.#isRealTime ? realGraceMs : graceMs));
  }

  async run(): Promise<void> {
    while (this.exploration.progress.rounds < this.#rounds && !this.#isOver()) {
      const jobs = this.exploration.plan();
      const reports = await this.#round(jobs);
      this.#inFlight = noRound;
      this.exploration.take(jobs, reports);
      throwIfNoneStarted(this.exploration);
      const elapsedMs = performance.now() - this.#beganMs;
      for (const finding of this.exploration.findings) {
        if (!this.foundAfterMs.has(finding)) this.foundAfterMs.set(finding, elapsedMs);
      }
      const [finding] = this.exploration.findings;
      if (finding === undefined || this.#options.keepGoing) continue;
      if (finding.violation.isVisible) return;
      this.#extendOnce(elapsedMs);
    }
  }

  /**
   * Extends the search once, by slightly more than its length so far, because a violation that clients can observe is
   * more informative than a failed invariant.
   */
  #extendOnce(elapsedMs: number): void {
    if (this.#isExtended) return;
    this.#isExtended = true;
    this.#rounds = Math.min(this.#rounds, 2 * this.exploration.progress.rounds + 2);
    this.#endSoon(elapsedMs);
  }

  #endSoon(elapsedMs: number): void {
    if (Number.isFinite(this.#forMs)) this.#forMs = Math.min(this.#forMs, 2 * elapsedMs + 5000);
  }

  #isOver(): boolean {
    if (this.#signal.aborted || this.abandoned.length > 0 || this.#isSatisfied) return true;
    return performance.now() - this.#beganMs >= this.#forMs;
  }

  /** Runs one round. A job's report is undefined if the job did not start or finish in time. */
  async #round(jobs: readonly Job[]): Promise<readonly (JobReport | undefined)[]> {
    const reports: (JobReport | undefined)[] = jobs.map(() => undefined);
    this.#inFlight = { jobs, reports };
    const timeoutMs = jobs.reduce((most, { spec }) => Math.max(most, spec.timeLimitMs), 0) + stuckMs;
    let next = 0;
    const work = async (): Promise<void> => {
      while (next < jobs.length && !this.#isOver()) {
        if (this.#workers.ready !== undefined) await this.#workers.ready();
        if (next >= jobs.length || this.#isOver()) return;
        const i = next++;
        const job = jobs[i] as Job;
        // A queued job may just be waiting for a worker.
        if (this.#options.queue === undefined) this.#stallDetector.expectWithin(timeoutMs);
        const done = await this.#workers.run({ job }, this.#late).catch((error: unknown) => {
          if (!this.#late.aborted) {
            if (this.#isRealTime) this.#stop.abort();
            throw error;
          }
          const isDropped = this.#stop.signal.aborted || (this.#isRealTime && this.#options.queue !== undefined);
          if (!this.#signal.aborted && !isDropped) this.abandoned.push(job);
        });
        if (done === undefined) return;
        reports[i] = done as JobReport;
        for (const finding of reports[i].findings) {
          this.foundAfterMs.set(finding, performance.now() - this.#beganMs);
          this.#onFinding({ spec: finding.spec, violation: finding.violation });
          const { keepGoing, rounds } = this.#options;
          // The rest of the round may find a shorter example, but runs that fail to recover can make it very slow.
          if (!keepGoing && finding.violation.isVisible) this.#endSoon(performance.now() - this.#beganMs);
          this.#isSatisfied ||=
            !keepGoing && (this.#isRealTime || (job.spec.simulator !== undefined && rounds === undefined));
          if (this.#isSatisfied && this.#isRealTime) this.#stop.abort();
        }
      }
    };
    await Promise.all(Array.from({ length: this.#workers.width }, work)).finally(() => this.#stallDetector.release());
    return reports;
  }

  snapshot(): SearchSnapshot {
    const { exploration } = this;
    const progress = exploration.progressWith(this.#inFlight.jobs, this.#inFlight.reports);
    const elapsedMs = performance.now() - this.#beganMs;
    return {
      ...progress,
      rounds: exploration.progress.rounds,
      elapsedMs,
      done: Math.max(elapsedMs / this.#forMs, exploration.progress.rounds / this.#rounds),
      unreached: exploration.unreached,
      findings: exploration.findings.map(({ violation }) => `${violation.checker}: ${violation.reason}`),
    };
  }
}
