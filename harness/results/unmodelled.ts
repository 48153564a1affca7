import { groupBy } from '../../checkers/group-by.ts';

/** An option, flag, or file that a simulated program used, and that is neither modelled nor known to be harmless. */
export interface UnmodelledFeature {
  readonly node: string;
  /** The name of the process, such as `nginx`. */
  readonly process: string;
  /** A noun phrase, such as `the socket option SO_RCVLOWAT`. */
  readonly feature: string;
  /** The error that the program got, such as `ENOENT`. Absent if the call succeeded and the feature had no effect. */
  readonly error?: string;
}

/** A program that walks through /proc must not flood the results. */
const featuresMax = 100;

/** The distinct uses in one run or in many. */
export class UnmodelledFeatures {
  readonly #byKey = new Map<string, UnmodelledFeature>();

  add(...uses: readonly UnmodelledFeature[]): void {
    for (const use of uses) if (this.#byKey.size < featuresMax) this.#byKey.set(JSON.stringify(use), use);
  }

  /** In the order of their first use. */
  get all(): readonly UnmodelledFeature[] {
    return [...this.#byKey.values()];
  }
}

/** Continues a sentence that starts with the feature's users. */
export function describeUse({ feature, error }: UnmodelledFeature): string {
  const outcome = error === undefined ? 'it had no effect' : `the call failed with ${error}`;
  return `used ${feature}, which the simulator does not model: ${outcome}`;
}

/** Returns one warning for each feature, which names all of its users. */
export function describeUnmodelled(features: readonly UnmodelledFeature[] = []): readonly string[] {
  return [...groupBy(features, describeUse)].map(([predicate, uses]) => {
    const users = uses.map(({ node, process }) => `${process} on ${node}`);
    return `${users.sort().join(', ')} ${predicate}. Use a real runtime if the test depends on it.`;
  });
}
