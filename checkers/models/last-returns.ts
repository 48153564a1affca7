/** The position reported for a value that no call observes. */
export const NEVER_OBSERVED = -1;

/** The position of the last return that observes each of a fixed number of items. */
export class LastReturns {
  private readonly positions: Int32Array;

  constructor(items: number) {
    this.positions = new Int32Array(items).fill(NEVER_OBSERVED);
  }

  observe(item: number, returnedAt: number): void {
    if (this.positions[item]! < returnedAt) this.positions[item] = returnedAt;
  }

  /** Returns an event position, ALWAYS, or NEVER_OBSERVED. */
  of(item: number): number {
    return this.positions[item]!;
  }
}
