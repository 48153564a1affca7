/** Gives background work its time: it waits for what is running, skips to later work, and runs the commands of `cron`. */

import { mayBeginJob } from '../../model/jobs.ts';
import type { Background } from '../../model/trial.ts';
import type { TrialSetting } from '../setting.ts';
import { roundTripMsMax, type SeenStatement, settling, untilQuiet } from '../statement-watch.ts';
import { retrySteps, type Steps, stopsOf } from './regular-stops.ts';
import { runCommand } from './run-command.ts';
import { TimeSkips, type Walk } from './time-skips.ts';

/** One command may prepare the work of another, as one does that releases stuck rows. */
const commandRounds = 2;

export class BackgroundTime {
  /** The longest wait for work to end. It covers the jobs of two triggers. */
  readonly limitMs: number;
  readonly #setting: TrialSetting;
  readonly #skips: TimeSkips;
  readonly #pollSites: ReadonlySet<string>;
  readonly #background: Background;
  readonly #quietMs: number;
  /** The time of the latest statement other than a poll. */
  #workedMs = 0;

  constructor(setting: TrialSetting, background: Background) {
    this.#setting = setting;
    this.#skips = new TimeSkips(setting, background);
    this.#pollSites = new Set(background.sites);
    this.#background = background;
    this.#quietMs = settling.quietMs + (background.gapMs ?? 0);
    this.limitMs = settling.limitMs + 3 * (background.workMs ?? 0);
  }

  delivered(seen: SeenStatement): void {
    const { statement } = seen;
    this.#skips.note(seen);
    if (statement.isOfJob || (!this.#pollSites.has(statement.site) && mayBeginJob(statement)))
      this.#workedMs = performance.now();
  }

  get isBusy(): boolean {
    return performance.now() < this.#workedMs + this.#quietMs - roundTripMsMax;
  }

  settle(): Promise<void> {
    return untilQuiet(() => this.#workedMs, this.#quietMs + this.#background.pollMs, this.limitMs);
  }

  /** A stop need not wait for polls, because the next one makes them due. */
  walk(walk: Omit<Walk, 'atStop'>, isDone = (): boolean => false): Promise<void> {
    const atStop = (): Promise<boolean> => untilQuiet(() => this.#workedMs, this.#quietMs, this.limitMs).then(isDone);
    return this.#skips.walk({ ...walk, atStop });
  }

  /** @param pausedCommand A command whose first copy is still in use. */
  async catchUp(steps: Steps, fromMs = Date.now(), pausedCommand?: string): Promise<void> {
    const commands = Object.keys(this.#setting.system.cron ?? {});
    await this.settle();
    await this.walk({ stops: stopsOf(steps, fromMs) });
    for (let round = 0; commands.length > 0 && round < commandRounds; round++) {
      for (const name of commands) await runCommand(this.#setting, name, name === pausedCommand ? 1 : 0).ended;
      await this.walk({ stops: stopsOf(retrySteps, Date.now()) });
    }
    await this.#skips.awaitDroppedPolls();
    await this.settle();
  }
}
