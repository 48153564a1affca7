/**
 * Chooses the timers that get a stop of their own, because a scheduler may drop a run that starts late. A job that runs every
 * few minutes would need hundreds of stops a day, so it gets only some.
 */

import type { PendingTimer } from '../../../runtime/scenarios/scope.ts';
import { minuteMs } from './regular-stops.ts';

/** The time between two regular stops. */
export interface Step {
  readonly startMs: number;
  readonly endMs: number;
  /** The number of later steps in its walk. */
  readonly stepsLeft: number;
}

/**
 * A timer that is due this soon after a regular stop belongs to that stop. Nodes often start just after a full minute, and the
 * number of a job's runs must not depend on the exact time.
 */
export const slackMs = minuteMs / 2;

/** A timer of this length always gets its stop. */
const rareMs = 25 * minuteMs;

/** A more frequent timer gets a stop in one of this many long steps. */
const longStepStride = 4;

/** It gets no further stops after this many in a row without work. */
const idleStopsMax = 2;

export class TimerChoice {
  readonly #pollMs: number;
  /** By id. A scheduler that has woken late may wait only briefly for its next run. */
  readonly #slow = new Set<string>();
  readonly #idleStops = new Map<string, number>();

  /** @param pollMs The length up to which a timer is a poll, which gets its runs while no time is skipped. */
  constructor(pollMs: number) {
    this.#pollMs = pollMs;
  }

  /** Returns the timers that should get a stop if they are due within the step. */
  choose<Timer extends PendingTimer>(timers: readonly Timer[], step: Step): readonly Timer[] {
    for (const { id, lengthMs } of timers) if (lengthMs > this.#pollMs) this.#slow.add(id);
    return timers.filter((timer) => timer.lengthMs >= rareMs || this.#hasTurn(timer, step));
  }

  /** Notes whether the node of a timer has worked at its stop. */
  noteStop({ id }: PendingTimer, hasWorked: boolean): void {
    this.#idleStops.set(id, hasWorked ? 0 : 1 + (this.#idleStops.get(id) ?? 0));
  }

  #hasTurn({ id, dueMs, lengthMs }: PendingTimer, { startMs, endMs, stepsLeft }: Step): boolean {
    if (!this.#slow.has(id) || (this.#idleStops.get(id) ?? 0) >= idleStopsMax) return false;
    if (dueMs <= startMs + slackMs) return true;
    const isFirstInStep = dueMs - lengthMs <= startMs + slackMs;
    return isFirstInStep && (endMs - startMs < rareMs || stepsLeft % longStepStride === 0);
  }
}
