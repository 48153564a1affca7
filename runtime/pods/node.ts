/** A node across its lives: its program is started in the same box, in the network of its pod, again and again. */
import type { DamagedFile, FileDamage, StrobeFault } from '../../harness/fault.ts';
import { askSystem } from '../ask-system.ts';
import { type Box, expectState } from './box.ts';
import type { Pod } from './pod.ts';

/** So many lines of a node's log are remembered, for what is said about it. */
const lastLinesMax = 20;

/** Of a program that a SIGKILL has ended. */
const killedCode = 137;

/** What a node said before it was killed is on its way: so long at most. */
const lastWordsTimeoutMs = 30_000;

/** What a node says of itself. */
export interface Description {
  readonly role: string;
  readonly term: number;
  readonly primary: boolean;
  /** Who belongs to the cluster, as it knows it; left out where all nodes always do. */
  readonly members?: readonly string[] | undefined;
}

/** What a node needs of the cluster around it. */
export interface Surroundings {
  /** Files of this node were damaged: from now on it may end by itself, and stay down. */
  isDamaged(node: PodNode): boolean;
  log(node: PodNode, line: string): void;
  /** What `role` says has changed, or the description. */
  changed(node: PodNode): void;
  /** The node has ended, and nobody had killed it. */
  endedByItself(node: PodNode, code: number): void;
  /** The run cannot go on. */
  fail(error: Error): void;
}

export interface NodeOptions {
  readonly id: string;
  readonly pod: Pod;
  readonly box: Box;
}

/** From a start of the program to its end. */
export interface Life {
  /** Resolves when the program has ended and all it said has been heard. */
  readonly ended: Promise<void>;
  /** It has ended, or is being killed. */
  over: boolean;
}

export abstract class PodNode {
  readonly id: string;
  readonly pod: Pod;
  #box: Box;
  readonly #surroundings: Surroundings;
  #life: Life | undefined;
  /** A fault that ends and a plan that restarts may both start it. */
  #isAttaching = false;
  #lastLines: string[] = [];
  /** What it is to have, and what the kernel gives its box now. */
  #speedPercent = 100;
  #limitPercent = 100;

  /** It serves, and has not been killed since. */
  up = false;
  paused = false;
  hasEndedByItself = false;
  /** What it last said of itself in this life. */
  description: Description | undefined;

  constructor({ id, pod, box }: NodeOptions, surroundings: Surroundings) {
    this.id = id;
    this.pod = pod;
    this.#box = box;
    this.#surroundings = surroundings;
  }

  /** Makes what its program will run in. */
  create(): Promise<void> {
    return this.#box.create();
  }

