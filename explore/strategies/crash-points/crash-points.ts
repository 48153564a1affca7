/**
 * Gives each crash point a kill and a power failure, by repeating the run that reached it, as ALICE (Pillai et al., OSDI 2014) and
 * CrashMonkey (Mohan et al., OSDI 2018) do. The rarest points come first. The recovery from each crash reveals further points. Only when
 * all have been tried does it repeat them, at other visits and with other settings.
 */

import { getOrInsert } from '../../../checkers/group-by.ts';
import { specOptions } from '../../../harness/options/spec-options.ts';
import type { FileOperation } from '../../../harness/recording/file-operations.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { nsPerMs, nsPerS } from '../../../history/time-units.ts';
import type { Candidate, Entry } from '../../corpus/entry.ts';
import type { JobReport } from '../../runs/job.ts';
import { FairQueue, type QueueState } from '../../scheduler/fair-queue.ts';
import type { Strategy } from '../../scheduler/strategy.ts';
import { entriesOf } from '../../space/site-schedules.ts';
import { type ProgramContext, whyTurnedOff } from '../context.ts';
import type { CrashKind } from '../situations/situations.ts';
import { whyNoSituations } from '../situations/untried.ts';
import { type Crash, nodesDownAt, runWith, type Sequel } from './crash-runs.ts';
import {
  type CrashPoint,
  keyOf,
  type Phase,
  pointsOf,
  rankOf,
  rareWorkAmong,
  sequenceOf,
  type VisitedPoint,
} from './points.ts';

export interface CrashPointCoverage extends CrashPoint {
  /** The kinds of crash that have hit a node there. */
  readonly crashes: readonly string[];
  /** Whether it has had a kill, and also a power failure if the target must survive those. */
  readonly isTried: boolean;
  /** Set if it occurred only while another fault was being injected, so that no crash could wait for it. */
  readonly isUnreachable?: true;
}

/** The results of the crashes in one situation. */
export interface CrashTally {
  hasViolation: boolean;
  /** The sites of each run are in the order of their visits. */
  readonly sites: Set<string>;
  readonly crashedSites: Set<string>;
}

/** A run whose file operations get crashes. */
export interface Source {
  readonly situation: string;
  readonly tally: CrashTally;
  readonly stage: Crash['stage'];
  readonly kinds: readonly CrashKind[];
  /** The node that does the situation's work, if it is known. */
  readonly subject: string | undefined;
  /** Absent if the run has only a load. */
  readonly phase: Phase | undefined;
  /** Each series has its own settings. */
  readonly series: number;
}

interface PointRecord {
  readonly point: CrashPoint;
  readonly kinds: readonly CrashKind[];
  readonly crashes: Set<CrashKind>;
  /** The number of runs whose visits of the point have been queued. */
  sources: number;
}

interface Attempt extends Omit<Crash, 'stage' | 'visit'> {
  readonly source: Source;
  readonly record: PointRecord;
  /** Set if the run has crashed at the point before, and this crash hits the recurrence of its work. */
  readonly isSecond?: boolean;
  /** If the crash misses the first, the next is tried. */
  readonly visits: readonly FileOperation[];
  readonly rank: number;
}

export interface CrashPointsState {
  readonly queue: QueueState<Attempt>;
  readonly records: Map<string, PointRecord>;
}

export const crashPointsMax = 20_000;

/** The presets weigh 8 together. */
const weights = { firstAttempts: 48, repetitions: 8 };

/** A repetition has at least this rank, so that it follows all first attempts. */
const repetitionRank = 1000;

/** These are added to the rank of an attempt. */
const demotions = {
  powerFailure: 0.125,
  otherNode: 0.5,
  /** For each other context that has the same sequence of calls. */
  perContext: 0.5,
  perDoubledLoad: 0.5,
  lessLikelySequel: 0.75,
  /** Twice for a power failure, which leaves less behind. */
  continued: 1,
};

/** The attempts of one situation take turns with those of the others. */
const attemptsPerRank = 8;

/** The number of ops before a visit, up to which its run is cheap. */
const cheapOpsMax = 700;

const opsBefore = ({ rate }: TestSpec, { atNs }: FileOperation): number => (rate * atNs) / nsPerS;

/** A trigger cannot fire until the previous fault is complete. */
const isInjecting = ({ injected = [] }: JobReport, atNs: number): boolean =>
  injected.filter(({ at }) => at <= atNs).length % 2 === 1;

/** A waiting trigger shifts a native program's time a little, and each visit that it skips delays the program further. */
const toleranceNs = { base: 20_000, perSkip: 400_000 };

