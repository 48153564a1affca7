/**
 * Aims faults at the I/O sites of simulated programs, as Filibuster (Meiklejohn et al., SoCC 2021) and CrashMonkey (Mohan
 * et al., OSDI 2018) do. A run without faults reveals the sites. Each later run repeats one that visited a site, with one
 * more fault at that visit. Those runs reveal the sites of error handling and recovery in turn. Faults are combined at
 * random only after every site has had each kind of fault. The program's timers are treated alike, but get a burst of ops.
 *
 * If a scenario has to wait after a fault, its run is repeated with a fault period that includes the wait. The work that
 * resumes in it, such as the retry of a job, then gets a second fault.
 */

import { getOrInsert, groupBy } from '../../../checkers/group-by.ts';
import { burstMs } from '../../../harness/generators/time.ts';
import { isSupervised } from '../../../harness/options/spec-options.ts';
import { type IoSite, isRead, type SiteVisit, visitsMax } from '../../../harness/recording/io-sites.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import type { Random } from '../../../harness/support/random.ts';
import { nsPerMs, nsPerS } from '../../../history/time-units.ts';
import type { Candidate, Entry } from '../../corpus/entry.ts';
import type { JobReport } from '../../runs/job.ts';
import type { FairQueue, Priority } from '../../scheduler/fair-queue.ts';
import type { FaultPeriods } from '../../scheduler/fault-periods.ts';
import { type SearchSpace, withDiskModel } from '../../space/settings.ts';
import {
  type Aim,
  aims,
  interruptsStart,
  isBrief,
  limitsOutages,
  mayBurst,
  usableAimsOf,
} from '../../space/site-aims.ts';
import {
  burstsOf,
  canRecur,
  entriesOf,
  hasDiskFaults,
  isCold,
  lastFaultNs,
  startedCold,
  withBursts,
  withFault,
  withFaultsUntil,
  withRecurringFault,
} from '../../space/site-schedules.ts';
import type { ProgramContext } from '../context.ts';
import { discoveriesOf } from './discoveries.ts';

const entriesMax = 6;
const recordingsMax = 50;
const burstRank = 2;

/** These are added to the rank of a fault. */
const demotions = {
  /** For a site that only a run with random faults has reached. Repeating that run is costly, and its finding is harder to shrink. */
  discovery: 0.5,
};

/** A scenario's fault period leaves at least this much time for an aimed fault. */
const faultMsMin = 500;

/** The timers of a native program are unknown, so its responses are delayed past the common timeouts. */
const commonTimeouts = [1000, 5000, 30_000].map((lengthMs) => ({ lengthMs, leftMs: lengthMs }));
const timeoutMsMax = 120_000;

/** A site with the visits to choose from, and the run that made them. */
interface Recorded {
  readonly spec: TestSpec;
  readonly site: IoSite;
  /** The last fault that was aimed in that run. */
  readonly last?: PlannedFault | undefined;
}

interface Attempt extends Recorded {
  /** Absent for a burst of ops at a timer. */
  readonly aim?: Aim;
}

type AimedAttempt = Attempt & { readonly aim: Aim };

/** The last fault of a planned run. */
interface PlannedFault extends AimedAttempt {
  readonly visit: SiteVisit;
  /** The times at which all of the run's faults are expected. */
  readonly visitsNs: readonly number[];
}

/** A further fault for an earlier run, or a complete run. Most never get their turn, so each is built only then. */
export type PendingSiteRun = Attempt | Omit<Recorded, 'site'>;

export interface SiteFaultsState {
  readonly usualResumptionsNs: Map<string, number[]>;
}

export class SiteFaults {
  readonly #aims: readonly Aim[];
  readonly #mayBurst: boolean;
  readonly #coldStarts: SearchSpace['coldStarts'];
  readonly #givenBursts: number;
  readonly #periods: FaultPeriods | undefined;
  readonly #context: ProgramContext;
  readonly #pending: FairQueue<PendingSiteRun>;
  /** The sites of the latest runs. */
  readonly #recordings: (readonly Recorded[])[] = [];
  /** The times at which sites resume even without a fault. */
  #usualResumptionsNs = new Map<string, number[]>();

