/**
 * Decides where the boot of a run ends, and measures its cost. If the run has a boot seed, the machines continue from their
 * images at that point, and all random streams switch to the run's own seed.
 */

import { type SpecOptions, specOptions } from '../../../../harness/options/spec-options.ts';
import { type RunCost, sourceFileCost } from '../../../../harness/results/boot-plan.ts';
import type { Completion } from '../../../../harness/run/interfaces.ts';
import { isFaultOp } from '../../../../harness/spec/fault.ts';
import type { Op } from '../../../../history/op.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import { statOf } from '../../../disk/file-tree.ts';
import { goProcessorsOf } from '../../linux/go-processors.ts';
import { branchKernels, type Kernels, kernelsOf, passCheckpoint } from '../../linux/kernel.ts';
import { runAs } from '../../machine/running.ts';
import { loadedFiles } from '../../machine/stack-traces.ts';
import type { World } from '../../machine/world.ts';
import { Program } from '../../nodejs/programs/program.ts';
import type { DrivenTest } from './simulation-driver.ts';

/** A machine has finished starting once a period adds at most this share to its work. */
const settling = { periodNs: 100 * nsPerMs, periodsMax: 30, workShareMax: 1 / 20 };

const sizeOfFiles = (files: ReadonlySet<string>): number =>
  [...files].reduce((sum, file) => sum + (statOf(file)?.size ?? 0), 0);

export class Boot {
  readonly #world: World;
  readonly #seed: number;
  readonly #options: SpecOptions;
  readonly #kernels: Kernels;
  readonly #includesScenario: boolean;
  readonly #measuresSources: boolean;
  #isShared: boolean;
  /** The number of checkpoints that a driver has yet to pass. It is 0 for other runs. */
  #checkpointsLeft: number;
  #requestCount = 0;
  #hasBegunPrepare = false;
  #startCosts: Omit<RunCost, 'nativeTotal'> = { nativeStarts: {}, nodejsStarts: {} };

  constructor(world: World, { spec, driver }: DrivenTest) {
    this.#world = world;
    this.#seed = spec.seed;
    this.#options = specOptions(spec);
    this.#kernels = world.stateOf(kernelsOf);
    const { bootPrepare, bootRequests } = this.#options;
    this.#includesScenario = spec.isScenario === true && (bootPrepare === true || bootRequests !== undefined);
    this.#checkpointsLeft = driver === undefined ? 0 : 1 + driver.boot.checkpoints.length;
    this.#measuresSources = driver?.boot.measuresSources === true;
    this.#isShared = this.#options.bootSeed !== undefined;
  }

  get cost(): RunCost {
    const nativeTotal = this.#kernels.all.reduce((sum, { work }) => sum + work, 0);
    const hasGoProgram = this.#world.stateOf(goProcessorsOf).isAdjustable;
    return { ...this.#startCosts, nativeTotal, ...(hasGoProgram && { hasGoProgram }) };
  }

  /**
   * Called when the nodes are ready, before `setUp`. Workers without a port may still be starting, and every run from the
   * checkpoint would repeat the rest of that.
   */
  async settle(): Promise<void> {
    const { warmUpMs } = this.#options;
    if (warmUpMs !== undefined) await this.#sleep(warmUpMs * nsPerMs);
    const { all } = this.#kernels;
    for (let periods = 0; this.#isShared && periods < settling.periodsMax; periods++) {
      const before = all.map(({ work }) => work);
      await this.#sleep(settling.periodNs);
      if (all.every(({ work }, i) => work - (before[i] ?? 0) <= settling.workShareMax * work)) return;
    }
  }

  /** Called after `setUp`. */
  ready(): void {
    const nodejsStarts: Record<string, number> = {};
    let sourceBytes = 0;
    for (const each of this.#world.incarnations) {
      if (!(each instanceof Program)) continue;
      nodejsStarts[each.machine.id] =
        (nodejsStarts[each.machine.id] ?? 0) + sourceFileCost * each.stateOf(loadedFiles).size;
      if (this.#measuresSources) sourceBytes += runAs(undefined, () => sizeOfFiles(each.stateOf(loadedFiles)));
    }
    const nativeStarts = Object.fromEntries(this.#kernels.all.map(({ machine, work }) => [machine.id, work]));
    this.#startCosts = { nativeStarts, nodejsStarts, ...(this.#measuresSources && { sourceBytes }) };
    this.#kernels.takesShortSteps = this.#isShared;
    if (!this.#includesScenario) this.#branch();
  }

  /** Called before each request of a scenario. */
  requested(): void {
    if (this.#requestCount++ === this.#options.bootRequests) this.#branch();
  }

  /** Called by a driver, whose boot ends at the last of its checkpoints. */
  passCheckpoint(): void {
    if (--this.#checkpointsLeft === 0) this.#branch();
    else if (this.#isShared) this.#outsideSimulation(() => passCheckpoint(this.#world));
  }

  /** Performs an op of the run. A shared boot includes no fault, and no step of a scenario other than `prepare`. */
  invoke(op: Op, perform: () => Promise<Completion>): Promise<Completion> {
    if (isFaultOp(op)) this.#branch();
    return this.#isShared && op.process !== 'nemesis' ? this.#resumeScenario(perform) : perform();
  }

  async #resumeScenario(perform: () => Promise<Completion>): Promise<Completion> {
    // The nemeses decide how many lines precede `prepare` in the history, and each takes a nanosecond.
    if (this.#hasBegunPrepare) await this.#sleep(nsPerMs - (this.#world.now % nsPerMs));
    const completion = await perform();
    this.#hasBegunPrepare = completion.value === 'prepare';
    const awaitsRequests = completion.value === 'prepared' && this.#options.bootRequests !== undefined;
    if (!this.#hasBegunPrepare && !awaitsRequests) this.#branch();
    return completion;
  }

  #sleep(delayNs: number): Promise<void> {
    return new Promise((resolve) => this.#world.harness.after(delayNs, resolve));
  }

  #branch(): void {
    if (!this.#isShared || this.#checkpointsLeft > 0) return;
    this.#isShared = false;
    this.#startCosts = { ...this.#startCosts, shared: this.cost.nativeTotal };
    this.#outsideSimulation(() => branchKernels(this.#world, this.#seed));
  }

  #outsideSimulation(work: () => void): void {
    try {
      runAs(undefined, work);
    } catch (error) {
      this.#world.fail(error);
    }
  }
}
