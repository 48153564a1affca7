/** Gives background work its time: it waits for what is running, skips to later work, and runs the commands of `cron`. */

import { mayBeginJob } from '../../../harness/races/jobs.ts';
import type { Experiment } from '../../../harness/races/trial.ts';
import type { TrialSetting } from '../setting.ts';
import { type SeenStatement, settling, untilQuiet } from '../statement-watch.ts';
import { runCommand } from './run-command.ts';
import { retrySteps, type Steps, stopsOf, TimeSkips } from './time-skips.ts';

/** One command may prepare the work of another, as one does that releases stuck rows. */
const commandRounds = 2;

export class BackgroundTime {
  readonly #setting: TrialSetting;
  readonly #skips: TimeSkips;
  readonly #pollSites: ReadonlySet<string>;
  readonly #pollMs: number;
  readonly #quietMs: number;
  /** The time of the latest statement other than a poll. */
  #workedMs = 0;

  constructor(setting: TrialSetting, { background, jobs = [] }: Experiment) {
    this.#setting = setting;
    this.#skips = new TimeSkips(setting, background.roles);
    this.#pollSites = new Set(background.sites);
    this.#pollMs = background.pollMs;
    this.#quietMs = settling.quietMs + Math.max(0, ...jobs.map(({ gapMs }) => gapMs));
  }

  delivered({ statement, gated }: SeenStatement): void {
    this.#skips.wake(gated.to);
    if (statement.isOfJob || (!this.#pollSites.has(statement.site) && mayBeginJob(statement)))
      this.#workedMs = performance.now();
  }

  settle(): Promise<void> {
    return untilQuiet(() => this.#workedMs, this.#quietMs + this.#pollMs, settling.limitMs);
  }

  /** A stop need not wait for polls, because the next one makes them due. */
  walk(stops: readonly number[], beforeStop?: () => void, isDone = (): boolean => false): Promise<void> {
    const atStop = (): Promise<boolean> =>
      untilQuiet(() => this.#workedMs, this.#quietMs, settling.limitMs).then(isDone);
    return this.#skips.walk(stops, atStop, beforeStop);
  }

  /** @param pausedCommand A command whose first copy is still in use. */
  async catchUp(steps: Steps, fromMs = Date.now(), pausedCommand?: string): Promise<void> {
    const commands = Object.keys(this.#setting.system.cron ?? {});
    await this.settle();
    await this.walk(stopsOf(steps, fromMs));
    for (let round = 0; commands.length > 0 && round < commandRounds; round++) {
      for (const name of commands) await runCommand(this.#setting, name, name === pausedCommand ? 1 : 0).ended;
      await this.walk(stopsOf(retrySteps, Date.now()));
    }
    await this.settle();
  }
}
