/** Learns which I/O sites the nodes visit during each activity, how often, and how soon. Episodes choose their failpoints from it. */

import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { type IoSite, isOnTemporaryFile, isRead, removesScratchFile } from '../../harness/recording/io-sites.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { hashName, type Random } from '../../harness/support/random.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { JobReport } from '../runs/job.ts';
import { targetOptionsOf } from '../space/settings.ts';
import { hasDiskFaults } from '../space/site-schedules.ts';
import { type Activity, type Period, periodsOf } from './activities.ts';

/** One visit of a site during an activity. */
export interface Place {
  readonly site: string;
  /** Whether it is a request, as opposed to a file operation. */
  readonly isRequest: boolean;
  /** The node that was seen to make it. */
  readonly node: string;
  /** The number of that node's earlier visits during the activity. */
  readonly skip: number;
  /** The time since the activity began. */
  readonly delayMs: number;
}

interface VisitedSite extends Pick<Place, 'site' | 'isRequest'> {
  readonly delaysMs: readonly number[];
}

/** The visits of one node during one occurrence of an activity. */
interface Trace {
  readonly node: string;
  readonly sites: readonly VisitedSite[];
  /** The hashes of its run's settings. */
  readonly settings: readonly number[];
  /** The disk model reveals further sites. */
  readonly hasDiskModel: boolean;
}

/** The run for which a place is chosen. */
interface PlannedRun {
  readonly spec: TestSpec;
  readonly hasDiskModel: boolean;
  /** Whether its clients are silent during the activity. */
  readonly isQuiet?: boolean;
}

const limits = { tracesPerActivity: 100, tracesPerRun: 3, sitesPerTrace: 100, visitsPerSite: 40 };

/** The routine load repeats itself after a few visits. */
const loadVisitsMax = 4;

/** Settings decide which rare work occurs, so the most similar of this many traces is taken. */
const tracesCompared = 6;

const settingsOf = (spec: TestSpec): readonly number[] =>
  [spec.workload, `${spec.nodes > 1}`, ...targetOptionsOf(spec)].map(hashName);

const keyOf = (activity: Activity, isSubject: boolean, isSilent = false): string =>
  `${activity}${isSubject && activity !== 'load' ? ' of subject' : ''}${isSilent ? ' in silence' : ''}`;

const visitCountOf = ({ sites }: Trace): number => sites.reduce((sum, { delaysMs }) => sum + delaysMs.length, 0);

function visitedIn({ fromNs, toNs }: Period, node: string, sites: readonly IoSite[]): readonly VisitedSite[] {
  const visited = sites.flatMap(({ name, visits, timesNs }) => {
    const within = (timesNs?.[node] ?? []).filter((ns) => ns >= fromNs && ns <= toNs).slice(0, limits.visitsPerSite);
    const delaysMs = within.map((ns) => Math.ceil((ns - fromNs) / nsPerMs));
    return within.length === 0 ? [] : { site: name, isRequest: visits[0]?.to !== undefined, delaysMs };
  });
  return visited.slice(0, limits.sitesPerTrace);
}

/** Either each site is equally likely, which favours the rare ones, or each visit is. */
const chooseSite = (random: Random, sites: readonly VisitedSite[]): VisitedSite =>
  random.pick(random.chance(1, 2) ? sites : sites.flatMap((site) => site.delaysMs.map(() => site)));

export type CatalogState = ReadonlyMap<string, Trace[]>;

export class SiteCatalog {
  /**
   * The latest traces of each activity. Those of its subject are kept apart from those of the other nodes. So are those without load,
   * because a failpoint at a visit that the load has caused would never fire during a silence.
   */
  #traces = new Map<string, Trace[]>();

  save(): CatalogState {
    return this.#traces;
  }

  restore(state: CatalogState): void {
    this.#traces = new Map(state);
  }

  add(spec: TestSpec, report: JobReport): void {
    if (report.sites === undefined || spec.isScenario || 'slow-disk' in report.faults) return;
    const useful = report.sites.filter(
      ({ name, kind }, _, all) =>
        kind === 'step' && !isOnTemporaryFile(name) && !isRead(name) && !removesScratchFile(name, all),
    );
    const common = { settings: settingsOf(spec), hasDiskModel: hasDiskFaults(spec) };
    // Crashes cut many traces short, so the later visits would otherwise become ever rarer.
    const periods = periodsOf(report).filter(
      ({ activity, isCutShort }) => !isCutShort || !this.#traces.has(keyOf(activity, true)),
    );
    const keyed = periods.flatMap((period) =>
      nodeIdsOf(spec).flatMap((node) => {
        const { activity, subjects, isSilent } = period;
        const trace = { ...common, node, sites: visitedIn(period, node, useful) };
        const isSubject = subjects.includes(node);
        // An empty trace without load shows that the activity has no I/O.
        return [
          ...(trace.sites.length > 0 ? [{ key: keyOf(activity, isSubject), trace }] : []),
          ...(isSilent ? [{ key: keyOf(activity, isSubject, true), trace }] : []),
        ];
      }),
    );
    for (const [key, ofRun] of groupBy(keyed, (each) => each.key)) {
      const longestFirst = ofRun.map(({ trace }) => trace).sort((a, b) => visitCountOf(b) - visitCountOf(a));
      const traces = getOrInsert(this.#traces, key, () => []);
      traces.push(...longestFirst.slice(0, limits.tracesPerRun));
      traces.splice(0, traces.length - limits.tracesPerActivity);
    }
  }

  /** Returns the most visits that the subject of an activity has made, or 0 if no run has shown any. */
  lengthOf(activity: Activity): number {
    return Math.max(0, ...this.#tracesOf(activity, true, true, () => true).map(visitCountOf));
  }

  #tracesOf(activity: Activity, isSubject: boolean, prefersSilent: boolean, fits: (trace: Trace) => boolean): Trace[] {
    const fitting = (isSilent: boolean): Trace[] =>
      (this.#traces.get(keyOf(activity, isSubject, isSilent)) ?? []).filter(fits);
    const preferred = prefersSilent ? fitting(true) : [];
    return preferred.length > 0 ? preferred : fitting(false);
  }

  /** Returns undefined if no run has shown a site. */
  choose(random: Random, run: PlannedRun, activity: Activity, isSubject: boolean): Place | undefined {
    const fits = ({ hasDiskModel }: Trace): boolean => run.hasDiskModel || !hasDiskModel;
    const traces = this.#tracesOf(activity, isSubject, run.isQuiet === true, fits);
    if (traces.length === 0) return undefined;
    const wanted = settingsOf(run.spec);
    const distanceOf = ({ settings }: Trace): number =>
      settings.length - 2 * settings.filter((each) => wanted.includes(each)).length;
    const drawn = Array.from({ length: tracesCompared }, () => random.pick(traces));
    const { node, sites } = drawn.reduce((closest, each) => (distanceOf(each) < distanceOf(closest) ? each : closest));
    if (sites.length === 0) return undefined;
    const { delaysMs, ...site } = chooseSite(random, sites);
    if (activity === 'load')
      return { ...site, node, skip: random.below(Math.min(loadVisitsMax, delaysMs.length)), delayMs: 0 };
    // The other strategies take the first visits, and a failpoint that comes too late costs no restart.
    const skip = Math.max(random.below(delaysMs.length), random.below(delaysMs.length));
    return { ...site, node, skip, delayMs: delaysMs[skip]! };
  }
}
