import type { ClockChange } from '../../host/clock.ts';
import type { Machine } from '../machine/incarnation.ts';
import { changeClockRate } from '../nodejs/private/timers.ts';

/** Applies a clock fault to a simulated machine. */
export function changeClock(machine: Machine, change: ClockChange): void {
  const { clock, world } = machine;
  if (change.f === 'bump') clock.bump(change.deltaMs);
  else if (change.f === 'drift') changeClockRate(machine, () => clock.drift(change.partsPerMillion, world.now));
  else if (change.f === 'strobe') clock.strobe(change.deltaMs, change.periodMs, change.durationMs, world.now);
  else changeClockRate(machine, () => clock.reset(world.now));
  machine.onClockChange?.();
}
