/**
 * Lets the runs of a search start from checkpoints, if its first run shows that they pay. The second run then tries one.
 * Some runs still boot by themselves, and the boot seed changes now and then, so that races at start-up are still found.
 */
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import { type BootPlan, bootPlanOf, withoutSharedBoot } from '../../harness/results/boot-plan.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import type { JobReport } from '../runs/job.ts';
import type { SearchSpace } from '../space/settings.ts';
import { CostModel } from './cost-model.ts';

/**
 * A boot seed needs about three boots: a cold run, and checkpoints with and without the disk model. It is kept until its runs
 * have cost many times as much, within these limits.
 */
const series = { plainCostInBoots: 20, runsMin: 24, runsMax: 100 };

/** The runs that share a boot seed. They also share their target options, because each choice needs a checkpoint. */
interface Series {
  readonly bootSeed: number;
  readonly targetOption: string | undefined;
  readonly firstRun: number;
}

export class SharedBoots {
  readonly #space: SearchSpace;
  #stage: 'first run' | 'first shared run' | 'decided' = 'first run';
  #plan: BootPlan | undefined;
  /** Whether each scenario has a `prepare` that runs may share, as far as one has shown. */
  readonly #fixedPrepares = new Map<string, boolean>();
  #series: Series | undefined;
  #costs: CostModel | undefined;
  #hasNodejs = false;
  #hasNative = false;

  constructor(space: SearchSpace) {
    this.#space = space;
  }

  /** Whether the next run is the first from a checkpoint, and no other may be planned before its report. */
  get isFirstSharedRunDue(): boolean {
    return this.#stage === 'first shared run';
  }

  get plan(): BootPlan | undefined {
    return this.#plan;
  }

  /** Whether a run has had a program in the simulator for Node.js. */
  get hasNodejs(): boolean {
    return this.#hasNodejs;
  }

  /** Whether it is known that no program is in the simulator for Node.js. */
  get areAllNative(): boolean {
    return this.#plan?.bootSupervised === true || (this.#hasNative && !this.#hasNodejs);
  }

  /** Undefined until a run from a checkpoint has worked. */
  get costs(): CostModel | undefined {
    return this.#costs;
  }

  record(spec: TestSpec, report: JobReport): void {
    this.#costs?.record(spec, report);
    const { cost } = report;
    const { workload } = spec;
    this.#hasNodejs ||= Object.keys(cost?.nodejsStarts ?? {}).length > 0;
    this.#hasNative ||= Object.keys(cost?.nativeStarts ?? {}).length > 0;
    if (cost !== undefined && !this.#fixedPrepares.has(workload))
      this.#fixedPrepares.set(workload, cost.hasFixedPrepare === true);
    if (this.#stage === 'first run') {
      const plan = this.#space.hasCheckpoints ? bootPlanOf(cost) : undefined;
      // Only the simulator for Node.js measures the coverage of code.
      this.#plan = plan?.bootSupervised && this.#space.coveredPackages !== undefined ? undefined : plan;
      this.#stage = this.#plan === undefined ? 'decided' : 'first shared run';
    } else if (this.#stage === 'first shared run' && specOptions(spec).bootSeed !== undefined) {
      // A Node.js program may not start under the supervisor, for example if its plan has the paths of a container.
      if (cost === undefined) this.#plan = undefined;
      else this.#costs = new CostModel(spec, cost, report);
      this.#stage = 'decided';
    }
  }

  /**
   * Gives a new run its boot.
   *
   * @param run The number of earlier runs.
   * @param mayBootAlone False for a run that others will repeat with further faults.
   */
  withBoot(random: Random, spec: TestSpec, run: number, mayBootAlone: boolean): TestSpec {
    if (this.#plan === undefined) return withoutSharedBoot(spec);
    this.#series ??= { bootSeed: random.below(2 ** 31), targetOption: specOptions(spec).targetOption, firstRun: run };
    const { firstRun, ...shared } = this.#series;
    if (mayBootAlone && run - firstRun >= this.#runsPerSeries) {
      this.#series = undefined;
      return withoutSharedBoot(spec);
    }
    return withOptions(spec, { ...this.#plan, ...shared, bootPrepare: this.#fixedPrepares.get(spec.workload) });
  }

  /** Gives a run a boot of the caller's choice, with its own target options. */
  withBootSeed(spec: TestSpec, bootSeed: number): TestSpec {
    return this.#plan === undefined ? withoutSharedBoot(spec) : withOptions(spec, { ...this.#plan, bootSeed });
  }

  get #runsPerSeries(): number {
    if (this.#costs === undefined) return series.runsMax;
    const runs = (series.plainCostInBoots * this.#costs.bootCost) / this.#costs.plainCost;
    return Math.min(series.runsMax, Math.max(series.runsMin, runs));
  }
}
