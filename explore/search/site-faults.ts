/**
 * Aims faults at the I/O sites of simulated programs, as Filibuster (Meiklejohn et al., SoCC 2021) and CrashMonkey (Mohan
 * et al., OSDI 2018) do. A run without faults reveals the sites. Each later run repeats one that visited a site, with one
 * more fault at that visit. Those runs reveal the sites of error handling and recovery in turn. Faults are combined at
 * random only after every site has had each kind of fault. The program's timers are treated alike, but get a burst of ops.
 */
import type { Fault } from '../../harness/fault.ts';
import { burstMs } from '../../harness/generators/time.ts';
import type { IoSite, SiteVisit } from '../../harness/io-sites.ts';
import { type OptionField, specOptions, withOptions } from '../../harness/options/spec-options.ts';
import type { Random } from '../../harness/random.ts';
import { readTimedFault, type TimedFault, writeInjectedFault } from '../../harness/schedule/fault-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { JobReport } from './job.ts';
import { type SearchSpace, withDiskModel } from './settings.ts';

/** An I/O site that a search has seen. */
export interface SiteCoverage {
  /** The request or file operation, with `*` in place of its data. */
  readonly site: string;
  /** The kinds of fault that were injected at it. */
  readonly faults: readonly string[];
}

interface Aim {
  readonly nemesis: string;
  /** The option with which the user restricts this nemesis. If it is given, the aim is not used. */
  readonly option?: OptionField;
  /** Lower ranks are tried first. */
  readonly rank: Readonly<Record<'read' | 'change', number>>;
  /** Returns the fault and its inverse, or undefined if it does not apply to the visit. */
  faultsAt(visit: SiteVisit, spec: TestSpec): readonly [Fault, Fault] | undefined;
  /** Absent if the fault lasts for most of the run, so that leases and timeouts expire. */
  readonly lastsMs?: number;
  /** Whether the fault recurs throughout the run, each time in a burst of ops. */
  readonly recurs?: boolean;
  /** Whether the fault concerns a receiver as a whole, so that one of its sites is enough. */
  readonly isPerReceiver?: boolean;
}

/** The restart does not wait, so that a further fault can interrupt the recovery. */
const crash = (f: 'kill' | 'lose-unfsynced', node: string): readonly [Fault, Fault] => [
  { f, nodes: [node] },
  { f: 'start', nodes: [node], waitMs: 0 },
];

const onLink =
  (fault: (links: { from: string; to: string }[], spec: TestSpec) => Fault): Aim['faultsAt'] =>
  ({ from, to }, spec) =>
    to === undefined ? undefined : [fault([{ from, to }], spec), { f: 'restore-packets' }];

const pause: Aim['faultsAt'] = ({ from }) => [
  { f: 'pause', nodes: [from] },
  { f: 'resume', nodes: [from] },
];

const kill = { nemesis: 'kill', option: 'kill', faultsAt: ({ from }: SiteVisit) => crash('kill', from) } as const;
const killReceiver = {
  ...kill,
  faultsAt: ({ to }: SiteVisit) => (to === undefined ? undefined : crash('kill', to)),
} as const;
const reset = (percent: number): Omit<Aim, 'rank'> => ({
  nemesis: 'reset',
  option: 'between',
  faultsAt: onLink((links) => ({ f: 'reset-connection', links, percent })),
  lastsMs: 50,
});

