/** Estimates what a run from a checkpoint will cost, in the units of `RunCost`. It never uses measured time. */
import { quantilesOf } from '../../checkers/properties/quantiles.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import { type RunCost, sumOf } from '../../harness/results/boot-plan.ts';
import type { Episode, EpisodeEntry } from '../../harness/schedule/episodes/episode-syntax.ts';
import { faultsWhere } from '../../harness/spec/fault.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { nsPerS } from '../../history/time-units.ts';
import type { JobReport } from '../runs/job.ts';
import { allEntriesOf, hasDiskFaults, isCold } from '../space/site-schedules.ts';

/** The faults after which nodes start again, and their nemeses. A node reads damaged data only after a restart. */
const restarting: readonly string[] = faultsWhere(({ condition }) =>
  ['down', 'damaged', 'restarting'].includes(condition),
);

/** A restore takes about this share of the boot. */
const restoreShare = 1 / 20;

const plainRunMsMin = 5000;
const samplesMax = 50;

const workAfterBoot = ({ nativeTotal, shared, nativeStarts }: RunCost): number =>
  nativeTotal - (shared ?? sumOf(nativeStarts));

/** The typical costs of the parts of an episode, in plain runs. */
const episodeCosts = { perSecond: 0.05, perRestart: 0.25, perOp: 0.005, perOtherEntry: 0.01 };

function sizeOfEntry(entry: EpisodeEntry): number {
  if ('burst' in entry) return entry.burst.count * episodeCosts.perOp;
  if ('end' in entry) return (entry.at / nsPerS) * episodeCosts.perSecond;
  const { fault } = entry;
  if (fault.f === 'remove') return 2 * episodeCosts.perRestart;
  return restarting.includes(fault.f) && 'nodes' in fault
    ? fault.nodes.length * episodeCosts.perRestart
    : episodeCosts.perOtherEntry;
}

/** Estimates the cost of a run with these episodes in plain runs, without knowing the system. */
export const sizeOfEpisodes = (episodes: readonly Episode[]): number =>
  episodes.flat().reduce((sum, entry) => sum + sizeOfEntry(entry), 0);

/** A plain run is short, restarts no node, and has as many nodes as the first run from a checkpoint. */
export class CostModel {
  /** The cost of making a checkpoint for plain runs. */
  readonly bootCost: number;
  /** Programs in the simulator for Node.js start again in every run, so this includes them. */
  readonly #restoreCost: number;
  readonly #starts: Readonly<Record<string, number>>;
  readonly #nodeCount: number;
  readonly #plainRunMs: number;
  /** The work of the latest plain runs. */
  readonly #samples: number[];
  /** The least work per simulated millisecond so far. It is an upper bound for idle nodes, which long runs tighten. */
  #idleRate: number;
  /** The boot seed that new runs get. An aimed run keeps that of the run which it repeats. */
  #bootSeed: number | undefined;
  /** Each series of episodes has a boot of its own. */
  readonly #seedsOfEpisodes = new Set<number | undefined>();
  readonly #seedsWithDiskModel = new Set<number | undefined>();

  /** Takes the first run from a checkpoint. */
  constructor(spec: TestSpec, cost: RunCost, { simulatedMs, faultPeriodMs = 0 }: JobReport) {
    this.bootCost = cost.nativeTotal - workAfterBoot(cost);
    this.#restoreCost = restoreShare * this.bootCost + sumOf(cost.nodejsStarts);
    this.#starts = { ...cost.nativeStarts, ...cost.nodejsStarts };
    this.#nodeCount = nodeIdsOf(spec).length;
    this.#plainRunMs = Math.max(plainRunMsMin, spec.timeLimitMs, faultPeriodMs);
    this.#samples = [workAfterBoot(cost)];
    this.#idleRate = workAfterBoot(cost) / Math.max(plainRunMsMin, simulatedMs);
  }

