/**
 * The search of `explore`, in rounds. What a round runs follows from the seed and from all rounds before it, never from
 * who was done first: the same seed and number of rounds give the same findings with any number of workers.
 *
 * Half of a round is drawn afresh. The other half is much like runs that showed something new: a state of the cluster, a
 * mark, faults that had not come together before. Once the nodes have shown a violation that no client has seen, a third
 * of the runs is like the one that showed it, with other seeds.
 */
import { type Random, randomStream } from '../harness/random.ts';
import type { TestSpec } from '../harness/spec.ts';
import { addDoubt, type Doubt, type Finding, type Job, type JobReport } from './job.ts';
import { crossed, drawLongRun, drawShortRun, type Space } from './settings.ts';
import { hasMark } from './traits.ts';

const longRunsPerRound = 12;
const shortJobsPerRound = 16;
const runsPerShortJob = 50;

/** Runs that showed something new are forgotten after so many others. */
const novelMax = 200;

export interface Progress {
  /** That are complete. */
  readonly rounds: number;
  readonly shortRuns: number;
  readonly longRuns: number;
  readonly unknown: number;
  /** Runs that ended in a stated limit. */
  readonly limits: number;
  /** Valid runs that had more than a first look. */
  readonly validWhole: number;
  readonly simulatedMs: number;
  /** How many things were come by that no run before had shown. */
  readonly traits: number;
  readonly faults: Readonly<Record<string, number>>;
}

const nothingDone: Progress = {
  rounds: 0,
  shortRuns: 0,
  longRuns: 0,
  unknown: 0,
  limits: 0,
  validWhole: 0,
  simulatedMs: 0,
  traits: 0,
  faults: {},
};

export class Exploration {
  readonly #space: Space;
  readonly #breadth: number;
  readonly #random: Random;
  readonly #traits = new Set<string>();
  readonly #novel: TestSpec[] = [];
  readonly #findings = new Map<string, Finding>();
  /** The first of each kind and checker. */
  readonly doubts: Doubt[] = [];
  #planned = 0;
  #progress = nothingDone;

  /** @param breadth times as many runs in a round: for more workers than one machine has */
  constructor(space: Space, seed: number, breadth = 1) {
    this.#space = space;
    this.#breadth = breadth;
    this.#random = randomStream(seed, 'explore');
  }

  /** The jobs of the next round; those that take long come first. */
  plan(): readonly Job[] {
    const { anyOrder, fixed } = this.#space;
    // What is short has its own time and faults.
    const isShortMeant = anyOrder && !fixed.has('nemesis') && !fixed.has('timeLimitMs');
    const breadth = this.#breadth;
    const long = Array.from({ length: breadth * longRunsPerRound }, () => this.#job(drawLongRun, 1, false));
    const short = Array.from({ length: isShortMeant ? breadth * shortJobsPerRound : 0 }, () =>
      this.#job(drawShortRun, runsPerShortJob, true),
    );
    return [...long, ...short];
  }

  #job(draw: (random: Random, space: Space) => TestSpec, runs: number, isShort: boolean): Job {
    const random = this.#random;
    const spec = this.#chosen(draw(random, this.#space), isShort);
    const before = this.#planned;
    this.#planned += runs;
    return { spec: { ...spec, seed: random.below(2 ** 31) }, runs, before };
  }

  /** The fresh one, or one like those of earlier runs that are worth going on with. */
  #chosen(fresh: TestSpec, isShort: boolean): TestSpec {
    const random = this.#random;
    const isAlike = (spec: TestSpec): boolean => isShortRun(spec) === isShort;
    const unseen = this.findings.filter(({ violation, spec }) => !violation.isVisible && isAlike(spec));
    if (unseen.length > 0 && random.chance(1, 3)) return random.pick(unseen).spec;
    const novel = this.#novel.filter(isAlike);
    return novel.length > 0 && random.chance(1, 2) ? crossed(random, random.pick(novel), fresh) : fresh;
  }

  /** Takes in a round: the reports of its jobs, in their order. With one missing the round is not complete. */
  take(jobs: readonly Job[], reports: readonly (JobReport | undefined)[]): void {
    this.#progress = added(this.#progress, jobs, reports);
    reports.forEach((report, i) => {
      if (report === undefined) return;
      const { spec } = jobs[i] as Job;
      const isNovel = report.traits.some((trait) => !this.#traits.has(trait));
      for (const trait of report.traits) this.#traits.add(trait);
      if (isNovel) this.#novel.push(spec);
      if (this.#novel.length > novelMax) this.#novel.shift();
      for (const doubt of report.doubts) addDoubt(this.doubts, doubt);
      for (const finding of report.findings) {
        const { checker, kind } = finding.violation;
        const name = checker === 'invariants' ? `${checker} ${kind}` : checker;
        if (!this.#findings.has(name)) this.#findings.set(name, finding);
      }
    });
  }

  /** The first of each kind; what clients can see comes first. */
  get findings(): readonly Finding[] {
    return [...this.#findings.values()].sort((a, b) => Number(b.violation.isVisible) - Number(a.violation.isVisible));
  }

  /** Marks of the target that no run has set: what lies behind them was not tested. */
  get unreached(): readonly string[] {
    return this.#space.marks.filter((mark) => !hasMark(this.#traits, mark));
  }

  get progress(): Progress {
    return { ...this.#progress, traits: this.#traits.size };
  }

  /** As it will be with what there is of the round that goes on. */
  progressWith(jobs: readonly Job[], reports: readonly (JobReport | undefined)[]): Progress {
    return added(this.progress, jobs, reports);
  }
}

function added(before: Progress, jobs: readonly Job[], reports: readonly (JobReport | undefined)[]): Progress {
  const faults = { ...before.faults };
  let { rounds, shortRuns, longRuns, unknown, limits, validWhole, simulatedMs } = before;
  if (reports.every((report) => report !== undefined)) rounds++;
  reports.forEach((report, i) => {
    if (report === undefined) return;
    if (isShortRun((jobs[i] as Job).spec)) shortRuns += report.runs;
    else longRuns += report.runs;
    simulatedMs += report.simulatedMs;
    unknown += report.unknown;
    limits += report.limits;
    validWhole += report.validWhole;
    for (const [f, count] of Object.entries(report.faults)) faults[f] = (faults[f] ?? 0) + count;
  });
  return { ...before, rounds, shortRuns, longRuns, unknown, limits, validWhole, simulatedMs, faults };
}

const isShortRun = ({ nemesis }: TestSpec): boolean => nemesis.includes('any-order');
