/** The runs of simulated programs under nemeses. Each preset is a strategy of its own, so that a costly one cannot crowd out the others. */

import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Candidate } from '../corpus/entry.ts';
import type { Strategy } from '../scheduler/strategy.ts';
import { trimmed, withCommonSize } from '../scheduler/trimming.ts';
import { presets, type SimulatedBudget } from '../space/presets.ts';
import { chooseProgramRun } from '../space/program-settings.ts';
import { isTransactional, withChosenOptions } from '../space/settings.ts';
import { exceedsTolerance, spaceOfTurn } from '../space/tolerant-workloads.ts';
import type { ProgramContext } from './context.ts';
import type { Mutator } from './mutator.ts';

/** The factor by which a growing preset gets longer in each rotation, its limit, and the factor of its weight once it has grown. */
const growth = { perRotation: 4, max: 16, ofWeight: 4 };

/** With the usual keys, nearly every write is an update, but a database detects the conflicts of new rows in other ways. */
const shortLivedKeys = { keyCount: 3, maxWritesPerKey: 4 };

interface Share {
  readonly budget: SimulatedBudget;
  /** Also the number of its runs in one rotation. */
  readonly weight: number;
  readonly delay: number;
  /** Set if it makes the runs that the others trim. Some bugs need five nodes, a lease that expires, or many restarts. */
  readonly isUntrimmed?: true;
}

const shares: readonly Share[] = [
  { budget: presets.contention.simulated, weight: 2, delay: 0 },
  { budget: presets.powerFailures.simulated, weight: 1, delay: 1 / 8 },
  { budget: presets.failover.simulated, weight: 1, delay: 2 / 8 },
  { budget: presets.fullRestarts.simulated, weight: 1, delay: 4 / 8 },
  { budget: presets.random.simulated, weight: 3, delay: 5 / 8 },
  { budget: presets.random.simulated, weight: 0.5, delay: 4, isUntrimmed: true },
  { budget: presets.failover.simulated, weight: 0.5, delay: 8, isUntrimmed: true },
];

export const presetStrategies = (context: ProgramContext, mutator: Mutator): readonly Strategy[] =>
  shares.map((share) => new PresetRuns(context, mutator, share));

class PresetRuns implements Strategy {
  readonly name: string;
  readonly delay: number;
  readonly #context: ProgramContext;
  readonly #mutator: Mutator;
  readonly #share: Share;
  #proposed = 0;

  constructor(context: ProgramContext, mutator: Mutator, share: Share) {
    this.name = share.budget.faults === undefined ? 'random' : 'presets';
    this.delay = share.delay;
    this.#context = context;
    this.#mutator = mutator;
    this.#share = share;
  }

  get weight(): number {
    const { weight } = this.#share;
    return this.#grows && this.#proposed > weight ? weight * growth.ofWeight : weight;
  }

  propose(): Candidate | undefined {
    const { space, starts } = this.#context;
    const { costs } = starts.boots;
    const { isUntrimmed } = this.#share;
    // Without checkpoints, the boot is so large a part of every run that trimming would save little.
    if (isUntrimmed && costs === undefined) return undefined;
    const chosen = this.#choose(this.#proposed++);
    const spec = costs === undefined || isUntrimmed ? chosen : trimmed(withCommonSize(chosen, space), space, costs);
    return {
      spec,
      isMutable: !starts.periods?.isProlonged(spec),
      withStart: (each, before) => starts.shared(each, before, true),
    };
  }

  /** Only the runs with random faults may be derived from earlier ones. */
  #choose(number: number): TestSpec {
    const { space, random, starts } = this.#context;
    const { periods } = starts;
    const rotations = Math.floor(number / Math.ceil(this.#share.weight));
    const budget = this.#grown(rotations);
    const racesInserts = this.#grows && rotations > 0 && number % 2 === 0;
    const choose = (): TestSpec => {
      const plain = chooseProgramRun(random, spaceOfTurn(space, rotations), budget, rotations === 0);
      const spec =
        racesInserts && isTransactional(plain.workload) ? withChosenOptions(plain, shortLivedKeys, space.base) : plain;
      return periods?.scaled(spec) ?? spec;
    };
    if (budget.faults !== undefined) return { ...choose(), seed: random.below(2 ** 31) };
    const varied = this.#mutator.vary(choose);
    const spec = exceedsTolerance(space, varied) ? { ...choose(), seed: varied.seed } : varied;
    return periods !== undefined && random.chance(1, 2) ? periods.prolonged(random, spec) : spec;
  }

  /** An anomaly of a database's concurrency control can take thousands of ops, which are affordable only on one native server. */
  get #grows(): boolean {
    const { grows = false } = this.#share.budget;
    const { base, fixed, sizes = [] } = this.#context.space;
    const isSingleServer = sizes.join() === '1' && base.roles === undefined && !base.isScenario;
    return grows && isSingleServer && !this.#context.starts.boots.hasNodejs && !fixed.has('timeLimitMs');
  }

  #grown(rotations: number): SimulatedBudget {
    const { budget } = this.#share;
    if (!this.#grows) return budget;
    const factor = Math.min(growth.max, growth.perRotation ** rotations);
    const scaled = (values: readonly number[]): readonly number[] => values.map((value) => value * factor);
    return { ...budget, durationsMs: scaled(budget.durationsMs), ops: scaled(budget.ops) };
  }
}
