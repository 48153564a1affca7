/**
 * Lets hours pass at the cost of a few seconds, by freezing all nodes between short stops.
 *
 * Fault model: the whole cluster is suspended while it is idle. At each stop, every timer that has come due fires once.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Background } from '../../../harness/races/trial.ts';
import type { TrialSetting } from '../setting.ts';
import { roundTripMsMax } from '../statement-watch.ts';

/** Series of equally long steps. Their number does not depend on the clock, so periodic work runs equally often in all runs. */
export type Steps = readonly (readonly [count: number, stepMs: number])[];

const minuteMs = 60_000;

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

/** Databases continue this long before the other nodes, so that the responses to blocking commands are on time. */
const marginMs = roundTripMsMax / 2;

/** Returns wall times. Each is a multiple of its step, because some schedulers drop a run whose second has passed. */
export function stopsOf(steps: Steps, fromMs: number, { hasStrictScheduler }: Background): readonly number[] {
  const stops: number[] = [];
  for (const [givenCount, givenMs] of steps) {
    const stepMs = hasStrictScheduler ? Math.min(givenMs, 5 * minuteMs) : givenMs;
    const count = (givenCount * givenMs) / stepMs;
    const passed = Math.floor((stops.at(-1) ?? fromMs) / stepMs);
    for (let step = 1; step <= count; step++) stops.push((passed + step) * stepMs);
  }
  return stops;
}

export class TimeSkips {
  readonly #setting: TrialSetting;
  readonly #busyRoles: readonly string[];
  /** The functions that thaw the servers that stay frozen during the stops. */
  readonly #dormant = new Map<string, () => void>();

  /** @param busyRoles The roles that are known to have background work. */
  constructor(setting: TrialSetting, busyRoles: readonly string[]) {
    this.#setting = setting;
    this.#busyRoles = busyRoles;
  }

  /** Skips to each stop, until `atStop` resolves with true. `beforeStop` is called while the nodes are still frozen. */
  async walk(stops: readonly number[], atStop: () => Promise<unknown>, beforeStop?: () => void): Promise<void> {
    if (stops.length === 0) return;
    const { nodes, scope } = this.#setting;
    // Such a server would replace its workers at every stop.
    for (const { node, role = '', url } of nodes)
      if (url === undefined && !this.#busyRoles.includes(role) && scope.hasWatchdog!(node))
        this.#dormant.set(node, scope.freeze!([node]));
    for (const stopMs of stops) {
      await this.#skipTo(stopMs, beforeStop);
      if (stopMs === stops.at(-1)) this.#wakeAll();
      if ((await atStop()) === true) break;
    }
    this.#wakeAll();
  }

  /** Must be called for each receiver of a statement. */
  wake(node: string): void {
    this.#dormant.get(node)?.();
    this.#dormant.delete(node);
  }

  #wakeAll(): void {
    for (const node of this.#dormant.keys()) this.wake(node);
  }

  async #skipTo(stopMs: number, beforeStop?: () => void): Promise<void> {
    const { nodes, scope } = this.#setting;
    const freeze = (areDatabases: boolean): (() => void) =>
      scope.freeze!(nodes.flatMap(({ node, url, standIn }) => (!standIn && Boolean(url) === areDatabases ? node : [])));
    const thawOthers = freeze(false);
    await sleep(roundTripMsMax);
    const thawDatabases = freeze(true);
    await sleep(Math.max(0, stopMs - Date.now()));
    thawDatabases();
    await sleep(marginMs);
    beforeStop?.();
    thawOthers();
  }
}
