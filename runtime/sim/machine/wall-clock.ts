import { defaultStartMs } from '../../../harness/spec/start-time.ts';
import type { Incarnation } from './incarnation.ts';

/** The origin of all wall clocks of a simulation. It must not change once a node has started. */
export class WallClock {
  /** The start time of the run, at which the preparation of its initial data begins. */
  startMs = defaultStartMs;
  /** The duration of the longest preparation. */
  preparationMs = 0;
  /** A further delay, which does not affect the initial data. */
  shiftMs = 0;

  /** The time since the Unix epoch at which the simulation begins. */
  get originMs(): number {
    return this.startMs + this.preparationMs + this.shiftMs;
  }
}

/** Returns the difference between the wall time since the Unix epoch and the monotonic clock. */
export const wallOffsetUs = ({ machine, now }: Incarnation): number =>
  1000 * machine.world.wallClock.originMs + Math.round(machine.clock.wallOffsetNs(now) / 1000);
