/**
 * Lets the runs of a search start from checkpoints, if its first run shows that they pay. The second run then tries one.
 * Some runs still boot by themselves, and the boot seed changes now and then, so that races at start-up are still found.
 */
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import { type BootPlan, bootPlanOf, withoutSharedBoot } from '../../harness/run/boot-plan.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import type { JobReport } from './job.ts';
import type { SearchSpace } from './settings.ts';

/** Each choice of target options needs a checkpoint of its own, so one boot seed gets only this many. */
const targetOptionsMax = 2;

/** A search needs several checkpoints for each boot seed, so it keeps one for longer than `runMany` does. */
const runsPerBoot = 100;

export class SharedBoots {
  readonly #space: SearchSpace;
  #stage: 'first run' | 'trial' | 'decided' = 'first run';
  #plan: BootPlan | undefined;
  /** Whether each scenario has a `prepare` that runs may share, as far as one has shown. */
  readonly #fixedPrepares = new Map<string, boolean>();
  #runs = 0;
  #bootSeed: number | undefined;
  #targetOptions: (string | undefined)[] = [];

  constructor(space: SearchSpace) {
    this.#space = space;
  }

  /** Whether the next run is the first from a checkpoint, and no other may be planned before its report. */
  get isTrialDue(): boolean {
    return this.#stage === 'trial';
  }

  get plan(): BootPlan | undefined {
    return this.#plan;
  }

  record(spec: TestSpec, { cost }: JobReport): void {
    const { workload } = spec;
    if (cost !== undefined && !this.#fixedPrepares.has(workload))
      this.#fixedPrepares.set(workload, cost.hasFixedPrepare === true);
    if (this.#stage === 'first run') {
      const plan = this.#space.hasCheckpoints ? bootPlanOf(cost) : undefined;
      // Only the simulator for Node.js measures the coverage of code.
      this.#plan = plan?.supervised && this.#space.coveredPackages !== undefined ? undefined : plan;
      this.#stage = this.#plan === undefined ? 'decided' : 'trial';
    } else if (this.#stage === 'trial' && specOptions(spec).bootSeed !== undefined) {
      // A Node.js program may not start under the supervisor, for example if its plan has the paths of a container.
      if (cost === undefined) this.#plan = undefined;
      this.#stage = 'decided';
    }
  }

  countRun(): void {
    this.#runs++;
  }

  /**
   * Gives a new run its boot.
   *
   * @param mayBootAlone False for a run that others will repeat with further faults.
   */
  withBoot(random: Random, spec: TestSpec, mayBootAlone: boolean): TestSpec {
    if (this.#plan === undefined) return spec;
    if (this.#runs >= runsPerBoot && mayBootAlone) {
      this.#runs = 0;
      this.#bootSeed = undefined;
      return withoutSharedBoot(spec);
    }
    if (this.#bootSeed === undefined) {
      this.#bootSeed = random.below(2 ** 31);
      this.#targetOptions = [];
    }
    return withOptions(spec, {
      ...this.#plan,
      bootSeed: this.#bootSeed,
      bootPrepare: this.#fixedPrepares.get(spec.workload),
      targetOption: this.#sharedTargetOption(random, specOptions(spec).targetOption),
    });
  }

  #sharedTargetOption(random: Random, chosen: string | undefined): string | undefined {
    if (this.#targetOptions.includes(chosen)) return chosen;
    if (this.#targetOptions.length === targetOptionsMax) return random.pick(this.#targetOptions);
    this.#targetOptions.push(chosen);
    return chosen;
  }
}
