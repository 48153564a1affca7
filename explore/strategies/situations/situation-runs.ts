/** Leads the nodes into situations, whose file operations then become crash points. */

import { getOrInsert, groupBy } from '../../../checkers/group-by.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { type Random, randomStream } from '../../../harness/support/random.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { Candidate, Entry } from '../../corpus/entry.ts';
import type { Observations } from '../../corpus/observations.ts';
import type { JobReport } from '../../runs/job.ts';
import { FairQueue } from '../../scheduler/fair-queue.ts';
import type { Strategy } from '../../scheduler/strategy.ts';
import { declarationOf } from '../../space/declarations.ts';
import { entriesOf } from '../../space/site-schedules.ts';
import type { ProgramContext } from '../context.ts';
import type { CrashPoints, CrashTally } from '../crash-points/crash-points.ts';
import { type Adaptation, type Survey, surveysOfSeries } from './series.ts';
import { type CrashKind, snapshotLoads } from './situations.ts';
import { hasInstalledSnapshot, writesPerSnapshotOf } from './snapshot-evidence.ts';
import { whyNoSituations } from './untried.ts';

/** A kind of situation into which `explore` puts a replicated system. */
export interface SituationCoverage {
  /** Such as `election` or `operation defragment`. */
  readonly situation: string;
  /** Whether a run has injected all of its faults, and has shown its operation, its failover, or its snapshot. */
  readonly isReached: boolean;
  /** The number of distinct file operations that the nodes made in it. */
  readonly sites: number;
  /** The number of those at which a node was crashed. */
  readonly crashedSites: number;
  /** Set if a run in it had a violation. The file operations of such a run are not counted, and get no crashes. */
  readonly hasViolation?: true;
  /** Set if it is a test by itself, so that the search has aimed no crashes in it. */
  readonly isWithoutCrashes?: true;
  /** Why it was not reached: the search ended before its `run`, or its runs showed no `failover` or no `snapshot`. */
  readonly lacks?: 'run' | 'failover' | 'snapshot';
  /** The declaration that would help to reach it. */
  readonly needs?: string;
  /** Whether the returning node was seen to install a snapshot. Present if its peers took one while it was away. */
  readonly hasInstalledSnapshot?: boolean;
}

interface Tally extends CrashTally {
  isReached: boolean;
  lacks: SituationCoverage['lacks'];
  hasInstalledSnapshot?: boolean;
  /** Whether a recorded run was meant to reveal file operations. */
  isSurveyed: boolean;
}

/** A survey as plain data. A later search plans its series again, and finds it there. */
interface SurveyId {
  readonly series: number;
  /** Its situation, and the number of earlier surveys of that situation in the series. */
  readonly name: string;
  /** Present if the survey has already been adapted, because an earlier run of it lacked its evidence. */
  readonly retry?: Adaptation;
}

/** A run of the queue. */
interface Attempt extends SurveyId {
  readonly survey: Survey;
}

export interface SituationsState {
  readonly series: number;
  readonly pending: readonly SurveyId[];
  readonly tallies: Map<string, Tally>;
  readonly needsLargerLoad: boolean;
}

/** The surveys of a system without a leader wait for ever. */
const awaitingLeaderMax = 100;

/** The next series begins once the attempts that remain of a series have at least this rank. */
const ranksPerSeries = 1.75;

/** A failover that has not happened gets one more run, with phases that are this many times as long. */
const retriedPhases = 5;

/** One series in this many waits in full between its final reads, because some violations appear late. */
const patientOneIn = 3;

/** The presets weigh 8 together. Later series mostly reveal the same file operations again. */
const weights = { firstSeries: 8, laterSeries: 4 };

/** In a cluster, episodes gain weight with each job. The first series must keep up, or its costly situations would never run. */
const urgency = { afterJobs: 30, perJob: 6 };

function hasReached(spec: TestSpec, { injected = [], abort }: JobReport): boolean {
  const faults = injected.map(({ fault }) => fault);
  const calls = faults.flatMap((fault) => (fault.f === 'end-operations' && fault.calls) || []);
  const isDone = ({ f }: (typeof faults)[number]): boolean =>
    f === 'operate' ? calls.some(({ ok }) => ok > 0) : faults.some((each) => each.f === f);
  return abort === undefined && entriesOf(spec).every(({ fault }) => isDone(fault));
}

export class SituationRuns implements Strategy {
  readonly name = 'situations';
  readonly #context: ProgramContext;
  readonly #crashes: CrashPoints;
  readonly #random: Random;
  readonly #pending = new FairQueue<Attempt>();
  #tallies = new Map<string, Tally>();
  readonly #observations: Observations;
  readonly #awaitingLeader: Attempt[] = [];
  /** Whether the smallest load has caused no snapshot. */
  #needsLargerLoad = false;
  #series = 0;

