/**
 * Chooses how long the faults of a scenario continue. They cover the scenario's own work in any case. A higher time limit
 * also covers the work that the application does later, such as a retry, but costs as much as its polling does.
 */
import type { Random } from '../../harness/random.ts';
import type { TestSpec } from '../../harness/spec.ts';
import type { JobReport } from './job.ts';
import type { SearchSpace } from './settings.ts';

/** These outlast the common delays of retries: a few seconds, half a minute, and a minute. */
const backgroundMs = [10_000, 45_000, 45_000, 90_000];
/** A busy application gets less extra time, so that it visits its sites at most about this often in it. */
const backgroundVisitsMax = 3000;

/** A shorter wait after the heal is only the restart of a node. */
const waitMsMin = 3000;
const waitMsMax = 600_000;

/** Measurements of a scenario without faults. */
interface Baseline {
  readonly lengthMs: number;
  /** The time outside of the fault period. */
  readonly restMs: number;
  readonly visits: number;
}

const hasFaults = ({ nemesis, schedule }: TestSpec): boolean => nemesis.length > 0 || schedule !== undefined;

export class FaultPeriods {
  readonly #space: SearchSpace;
  readonly #baselines = new Map<string, Baseline>();

  constructor(space: SearchSpace) {
    this.#space = space;
  }

  record(spec: TestSpec, { faultPeriodMs, simulatedMs, sites }: JobReport): void {
    if (faultPeriodMs === undefined || sites === undefined || hasFaults(spec) || this.#baselines.has(spec.workload))
      return;
    this.#baselines.set(spec.workload, {
      lengthMs: Math.max(spec.timeLimitMs, 1000 * Math.round(faultPeriodMs / 1000)),
      restMs: simulatedMs - faultPeriodMs,
      visits: sites.reduce((sum, { count }) => sum + count, 0),
    });
  }

  /** Returns the length of the scenario's fault period in a run without faults, as far as it is known. */
  lengthMsOf({ workload }: TestSpec): number {
    return this.#baselines.get(workload)?.lengthMs ?? this.#space.base.timeLimitMs;
  }

  /** Spreads the faults of the nemeses over the whole scenario. */
  scaled(spec: TestSpec): TestSpec {
    return this.#stretched(spec, Math.max(spec.timeLimitMs, this.lengthMsOf(spec)));
  }

  /** Lets the fault period outlast the scenario, if its cost is known. */
  prolonged(random: Random, spec: TestSpec): TestSpec {
    const baseline = this.#baselines.get(spec.workload);
    if (baseline === undefined) return spec;
    const { lengthMs, visits } = baseline;
    const affordableMs = 1000 * Math.floor((lengthMs * backgroundVisitsMax) / Math.max(1, visits) / 1000);
    return this.#stretched(spec, lengthMs + Math.min(affordableMs, random.pick(backgroundMs)));
  }

  /**
   * Returns how long a run had to wait for background work after its heal, or undefined if it hardly did. A fault period
   * that includes this time costs no more than the run did.
   */
  waitMsOf(spec: TestSpec, { faultPeriodMs, simulatedMs }: JobReport): number | undefined {
    const restMs = simulatedMs - (faultPeriodMs ?? simulatedMs);
    const usualMs = hasFaults(spec) ? (this.#baselines.get(spec.workload)?.restMs ?? 0) : 0;
    return restMs - usualMs < waitMsMin ? undefined : Math.min(restMs, waitMsMax);
  }

  /** Keeps the number of faults, because restarts dominate the cost of a run. */
  #stretched(spec: TestSpec, timeLimitMs: number): TestSpec {
    const factor = this.#space.fixed.has('nemesisIntervalMs') ? 1 : timeLimitMs / spec.timeLimitMs;
    return { ...spec, timeLimitMs, nemesisIntervalMs: Math.floor(factor * spec.nemesisIntervalMs) };
  }
}
