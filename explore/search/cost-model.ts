/** Estimates what a run from a checkpoint will cost, from the work of earlier runs. It never uses measured time. */
import { specOptions } from '../../harness/options/spec-options.ts';
import { sumOf } from '../../harness/run/boot-plan.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { JobReport } from './job.ts';
import { entriesOf } from './site-schedules.ts';

/** The nemeses and faults after which nodes start again. */
const restarting = [
  'kill',
  'lose-unfsynced',
  'torn-write',
  'upgrade',
  'truncate',
  'bitflip',
  'ignored-fsync',
  'misdirect',
];

/** A restore takes about this share of the boot. */
const restoreShare = 1 / 20;

/** A run of this length counts as short. */
const shortRunMs = 5000;

const samplesMax = 50;

export class CostModel {
  #starts: Readonly<Record<string, number>> = {};
  /** The runs without restarts, and their work after the boot. */
  readonly #samples: { readonly simulatedMs: number; readonly work: number }[] = [];
  /** The least work per simulated millisecond in a long run, which is about the rate of idle nodes. */
  #idleRate: number | undefined;

  get bootCost(): number {
    return sumOf(this.#starts);
  }

  /** The cost of a short run without restarts. */
  get plainCost(): number {
    const work = this.#samples.map((each) => each.work - this.idleCostOf(each.simulatedMs)).sort((a, b) => a - b);
    return Math.max(1, restoreShare * this.bootCost + (work[work.length >> 1] ?? 0));
  }

  record(spec: TestSpec, { cost, faults, simulatedMs }: JobReport): void {
    if (cost === undefined || specOptions(spec).bootSeed === undefined) return;
    if (this.bootCost === 0) this.#starts = cost.nativeStarts;
    if (restarting.some((name) => name in faults)) return;
    const work = cost.nativeTotal - (cost.shared ?? 0);
    if (this.#samples.push({ simulatedMs, work }) > samplesMax) this.#samples.shift();
    if (simulatedMs > 2 * shortRunMs && !('pause' in faults))
      this.#idleRate = Math.min(work / simulatedMs, this.#idleRate ?? Number.POSITIVE_INFINITY);
  }

  /** Returns the cost of the time beyond that of a short run. */
  idleCostOf(durationMs: number): number {
    return (this.#idleRate ?? 0) * Math.max(0, durationMs - shortRunMs);
  }

  restartCostOf(spec: TestSpec): number {
    const scheduled = entriesOf(spec).flatMap(({ fault }) =>
      restarting.includes(fault.f) && 'nodes' in fault ? fault.nodes : [],
    );
    const slowest = Math.max(0, ...Object.values(this.#starts));
    const scheduledCost = scheduled.reduce((sum, node) => sum + (this.#starts[node] ?? slowest), 0);
    // A nemesis alternates between a fault and its inverse, and most of its choices hit more than one node.
    const faults = Math.ceil(spec.timeLimitMs / spec.nemesisIntervalMs / 2);
    const nemeses = spec.nemesis.filter((name) => restarting.includes(name)).length;
    return scheduledCost + (nemeses * faults * (slowest + this.bootCost)) / 2;
  }
}