  get plainCost(): number {
    return Math.max(1, this.#restoreCost + this.#plainWork);
  }

  get #plainWork(): number {
    return quantilesOf(this.#samples)!.p50;
  }

  record(spec: TestSpec, { cost, faults, simulatedMs }: JobReport): void {
    if (cost?.shared === undefined || this.#sizeOf(spec) !== 1 || restarting.some((name) => name in faults)) return;
    const work = workAfterBoot(cost);
    if (spec.timeLimitMs <= this.#plainRunMs) this.#samples.push(work);
    if (this.#samples.length > samplesMax) this.#samples.shift();
    if (simulatedMs > 0 && !('pause' in faults)) this.#idleRate = Math.min(this.#idleRate, work / simulatedMs);
  }

  /** Estimates how much more than a plain run this one will cost. */
  extraCostOf(spec: TestSpec): number {
    const furtherNodes = Math.max(0, this.#sizeOf(spec) - 1) * this.#plainWork;
    return this.ownBootCostOf(spec) + furtherNodes + this.restartCostOf(spec) + this.idleCostOf(spec);
  }

  /** Returns how much more than a plain run this one did cost after its boot. */
  countedExtraCostOf(cost: RunCost): number {
    return Math.max(0, workAfterBoot(cost) - this.#plainWork);
  }

  /** Estimates the cost of the time beyond that of a plain run. */
  idleCostOf(spec: TestSpec): number {
    // A member of a cluster that runs alone sends no heartbeats.
    if (nodeIdsOf(spec).length === 1 && this.#nodeCount > 1) return 0;
    return this.#idleRate * this.#sizeOf(spec) * Math.max(0, spec.timeLimitMs - this.#plainRunMs);
  }

  restartCostOf(spec: TestSpec): number {
    const slowest = Math.max(0, ...Object.values(this.#starts));
    const costOf = (nodes: readonly string[]): number =>
      nodes.reduce((sum, node) => sum + (this.#starts[node] ?? slowest), 0);
    const scheduled = allEntriesOf(spec).flatMap(({ fault }) =>
      restarting.includes(fault.f) && 'nodes' in fault ? fault.nodes : [],
    );
    // A nemesis alternates between a fault and its inverse, and hits anything from one node to all.
    const faults = Math.ceil(spec.timeLimitMs / spec.nemesisIntervalMs / 2);
    const nemeses = spec.nemesis.filter((name) => restarting.includes(name)).length;
    return costOf(scheduled) + (nemeses * faults * (slowest + costOf(nodeIdsOf(spec)))) / 2;
  }

  /** Notes a run that will be made, with its boot seed. */
  plan(spec: TestSpec): void {
    const { bootSeed } = specOptions(spec);
    if (spec.schedule === undefined) this.#bootSeed = bootSeed;
    if (spec.schedule?.episodes !== undefined) this.#seedsOfEpisodes.add(bootSeed);
    if (bootSeed !== undefined && hasDiskFaults(spec)) this.#seedsWithDiskModel.add(bootSeed);
  }

  /** The disk model needs a checkpoint of its own. Larger clusters are so rare that they seldom find one. */
  ownBootCostOf(spec: TestSpec): number {
    const size = this.#sizeOf(spec);
    const bootSeed = spec.schedule === undefined ? this.#bootSeed : specOptions(spec).bootSeed;
    if (spec.schedule?.episodes !== undefined) return this.#seedsOfEpisodes.has(bootSeed) ? 0 : size * this.bootCost;
    const lacksCheckpoint = hasDiskFaults(spec) && !this.#seedsWithDiskModel.has(bootSeed);
    return size > 1 || isCold(spec) || lacksCheckpoint ? size * this.bootCost : 0;
  }

  /** Returns the number of nodes as a multiple of that of a plain run. */
  #sizeOf(spec: TestSpec): number {
    return nodeIdsOf(spec).length / this.#nodeCount;
  }
}