  /** Begins a life, and resolves when the node serves; false if it runs already or has not got so far. */
  async start(): Promise<boolean> {
    if (this.#life !== undefined || this.#isAttaching) return false;
    this.#lastLines = [];
    this.hasEndedByItself = false;
    this.#isAttaching = true;
    const attached = await this.#box
      .attach((line) => this.log(line))
      .finally(() => {
        this.#isAttaching = false;
      });
    const life: Life = { ended: attached.ended, over: false };
    this.#life = life;
    const settled = attached.ended.then(() => this.#ended(life)).catch((error) => this.#surroundings.fail(error));
    await this.starting();
    if (this.#limitPercent !== 100) await this.#limitCpu(100);
    await this.#box.start();
    await this.started();
    const serves = await this.serves(life);
    // It may have ended by itself: whoever comes next finds it down.
    if (!serves && life.over) await settled;
    this.up = serves && this.#life === life;
    if (this.up && this.#speedPercent !== 100) await this.#limitCpu(this.#speedPercent);
    if (this.up) this.changed();
    return this.up;
  }

  /**
   * Ends this life at once, and resolves when all it said has been heard; false if it is down already, or has just
   * ended by itself.
   */
  async kill(): Promise<boolean> {
    const life = this.#life;
    if (life === undefined) return false;
    this.#life = undefined;
    life.over = true;
    this.up = false;
    this.paused = false;
    await this.#box.kill();
    const code = await this.#box.wait();
    await askSystem(lastWordsTimeoutMs, () => Promise.all([life.ended, this.lastHeard()]));
    await expectState(this.#box, this.id, (state) => !state.running, 'killed');
    if (!this.wasKilled(code)) {
      this.#hasEndedByItself(code);
      return false;
    }
    this.description = undefined;
    this.died();
    this.changed();
    return true;
  }

  /** From now on it runs in this box, which has its files; if it runs, it is killed for that and started again. */
  async upgrade(box: Box): Promise<void> {
    const ran = await this.kill();
    await this.#box.remove?.();
    await box.create();
    this.#box = box;
    this.#limitPercent = 100;
    if (ran) await this.start();
  }

  /** False where it is down, or paused already, or has just ended. */
  async pause(): Promise<boolean> {
    if (this.#life === undefined || this.paused) return false;
    this.paused = true;
    this.changed();
    await this.#box.pause();
    const { running } = await expectState(this.#box, this.id, (state) => state.paused || !state.running, 'paused');
    if (!running) this.paused = false;
    return this.paused;
  }

  /** False where it is not paused. */
  async resume(): Promise<boolean> {
    if (this.#life === undefined || !this.paused) return false;
    await this.#box.resume();
    await expectState(this.#box, this.id, (state) => !state.paused, 'resumed');
    this.paused = false;
    this.changed();
    return true;
  }

  /** One of its processes dies, and it goes on with the others; false where it does not run, or has none of that name. */
  async killProcess(name: string): Promise<boolean> {
    return this.runs && ((await this.#box.processes?.kill(name)) ?? false);
  }

  /** As `killProcess`, of one that stands still. */
  async pauseProcess(name: string): Promise<boolean> {
    return this.runs && ((await this.#box.processes?.pause(name)) ?? false);
  }

  /** Resolves when those that were killed alone are there again. */
  async startProcesses(): Promise<void> {
    const life = this.#life;
    if (life === undefined || this.#box.processes === undefined) return;
    await this.#box.processes.startAll();
    await this.comesBack(life);
  }

  async resumeProcesses(): Promise<void> {
    if (this.#life !== undefined) await this.#box.processes?.resumeAll();
  }

  /**
   * The kernel gives it so many percent of one core, in this life and in later ones once they serve: to start at 1 %
   * would take minutes.
   */
  async setSpeed(percent: number): Promise<void> {
    this.#speedPercent = percent;
    if (this.up) await this.#limitCpu(percent);
  }

  /** Damages one of its files; undefined where it is not down, or has none. */
  async damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return this.#life === undefined ? this.#box.damage(fault) : undefined;
  }

  abstract bump(deltaMs: number): void | Promise<void>;
  abstract drift(partsPerMillion: number): void | Promise<void>;
  abstract strobe(fault: StrobeFault): void | Promise<void>;
  abstract resetClock(): void | Promise<void>;

  /** A line for its log. */
  log(line: string): void {
    this.#lastLines.push(line);
    if (this.#lastLines.length > lastLinesMax) this.#lastLines.shift();
    this.#surroundings.log(this, line);
  }

  /** `down`, `paused`, or what the node says. */
  get role(): string {
    if (this.#life === undefined) return 'down';
    return this.paused ? 'paused' : (this.description?.role ?? 'up');
  }

  /** The end of its log. */
  get lastLines(): readonly string[] {
    return [...this.#lastLines];
  }

  /** The same as part of what is said about it. */
  get lastWords(): string {
    const lines = this.#lastLines;
    return lines.length === 0 ? 'Its log is empty.' : `The end of its log:\n${lines.join('\n')}`;
  }

  /** Whether a program that exited with this code during a kill counts as killed, and not as crashed. */
  protected wasKilled(code: number): boolean {
    return code === killedCode;
  }

  /** Called before the program is started. */
  protected starting(): Promise<void> {
    return Promise.resolve();
  }

  /** Called when it has been. */
  protected started(): Promise<void> {
    return Promise.resolve();
  }

  /** Resolves with true when the node of this life serves; with false when it never will. */
  protected abstract serves(life: Life): Promise<boolean>;

  /** Resolves when it serves after a part of it was gone, or after as long as that may take. */
  protected comesBack(_life: Life): Promise<unknown> {
    return Promise.resolve();
  }

  /** Resolves when what a node that has been killed said on other ways than its log has been heard. */
  protected lastHeard(): Promise<unknown> {
    return Promise.resolve();
  }

  /** Nothing more will come from the life that has ended. */
  protected died(): void {}

  /** Whether this life is the one that goes on now. */
  protected isNow(life: Life): boolean {
    return this.#life === life && !life.over;
  }

  /** It runs, and is not paused. */
  protected get runs(): boolean {
    return this.#life !== undefined && !this.#life.over && !this.paused;
  }

  protected changed(): void {
    this.#surroundings.changed(this);
  }

  /** The program has ended: because it was killed, or by itself. */
  async #ended(life: Life): Promise<void> {
    life.over = true;
    if (this.#life !== life) return;
    const code = await this.#box.wait();
    if (this.#life !== life) return;
    this.#life = undefined;
    this.up = false;
    this.paused = false;
    this.#hasEndedByItself(code);
  }

  #hasEndedByItself(code: number): void {
    this.hasEndedByItself = true;
    this.description = undefined;
    this.#surroundings.log(this, `${this.id} ended with code ${code}`);
    this.changed();
    this.#surroundings.endedByItself(this, code);
    this.died();
  }

  async #limitCpu(percent: number): Promise<void> {
    await this.#box.limitCpu(percent);
    this.#limitPercent = percent;
  }
}