function hasHit({ site, node, atNs, skip }: FileOperation, { fileOperations = [] }: JobReport): boolean {
  const hits = fileOperations.filter((each) => each.fault !== undefined && each.site === site && each.node === node);
  return hits.some((each) => Math.abs(each.atNs - atNs) <= toleranceNs.base + skip * toleranceNs.perSkip);
}

export class CrashPoints implements Strategy {
  readonly name = 'crash-points';
  readonly #context: ProgramContext;
  readonly #pending = new FairQueue<Attempt>();
  #records = new Map<string, PointRecord>();
  /** The number of known points with each sequence of calls. */
  readonly #contexts = new Map<string, number>();

  constructor(context: ProgramContext) {
    this.#context = context;
  }

  get whyUnavailable(): string | undefined {
    const { space } = this.#context;
    return whyTurnedOff(space, this.name) ?? whyTurnedOff(space, 'aiming') ?? whyNoSituations(this.#context);
  }

  get weight(): number {
    return this.nextRank < repetitionRank ? weights.firstAttempts : weights.repetitions;
  }

  /** The rank of the best attempt that is still to be made. */
  get nextRank(): number {
    return (this.whyUnavailable === undefined ? this.#pending.nextRank : undefined) ?? Number.POSITIVE_INFINITY;
  }

  /** The points in the order of their discovery. */
  get coverage(): readonly CrashPointCoverage[] {
    return [...this.#records.values()].map(({ point, kinds, crashes, sources }) => ({
      ...point,
      crashes: [...crashes].sort(),
      isTried: kinds.every((kind) => crashes.has(kind)),
      ...(sources === 0 && { isUnreachable: true }),
    }));
  }

  save(): CrashPointsState {
    return { queue: this.#pending.save(), records: this.#records };
  }

  restore({ queue, records }: CrashPointsState): void {
    this.#pending.restore(queue);
    this.#records = records;
    for (const { point } of records.values()) this.#countContext(point);
  }

  /** Lists the points of a run, and queues their crashes. */
  add(source: Source, { spec, report }: Entry): void {
    // Further crashes would only find the same violation again.
    if (report.findings.length > 0) return;
    const { phase, tally } = source;
    const all = report.fileOperations ?? [];
    const isAfterCrash = phase !== undefined && phase.situation === undefined;
    const operations = all.filter(
      ({ atNs, isInStart }) =>
        atNs < spec.timeLimitMs * nsPerMs && (!isAfterCrash || (isInStart && atNs >= phase.fromNs)),
    );
    const points = pointsOf(operations, phase);
    for (const { point } of points) tally.sites.add(point.site);
    const attempts = points.flatMap((visited) => this.#attemptsAt(visited, rankOf(visited, all), source, spec, report));
    for (const attempt of attempts.sort((a, b) => a.rank - b.rank)) this.#queue(attempt);
  }

  #countContext(point: CrashPoint): void {
    this.#contexts.set(sequenceOf(point), (this.#contexts.get(sequenceOf(point)) ?? 0) + 1);
  }

  #recordOf(point: CrashPoint, { kinds }: Source): PointRecord | undefined {
    if (this.#records.size >= crashPointsMax) return this.#records.get(keyOf(point));
    return getOrInsert(this.#records, keyOf(point), () => {
      this.#countContext(point);
      return { point, kinds, crashes: new Set(), sources: 0 };
    });
  }