  constructor(context: ProgramContext, pending: FairQueue<PendingSiteRun>) {
    const { space, starts } = context;
    this.#context = context;
    this.#pending = pending;
    this.#mayBurst = mayBurst(space);
    this.#aims = usableAimsOf(space);
    const mayStartCold = this.#mayBurst && !limitsOutages(space) && this.#aims.some(interruptsStart);
    this.#coldStarts = mayStartCold ? space.coldStarts : undefined;
    this.#givenBursts = burstsOf(space.base).length;
    this.#periods = starts.periods;
  }

  /** Whether the search may inject any of these faults. */
  get hasFaults(): boolean {
    return this.#aims.length > 0;
  }

  /** Whether the search may make any of these runs. */
  get isEnabled(): boolean {
    return this.hasFaults || this.#mayBurst;
  }

  /** Combines a recent run with any further fault. Returns undefined if a new run without faults is due. */
  chooseAny(random: Random): Candidate | undefined {
    const attempt = this.#chooseAttempt(random);
    return attempt && this.#candidateOf(random, attempt, false);
  }

  candidateFor(random: Random, pending: PendingSiteRun): Candidate {
    return 'site' in pending ? this.#candidateOf(random, pending) : this.#runOf(pending.spec, pending.last);
  }

  /** Leaves out the latest runs, because `chooseAny` would repeat their faults. */
  save(): SiteFaultsState {
    return { usualResumptionsNs: this.#usualResumptionsNs };
  }

  restore({ usualResumptionsNs }: SiteFaultsState): void {
    this.#usualResumptionsNs = usualResumptionsNs;
  }

  #candidateOf(random: Random, attempt: Attempt, isFirstAttempt = true): Candidate {
    const { spec, site, aim, last } = attempt;
    // At its first visits, a program has little state to lose.
    const visit = random.pick(site.visits.slice(isFirstAttempt ? site.visits.length / 2 : 0));
    if (aim !== undefined) return this.#withAimedFault(random, { ...attempt, aim }, visit);
    // The timer fires in the middle of the burst.
    return this.#runOf(withBursts(spec, [Math.max(1, Math.floor(visit.atNs / nsPerMs) - burstMs / 2)]), last);
  }

  #withAimedFault(random: Random, attempt: AimedAttempt, visit: SiteVisit): Candidate {
    const { site, aim } = attempt;
    // Another interval would move the faults of a nemesis.
    const scaled = (attempt.spec.nemesis.length === 0 && this.#periods?.scaled(attempt.spec)) || attempt.spec;
    const faults = aim.faultsAt(visit, scaled)!;
    if (aim.recurs) return this.#runOf(withRecurringFault(random, scaled, site, aim, faults));
    // A delayed packet must arrive before the heal, which does not hasten it.
    const endMs = visit.atNs / nsPerMs + (faults[0].f === 'delay' ? faults[0].timeMs : 0) + faultMsMin;
    const spec = this.#periods === undefined ? scaled : withFaultsUntil(scaled, endMs + responseMsOf(aim, visit));
    // An entry that became due before an earlier fault has fired would cancel that fault.
    const { visitsNs = [] } = attempt.last ?? {};
    const previousNs = Math.max(visit.previousNs, ...visitsNs.filter((atNs) => atNs < visit.atNs));
    // After an outage that is much longer than the scenario, a correct client may back off for longer than the scenario waits.
    const outageMs = aim.isPerReceiver ? this.#periods?.lengthMsOf(spec) : undefined;
    const lastsMs = aim.lastsMs === undefined ? outageMs : aim.lastsMs + responseMsOf(aim, visit);
    const next = withDiskModel(random, withFault(spec, site, { ...visit, previousNs }, faults, lastsMs), [aim.nemesis]);
    return this.#runOf(next, { ...attempt, visit, visitsNs: [...visitsNs, visit.atNs] });
  }