const aims: readonly Aim[] = [
  { ...kill, rank: { change: 0, read: 3 }, lastsMs: 300 },
  { nemesis: 'pause', option: 'pause', rank: { read: 0, change: 2 }, faultsAt: pause },
  {
    nemesis: 'lost-response',
    option: 'between',
    rank: { change: 1, read: 3 },
    faultsAt: onLink((links) => ({ f: 'lose-response', links, percent: 100, silenceMs: 0 })),
    lastsMs: 50,
  },
  {
    nemesis: 'lose-unfsynced',
    option: 'loseUnfsynced',
    rank: { change: 1, read: 4 },
    faultsAt: ({ from, to }) => (to === undefined ? crash('lose-unfsynced', from) : undefined),
    lastsMs: 300,
  },
  { ...reset(100), rank: { change: 2, read: 3 } },
  // Several ops overtake the held request, as after a change of priority in PCT (Burckhardt et al., ASPLOS 2010). In a long
  // run, the request also outlasts its caller's timeout.
  {
    nemesis: 'packet',
    option: 'between',
    rank: { change: 1, read: 2 },
    faultsAt: onLink((links, { timeLimitMs }) => ({
      f: 'delay',
      links,
      timeMs: Math.ceil(timeLimitMs / 10),
      jitterMs: 0,
    })),
    lastsMs: 20,
  },
  // A file operation has no link, so a short pause lets the other nodes overtake it.
  {
    nemesis: 'pause',
    option: 'pause',
    rank: { read: 2, change: 3 },
    faultsAt: (visit, spec) => (visit.to === undefined ? pause(visit, spec) : undefined),
    lastsMs: 100,
  },
  { ...killReceiver, rank: { change: 3, read: 4 }, lastsMs: 300 },
  // A long outage makes clients give up, or back off for good.
  { ...killReceiver, rank: { change: 0, read: 0 }, isPerReceiver: true },
  // A leak in an error path shows only when a pool is empty. Some requests pass, so that later ones can fail too.
  { ...reset(30), rank: { change: 0, read: 0 }, recurs: true, isPerReceiver: true },
  // A crash during a race needs several tries.
  { ...kill, rank: { change: 2, read: 4 }, lastsMs: 300, recurs: true },
];

/** Pools of ten connections are common. */
const recurrences = 16;
const recurrenceMsMin = 500;

/** Only the order of the runs depends on this guess. */
const changesNothing = /^(?:select|show|begin|start|[hm]?get|exists|info|ping|read|l?stat|f?access|open)/i;

/** An entry begins to wait for its site this long before the recorded visit, so that it still fires in a shrunk run. */
const leadNs = 50 * nsPerMs;
const entriesMax = 6;
const recordingsMax = 50;

/** A site, and a run that visits it. */
interface Recorded {
  readonly spec: TestSpec;
  readonly site: IoSite;
}

interface Attempt extends Recorded {
  /** Absent for a burst of ops at a timer. */
  readonly aim?: Aim;
}

/** A run without faults that reveals the sites of the nodes' first start. */
interface ColdStart {
  readonly spec: TestSpec;
  readonly site?: undefined;
  readonly aim?: undefined;
}

interface PlannedFault {
  readonly site: string;
  readonly f: string;
  readonly visitsNs: readonly number[];
}

const burstRank = 2;

const rankOf = ({ site, aim }: Attempt | ColdStart): number =>
  site === undefined ? 0 : (aim?.rank[changesNothing.test(site.name) ? 'read' : 'change'] ?? burstRank);

/** The options that limit the length of faults, or of the outages that they may cause. */
const outageOptions = ['nemesisIntervalMs', 'maxOutageMs', 'availability', 'minOk', 'maxLatency'];

const isBrief = ({ lastsMs, recurs, nemesis }: Aim): boolean =>
  lastsMs !== undefined && !recurs && nemesis !== 'packet';

const isTimer = ({ kind }: IoSite): boolean => kind === 'timer';

export class SiteFaults {
  readonly #aims: readonly Aim[];
  readonly #mayBurst: boolean;
  readonly #coldStarts: SearchSpace['coldStarts'];
  readonly #givenBursts: number;
  /** The kinds of fault that have been injected at each site. */
  readonly #injected = new Map<string, Set<string>>();
  readonly #pending: (Attempt | ColdStart)[] = [];
  /** The sites of the latest runs. */
  readonly #recordings: (readonly Recorded[])[] = [];
  /** The attempts that have been queued, so that each is made once. */
  readonly #queued = new Set<string>();
  /** The last fault of each planned run, and the times at which all of its faults are expected. */
  readonly #planned = new WeakMap<TestSpec, PlannedFault>();

