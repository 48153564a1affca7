/** Checks a system's invariants after each step of a simulated node. */
import { definitionThrew } from '../../harness/diagnostics/failures.ts';
import type { Description } from '../../node-contract/node.ts';
import type { InvariantMonitor, NodeSystem } from '../../node-contract/system.ts';

type OnBroken = (name: string, node: string, reason: string) => void;

export class InvariantMonitors<D extends Description> {
  readonly #nodeIds: readonly string[];
  readonly #onBroken: OnBroken;
  readonly #descriptions: (D | undefined)[];
  #watched: readonly { readonly name: string; readonly monitor: InvariantMonitor<D> }[];

  constructor(
    invariants: NodeSystem<unknown, unknown, never, D>['invariants'],
    nodeIds: readonly string[],
    onBroken: OnBroken,
  ) {
    this.#nodeIds = nodeIds;
    this.#onBroken = onBroken;
    this.#descriptions = nodeIds.map(() => undefined);
    this.#watched = invariants.map(({ name, monitor }) => ({ name, monitor: monitor(nodeIds) }));
  }

  stopWatching(name: string): void {
    this.#watched = this.#watched.filter((each) => each.name !== name);
  }

  noteDown(index: number): void {
    this.#descriptions[index] = undefined;
  }

  observe(index: number, description: D): void {
    this.#descriptions[index] = description;
    const watched = this.#watched;
    for (let i = 0; i < watched.length; i++) {
      const { name, monitor } = watched[i]!;
      let reason: string | undefined;
      try {
        reason = monitor.observe(index, this.#descriptions);
      } catch (error) {
        // An error in the monitor is not the node's bug.
        throw definitionThrew(`the invariant ${name}`, error);
      }
      if (reason !== undefined) this.#onBroken(name, this.#nodeIds[index]!, reason);
    }
  }
}
