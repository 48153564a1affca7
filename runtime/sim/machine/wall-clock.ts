import { defaultStartMs } from '../../../harness/options/start-time.ts';
import type { Incarnation } from './incarnation.ts';
import type { World } from './world.ts';

/** The origin of all wall clocks of a simulation. Once a node has started, only `stepWallClocks` may change it. */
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

/** Moves the wall clocks of all machines and of the harness, forwards or backwards. */
export function stepWallClocks({ wallClock, incarnations }: World, deltaMs: number): void {
  wallClock.shiftMs += deltaMs;
  for (const machine of new Set([...incarnations].map((each) => each.machine))) machine.onClockChange?.();
}

/** Returns the difference between the wall time since the Unix epoch and the monotonic clock. */
export const wallOffsetUs = ({ machine, now }: Incarnation): number =>
  1000 * machine.world.wallClock.originMs + Math.round(machine.clock.wallOffsetNs(now) / 1000);
