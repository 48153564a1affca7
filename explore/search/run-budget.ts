/**
 * Shares the time of a search between short runs from a checkpoint and costly ones, which restart nodes, boot, or last long.
 * Every run earns credit, and a costly one waits until there is some. One restart of a JVM costs as much as ten short runs,
 * so restarts would otherwise take nearly all of the time.
 */
import { bootOptionsOf } from '../../harness/run/boot-plan.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { CostModel } from './cost-model.ts';
import type { Job } from './job.ts';
import type { SearchSpace } from './settings.ts';

/** A run is trimmed if its restarts or its idle time would cost more than this many short runs. */
const plainRunsMax = 2;

/** Trimming leaves time for a failover and the recovery from it. */
const durationMsMin = 15_000;

/** After this many costly runs in a row, there seem to be no others. */
const postponementsMax = 24;

/** Runs with random faults can be chosen again, whereas each aimed one is planned only once. */
const waitingMax = { aimed: 2000, random: 2 };

export class RunBudget {
  readonly costs = new CostModel();
  readonly #fixed: SearchSpace['fixed'];
  readonly #waiting: Record<'aimed' | 'random', Job[]> = { aimed: [], random: [] };
  /** The cost of the costly runs of each kind so far. */
  readonly #spent = { aimed: 0, random: 0 };
  #credit = 0;

  constructor({ fixed }: SearchSpace) {
    this.#fixed = fixed;
  }

  /** Returns a job that has waited, or the first one from `plan` that need not. */
  next(plan: () => Job): Job {
    const { plainCost } = this.costs;
    this.#credit = Math.min(this.#credit + plainCost, plainCost);
    for (let postponed = 0; ; postponed++) {
      const waited = this.#credit >= 0 || postponed >= postponementsMax ? this.#takeWaiting() : undefined;
      if (waited !== undefined) return waited;
      const job = plan();
      if (this.#extraCostOf(job.spec) <= plainCost / 2) return job;
      const kind = job.recordsSites ? 'aimed' : 'random';
      const bootsAlone = bootOptionsOf(job.spec) === undefined;
      if (this.#waiting[kind].length < waitingMax[kind] || bootsAlone) this.#waiting[kind].push(job);
    }
  }

  /** Gives a run less time and fewer faults if they are costly. The number of its ops stays. */
  trimmed(spec: TestSpec): TestSpec {
    const costMax = plainRunsMax * this.costs.plainCost;
    let { timeLimitMs, rate, nemesisIntervalMs } = spec;
    if (this.#fixed.has('nemesisIntervalMs')) return spec;
    const mayShorten = !this.#fixed.has('timeLimitMs') && !this.#fixed.has('rate');
    while (mayShorten && timeLimitMs >= 2 * durationMsMin && this.costs.idleCostOf(timeLimitMs) > costMax) {
      timeLimitMs = Math.ceil(timeLimitMs / 2);
      rate *= 2;
      nemesisIntervalMs = Math.min(nemesisIntervalMs, Math.ceil(timeLimitMs / 4));
    }
    const shortened = { ...spec, timeLimitMs, rate, nemesisIntervalMs };
    if (this.costs.restartCostOf(shortened) <= costMax) return shortened;
    return { ...shortened, nemesisIntervalMs: Math.max(nemesisIntervalMs, Math.ceil(timeLimitMs / 2)) };
  }

  #takeWaiting(): Job | undefined {
    const [kind] = (['aimed', 'random'] as const)
      .filter((each) => this.#waiting[each].length > 0)
      .sort((a, b) => this.#spent[a] - this.#spent[b]);
    if (kind === undefined) return undefined;
    const job = this.#waiting[kind].shift() as Job;
    const cost = this.#extraCostOf(job.spec);
    this.#spent[kind] += cost;
    this.#credit = Math.max(0, this.#credit) - cost;
    return job;
  }

  #extraCostOf(spec: TestSpec): number {
    const { costs } = this;
    const bootCost = bootOptionsOf(spec) === undefined ? costs.bootCost : 0;
    return bootCost + costs.restartCostOf(spec) + costs.idleCostOf(spec.timeLimitMs);
  }
}