  constructor({ base, fixed, nemeses, coldStarts }: SearchSpace) {
    const allowed = fixed.has('nemesis') ? base.nemesis : nemeses;
    const isUsable = ({ nemesis, option }: Aim): boolean =>
      allowed.includes(nemesis) && !fixed.has(option ?? '') && !(nemesis === 'kill' && fixed.has('restart'));
    const hasSites = base.simulator !== undefined && base.program === undefined;
    const limitsOutages = outageOptions.some((option) => fixed.has(option));
    this.#mayBurst = hasSites && !fixed.has('rate') && !fixed.has('burstAt');
    const fits = (aim: Aim): boolean => (limitsOutages ? isBrief(aim) : this.#mayBurst || !aim.recurs);
    this.#aims = hasSites ? aims.filter((aim) => isUsable(aim) && fits(aim)) : [];
    this.#coldStarts = this.#mayBurst && !limitsOutages && this.#aims.some(interruptsStart) ? coldStarts : undefined;
    this.#givenBursts = burstsOf(base).length;
  }

  /** Whether the search may inject any of these faults. */
  get hasFaults(): boolean {
    return this.#aims.length > 0;
  }

  /** Whether the search may make any of these runs. */
  get isEnabled(): boolean {
    return this.hasFaults || this.#mayBurst;
  }

  /** Whether some site still lacks a kind of fault. */
  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  get coverage(): readonly SiteCoverage[] {
    return [...this.#injected].map(([site, faults]) => ({ site, faults: [...faults] }));
  }

  /** Returns the next run, or undefined if a new run without faults is due. */
  next(random: Random): TestSpec | undefined {
    const isFirstAttempt = this.hasPending;
    const attempt = this.#pending.shift() ?? this.#chooseAttempt(random);
    if (attempt?.site === undefined) return attempt?.spec;
    const { spec, site, aim } = attempt;
    // At its first visits, a program has little state to lose.
    const visit = random.pick(site.visits.slice(isFirstAttempt ? site.visits.length / 2 : 0));
    const planned = this.#planned.get(spec);
    if (aim === undefined) {
      // The timer fires in the middle of the burst.
      const next = withBursts(spec, [Math.max(1, Math.floor(visit.atNs / nsPerMs) - burstMs / 2)]);
      if (planned !== undefined) this.#planned.set(next, planned);
      return next;
    }
    const faults = aim.faultsAt(visit, spec);
    if (faults === undefined) return undefined;
    if (aim.recurs) return canRecur(spec) ? withRecurringFault(random, { spec, site, aim }, faults) : undefined;
    // An entry that became due before an earlier fault has fired would cancel that fault.
    const { visitsNs = [] } = planned ?? {};
    const previousNs = Math.max(visit.previousNs, ...visitsNs.filter((atNs) => atNs < visit.atNs));
    const next = withDiskModel(random, withFault(spec, site, { ...visit, previousNs }, faults, aim.lastsMs), [
      aim.nemesis,
    ]);
    this.#planned.set(next, { site: site.name, f: faults[0].f, visitsNs: [...visitsNs, visit.atNs] });
    return next;
  }

  record(spec: TestSpec, { sites = [], faults, lines, validWhole }: JobReport): void {
    const { site, f } = this.#planned.get(spec) ?? {};
    const entries = entriesOf(spec);
    if (f !== undefined && faults[f] === entries.filter(({ fault }) => fault.f === f).length)
      this.#injected.get(site as string)?.add(f);
    if (entries.length + burstsOf(spec).length - this.#givenBursts >= entriesMax) return;
    // Only a cold start that works without a fault shows that the fault broke it.
    if (isCold(spec) && entries.length === 0 && validWhole === 0) return;
    const mayStartCold = this.#coldStarts === 'always' || (this.#coldStarts && Object.keys(lines).length > 0);
    if (mayStartCold && sites.length > 0 && canRecur(spec)) this.#queueOnce('cold start', { spec: startedCold(spec) });
    const usable = sites.filter((each) => (isTimer(each) ? this.#mayBurst && !isCold(spec) : this.hasFaults));
    const underLoad = usable.flatMap(({ visits, ...site }) => {
      const early = visits.filter(({ atNs }) => atNs < lastFaultNs(spec));
      return early.length === 0 ? [] : [{ spec, site: { ...site, visits: early } }];
    });
    for (const recorded of underLoad) this.#queue(recorded);
    this.#pending.sort((a, b) => rankOf(a) - rankOf(b));
    if (underLoad.length > 0) this.#recordings.push(underLoad);
    if (this.#recordings.length > recordingsMax) this.#recordings.shift();
  }

  #queue({ spec, site }: Recorded): void {
    if (isTimer(site)) {
      this.#queueOnce(site.name, { spec, site });
      return;
    }
    if (!this.#injected.has(site.name)) this.#injected.set(site.name, new Set());
    for (const [i, aim] of this.#aims.entries()) {
      const visit = site.visits[0] as SiteVisit;
      const [fault] = aim.faultsAt(visit, spec) ?? [];
      if (fault === undefined || (aim.recurs && !canRecur(spec)) || (isCold(spec) && !interruptsStart(aim))) continue;
      // A fault whose length depends on the run is another fault in a run of another length.
      const lengthMs = fault.f === 'delay' ? fault.timeMs : (aim.lastsMs ?? spec.timeLimitMs);
      const key = [i, lengthMs, isCold(spec), aim.isPerReceiver ? visit.to : site.name].join();
      this.#queueOnce(key, { spec, site, aim });
    }
  }

  #queueOnce(key: string, attempt: Attempt | ColdStart): void {
    if (!this.#queued.has(key)) this.#pending.push(attempt);
    this.#queued.add(key);
  }

  #chooseAttempt(random: Random): Attempt | undefined {
    if (this.#recordings.length === 0 || random.chance(1, 4)) return undefined;
    const recorded = random.pick(random.pick(this.#recordings));
    return isTimer(recorded.site) ? recorded : { ...recorded, aim: random.pick(this.#aims) };
  }
}

const burstsOf = (spec: TestSpec): readonly number[] => specOptions(spec).burstAt ?? [];

const withBursts = (spec: TestSpec, timesMs: readonly number[]): TestSpec =>
  withOptions(spec, { burstAt: [...burstsOf(spec), ...timesMs].map((ms) => ms / 1000).join(',') });

const isCold = (spec: TestSpec): boolean => specOptions(spec).coldStart === true;

/** Almost all of the load comes after the last fault, so that the sites before it are those of the start. */
const startedCold = (spec: TestSpec): TestSpec =>
  withBursts(withOptions({ ...spec, rate: 0.01 }, { coldStart: true }), [Math.floor(0.95 * spec.timeLimitMs)]);

const interruptsStart = ({ faultsAt, nemesis, recurs }: Aim): boolean =>
  nemesis === 'lose-unfsynced' || (faultsAt === kill.faultsAt && !recurs);

const canRecur = (spec: TestSpec): boolean =>
  spec.schedule === undefined && spec.timeLimitMs >= recurrences * recurrenceMsMin;

/** Each entry becomes due at a random time in the first half of its burst. */
function withRecurringFault(
  random: Random,
  { spec, site, aim: { lastsMs = 0, isPerReceiver } }: Required<Attempt>,
  [fault, inverse]: readonly [Fault, Fault],
): TestSpec {
  const periodMs = Math.floor(lastFaultNs(spec) / nsPerMs / (recurrences + 1));
  const timesMs = Array.from({ length: recurrences }, (_, i) => (i + 1) * periodMs);
  const entries = timesMs.flatMap((ms) => [
    { at: (ms + random.below(burstMs / 2)) * nsPerMs, fault, ...(!isPerReceiver && { trigger: `io:${site.name}` }) },
    { at: (ms + burstMs + lastsMs) * nsPerMs, fault: inverse },
  ]);
  return withEntries(withBursts(spec, timesMs), entries);
}

/** The last tenth of the load has no faults, so that ops can observe their effects. */
const lastFaultNs = ({ timeLimitMs }: TestSpec): number => Math.floor(0.9 * timeLimitMs) * nsPerMs;

const entriesOf = (spec: TestSpec): readonly TimedFault[] =>
  (spec.schedule?.faults ?? []).map((text) => readTimedFault(text, nodeIdsOf(spec), spec.roles));

function withFault(
  spec: TestSpec,
  { name }: IoSite,
  { atNs, previousNs }: SiteVisit,
  [fault, inverse]: readonly [Fault, Fault],
  lastsMs = Number.POSITIVE_INFINITY,
): TestSpec {
  const entries = entriesOf(spec);
  // An entry stops waiting for its trigger when the next one is due.
  const earlier = entries.map(({ at }) => at).filter((at) => at <= atNs);
  const added = [
    { at: Math.max(0, atNs - leadNs, previousNs + 1, ...earlier), fault, trigger: `io:${name}` },
    { at: Math.min(atNs + lastsMs * nsPerMs, lastFaultNs(spec)), fault: inverse },
  ];
  return withEntries(spec, [...entries, ...added]);
}

function withEntries(spec: TestSpec, entries: readonly TimedFault[]): TestSpec {
  const texts = entries.toSorted((a, b) => a.at - b.at).map((each) => writeInjectedFault(each, nodeIdsOf(spec)));
  return { ...spec, schedule: { file: 'schedule.yaml', options: [], faults: texts } };
}
