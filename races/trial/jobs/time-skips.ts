/**
 * Lets hours pass at the cost of a few seconds, by freezing all nodes between short stops.
 *
 * Fault model: the whole cluster is suspended while it is idle. At each stop, every timer that has come due fires once.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { defaultRole } from '../../../runtime/cluster/addresses.ts';
import type { PendingTimer } from '../../../runtime/scenarios/scope.ts';
import { workOf } from '../../model/jobs.ts';
import type { Background } from '../../model/trial.ts';
import type { TrialSetting } from '../setting.ts';
import { roundTripMsMax, type SeenStatement } from '../statement-watch.ts';
import { Freezer } from './freezer.ts';
import { minuteMs, nextMinuteOf } from './regular-stops.ts';
import { type Step, slackMs, TimerChoice } from './timer-choice.ts';

interface NodeTimer extends PendingTimer {
  readonly node: string;
  readonly role: string;
}

export interface Walk {
  /** The regular stops. Timers and scheduled minutes add further ones. */
  readonly stops: readonly number[];
  /** The times between which stops are added. */
  readonly earliestMs?: number;
  readonly latestMs?: number;
  /** Called while the nodes are still frozen. */
  beforeStop?(timers: readonly NodeTimer[]): void;
  /** Resolves at the end of a stop, with true to end the walk. */
  atStop(): Promise<unknown>;
}

/** A poll that has not come for this long, in spite of several stops, drops its late runs. */
const pollSilenceMsMax = 3 * minuteMs;

export class TimeSkips {
  readonly #setting: TrialSetting;
  readonly #background: Background;
  readonly #choice: TimerChoice;
  /** The time of each poll's latest statement, by its site. */
  readonly #polledMs: Map<string, number>;
  /** The nodes that have done other work at the current stop. */
  readonly #workers = new Set<string>();
  #freezer: Freezer | undefined;

  constructor(setting: TrialSetting, background: Background) {
    this.#setting = setting;
    this.#background = background;
    this.#choice = new TimerChoice(background.watchedMs);
    this.#polledMs = new Map(background.workSites?.map((site) => [site, Date.now()]));
  }

  /** Must be called for each statement. */
  note({ statement, gated }: SeenStatement): void {
    const { site, from } = statement;
    if (this.#freezer?.watchdogs.some(({ node }) => node === gated.to)) this.#freezer.thaw(gated.to);
    if (this.#polledMs.has(site)) this.#polledMs.set(site, Date.now());
    else if (workOf(statement) !== undefined) this.#workers.add(from);
  }

  async walk(walk: Walk): Promise<void> {
    if (walk.stops.length === 0) return;
    this.#freezer = new Freezer(this.#setting);
    await this.#takeSteps(walk);
    this.#freezer.thawAll();
  }

  /** Lets time pass without skipping if a poll has dropped its runs at the stops. One run may prepare the work of another. */
  async awaitDroppedPolls(): Promise<void> {
    const hasDropped = [...this.#polledMs.values()].some((polledMs) => polledMs < Date.now() - pollSilenceMsMax);
    if (hasDropped) await sleep(2 * this.#background.watchedMs);
  }

  async #takeSteps(walk: Walk): Promise<void> {
    let startMs = Date.now();
    for (const [index, endMs] of walk.stops.entries()) {
      const stepsLeft = walk.stops.length - 1 - index;
      if (await this.#stopWithin({ startMs, endMs, stepsLeft }, walk, stepsLeft === 0 ? 'all' : 'busy')) return;
      startMs = endMs;
    }
    const endMs = Math.min(startMs + slackMs, walk.latestMs ?? Infinity);
    await this.#stopWithin({ startMs, endMs, stepsLeft: 0 }, walk, 'none');
  }

  /**
   * Makes the stops of one step, and resolves with whether the walk has ended.
   *
   * @param atEnd The nodes that run at the end of the step.
   */
  async #stopWithin(step: Step, walk: Walk, atEnd: 'all' | 'busy' | 'none'): Promise<boolean> {
    for (;;) {
      const fromMs = Math.max(Date.now(), walk.earliestMs ?? 0);
      const timers = this.#timers();
      const chosen = this.#choice.choose(timers, step).filter(({ dueMs }) => dueMs >= fromMs);
      const scheduledMs = nextMinuteOf(this.#background.scheduledMinutes ?? [], fromMs);
      const stopMs = Math.min(step.endMs, scheduledMs, ...chosen.map(({ dueMs }) => dueMs));
      const isEnd = stopMs > step.endMs - roundTripMsMax;
      if (isEnd && atEnd === 'none') return false;
      const due = chosen.filter(({ dueMs }) => dueMs <= stopMs + roundTripMsMax);

      await this.#freezer!.skipTo(isEnd ? step.endMs : stopMs);
      walk.beforeStop?.(timers);
      if (isEnd && atEnd === 'all') this.#freezer!.thawAll();
      else this.#thawBusyNodes(chosen.filter(({ dueMs }) => dueMs <= stopMs + slackMs));
      this.#workers.clear();
      if ((await walk.atStop()) === true) return true;
      for (const timer of due) this.#choice.noteStop(timer, this.#workers.has(timer.node));
      if (isEnd) return false;
    }
  }

  /** A server with a watchdog may replace its workers whenever it wakes, so it stays frozen unless it has work or a timer. */
  #thawBusyNodes(due: readonly NodeTimer[]): void {
    const freezer = this.#freezer!;
    for (const each of freezer.nodes) {
      const isBusy = this.#background.roles.includes(each.role ?? '') || due.some(({ node }) => node === each.node);
      if (isBusy || !freezer.watchdogs.includes(each)) freezer.thaw(each.node);
    }
  }

  #timers(): readonly NodeTimer[] {
    return this.#freezer!.nodes.flatMap(({ node, role = defaultRole }) =>
      this.#setting.scope.programsOf!(node)
        .timers()
        .map((timer) => ({ ...timer, node, role })),
    );
  }
}
