/** The clock and the alarm with which the harness drives a run in simulated time. */
import type { RealTime } from '../../../harness/run/real-time-driver.ts';
import type { World } from '../machine/world.ts';

export const driverTimeOf = (world: World): Pick<RealTime, 'clock' | 'alarm'> => ({
  clock: () => world.now,
  alarm(delayNs, callback) {
    let isCancelled = false;
    // Time must pass, because the interpreter gives each line of the history its own nanosecond.
    world.at(world.now + Math.max(1, Math.ceil(delayNs)), undefined, () => {
      if (!isCancelled) world.harness.after(0, () => isCancelled || callback());
    });
    return () => {
      isCancelled = true;
    };
  },
});
