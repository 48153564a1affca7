/** The parts that clusters on pipes and in pods share: their nodes, node faults, and the failure that ends a run. */

import type { ClusterView, NodeState } from '../../harness/generators/generator.ts';
import type { Test } from '../../harness/parts/test.ts';
import { type Fault, hasNeed } from '../../harness/spec/fault.ts';
import { isUpgrade, Versions } from '../rollout.ts';
import { type FaultyNode, injectIntoNodes } from './node-faults.ts';
import { nodeIn, primariesIn, type RealNode, stateIn } from './real-nodes.ts';

export abstract class RealCluster<Node extends RealNode<unknown> & FaultyNode> implements ClusterView {
  readonly nodeIds: readonly string[];
  /** Rejects when the run cannot continue, and never resolves. */
  readonly failure: Promise<never>;
  protected nodes: ReadonlyMap<string, Node> = new Map();
  readonly #versions: Versions;
  #failed: Error | undefined;
  #rejectFailure: (error: Error) => void = () => {};

  constructor(test: Test) {
    this.nodeIds = test.nodeIds;
    this.#versions = new Versions(test);
    this.failure = new Promise((_, reject) => {
      this.#rejectFailure = reject;
    });
    // Avoid an unhandled rejection. Later callers get the error from `check`.
    this.failure.catch(() => {});
  }

  stateOf(id: string): NodeState {
    return stateIn(this.nodes, id);
  }

  primaries(): readonly string[] {
    return primariesIn(this.nodes);
  }

  /** Throws if the run cannot continue. */
  check(): void {
    if (this.#failed !== undefined) throw this.#failed;
  }

  /** Ends the run with this error, unless it has already failed. */
  fail(error: Error): void {
    if (this.#failed !== undefined) return;
    this.#failed = error;
    this.#rejectFailure(error);
    this.abandonOps(error);
  }

  protected abstract abandonOps(error: Error): void;

  /** Switches a node to the version in `test`. If the node was running, resolves when it is ready again. */
  protected abstract upgrade(node: Node, test: Test): Promise<void>;

  /** Injects a fault and returns what took effect. For example, a kill omits the nodes that were already down. */
  protected async injectIntoNodes(fault: Fault): Promise<Fault> {
    if (isUpgrade(fault)) {
      const { nodes, test } = this.#versions.rollOut(fault);
      for (const id of nodes) await this.upgrade(nodeIn(this.nodes, id), test);
      return fault.f === 'upgrade' ? { ...fault, nodes } : fault;
    }
    const done = await injectIntoNodes(fault, this.nodes);
    if (done === undefined) throw new Error(`cannot inject ${fault.f} into these nodes`);
    if (hasNeed(done, 'files')) for (const id of done.nodes) nodeIn(this.nodes, id).diskHealth.record('damage');
    return done;
  }
}
