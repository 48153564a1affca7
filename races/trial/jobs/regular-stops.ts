/** The times at which all nodes run while time is skipped, whatever their timers are. */

/** Series of equally long steps. Their number does not depend on the clock, so periodic work runs equally often in all runs. */
export type Steps = readonly (readonly [count: number, stepMs: number])[];

export const minuteMs = 60_000;
export const minutesPerDay = 1440;

/** At least a day. */
export const daySteps: Steps = [
  [4, minuteMs],
  [6, 5 * minuteMs],
  [49, 30 * minuteMs],
];

/** The first retries of a job that has failed. */
export const retrySteps: Steps = [[10, minuteMs]];

/** The default leases of queues last up to four hours. Celery's lasts one, and only every tenth of its checks is real. */
export const leaseSteps: Steps = [
  [8, minuteMs / 4],
  [4, minuteMs],
  [12, 5 * minuteMs],
  [12, minuteMs],
  [8, 30 * minuteMs],
];

/** Returns wall times. Each is a multiple of its step, because most schedules are. */
export function stopsOf(steps: Steps, fromMs: number): readonly number[] {
  const stops: number[] = [];
  for (const [count, stepMs] of steps) {
    const passed = Math.floor((stops.at(-1) ?? fromMs) / stepMs);
    for (let step = 1; step <= count; step++) stops.push((passed + step) * stepMs);
  }
  return stops;
}

/** Returns the first wall time after `fromMs` that has one of these minutes of the day, or Infinity. */
export function nextMinuteOf(minutes: readonly number[], fromMs: number): number {
  const first = Math.floor(fromMs / minuteMs) + 1;
  const waits = minutes.map((minute) => (minute + minutesPerDay - (first % minutesPerDay)) % minutesPerDay);
  return (first + Math.min(...waits)) * minuteMs;
}
