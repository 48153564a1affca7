import { setImmediate } from 'node:timers/promises';
import { type BootPlan, bootPlanOf, withSharedBoot } from '../../harness/results/boot-plan.ts';
import type { Results } from '../../harness/results/results.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { broadcast } from '../../harness/support/broadcast.ts';

type RunSpec = (spec: TestSpec) => Promise<Results | undefined>;

/** The runs of one test with consecutive seeds. The cost of the first decides whether later ones share their boots. */
export class RunSeries {
  readonly #first: TestSpec;
  #firstRun: Promise<Results | undefined> | undefined;
  #firstShared: Promise<Results | undefined> | undefined;
  #plan: BootPlan | undefined;

  /** @param first The first run of the whole test, so that all shards make the same decision. */
  constructor(first: TestSpec) {
    this.#first = first;
  }

  readonly specOf = (seed: number): TestSpec =>
    withSharedBoot({ ...this.#first, seed }, this.#plan, this.#first.seed, seed - this.#first.seed);

  /** Performs a run once the first has ended. Resolves with undefined if that has already ended the series. */
  async runAfterFirst(seed: number, run: RunSpec, isOver: (first: Results) => boolean): Promise<Results | undefined> {
    this.#firstRun ??= run(this.#first);
    const first = await this.#firstRun;
    if (seed === this.#first.seed || first === undefined) return first;
    // The caller must learn of the first run before it learns of one that was skipped.
    if (isOver(first)) return setImmediate(undefined);
    this.#firstShared ??= this.#tryPlan(bootPlanOf(first.cost), run);
    const firstShared = await this.#firstShared;
    return firstShared?.seed === seed ? firstShared : run(this.specOf(seed));
  }

  /** A Node.js program may not start under the supervisor, for example if its plan has the paths of a container. */
  async #tryPlan(plan: BootPlan | undefined, run: RunSpec): Promise<Results | undefined> {
    this.#plan = plan;
    if (!plan?.bootSupervised) return undefined;
    return run(this.specOf(this.#first.seed + 1)).catch((error: Error) => {
      broadcast('notice', `every run boots by itself, because a run with --boot-supervised failed: ${error.message}`);
      this.#plan = undefined;
      return undefined;
    });
  }
}
