/** Decides which trials of a test share a boot, and builds their specs. */

import { withOptions } from '../../harness/options/spec-options.ts';
import { type RunCost, sumOf } from '../../harness/results/boot-plan.ts';
import type { Results } from '../../harness/results/results.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { caseAt } from '../model/harvest/case-positions.ts';
import type { Trial } from '../model/trial.ts';

/**
 * Branches of one boot share the state of the application's random generators, so only `other` can show what is generated.
 * `confirming` is a branch of `other` with a seed of its own. It equals `third` if `other` would give no source lines. A run with an
 * extra seed has no checkpoint.
 */
export type Boot = keyof typeof seedOffsets | { readonly extraSeed: number };
const seedOffsets = { main: 0, other: 1, confirming: 2, third: 2 };

export const confirms = (boot: Boot): boolean => boot === 'confirming' || boot === 'third';

/** The clocks of `other` differ in their minutes and seconds. Webhooks commonly refuse a signature that is five minutes off. */
const defaultClockShiftMs = 197_300;

/** The shift for a test with a deadline that the default one would pass. */
export const smallClockShiftMs = 1300;

/** A whole trial is one step of a scenario, and may skip several days. */
const trialMsMax = 7 * 86_400_000;

/**
 * A trial without a checkpoint also repeats the test's earlier requests, and its confirmations can get source lines from stack tags. The supervisor
 * therefore pays much sooner. The size of the code counts too, because a bundle is a single file.
 */
const trialNodejsMin = { start: 6000, sourceBytes: 4 * 2 ** 20 };

/** Whether trials run their Node.js programs under the supervisor, given the cost of the first. */
function supervisesTrials(cost: RunCost | undefined): boolean {
  const { nodejsStarts = {}, sourceBytes = 0 } = cost ?? {};
  return sumOf(nodejsStarts) >= trialNodejsMin.start || sourceBytes >= trialNodejsMin.sourceBytes;
}

function seedOf({ seed }: TestSpec, boot: Boot): number {
  const offset = typeof boot === 'string' ? seedOffsets[boot] : seedOffsets.confirming + 1 + boot.extraSeed;
  return (seed + offset) >>> 0;
}

export class Boots {
  /** Whether `other` has the code for the source lines of supervised programs. */
  readonly otherLoadsStackTags: boolean;
  /** Whether runs that share a boot have Node.js programs under the supervisor. They have checkpoints there, but fewer source lines. */
  isSupervised = false;
  /** Whether the first recording has any request. */
  hasRequests = false;
  readonly #clockShiftMs: number;
  /** Whether the application has a Node.js program that does not need the supervisor. */
  #hasPlainNodejs = false;
  /** The time for which the application runs before the test, so that the jobs of its start do not fall into experiments. */
  #warmUpMs: number | undefined;
  #casesAtOwnTime: readonly number[] | undefined;
  /** Whether the programs have a harvest's adapters, which give source lines for Python and Ruby in every boot. */
  #hasAdapters = false;

  constructor(otherLoadsStackTags: boolean, clockShiftMs = defaultClockShiftMs) {
    this.#clockShiftMs = clockShiftMs;
    this.otherLoadsStackTags = otherLoadsStackTags;
  }

  /** Whether the experiments of `other` have the code for source lines in a program that its recording ran without the supervisor. */
  get tagsNodejsInOther(): boolean {
    return this.isSupervised && this.otherLoadsStackTags;
  }

  /** Whether a harvest's confirmations start from `other`, although its programs may have no source lines there. */
  get confirmsHarvestInOther(): boolean {
    return this.#hasAdapters && !this.#hasPlainNodejs;
  }

  /** Adapts later boots to the first recording. Its cost decides whether Node.js programs get checkpoints too. */
  learnFrom({ cost, trial }: Results): void {
    this.isSupervised = supervisesTrials(cost);
    this.#hasPlainNodejs = Object.keys(cost?.nodejsStarts ?? {}).length > 0;
    this.hasRequests = Boolean(trial?.recording?.requests.length);
    const harvested = trial?.recording?.requests.filter(({ origin }) => origin !== undefined) ?? [];
    this.#hasAdapters = harvested.length > 0;
    if (this.#hasAdapters)
      this.#casesAtOwnTime = [
        ...new Set(harvested.flatMap(({ origin, position }) => (origin!.isAtOwnTime ? caseAt(position) : []))),
      ];
    const idle = trial?.recording?.idle;
    if (idle?.hasDelayedStart) this.#warmUpMs = idle.background.watchedMs;
  }

  specOf(base: TestSpec, boot: Boot, fields: Partial<Trial>): TestSpec {
    const hasStackTags = fields.experiment?.hasStackTags === true;
    const origin = this.#originOf(boot, hasStackTags);
    const trial = {
      source: base.trial!.source,
      testSeed: base.seed,
      ...(origin === 'other'
        ? { loadsStackTags: this.otherLoadsStackTags, clockShiftMs: this.#clockShiftMs }
        : { loadsStackTags: hasStackTags }),
      ...(this.#casesAtOwnTime && { casesAtOwnTime: this.#casesAtOwnTime }),
      ...fields,
    };
    const spec = { ...base, seed: seedOf(base, boot), opTimeoutMs: trialMsMax, trial };
    const isShared = capabilitiesOf(base.runtime).deterministic && typeof boot === 'string';
    return withOptions(spec, {
      warmUpMs: this.#warmUpMs,
      ...(isShared && { bootSeed: seedOf(base, origin), bootSupervised: this.isSupervised && !confirms(origin) }),
    });
  }

  /** Returns the boot from which a run branches. */
  #originOf(boot: Boot, hasStackTags: boolean): Boot {
    const hasLinesInOther =
      this.confirmsHarvestInOther || (this.otherLoadsStackTags && (this.isSupervised || !this.#hasPlainNodejs));
    return boot === 'confirming' && hasStackTags && hasLinesInOther ? 'other' : boot;
  }
}
