/**
 * Brings the jobs of an experiment to their first statements, interrupts them, and gives the application time to recover.
 *
 * Fault model: a worker is killed and restarted, is frozen for hours, or loses one connection. ftest never delivers a job
 * itself. Only a command of `cron` is run again, as cron would run it.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { JobFault, JobInterruption } from '../../model/jobs.ts';
import type { Background, Experiment } from '../../model/trial.ts';
import type { TrialSetting } from '../setting.ts';
import { roundTripMsMax, type SeenStatement, type StatementWatch } from '../statement-watch.ts';
import type { Timeline } from '../timeline.ts';
import type { BackgroundTime } from './background-time.ts';
import { JobGate, type JobRun } from './job-gate.ts';
import { daySteps, leaseSteps, retrySteps, type Steps, stopsOf } from './regular-stops.ts';
import { type CommandRun, commandMsMax } from './run-command.ts';

/** A job may start this much sooner or later than in the recording, apart from the phase of its polls. */
const toleranceMs = 2000;
/** A worker without a port counts as ready before it has started. */
const restartMs = 5000;
/** The time that a server gets to execute a statement whose response is held. */
const executionMs = 100;
const pollMs = 20;

export class JobStage {
  readonly gate: JobGate;
  /** Undefined until the fault. */
  interruption: JobInterruption | undefined;
  readonly #setting: TrialSetting;
  readonly #background: Background;
  readonly #isPatient: boolean;
  readonly #watch: StatementWatch;
  readonly #time: BackgroundTime;
  readonly #commands = new Map<JobRun, CommandRun>();
  #startMs = 0;
  #recordedCalls = 0;
  #hasCommitted = false;

  constructor(
    setting: TrialSetting,
    { jobs = [], background, isPatient = false }: Experiment,
    watch: StatementWatch,
    time: BackgroundTime,
    isServing: (node: string) => boolean,
  ) {
    this.#setting = setting;
    this.#background = background;
    this.#isPatient = isPatient;
    this.#watch = watch;
    this.#time = time;
    this.gate = new JobGate(jobs, watch, new Set(background.sites), isServing);
  }

  delivered({ statement: { isOfJob, commits, protocol } }: SeenStatement): void {
    if (!isOfJob || !commits || protocol === 'http') return;
    this.#recordedCalls = this.#countCalls();
    this.#hasCommitted = true;
  }

  /** Sends a trigger. Resolves with the first of its jobs that has not come, or with undefined if all are ready. */
  async trigger(runs: readonly JobRun[], send: () => Promise<unknown>): Promise<JobRun | undefined> {
    const { dueMs, isDistant } = runs[0]!.job;
    const early = runs.filter(({ job }) => job.idleMs === undefined && job.command === undefined);
    const expect = (some: readonly JobRun[]): void => {
      for (const run of some) if (run.state === 'unexpected') run.state = 'expected';
    };
    const haveCome = (): boolean => runs.every(({ first }) => first !== undefined);
    // The other workers may wake up for the same task.
    this.gate.admitsTasks = runs[0]!.index > 0;
    expect(early);
    await send();
    const repliedMs = Date.now();
    const idleUntilMs = repliedMs + Math.max(...runs.map(({ job }) => job.idleMs ?? 0));
    if (isDistant) {
      const stops = stopsOf([...daySteps, ...daySteps], repliedMs + this.#background.watchedMs);
      const earliestMs = early.length === runs.length ? 0 : repliedMs + dueMs - toleranceMs;
      const isWaitedFor = runs.some(({ job }) => job.command === undefined);
      await this.#time.settle();
      await this.#time.walk({ stops: stops.filter((stopMs) => stopMs <= idleUntilMs), latestMs: idleUntilMs });
      const laterStops = stops.filter((stopMs) => stopMs > idleUntilMs && stopMs >= earliestMs);
      await this.#time.walk(
        { stops: laterStops, earliestMs, beforeStop: () => expect(runs) },
        () => !isWaitedFor || runs.some(({ first }) => first !== undefined),
      );
    } else if (early.length < runs.length) {
      await sleep(idleUntilMs + roundTripMsMax - Date.now());
      const stopMs = repliedMs + dueMs;
      await this.#time.walk({ stops: [stopMs], earliestMs: stopMs, latestMs: stopMs, beforeStop: () => expect(runs) });
    }
    for (const run of runs) await this.#startCommand(run);
    const hasLongPeriod = runs.some(({ job }) => job.isPeriodic || job.isOnePerNode);
    const latestMs = repliedMs + Math.max(...runs.map(({ job }) => job.dueMs));
    const phaseMs = hasLongPeriod ? this.#background.watchedMs : this.#background.pollMs;
    await until(haveCome, (isDistant ? 0 : Math.max(0, latestMs - Date.now())) + phaseMs + toleranceMs);
    await this.#time.settle();
    this.gate.admitsTasks = true;
    return runs.find(({ first }) => first === undefined);
  }

  /** Must be called just before the script. */
  begin(): void {
    this.#startMs = Date.now();
    this.#recordedCalls = this.#countCalls();
  }

