import type { Fault } from '../../harness/spec/fault.ts';

/**
 * Follows the jumps of the nodes' wall clocks. An expiry or a retry that was scheduled while a clock was ahead comes that much
 * later once the clock is set back, through no fault of the application.
 */
export class ClockJumps {
  /** The furthest that any clock has been ahead, in milliseconds. */
  aheadMsMax = 0;
  readonly #offsetsMs = new Map<string, number>();

  record(fault: Fault): void {
    if (fault.f === 'reset-clock') this.#offsetsMs.clear();
    if (fault.f === 'bump') {
      for (const [node, deltaMs] of Object.entries(fault.deltaMs))
        this.#offsetsMs.set(node, (this.#offsetsMs.get(node) ?? 0) + deltaMs);
    }
    const strobeMs = fault.f === 'strobe' ? Math.abs(fault.deltaMs) : 0;
    const offsetsMs = [0, ...this.#offsetsMs.values()];
    // A node whose clock is behind sees the others as ahead.
    this.aheadMsMax = Math.max(this.aheadMsMax, Math.max(...offsetsMs) - Math.min(...offsetsMs) + strobeMs);
  }
}
