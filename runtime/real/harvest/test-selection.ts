/** Follows a suite of which only some tests are wanted, so that it can be ended once they have run. */
export class TestSelection {
  readonly #wanted: ReadonlySet<string>;
  readonly #unfinished: Set<string>;
  /** The test of each process's latest request. */
  readonly #running = new Map<number, string>();
  readonly #onComplete: () => void;

  constructor(tests: readonly string[], onComplete: () => void) {
    this.#wanted = new Set(tests);
    this.#unfinished = new Set(tests);
    this.#onComplete = onComplete;
  }

  /** Notes a request, and returns whether its test is wanted. */
  admits(processId: number, test: string): boolean {
    const previous = this.#running.get(processId) ?? test;
    this.#running.set(processId, test);
    if (previous !== test && this.#unfinished.delete(previous) && this.#unfinished.size === 0) this.#onComplete();
    return this.#wanted.has(test);
  }
}
