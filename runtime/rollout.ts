/** Tracks the version that each node runs during a rolling upgrade. */

import type { Test } from '../harness/parts/test.ts';
import { withVersion } from '../harness/parts/versions.ts';
import type { Fault } from '../harness/spec/fault.ts';

export type UpgradeFault = Extract<Fault, { readonly f: 'upgrade' | 'finish-upgrade' }>;

export const isUpgrade = (fault: Fault): fault is UpgradeFault => fault.f === 'upgrade' || fault.f === 'finish-upgrade';

/** The nodes that change version, and the test with which to restart them. */
export interface Rollout {
  readonly nodes: readonly string[];
  readonly test: Test;
}

export class Versions {
  readonly #test: Test;
  readonly #running = new Map<string, string>();
  #latest: string | undefined;

  constructor(test: Test) {
    this.#test = test;
  }

  /** Records the new version for the fault's nodes, and returns those that were not running it yet. */
  rollOut(fault: UpgradeFault): Rollout {
    const { to = this.#latest } = fault;
    if (to === undefined) return { nodes: [], test: this.#test };
    this.#latest = to;
    const { nodeIds, versions: [first] = [] } = this.#test;
    const nodes = (fault.f === 'upgrade' ? fault.nodes : nodeIds).filter(
      (node) => (this.#running.get(node) ?? first) !== to,
    );
    for (const node of nodes) this.#running.set(node, to);
    return { nodes, test: withVersion(this.#test, to) };
  }
}
