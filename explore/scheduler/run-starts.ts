/** Decides how the runs of simulated programs start: from which checkpoint, after which warm-up, and at which pace. */

import { withOptions } from '../../harness/options/spec-options.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import type { Corpus } from '../corpus/corpus.ts';
import type { Job, JobReport } from '../runs/job.ts';
import { whyLoadIsFixed } from '../space/fixed-load.ts';
import type { SearchSpace } from '../space/settings.ts';
import { ClusterPace } from './cluster-pace.ts';
import { FaultPeriods } from './fault-periods.ts';
import { withOneGoProcessor } from './go-processors.ts';
import { SharedBoots } from './shared-boots.ts';
import { withCommonSize } from './trimming.ts';
import { WarmUp } from './warm-up.ts';

/** Some runs inject their faults while the cluster is still forming. */
const unformedOneIn = 8;

export class RunStarts {
  /** The time after its set-up until the cluster can fail over. */
  formationMs = 0;
  readonly boots: SharedBoots;
  readonly pace: ClusterPace;
  /** Absent unless the time limit of a scenario may be raised. */
  readonly periods: FaultPeriods | undefined;
  readonly #space: SearchSpace;
  readonly #corpus: Corpus;
  readonly #random: Random;
  readonly #warmUp = new WarmUp();
  #presetRuns = 0;
  #hasGoProgram = false;

  constructor(space: SearchSpace, corpus: Corpus, random: Random) {
    this.boots = new SharedBoots(space);
    this.pace = new ClusterPace(space, corpus.observations);
    this.periods = space.variesFaultPeriod ? new FaultPeriods(space) : undefined;
    this.#space = space;
    this.#corpus = corpus;
    this.#random = random;
  }

  /**
   * Gives a run the checkpoint that the latest runs share.
   *
   * @param mayBootAlone False for a run that others will repeat with further faults.
   */
  shared(spec: TestSpec, before: number, mayBootAlone: boolean): TestSpec {
    const { boots } = this;
    const paced = this.#paced(spec);
    const sized = boots.isFirstSharedRunDue ? withCommonSize(paced, this.#space) : paced;
    const stretched = this.#warmUp.stretched(sized, this.#space.fixed);
    const isEarly = mayBootAlone && ++this.#presetRuns % unformedOneIn === 0;
    return this.afterWaits(boots.withBoot(this.#random, stretched, before, mayBootAlone), isEarly);
  }

  /** Gives a run a boot of the caller's choice, with its own target options. */
  withBootSeed(spec: TestSpec, bootSeed: number): TestSpec {
    return this.afterWaits(this.boots.withBootSeed(spec, bootSeed));
  }

  /** Lets a run wait until the nodes serve, and unless it is early, until they have formed a cluster. */
  afterWaits(spec: TestSpec, isEarly = false): TestSpec {
    const warm = this.#warmUp.appliedTo(this.#hasGoProgram ? withOneGoProcessor(spec) : spec);
    return this.formationMs === 0 ? warm : withOptions(warm, { formationMs: isEarly ? undefined : this.formationMs });
  }

  /** Notes that a job will be made, and tells it what to record. */
  plan(job: Job, skipsSites = false): Job {
    const { base, coveredPackages } = this.#space;
    this.boots.costs?.plan(job.spec);
    return {
      ...job,
      ...(base.program === undefined && !skipsSites && { recordsSites: true }),
      ...(this.boots.areAllNative && { skipsLines: true }),
      ...(coveredPackages && { coveredPackages }),
    };
  }

  record(job: Job, report: JobReport): void {
    const { spec, situation } = job;
    this.#hasGoProgram ||= report.cost?.hasGoProgram === true;
    // Their loads say nothing about an ordinary run.
    if (situation !== undefined || spec.schedule?.episodes !== undefined) return;
    this.periods?.record(spec, report);
    this.#warmUp.record(job, report);
    this.boots.record(spec, report);
  }

  #paced(spec: TestSpec): TestSpec {
    const { boots, pace } = this;
    const space = this.#corpus.observedIn(this.#space);
    if (!space.isReplicated || whyLoadIsFixed(space) !== undefined) return spec;
    // A cost model trims runs by their cost instead, and idle Node.js programs cost little.
    const shortens = boots.costs === undefined && !boots.hasNodejs && !boots.isFirstSharedRunDue;
    return pace.withFailoverTime(shortens ? pace.shortened(spec) : spec);
  }
}
