/** The clocks that a program can read. Computing takes no simulated time, except in a loop that waits for the clock. */

import perfHooks, { performance } from 'node:perf_hooks';
import process from 'node:process';
import { nsPerMs } from '../../../../history/time-units.ts';
import { refuse } from '../../machine/escapes.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { patch, patchValue, running, type Untyped } from '../../machine/running.ts';
import { epochMs } from '../../timed/clock.ts';

/** After this many readings in one event, each further one takes a microsecond. */
const freeReadsMax = 1000;

function readClock(incarnation: Incarnation): number {
  if (++incarnation.clockReads > freeReadsMax) incarnation.busyUntilNs = incarnation.now + 1000;
  return incarnation.now;
}

export const monotonicNs = (incarnation: Incarnation): number =>
  incarnation.machine.clock.monotonicNs(readClock(incarnation));

const uptimeNs = (incarnation: Incarnation): number => monotonicNs(incarnation) - incarnation.startedNs;

const wallMs = (incarnation: Incarnation): number =>
  incarnation.machine.world.wallClock.originMs - epochMs + incarnation.machine.clock.wallMs(readClock(incarnation));

const timeOriginOf = (incarnation: Incarnation): number => wallMs(incarnation) - uptimeNs(incarnation) / nsPerMs;

function installDate(): void {
  const RealDate = Date;
  patch(RealDate, 'now', wallMs);
  function SimulatedDate(...args: unknown[]): unknown {
    const usesSimulatedNow = running.incarnation !== undefined && (new.target === undefined || args.length === 0);
    if (new.target === undefined) return usesSimulatedNow ? new RealDate(RealDate.now()).toString() : RealDate();
    return Reflect.construct(RealDate, usesSimulatedNow ? [RealDate.now()] : args, new.target);
  }
  Object.defineProperties(SimulatedDate, Object.getOwnPropertyDescriptors(RealDate));
  RealDate.prototype.constructor = SimulatedDate;
  globalThis.Date = SimulatedDate as DateConstructor;

  const formats = Intl.DateTimeFormat.prototype;
  const format = Object.getOwnPropertyDescriptor(formats, 'format')?.get as Untyped;
  Object.defineProperty(formats, 'format', {
    configurable: true,
    get() {
      const bound = format.call(this);
      return (date = RealDate.now()) => bound(date);
    },
  });
  const toParts = patch(formats, 'formatToParts', function (_, date = RealDate.now()) {
    return toParts.call(this, date);
  });
}

function installPerformance(): void {
  const prototype = Object.getPrototypeOf(performance);
  patch(prototype, 'now', (incarnation) => uptimeNs(incarnation) / nsPerMs);
  patchValue(prototype, 'timeOrigin', (incarnation) => incarnation.stateOf(timeOriginOf));
  // A simulated process starts in no time.
  const timing = Object.entries(performance.nodeTiming.toJSON() as object).map(([name, value]) => [
    name,
    typeof value === 'number' ? 0 : value,
  ]);
  patchValue(prototype, 'nodeTiming', () => {
    const entry = {
      ...Object.fromEntries(timing),
      loopExit: -1,
      duration: performance.now(),
      idleTime: performance.now(),
    };
    return { ...entry, uvMetricsInfo: { loopCount: 0, events: 0, eventsWaiting: 0 }, toJSON: () => entry };
  });
  // The buffer of resource timings is shared by all nodes.
  patch(prototype, 'markResourceTiming', () => {});
  patch(prototype, 'eventLoopUtilization', () => ({ idle: performance.now(), active: 0, utilization: 0 }));
  if ('eventLoopUtilization' in perfHooks)
    patch(perfHooks, 'eventLoopUtilization', () => performance.eventLoopUtilization());
}

/** `Temporal` reads the system's clock itself. */
function installTemporal({ Now, Instant }: Untyped): void {
  patch(Now, 'instant', () => Instant.fromEpochMilliseconds(Date.now()));
  patch(Now, 'zonedDateTimeISO', (_, zone = Now.timeZoneId()) => Now.instant().toZonedDateTimeISO(zone));
  for (const kind of ['DateTime', 'Date', 'Time']) {
    patch(Now, `plain${kind}ISO`, (_, zone) => Now.zonedDateTimeISO(zone)[`toPlain${kind}`]());
  }
}

export function installClocks(): void {
  if ('Temporal' in globalThis) installTemporal((globalThis as Untyped).Temporal);
  installDate();
  installPerformance();
  patch(process, 'uptime', (incarnation) => uptimeNs(incarnation) / 1e9);
  patch(process.hrtime, 'bigint', (incarnation) => BigInt(monotonicNs(incarnation)));
  patch(process, 'hrtime', (incarnation, [seconds, ns] = [0, 0]) => {
    const elapsedNs = monotonicNs(incarnation) - seconds * 1e9 - ns;
    return [Math.floor(elapsedNs / 1e9), elapsedNs % 1e9];
  });
  // Without other threads, a wait can only time out. Programs use it to sleep.
  const wait = patch(Atomics, 'wait', (incarnation, array, index, value, timeoutMs) => {
    const result = wait(array, index, value, 0);
    if (result === 'timed-out' && !(timeoutMs < Number.POSITIVE_INFINITY))
      refuse(incarnation, 'called Atomics.wait without a timeout');
    if (result === 'timed-out') incarnation.busyUntilNs = incarnation.now + Math.ceil(Math.max(0, timeoutMs) * nsPerMs);
    return result;
  });
}