  /** Resolves once the job seems to have ended. */
  async start(run: JobRun): Promise<void> {
    // The caller sets its hold first.
    await undefined;
    this.gate.start(run);
    await run.finished();
  }

  /**
   * Applies a fault to the first job's node, and waits for longer than leases last.
   *
   * @param held The statement at which the job waits. Undefined if it has ended, or has not been started.
   */
  async interrupt(fault: JobFault, held: SeenStatement | undefined, timeline: Timeline | undefined): Promise<void> {
    const run = this.gate.runs[0]!;
    const node = run.node!;
    const isUnstarted = run.state === 'ready';
    const pending = isUnstarted ? run.first : held;
    await (pending === undefined ? this.#time.settle() : sleep(executionMs + run.job.gapMs));
    const { hasDistantJobs } = this.#background;
    const steps = [...leaseSteps, ...(hasDistantJobs ? daySteps : []), ...(this.#isPatient ? daySteps : [])];
    this.interruption = {
      unrecordedCalls: this.#countCalls() - this.#recordedCalls,
      hasCommitted: this.#hasCommitted,
      waitedMs: stopsOf(steps, this.#startMs).at(-1)! - this.#startMs,
    };
    run.state = 'ended';
    if (fault !== 'pause') {
      if (fault === 'crash') await this.#restart(run, pending, timeline);
      else if (pending !== undefined) this.#reset(pending, timeline);
      return this.#catchUp(steps, this.#startMs);
    }
    timeline?.add({ kind: 'fault', node: '', text: `${node} is paused` });
    const thaw = this.#setting.scope.freeze!([node]);
    await this.#catchUp(steps, this.#startMs, run.job.command);
    timeline?.add({ kind: 'fault', node: '', text: `${node} continues` });
    this.gate.close();
    thaw();
    if (isUnstarted) this.gate.start(run);
    else if (held !== undefined) {
      run.resume();
      this.#watch.finish(held, 'pass');
    }
    await run.finished();
    await this.#commandEnded(run);
    await this.#catchUp(hasDistantJobs ? daySteps : retrySteps);
  }

  /** Waits until a job that has failed is retried, and until a periodic one has run again. */
  async awaitRepairs(): Promise<void> {
    if (this.interruption !== undefined || this.gate.runs.some(({ job }) => job.isPerpetual)) return;
    const isRare = this.gate.runs.some(({ job }) => job.isDistant && !this.#background.sites.includes(job.entry.site));
    // The comparison with one job alone leaves the other at its first statement.
    const { job, state } = this.gate.runs[0]!;
    for (const run of this.gate.runs) if (run.state !== 'ready') await this.#commandEnded(run);
    await this.#catchUp(isRare ? daySteps : retrySteps, Date.now(), state === 'ready' ? job.command : undefined);
  }

  async #startCommand(run: JobRun): Promise<void> {
    if (run.job.command === undefined) return;
    const started = this.#setting.cron.start(run.job.command, run.index === 0 ? 0 : 1);
    let hasEnded = false;
    void started.ended.then(() => (hasEnded = true));
    run.node = started.node;
    this.#commands.set(run, started);
    await until(() => hasEnded || run.first !== undefined, commandMsMax);
  }

  /** A command may linger after its last statement, as it does until its idle connections close. */
  async #commandEnded(run: JobRun): Promise<void> {
    const command = this.#commands.get(run);
    if (command === undefined) return;
    await Promise.race([command.ended, sleep(commandMsMax)]);
    await command.kill();
  }

  async #restart(run: JobRun, lost: SeenStatement | undefined, timeline: Timeline | undefined): Promise<void> {
    const { inject } = this.#setting.context;
    const node = run.node!;
    const command = this.#commands.get(run);
    timeline?.add({ kind: 'crash', node, text: `${node} is killed` });
    await (command?.kill() ?? inject(`kill ${node}`));
    if (lost !== undefined) this.#watch.finish(lost, 'drop');
    this.gate.discard(node);
    if (command !== undefined) return;
    await this.gate.open();
    await inject(`start ${node}`);
    timeline?.add({ kind: 'restart', node, text: `${node} has started again` });
    await sleep(restartMs);
  }

  #reset(lost: SeenStatement, timeline: Timeline | undefined): void {
    timeline?.add({ kind: 'fault', node: '', text: `the connection to ${lost.gated.to} is reset` });
    this.#watch.finish(lost, 'drop');
  }

  async #catchUp(steps: Steps, fromMs?: number, pausedCommand?: string): Promise<void> {
    await this.gate.open();
    await this.#time.catchUp(steps, fromMs, pausedCommand);
  }

  #countCalls(): number {
    return this.#setting.nodes.reduce(
      (sum, { standIn }) => sum + (standIn ? standIn.calls.length + standIn.mail.length : 0),
      0,
    );
  }
}

async function until(isDone: () => boolean, limitMs: number): Promise<void> {
  const endMs = performance.now() + limitMs;
  while (!isDone() && performance.now() < endMs) await sleep(Math.max(pollMs, limitMs / 200));
}
