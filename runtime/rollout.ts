/** Which version each node runs, and which ones a rolling upgrade restarts. */
import type { Fault } from '../harness/fault.ts';
import type { Test } from '../harness/resolved-test.ts';
import { withVersion } from '../harness/systems/versions.ts';

export type UpgradeFault = Extract<Fault, { readonly f: 'upgrade' | 'finish-upgrade' }>;

export const isUpgrade = (fault: Fault): fault is UpgradeFault => fault.f === 'upgrade' || fault.f === 'finish-upgrade';

/** Nodes that are to run another version than now, and the test by which they are started then. */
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

  /** From now on the nodes that are given run that version. */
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
