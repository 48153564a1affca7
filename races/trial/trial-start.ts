/** The start of a trial. A harvest may step the wall clocks after it, which must not change how long ago it was. */
export class StartCheck {
  readonly #wallMs = Date.now();
  readonly #monotonicMs = performance.now();

  get wallMs(): number {
    const steppedMs = Math.round(Date.now() - (performance.now() - this.#monotonicMs));
    // The two clocks have different resolutions.
    return Math.abs(steppedMs - this.#wallMs) > 1 ? steppedMs : this.#wallMs;
  }
}