  constructor(context: ProgramContext, crashes: CrashPoints) {
    this.#context = context;
    this.#crashes = crashes;
    this.#observations = context.corpus.observations;
    this.#random = randomStream(context.space.base.seed, 'situations');
  }

  get weight(): number {
    const { space, corpus } = this.#context;
    if (this.#series > 1) return weights.laterSeries;
    const overdueJobs = space.isReplicated ? Math.max(0, corpus.jobs - urgency.afterJobs) : 0;
    return weights.firstSeries + urgency.perJob * overdueJobs;
  }

  get whyUnavailable(): string | undefined {
    return whyNoSituations(this.#context);
  }

  /** The situations in the order in which they were planned. */
  get coverage(): readonly SituationCoverage[] {
    return [...this.#tallies].map(
      ([situation, { isReached, hasViolation, isSurveyed, sites, crashedSites, lacks, hasInstalledSnapshot }]) => ({
        situation,
        isReached,
        sites: sites.size,
        crashedSites: crashedSites.size,
        ...(hasViolation && { hasViolation }),
        ...(isReached && !isSurveyed && { isWithoutCrashes: true }),
        ...(!isReached && lacks && { lacks }),
        ...(!isReached && lacks === 'snapshot' && { needs: declarationOf('tuning', this.#context.space) }),
        ...(hasInstalledSnapshot !== undefined && { hasInstalledSnapshot }),
      }),
    );
  }

  /** The file operations of each situation, about in the order in which the nodes make them. */
  get sites(): ReadonlyMap<string, readonly string[]> {
    return new Map([...this.#tallies].map(([situation, { sites }]) => [situation, [...sites]]));
  }

  propose(): Candidate | undefined {
    const { starts } = this.#context;
    if (this.#hasLeader) for (const attempt of this.#awaitingLeader.splice(0)) this.#queue(attempt);
    const seriesRank = ranksPerSeries * this.#series;
    if ((this.#pending.nextRank ?? seriesRank) >= seriesRank) {
      // The crashes of a further series would only wait behind those that are known.
      if (this.#series > 1 && this.#crashes.nextRank < seriesRank) return undefined;
      this.#addSeries();
    }
    const pending = this.#pending.take();
    if (pending === undefined) return undefined;
    const attempt = this.#adapted(pending);
    const { survey, series } = attempt;
    const isPatient = series % patientOneIn === patientOneIn - 1;
    return {
      spec: starts.withBootSeed(isPatient ? survey.spec : starts.pace.withFailoverTime(survey.spec), survey.bootSeed),
      situation: survey.situation.name,
      sharesDiscoveries: survey.situation.isWithoutCrashes,
      isHeavy: survey.situation.isHeavy === true,
      onResult: (entry) => {
        this.#pending.finish(pending);
        this.#record(attempt, entry);
      },
    };
  }

  save(): SituationsState {
    const attempts = [...this.#pending.save().entries.map(({ item }) => item), ...this.#awaitingLeader];
    const pending = attempts.map(({ survey: _, ...id }) => id);
    return { series: this.#series, pending, tallies: this.#tallies, needsLargerLoad: this.#needsLargerLoad };
  }

  restore({ series, pending, tallies, needsLargerLoad }: SituationsState): void {
    this.#series = series;
    this.#tallies = tallies;
    this.#needsLargerLoad = needsLargerLoad;
    for (const [number, ids] of groupBy(pending, (id) => id.series)) {
      for (const attempt of this.#attemptsOf(number)) {
        const id = ids.find(({ name }) => name === attempt.name);
        if (id?.retry !== undefined) this.#queueRetry(attempt, id.retry);
        else if (id !== undefined) this.#queue(attempt);
      }
    }
  }

  #record(attempt: Attempt, entry: Entry): void {
    const { survey, series } = attempt;
    const { name, subject, fromMs, isWithoutCrashes } = survey.situation;
    const { spec, report } = entry;
    const tally = this.#tallyOf(survey);
    tally.hasViolation ||= report.findings.length > 0;
    tally.isSurveyed ||= !isWithoutCrashes;
    const hasFaults = hasReached(spec, report);
    tally.lacks = hasFaults ? this.#weighEvidence(survey, report) : undefined;
    tally.isReached ||= hasFaults && tally.lacks === undefined;
    if (tally.lacks !== undefined && report.findings.length === 0) this.#retry(attempt);
    // Without a snapshot, cheaper situations have the same file operations.
    if (tally.lacks === 'snapshot' || isWithoutCrashes) return;
    const { stage } = survey;
    const kinds: readonly CrashKind[] = stage.losesPower ? ['kill', 'lose-unfsynced'] : ['kill'];
    const phase = fromMs === 0 ? undefined : { situation: name, fromNs: fromMs * nsPerMs };
    this.#crashes.add({ situation: name, tally, stage, kinds, subject, phase, series }, entry);
  }

  get #hasLeader(): boolean {
    return this.#context.space.hasPrimaries;
  }

  #addSeries(): void {
    for (const attempt of this.#attemptsOf(this.#series++)) {
      // A larger load is too costly to repeat in each series.
      const isTooCostly =
        attempt.series > 0 && attempt.survey.situation.evidence === 'snapshot' && this.#needsLargerLoad;
      if (!isTooCostly) this.#queue(attempt);
    }
  }

  #attemptsOf(series: number): readonly Attempt[] {
    return surveysOfSeries(series, this.#context.space, this.#random).map((survey, index, all) => {
      const { name } = survey.situation;
      const earlier = all.slice(0, index).filter(({ situation }) => situation.name === name);
      return { survey, series, name: `${name} ${earlier.length}` };
    });
  }

  #queue(attempt: Attempt): void {
    const { survey, series, name } = attempt;
    if (survey.situation.needsLeader && !this.#hasLeader) {
      if (this.#awaitingLeader.length < awaitingLeaderMax) this.#awaitingLeader.push(attempt);
      return;
    }
    this.#tallyOf(survey);
    const priority = {
      rank: ranksPerSeries * series + survey.rank,
      group: `surveys ${series} ${survey.rank}`,
      itemsPerRank: 24,
    };
    this.#pending.addOnce(`survey ${series} ${name}`, attempt, priority);
  }

  #adapted(attempt: Attempt): Attempt {
    const { survey, retry } = attempt;
    if (retry) return attempt;
    const phaseMs = this.#context.starts.pace.phaseMsOf(survey.stage.phaseMs);
    return { ...attempt, survey: survey.adapted({ phaseMs, hasPrimaries: this.#hasLeader, snapshotLoad: 0 }) };
  }

  /** Learns from a survey that has injected its faults. Returns the evidence that it lacks, if any. */
  #weighEvidence(survey: Survey, report: JobReport): Tally['lacks'] {
    const { name, evidence, restartsPeers, subject, fromMs } = survey.situation;
    const { behaviour } = report;
    if (behaviour === undefined) return evidence;
    if (name === 'election') this.#observations.recordFailover(report);
    if (!restartsPeers) return behaviour.failoverMs === undefined ? evidence : undefined;
    const absence = { node: subject!, untilNs: fromMs * nsPerMs };
    const writesPerSnapshot = writesPerSnapshotOf(behaviour, absence);
    if (!survey.isTuned) this.#observations.recordSnapshots(writesPerSnapshot, behaviour.writes);
    if (writesPerSnapshot === undefined) return evidence;
    this.#tallyOf(survey).hasInstalledSnapshot ||= hasInstalledSnapshot(behaviour, absence);
    return undefined;
  }

  /** Repeats a survey of the first series with longer phases, or with the next load. */
  #retry(attempt: Attempt): void {
    const { situation, stage } = attempt.survey;
    const needsLoad = situation.evidence === 'snapshot';
    const snapshotLoad = needsLoad ? stage.snapshotLoad + 1 : 0;
    if (attempt.series > 0 || (needsLoad ? snapshotLoad === snapshotLoads.length : attempt.retry)) return;
    this.#needsLargerLoad ||= needsLoad;
    const phaseMs = stage.phaseMs * (needsLoad ? 1 : retriedPhases);
    this.#queueRetry(attempt, { phaseMs, hasPrimaries: stage.hasPrimaries, snapshotLoad });
  }

  #queueRetry(attempt: Attempt, retry: Adaptation): void {
    const { rank } = snapshotLoads[retry.snapshotLoad]!;
    const survey = { ...attempt.survey.adapted(retry), rank };
    const group = `retry ${attempt.survey.situation.name} ${retry.snapshotLoad}`;
    this.#pending.addOnce(group, { ...attempt, survey, retry }, { rank, group, itemsPerRank: 1 });
  }

  #tallyOf({ situation }: Survey): Tally {
    return getOrInsert(
      this.#tallies,
      situation.name,
      (): Tally => ({
        isReached: false,
        hasViolation: false,
        lacks: 'run',
        isSurveyed: false,
        sites: new Set(),
        crashedSites: new Set(),
      }),
    );
  }
}