  #attemptsAt(visited: VisitedPoint, ownRank: number, source: Source, spec: TestSpec, report: JobReport): Attempt[] {
    const { point } = visited;
    const { subject, stage, kinds } = source;
    const record = this.#recordOf(point, source);
    const usable = visited.visits.filter(({ atNs }) => !isInjecting(report, atNs));
    const ofSubject = usable.filter(({ node }) => node === subject);
    const visits = ofSubject.length > 0 ? ofSubject : usable.filter(({ node }) => node === usable[0]!.node);
    const [first, second] = visits;
    // Every crash reveals a recovery, and most are alike.
    const sourcesMax = point.context === 'recovery' ? 4 * (source.series + 1) : 2 * (source.series + 1);
    if (record === undefined || first === undefined || record.sources >= sourcesMax) return [];
    const rank =
      ownRank +
      repetitionRank * record.sources++ +
      demotions.perContext * (this.#contexts.get(sequenceOf(point))! - 1) +
      demotions.perDoubledLoad * (32 - Math.clz32(opsBefore(spec, first) / cheapOpsMax)) +
      (point.situation === undefined || first.node === (subject ?? first.node) ? 0 : demotions.otherNode);
    // The second time, the work has the results of the first to replace.
    const prefersSecond = second !== undefined && opsBefore(spec, second) <= cheapOpsMax;
    const [preferred, others] = prefersSecond
      ? [[second, ...visits.slice(2), first], [first]]
      : [visits, visits.slice(1)];
    const down = nodesDownAt(report.injected ?? [], first.atNs);
    const sequels: (readonly [Sequel, readonly FileOperation[], demotion: number])[] = [
      // Without nodes that are down, there is no other majority to bring back.
      ['checked', preferred, down.length > 0 && stage.nodes.length >= 3 ? demotions.lessLikelySequel : 0],
      ['checked', others, repetitionRank],
      ['with-peers', stage.nodes.length < 3 ? [] : visits, down.length > 0 ? 0 : demotions.lessLikelySequel],
      ['continued', specOptions(spec).loadUntilMs === undefined ? visits : [], demotions.continued],
    ];
    return sequels.flatMap(([sequel, chosen, demotion]) =>
      (chosen.length === 0 ? [] : kinds).map((kind) => {
        const ofKind = kind === 'kill' ? 0 : sequel === 'continued' ? demotions.continued : demotions.powerFailure;
        return { source, record, spec, visits: chosen, down, kind, sequel, rank: rank + demotion + ofKind };
      }),
    );
  }

  #queue(attempt: Attempt): void {
    const { source, record, spec, visits, kind, sequel, rank, isSecond } = attempt;
    const key = [keyOf(record.point), kind, sequel, isSecond, spec.seed, visits[0]!.atNs].join();
    const group = [source.situation, sequel, isSecond, Math.floor(rank / repetitionRank)].join();
    // A second crash completes an attempt that has already had its turn.
    const itemsPerRank = isSecond ? Number.POSITIVE_INFINITY : attemptsPerRank;
    this.#pending.addOnce(key, attempt, { rank, group, itemsPerRank });
  }

  propose(): Candidate | undefined {
    const attempt = this.#pending.take();
    if (attempt === undefined) return undefined;
    const { source, visits, kind, sequel } = attempt;
    const visit = visits[0]!;
    const { spec, restartNs } = runWith({ ...attempt, stage: source.stage, visit });
    return {
      spec,
      situation: source.situation,
      isHeavy: opsBefore(spec, visit) > cheapOpsMax,
      // A crash that is harmless in one series says nothing about another, whose workload may check more.
      aim: { site: visit.site, aim: [source.series, source.situation, kind, sequel].join() },
      onResult: (entry) => this.#record(attempt, entry, restartNs),
    };
  }

  #record(attempt: Attempt, entry: Entry, restartNs: number): void {
    const { source, record, visits, kind, sequel } = attempt;
    const [visit, ...others] = visits;
    this.#pending.finish(attempt);
    source.tally.hasViolation ||= entry.report.findings.length > 0;
    const { validWhole, findings } = entry.report;
    // A run has no verdict if, for example, its load ends before an op has succeeded.
    if (!hasHit(visit!, entry.report) || validWhole + findings.length === 0) {
      if (others.length > 0) this.#queue({ ...attempt, visits: others });
      return;
    }
    if (sequel === 'continued') this.#queueSecondCrashes(attempt, entry, restartNs);
    // Later writes may hide the damage of a continued run.
    if (sequel === 'continued' || attempt.isSecond) return;
    record.crashes.add(kind);
    source.tally.crashedSites.add(visit!.site);
    this.add({ ...source, subject: visit!.node, phase: { fromNs: restartNs } }, entry);
  }

  /** The work may trust or overwrite what the first crash has left, and its next occurrence may repair that damage. */
  #queueSecondCrashes(attempt: Attempt, { spec, report }: Entry, restartNs: number): void {
    if (report.findings.length > 0) return;
    const [{ node, site }] = attempt.visits as [FileOperation];
    const later = (report.fileOperations ?? []).filter(
      (each) => each.node === node && each.atNs > restartNs && each.atNs < entriesOf(spec).at(-1)!.at,
    );
    const isAffected = (each: FileOperation): boolean =>
      each.site === site || !this.#contexts.has(sequenceOf({ site: each.site, after: each.after }));
    const work = rareWorkAmong(later).find((operations) => operations.some(isAffected)) ?? [];
    for (const visit of [work.find((each) => each.site === site), work.at(-1)])
      if (visit !== undefined) this.#queue({ ...attempt, spec, visits: [visit], sequel: 'checked', isSecond: true });
  }
}