  #runOf(spec: TestSpec, last?: PlannedFault): Candidate {
    const aim = last && { aim: { site: last.site.name, aim: last.aim } };
    return { spec, ...aim, onResult: (entry) => this.record(entry, last) };
  }

  /** Aims the brief faults at whatever a run of another strategy was the first to reach. */
  aimAtDiscoveries(entry: Entry): void {
    for (const { spec, site, feature } of discoveriesOf(entry)) {
      const attempts = this.#usablePartsOf({ spec, site }).flatMap((recorded) => this.#attemptsAt(recorded));
      // The disk model changes the timing, so a run without it would not reach the same visit.
      const repeatsRun = ({ nemesis }: Aim): boolean => nemesis !== 'lose-unfsynced' || hasDiskFaults(spec);
      for (const attempt of attempts.filter(({ aim }) => isBrief(aim) && repeatsRun(aim)))
        this.#queueAttempt('discovery', attempt, demotions.discovery + (spec.isScenario ? 4 : 0), feature);
    }
  }

  /** Continues from a run without faults, or from one of its own. */
  record(entry: Entry, last?: PlannedFault): void {
    const { spec, report, fired } = entry;
    const { sites, lines, validWhole, findings } = report;
    if (sites === undefined) return;
    if (last !== undefined && (spec.nemesis.length > 0 || spec.schedule?.episodes !== undefined)) {
      this.aimAtDiscoveries(entry);
      return;
    }
    if (last !== undefined && fired === undefined) {
      this.#retry(last);
      return;
    }
    const entries = entriesOf(spec);
    if (entries.length + burstsOf(spec).length - this.#givenBursts >= entriesMax) return;
    // Further faults would only find the same violation again.
    if (entries.length > 0 && findings.length > 0) return;
    // Only a cold start that works without a fault shows that the fault broke it.
    if (isCold(spec) && entries.length === 0 && validWhole === 0) return;
    const isNodeJs = (): boolean => isSupervised(spec) || Object.keys(lines).length > 0;
    const mayStartCold = this.#coldStarts === 'always' || (this.#coldStarts && isNodeJs());
    if (mayStartCold && sites.length > 0 && canRecur(spec))
      this.#pending.addOnce(
        'cold start',
        { spec: startedCold(spec) },
        { rank: 0, group: 'cold start', itemsPerRank: 1 },
      );
    const recording = sites.flatMap((site) => this.#usablePartsOf({ spec, site, last }));
    for (const [i, recorded] of recording.entries()) this.#queue(recorded, demotionOf(recorded, recording[i - 1]));
    if (validWhole > 0) this.#queueLongerRun(spec, report, last);
    if (recording.length > 0) this.#recordings.push(recording);
    if (this.#recordings.length > recordingsMax) this.#recordings.shift();
  }

  /** Tries a fault that did not fire once more, at the site's first other visit. */
  #retry({ spec, site, aim, visit, last }: PlannedFault): void {
    const other = site.visits.find((each) => each !== visit);
    if (other !== undefined) this.#queueAttempt('missed', { spec, site: { ...site, visits: [other] }, aim, last });
  }

  /** A scenario does each thing only once or twice, so every variant of its sites gets faults of its own. */
  #usablePartsOf({ spec, site: { timesNs: _, ...site }, last }: Recorded): readonly Recorded[] {
    if (site.kind === 'timer' ? !this.#mayBurst || isCold(spec) : !this.hasFaults) return [];
    const inTime = site.visits.filter(({ atNs }) => this.#allowsFaultAt(spec, atNs));
    const parts = spec.isScenario
      ? [...groupBy(inTime, ({ variant }) => variant).values()]
      : [inTime.slice(0, visitsMax)];
    return parts.flatMap((visits) => (visits.length === 0 ? [] : { spec, site: { ...site, visits }, last }));
  }

  #allowsFaultAt(spec: TestSpec, atNs: number): boolean {
    return this.#periods !== undefined || atNs < lastFaultNs(spec);
  }

  #queue(recorded: Recorded, demotion: number): void {
    const { spec, site } = recorded;
    if (site.kind === 'timer') {
      this.#pending.addOnce(site.name, recorded, { rank: burstRank, group: 'burst', itemsPerRank: 8 });
      return;
    }
    const attempts = this.#attemptsAt(recorded);
    if (attempts.length > 0) this.#context.corpus.listSite(site.name);
    for (const attempt of attempts) this.#queueAttempt('later visit', attempt, demotion);
    if (!spec.isScenario) return;
    if (demotion === 0) this.#queueFirstWrite(recorded);
    this.#queueResumption(recorded);
  }

  /** The first visit of a write often creates what the later ones only update. */
  #queueFirstWrite({ spec, site, last }: Recorded): void {
    if (site.visits.length < 2 || isRead(site.name)) return;
    for (const attempt of this.#attemptsAt({ spec, site: { ...site, visits: site.visits.slice(0, 1) }, last })) {
      if (!attempt.aim.isPerReceiver) this.#queueAttempt('first visit', attempt, 0.5 + attempt.aim.rank.change);
    }
  }

  /** Work that resumes long after a fault gets the same fault again first, because that is how retries run out. */
  #queueResumption({ spec, site, last: planned }: Recorded): void {
    const visit = site.visits.find(({ isResumption }) => isResumption);
    if (visit === undefined) return;
    const usualNs = getOrInsert(this.#usualResumptionsNs, [spec.workload, site.name, visit.variant].join(), () => []);
    if (usualNs.some((atNs) => Math.abs(atNs - visit.atNs) < nsPerS)) return;
    if (planned === undefined) usualNs.push(visit.atNs);
    if (planned === undefined || visit.atNs < entriesOf(spec).at(-1)!.at + nsPerS) return;
    for (const attempt of this.#attemptsAt({ spec, site: { ...site, visits: [visit] }, last: planned })) {
      if (attempt.aim !== planned.aim) this.#queueAttempt('resumption', attempt, 3);
      else {
        const priority = { rank: site.name === planned.site.name ? -1 : 0, group: 'same fault', itemsPerRank: 8 };
        this.#pending.addOnce([spec.schedule?.faults, site.name, visit.variant].join(), attempt, priority);
      }
    }
  }

  #queueLongerRun(spec: TestSpec, report: JobReport, last: PlannedFault | undefined): void {
    const waitMs = this.#periods?.waitMsOf(spec, report);
    if (waitMs === undefined || !this.hasFaults) return;
    const longer = withFaultsUntil(spec, report.faultPeriodMs! + waitMs);
    // Waits of about the same length probably have the same reason, such as a slow restart.
    const group = `wait of ${Math.clz32(waitMs)}`;
    const key = ['longer', spec.workload, spec.schedule?.faults].join();
    this.#pending.addOnce(key, { spec: longer, last }, { rank: 0, group, itemsPerRank: 2 });
  }

  /** Returns an attempt for each aim that applies to some of the visits. */
  #attemptsAt({ spec, site, last }: Recorded): readonly AimedAttempt[] {
    const applies = (aim: Aim): boolean =>
      (aim.kinds ?? ['step']).includes(site.kind) &&
      (!aim.recurs || canRecur(spec)) &&
      (!isCold(spec) || interruptsStart(aim));
    return this.#aims.filter(applies).flatMap((aim) =>
      (aim.outlastsTimeout ? this.#visitsByTimeout({ spec, site }) : [site.visits]).flatMap((all) => {
        const visits = all.filter((visit) => aim.faultsAt(visit, spec) !== undefined);
        return visits.length === 0 ? [] : { spec, site: { ...site, visits }, aim, last };
      }),
    );
  }

  /** Groups the answered visits by the lengths of their timeouts. Each keeps only the timeout of its group. */
  #visitsByTimeout({ spec, site }: Recorded): readonly (readonly SiteVisit[])[] {
    const visits = site.visits.flatMap((visit) => {
      const { atNs, responseNs, timeouts = commonTimeouts } = visit;
      if (responseNs === undefined) return [];
      return timeouts
        .filter(({ leftMs }) => leftMs <= timeoutMsMax && this.#allowsFaultAt(spec, atNs + leftMs * nsPerMs))
        .map(({ lengthMs, leftMs }) => ({ lengthMs, leftMs: leftMs - Math.floor(responseNs / nsPerMs) }))
        .flatMap((timeout) => (timeout.leftMs > 0 ? { ...visit, timeouts: [timeout] } : []));
    });
    // Lengths count as equal within a factor of two, because some have a random part.
    return [...groupBy(visits, ({ timeouts }) => Math.clz32(timeouts[0]!.lengthMs)).values()];
  }

  /** Makes each attempt once for each purpose. */
  #queueAttempt(purpose: string, attempt: AimedAttempt, rankChange = 0, feature = ''): void {
    const { spec, site, aim } = attempt;
    const [{ to, variant }] = site.visits as [SiteVisit];
    const fault = [purpose, aims.indexOf(aim), isCold(spec)].join();
    const place = aim.isPerReceiver ? to : [site.name, spec.isScenario && [spec.workload, variant]];
    const { rank, group, itemsPerRank } = priorityOf(attempt);
    const priority = { rank: rank + rankChange, group: `${fault} ${group} ${rankChange}`, itemsPerRank };
    this.#pending.addOnce([fault, this.#lengthClassOf(attempt), place, feature].join(), attempt, priority);
  }

  /** A fault whose length depends on the run or on a timeout is another fault if that length is very different. */
  #lengthClassOf({ spec, site, aim }: AimedAttempt): number {
    if (aim.outlastsTimeout) return Math.clz32(site.visits[0]!.timeouts![0]!.lengthMs);
    if (aim.lastsMs !== undefined && aim.nemesis !== 'packet') return 0;
    if (this.#periods === undefined) return spec.timeLimitMs;
    return Number(
      !aim.isPerReceiver && spec.schedule === undefined && spec.timeLimitMs > 10 * this.#periods.lengthMsOf(spec),
    );
  }

  #chooseAttempt(random: Random): Attempt | undefined {
    if (this.#recordings.length === 0 || random.chance(1, 4)) return undefined;
    const recorded = random.pick(random.pick(this.#recordings));
    if (recorded.site.kind === 'timer') return recorded;
    const attempts = this.#attemptsAt(recorded);
    return attempts.length === 0 ? undefined : random.pick(attempts);
  }
}

/** Returns how much longer a fault must last to catch the response. */
const responseMsOf = ({ outlastsTimeout }: Aim, { responseNs = 0 }: SiteVisit): number =>
  outlastsTimeout ? Math.ceil(responseNs / nsPerMs) : 0;

/**
 * Postpones the sites of a scenario that promise little. A fault at a pipelined request equals one at its predecessor, and
 * most sites that appear only after a fault belong to a restart, which loads modules and greets the database.
 */
function demotionOf({ spec, site }: Recorded, predecessor: Recorded | undefined): number {
  if (!spec.isScenario) return 0;
  if (spec.schedule !== undefined) return isRead(site.name) ? 4 : 1;
  const earlier = predecessor?.site.kind === site.kind && !isRead(predecessor.site.name) ? predecessor.site.visits : [];
  const isPipelined = ({ to, atNs }: SiteVisit): boolean =>
    to !== undefined && earlier.some((each) => each.atNs === atNs && each.to === to);
  return site.visits.every(isPipelined) ? 3 : 0;
}

/** Writes come first, and an application with hundreds of reads still gets every kind of fault at its writes early. */
function priorityOf({ site, aim }: AimedAttempt): Priority {
  const group = isRead(site.name) ? 'read' : 'change';
  const rank = aim.rank[group] + (group === 'read' ? 0.1 : 0);
  // All requests of a client share the code that handles its timeouts and reconnects, so a few of them say the most.
  if (aim.kinds !== undefined) return { rank, group: `${group} ${site.kind}`, itemsPerRank: 2 };
  return { rank, group, itemsPerRank: group === 'read' ? 4 : 16 };
}
