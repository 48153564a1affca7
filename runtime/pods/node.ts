/** A node across its incarnations. Its program is restarted in the same sandbox, in its pod's network. */

import { setTimeout as sleep } from 'node:timers/promises';
import { NodeNotReady, RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import type { ScenarioCounts } from '../../harness/results/activity.ts';
import { LogTail } from '../../harness/results/log-tail.ts';
import type { Announce } from '../../harness/run/interfaces.ts';
import type { DamagedFile, FileDamage } from '../../harness/spec/fault.ts';
import { RealNode } from '../cluster/real-nodes.ts';
import type { ClockChange } from '../host/clock.ts';
import { withTimeout } from '../with-timeout.ts';
import type { Pod } from './pod.ts';
import { expectState, killedCode, type Sandbox } from './sandbox.ts';

/** How long to wait for the remaining output of a killed node. */
const drainTimeoutMs = 30_000;

/** The callbacks through which a node reports to its cluster. */
export interface ClusterCallbacks {
  /** Reports the progress of a scenario. */
  readonly counted?: (counts: ScenarioCounts) => void;
  log(node: Pick<PodNode, 'id'>, line: string): void;
  /** Reports a slow step to the user. */
  readonly announce?: Announce;
  /** Called when the node's role or description changes. */
  changed(node: PodNode): void;
  /** Called when the node exits without being killed. */
  crashed(node: PodNode, code: number): void;
  /** Called if the run cannot continue. */
  fail(error: Error): void;
}

/** Returns the callbacks of a node that is not a member of the cluster. Its exit is an error instead of a verdict. */
export const auxiliaryCallbacksOf = (name: string, cluster: ClusterCallbacks): ClusterCallbacks => ({
  changed() {},
  log: (node, line) => cluster.log(node, line),
  fail: (error) => cluster.fail(error),
  crashed: ({ logTailText: logTail }, code) =>
    cluster.fail(new RuntimeFailed(`${name} exited with code ${code}. ${logTail}`)),
});

export interface NodeOptions {
  readonly id: string;
  readonly pod: Pod;
  readonly sandbox: Sandbox;
}

/** One incarnation, from the program's start to its exit. */
export interface Incarnation {
  /** Resolves when the program has exited and all its output has been read. */
  readonly ended: Promise<void>;
  /** Whether the program has exited or is being killed. */
  hasEnded: boolean;
  /** Whether it has been asked to exit, so that any exit is expected. */
  isStopping?: boolean;
}

export abstract class PodNode extends RealNode<Incarnation> {
  readonly pod: Pod;
  /** The number of its incarnations so far. */
  startCount = 0;
  #sandbox: Sandbox;
  protected readonly callbacks: ClusterCallbacks;
  /** Prevents a double start when a heal and a planned restart coincide. */
  #isAttaching = false;
  /** Resolves when the latest start with a limited wait is complete. */
  #unawaitedStart: Promise<unknown> | undefined;
  #tail = new LogTail();
  /** The requested speed, and below it the limit that is currently applied to the sandbox. */
  #speedPercent = 100;
  #limitPercent = 100;

  constructor({ id, pod, sandbox }: NodeOptions, callbacks: ClusterCallbacks) {
    super(id);
    this.pod = pod;
    this.#sandbox = sandbox;
    this.callbacks = callbacks;
  }

  /** Creates the node's sandbox. */
  create(): Promise<void> {
    return this.#sandbox.create();
  }

  /**
   * Starts an incarnation and waits until it is ready, or at most for `waitMs` after its program has started. Returns
   * false if it was already running or never got ready.
   */
  async start(waitMs?: number): Promise<boolean> {
    if (this.incarnation !== undefined || this.#isAttaching) {
      if (waitMs === undefined) await this.#unawaitedStart;
      return false;
    }
    this.#tail = new LogTail();
    this.hasCrashed = false;
    this.diskHealth.starting();
    this.#isAttaching = true;
    const attach = () => this.#sandbox.attach((line) => this.log(line));
    const attached = await (this.prepareSandbox?.()?.then(attach) ?? attach()).finally(() => {
      this.#isAttaching = false;
    });
    const incarnation: Incarnation = { ended: attached.ended, hasEnded: false };
    this.incarnation = incarnation;
    this.startCount++;
    const settled = attached.ended
      .then(() => this.#handleExit(incarnation))
      .catch((error) => this.callbacks.fail(error));
    await this.starting();
    if (this.#limitPercent !== 100) await this.#limitCpu(100);
    await this.#sandbox.start();
    await this.started();
    const isUp = this.#becomeReady(incarnation, settled);
    if (waitMs === undefined) return isUp;
    this.#unawaitedStart = isUp.catch((error) => this.callbacks.fail(error));
    // A timer takes at least a millisecond, in which a simulated program may complete its recovery. Stored schedules rely on that for 0.
    return waitMs > 0 && waitMs < 1 ? true : Promise.race([isUp, sleep(waitMs, true)]);
  }

  async #becomeReady(incarnation: Incarnation, exitHandled: Promise<void>): Promise<boolean> {
    const isReady = await this.awaitReady(incarnation);
    // If it crashed, wait until that is recorded, so that the next caller sees it as down.
    if (!isReady && incarnation.hasEnded) await exitHandled;
    if (this.incarnation !== incarnation) return false;
    this.setReady(isReady);
    if (this.up && this.#speedPercent !== 100) await this.#limitCpu(this.#speedPercent);
    if (this.up) this.changed();
    return this.up;
  }

  /** Kills the node and waits for its remaining output. Returns false if it was already down or had just crashed. */
  async kill(): Promise<boolean> {
    const incarnation = this.incarnation;
    if (incarnation === undefined) return false;
    this.endIncarnation();
    incarnation.hasEnded = true;
    await this.#sandbox.kill();
    const code = await this.#sandbox.wait();
    await withTimeout(drainTimeoutMs, () => Promise.all([incarnation.ended, this.drainOutput()]));
    await expectState(this.#sandbox, this.id, 'killed');
    if (!incarnation.isStopping && !this.wasKilled(code)) {
      this.#handleCrash(code);
      return false;
    }
    this.description = undefined;
    this.died();
    this.changed();
    return true;
  }

  /** Like `kill`, but first gives the node `waitMs` to exit, during which it still gets requests. A paused node is resumed. */
  async stop(waitMs: number): Promise<boolean> {
    await this.resume();
    const { incarnation } = this;
    if (incarnation === undefined || incarnation.hasEnded) return this.kill();
    incarnation.isStopping = true;
    await this.#sandbox.terminate?.();
    await withTimeout(Math.ceil(waitMs), () => incarnation.ended).catch(() =>
      this.callbacks.log(this, `ftest kills ${this.id}, because it has not stopped within ${waitMs / 1000} s`),
    );
    return this.kill();
  }

  /** Moves the node to a sandbox that shares its files. A running node is killed and restarted. */
  async upgrade(sandbox: Sandbox): Promise<void> {
    const wasRunning = await this.kill();
    await this.replaceSandbox(sandbox);
    if (wasRunning) await this.start();
  }

  /** Replaces the sandbox of a node that is down. `between` runs while it has none. */
  protected async replaceSandbox(sandbox: Sandbox, between?: () => Promise<void>): Promise<void> {
    await this.#sandbox.remove?.();
    await between?.();
    await sandbox.create();
    this.#sandbox = sandbox;
    this.#limitPercent = 100;
  }

  /** Pauses the node. Returns false if it is down, is already paused, or has just exited. */
  async pause(): Promise<boolean> {
    if (this.incarnation === undefined || this.paused) return false;
    this.setPaused(true);
    this.changed();
    await this.#sandbox.pause();
    const { running } = await expectState(this.#sandbox, this.id, 'paused');
    if (!running) this.paused = false;
    return this.paused;
  }

  /** Resumes the node. Returns false if it was not paused. */
  async resume(): Promise<boolean> {
    if (this.incarnation === undefined || !this.paused) return false;
    await this.#sandbox.resume();
    await expectState(this.#sandbox, this.id, 'resumed');
    this.setPaused(false);
    this.changed();
    return true;
  }

  /** Kills one of the node's processes. Returns false if the node is not running or has no such process. */
  async killProcess(name: string): Promise<boolean> {
    return this.isRunning && ((await this.#sandbox.processes?.kill(name)) ?? false);
  }

  /** Like `killProcess`, but pauses the process. */
  async pauseProcess(name: string): Promise<boolean> {
    return this.isRunning && ((await this.#sandbox.processes?.pause(name)) ?? false);
  }

  /** Restarts the processes that were killed individually, and waits for the node to recover. */
  async startProcesses(): Promise<void> {
    const incarnation = this.incarnation;
    if (incarnation === undefined || this.#sandbox.processes === undefined) return;
    await this.#sandbox.processes.startAll();
    await this.awaitRecovery?.(incarnation);
  }

  async resumeProcesses(): Promise<void> {
    if (this.incarnation !== undefined) await this.#sandbox.processes?.resumeAll();
  }

  /**
   * Limits the node to `percent` of one core. Later incarnations are limited only once they are ready, because starting
   * at 1% would take minutes.
   */
  async setSpeed(percent: number): Promise<void> {
    this.#speedPercent = percent;
    if (this.up) await this.#limitCpu(percent);
  }

  /** Damages one of the node's files. Returns undefined if the node is running or has no eligible file. */
  async damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return this.incarnation === undefined ? this.#sandbox.damage(fault) : undefined;
  }

  abstract changeClock(change: ClockChange): void | Promise<void>;

  log(line: string): void {
    this.#tail.push(line);
    this.callbacks.log(this, line);
  }

  /** The last lines of the node's log. */
  get lastLines(): readonly string[] {
    return this.#tail.lines;
  }

  /** The last lines of the node's log, formatted for an error message. */
  get logTailText(): string {
    const { lines } = this.#tail;
    return lines.length === 0 ? 'Its log is empty.' : `Its log ends with:\n${lines.join('\n')}`;
  }

  /** Returns the error for a first start that failed. `details` continues the sentence. */
  notReady(symptom: string, details: string): NodeNotReady {
    const message = `${this.id} ${symptom}${details}. ${this.logTailText}`;
    return new NodeNotReady(message, { node: this.id, symptom, log: this.lastLines });
  }

  /** Whether a program that exited with this code during a kill counts as killed, and not as crashed. */
  protected wasKilled(code: number): boolean {
    return code === killedCode;
  }

  /** Called first in each start. Returns undefined if the sandbox needs no change. */
  protected prepareSandbox?(): Promise<void> | undefined;

  /** Called before the program starts. */
  protected async starting(): Promise<void> {}

  /** Called after the program has started. */
  protected async started(): Promise<void> {}

  /** Resolves with true once this incarnation is ready, or with false if it never will be. */
  protected abstract awaitReady(incarnation: Incarnation): Promise<boolean>;

  /** Resolves when the node is ready again after one of its processes restarted, or after a timeout. */
  protected awaitRecovery?(incarnation: Incarnation): Promise<unknown>;

  /** Resolves when a killed node's output on channels other than its log has been read. */
  protected async drainOutput(): Promise<void> {}

  /** Called after an incarnation has ended and can produce no more output. */
  protected died(): void {}

  /** Whether `incarnation` is the current, running incarnation. */
  protected isCurrent(incarnation: Incarnation): boolean {
    return this.incarnation === incarnation && !incarnation.hasEnded;
  }

  /** Whether the node is running and not paused. */
  protected get isRunning(): boolean {
    return this.incarnation !== undefined && !this.incarnation.hasEnded && !this.paused;
  }

  protected changed(): void {
    this.callbacks.changed(this);
  }

  /** Handles the program's exit, whether it was killed or crashed. */
  async #handleExit(incarnation: Incarnation): Promise<void> {
    incarnation.hasEnded = true;
    if (this.incarnation !== incarnation || incarnation.isStopping) return;
    const code = await this.#sandbox.wait();
    if (this.incarnation !== incarnation) return;
    this.endIncarnation();
    this.#handleCrash(code);
  }

  #handleCrash(code: number): void {
    this.hasCrashed = true;
    this.description = undefined;
    this.callbacks.log(this, `${this.id} exited with code ${code}`);
    this.changed();
    this.callbacks.crashed(this, code);
    this.died();
  }

  async #limitCpu(percent: number): Promise<void> {
    await this.#sandbox.limitCpu(percent);
    this.#limitPercent = percent;
  }
}
