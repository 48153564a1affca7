/** Storage for the invariants of replicated logs, which remember the first value seen at each index. */

const dropBatchMin = 1024;

/** An array addressed by log index. Its prefix can be dropped once every node's snapshot covers it. */
export class Ledger<Item> {
  #items: (Item | undefined)[] = [];
  #first = 1;

  get first(): number {
    return this.#first;
  }

  get(index: number): Item | undefined {
    const at = index - this.#first;
    // Out-of-bounds array reads are slow in JavaScript engines.
    return at >= 0 && at < this.#items.length ? this.#items[at] : undefined;
  }

  set(index: number, item: Item): void {
    // Pad with undefined, because holes make arrays slow. Indexes are skipped only if a snapshot covers them.
    while (this.#items.length < index - this.#first) this.#items.push(undefined);
    if (index >= this.#first) this.#items[index - this.#first] = item;
  }

  /** Drops the items before `index`. Does nothing until there are enough of them to amortize the cost. */
  dropBefore(index: number): void {
    if (index - this.#first < dropBatchMin) return;
    this.#items.splice(0, index - this.#first);
    this.#first = index;
  }
}

/** Tracks the lowest snapshot index in the cluster. Crashed nodes count, because they may restart with their logs. */
export class Snapshots {
  readonly #indexes: number[];

  constructor(nodeIds: readonly string[]) {
    this.#indexes = nodeIds.map(() => 0);
  }

  /** Records a node's snapshot index. Returns the cluster's minimum, or undefined if this node's index is unchanged. */
  observe(node: number, snapshotIndex: number): number | undefined {
    if (this.#indexes[node] === snapshotIndex) return undefined;
    this.#indexes[node] = snapshotIndex;
    return Math.min(...this.#indexes);
  }
}
