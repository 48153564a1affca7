/** Collects the unmodelled features that the programs of a run use. Unlike an escape, such a use does not end the run. */
import type { UnmodelledFeature } from '../../../harness/unmodelled.ts';

/** A program that walks through /proc must not flood the results. */
const featuresMax = 100;

class UnmodelledFeatures {
  readonly #byKey = new Map<string, UnmodelledFeature>();

  add(use: UnmodelledFeature): void {
    if (this.#byKey.size < featuresMax) this.#byKey.set(JSON.stringify(use), use);
  }

  /** In the order of their first use. */
  get all(): readonly UnmodelledFeature[] {
    return [...this.#byKey.values()];
  }
}

export const unmodelledFeaturesOf = (): UnmodelledFeatures => new UnmodelledFeatures();
