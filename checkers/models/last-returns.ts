/** The position reported for a value that no call observes. */
export const NEVER_OBSERVED = -1;

/** The position of the last return that observes each of a fixed number of items. */
export class LastReturns {
  private readonly last: Int32Array;

  constructor(things: number) {
    this.last = new Int32Array(things).fill(NEVER_OBSERVED);
  }

  observe(thing: number, returnedAt: number): void {
    if (this.last[thing]! < returnedAt) this.last[thing] = returnedAt;
  }

  /** Returns an event position, ALWAYS, or NEVER_OBSERVED. */
  of(thing: number): number {
    return this.last[thing]!;
  }
}
