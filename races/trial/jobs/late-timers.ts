/** Accounts for the timers that skipped time has passed over. */

import type { PendingTimer } from '../../../runtime/scenarios/scope.ts';
import type { SkippedTimers } from '../../model/jobs.ts';
import { minuteMs, minutesPerDay } from './regular-stops.ts';

type Timer = PendingTimer & { readonly role: string };

/** Schedulers commonly tolerate this delay. */
const graceMs = 1000;

/** A timeout, such as that of an idle connection, is late only once. */
const lateStopsMin = 3;

const dayMs = minutesPerDay * minuteMs;

/** A daily timer lasts 25 hours if the clocks go back. A wait of more than a year stands for one without a timeout. */
const isUnreached = ({ lengthMs }: Timer): boolean => lengthMs > dayMs + 60 * minuteMs && lengthMs <= 366 * dayMs;

const rolesOf = (timers: readonly Timer[]): readonly string[] => [...new Set(timers.map(({ role }) => role))];

export class LateTimers {
  readonly #lateStops = new Map<string, number>();
  readonly #late: Timer[] = [];
  #pending: readonly Timer[] = [];

  /** Must be called before each stop. Every HTTP server of Node.js has an unreferenced interval, so those do not count. */
  note(timers: readonly Timer[], nowMs: number): void {
    this.#pending = timers.filter(({ kind }) => kind !== 'unreferenced');
    const late = this.#pending.filter(({ dueMs }) => dueMs < nowMs - graceMs);
    for (const id of new Set(late.map(({ id }) => id))) this.#lateStops.set(id, 1 + (this.#lateStops.get(id) ?? 0));
    // An idle connection gets a new timeout after each run of a job.
    for (const id of this.#lateStops.keys())
      if (!this.#pending.some((timer) => timer.id === id)) this.#lateStops.delete(id);
    this.#late.push(...late.filter(({ id }) => this.#lateStops.get(id) === lateStopsMin));
  }

  get summary(): SkippedTimers {
    return {
      late: rolesOf(this.#late),
      opaque: rolesOf(this.#late.filter(({ kind, lengthMs }) => kind === 'native' || lengthMs <= minuteMs)),
      unreached: rolesOf(this.#pending.filter(isUnreached)),
    };
  }
}
