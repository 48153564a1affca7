/**
 * Hosts one node in the simulator: its life, its effect queue, its timers, its disk, and its clocks. The cluster
 * moves messages and time.
 */
import type { NodeState } from '../../harness/generators/generator.ts';
import type { Random } from '../../harness/random.ts';
import type { Trace } from '../../harness/trace.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Body, Message } from '../../protocol/message.ts';
import type { Description, Effect, Event, NodeMachine, SyncError } from '../../protocol/node.ts';
import type { NodeSystem } from '../../protocol/system.ts';
import type { NodeClock } from './clock.ts';
import { type Crash, Disk } from './disk.ts';
import { dropFirst } from './drop-first.ts';
import { syncLatency } from './latency.ts';
import type { MomentWatch, Stop } from './moment-watch.ts';

/** What a step of a slow node takes, for each time that its speed goes into full speed; else a step takes no time. */
const slowStepNs = 100_000;

/** What buffering one write adds to the sync that makes it durable. */
const writeLatencyNs = 10_000;

/** A node's timer. Lives in the agenda at `scheduledAt`, which may be before its deadline: then it is put off. */
export interface Timer {
  readonly name: string;
  /** On the node's monotonic clock. */
  deadlineNs: number;
  active: boolean;
  /** When the agenda will look at it, in simulated time; Infinity when it is not on the agenda. */
  scheduledAt: number;
}

/** A sync on its way to the platter. */
export interface RunningSync {
  readonly incarnation: number;
  /** How many unsynced writes it makes durable. */
  readonly writes: number;
  /** The `sync` effects it satisfies: all up to this one, counted from the start of this life. */
  readonly satisfies: number;
}

type Deferred =
  | { readonly type: 'message'; readonly message: Message }
  | { readonly type: 'timer'; readonly timer: Timer }
  | { readonly type: 'synced'; readonly satisfies: number }
  | { readonly type: 'sync-failed'; readonly sync: RunningSync; readonly error: SyncError };

/** The rest of a step, whose node stands still at a moment. */
interface Held {
  readonly effects: readonly Effect[];
  /** The first effect that has not taken place. */
  readonly from: number;
  /** Where it will stand still again. */
  readonly stops: readonly Stop[];
}

interface WaitingSend {
  readonly to: string;
  readonly body: Body;
  readonly afterSync: number;
}

/** What a host needs of the cluster around it. Times are simulated nanoseconds. */
export interface Surroundings {
  readonly now: number;
  readonly trace: Trace | undefined;
  transmit(node: NodeHost, to: string, body: Body): void;
  scheduleTimer(node: NodeHost, timer: Timer, at: number): void;
  scheduleSync(node: NodeHost, sync: RunningSync, at: number): void;
  /** `node.stepEnded` is to be called then. */
  scheduleStepEnd(node: NodeHost, incarnation: number, at: number): void;
  log(node: NodeHost, text: string): void;
  mark(name: string): void;
  /** The node has come to moments that somebody waits for, and stands still until `goOn`. */
  reached(node: NodeHost, moments: readonly string[]): void;
  /** After each step, when all its effects have been taken. */
  stepped(node: NodeHost, description: Description): void;
  /** The node was killed, and what it had not synced is decided. */
  died(node: NodeHost): void;
}

/** Freezes a value and all that is in it: code that changes it later throws. */
function deepFreeze(value: unknown): void {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return;
  Object.freeze(value);
  for (const member of Object.values(value)) deepFreeze(member);
}

export class NodeHost {
  readonly index: number;
  readonly id: string;
  readonly clock: NodeClock;
  readonly #system: NodeSystem;
  #config: unknown;
  readonly #nodeIds: readonly string[];
  readonly #surroundings: Surroundings;
  readonly #timerRandom: Random;
  readonly #diskRandom: Random;
  readonly #diskFaultRandom: Random;
  readonly #paranoid: boolean;
  readonly disk = new Disk();
  /** Undefined where nobody waits for a moment. */
  #moments: MomentWatch | undefined;

  alive = false;
  /** It stopped because a sync had failed, and has not come back. */
  #stoppedByDisk = false;
  /** It has failed, and the disk was restored before the node heard of that. */
  #outlivedSync: RunningSync | undefined;
  /** Its disk is damaged, and another machine than the system's runs in this life. */
  isStandIn = false;
  paused = false;
  incarnation = 0;
  /** What a running node was after its last step; undefined while it is down. */
  description: Description | undefined;

  #machine: NodeMachine<unknown, unknown, Body, Description>;
  #state: unknown;
  #timers = new Map<string, Timer>();
  #lastSet: Timer | undefined;
  #syncsRequested = 0;
  #syncsDone = 0;
  #syncRunning = false;
  #wroteSinceSync = false;
  #waitingSends: WaitingSend[] = [];
  #deferred: Deferred[] = [];
  #held: Held | undefined;
  /** What each step takes: 0 at full speed. */
  #stepNs = 0;
  /** In a step that takes time. */
  #busy = false;
  /** Killed, but allowed to die in the middle of its next step. */
  #dying = false;
  /** Dies in the middle of its next write. */
  #dyingInWrite = false;

  constructor(options: {
    readonly index: number;
    readonly nodeIds: readonly string[];
    readonly system: NodeSystem;
    readonly config: unknown;
    readonly clock: NodeClock;
    readonly timerRandom: Random;
    readonly diskRandom: Random;
    /** For the disk's faults alone. */
    readonly diskFaultRandom: Random;
    readonly surroundings: Surroundings;
    readonly moments: MomentWatch | undefined;
    /** Freeze whatever leaves the node, so that a node that changes it afterwards is found out. */
    readonly paranoid: boolean;
  }) {
    this.index = options.index;
    this.id = options.nodeIds[options.index] as string;
    this.clock = options.clock;
    this.#nodeIds = options.nodeIds;
    this.#system = options.system;
    this.#machine = options.system;
    this.#config = options.config;
    this.#timerRandom = options.timerRandom;
    this.#diskRandom = options.diskRandom;
    this.#diskFaultRandom = options.diskFaultRandom;
    this.#surroundings = options.surroundings;
    this.#moments = options.moments;
    this.#paranoid = options.paranoid;
  }

  /** As a nemesis sees it: killed is down, even before it has died. */
  get condition(): NodeState {
    if (!this.alive || this.#dying || this.#dyingInWrite) return 'down';
    return this.paused ? 'paused' : 'running';
  }

  /** Begins a life; false where it has one, and where its disk is damaged and the system has nothing for that. */
  start(): boolean {
    if (this.alive) return false;
    const machine = this.disk.isDamaged ? this.#system.onDamagedDisk?.(this.#config) : this.#system;
    if (machine === undefined) {
      this.#surroundings.log(this, 'does not start: its disk has lost something that was synced');
      return false;
    }
    this.#machine = machine;
    this.isStandIn = machine !== this.#system;
    // A system that runs on a damaged disk itself takes the damage for the end of the journal.
    if (!this.isStandIn) this.disk.endAtGap();
    this.#stoppedByDisk = false;
    this.alive = true;
    this.incarnation++;
    this.#state = machine.create({ id: this.id, nodeIds: this.#nodeIds, config: this.#config });
    const durable = this.disk.read();
    if (this.#paranoid) for (const log of durable.logs.values()) deepFreeze(log.entries);
    this.#step({ type: 'start', nowMs: this.#nowMs(), incarnation: this.incarnation, durable });
    return true;
  }

  /** From now on it runs by this configuration; if it runs, it is killed for that and started again. */
  upgrade(config: unknown): void {
    const { alive } = this;
    this.kill();
    this.#config = config;
    if (alive) this.start();
  }

  /** What comes now has to wait. */
  get #standsStill(): boolean {
    return this.paused || this.#busy || this.#held !== undefined;
  }

  receive(message: Message): void {
    if (this.#standsStill) this.#deferred.push({ type: 'message', message });
    else this.#step({ type: 'message', nowMs: this.#nowMs(), message });
  }

  /** The agenda has come to a timer; it fires if it is set and due, and is put off if its deadline has moved. */
  timerDue(timer: Timer): void {
    // It was put on the agenda again for an earlier time: this entry is left over.
    if (timer.scheduledAt !== this.#surroundings.now) return;
    timer.scheduledAt = Number.POSITIVE_INFINITY;
    if (!timer.active) return;
    if (this.clock.monotonicNs(this.#surroundings.now) < timer.deadlineNs) {
      this.#schedule(timer);
    } else if (this.#standsStill) {
      this.#deferred.push({ type: 'timer', timer });
    } else {
      this.#fire(timer);
    }
  }

  /** A timer that is set fires before it is due, unless the node stands still. */
  fireNow(name: string): void {
    const timer = this.#timers.get(name);
    if (timer?.active && !this.#standsStill) this.#fire(timer);
  }

  #fire(timer: Timer): void {
    timer.active = false;
    this.#step({ type: 'timer', nowMs: this.#nowMs(), name: timer.name });
  }

  synced(sync: RunningSync): void {
    if (sync.incarnation !== this.incarnation || !this.alive) return;
    if (this.#dyingInWrite) {
      this.kill('torn-write');
      return;
    }
    const error = this.disk.failure(this.#diskFaultRandom);
    if (error !== undefined) {
      if (this.#standsStill) this.#deferred.push({ type: 'sync-failed', sync, error });
      else this.#syncFailed(sync, error);
      return;
    }
    this.disk.sync(sync.writes);
    this.#syncRunning = false;
    if (this.#standsStill) this.#deferred.push({ type: 'synced', satisfies: sync.satisfies });
    else this.#release(sync.satisfies);
    if (this.#syncsRequested > sync.satisfies) this.#startSync();
  }

  /** The node stops, or goes on with what the next sync makes durable: the writes of this one are gone. */
  #syncFailed(sync: RunningSync, error: SyncError): void {
    this.#surroundings.mark('sync-failed');
    const effects = this.#machine.syncFailed?.(this.#state, { type: 'sync-failed', nowMs: this.#nowMs(), error });
    if (effects === undefined) {
      this.#surroundings.log(this, `stops: a sync failed with ${error}`);
      this.kill();
      this.#stoppedByDisk = true;
      if (sync === this.#outlivedSync) this.start();
      return;
    }
    this.disk.forget(sync.writes);
    this.#syncRunning = false;
    this.#wroteSinceSync = true;
    this.#takePlace(effects);
    if (this.alive && !this.#syncRunning && this.#syncsRequested > sync.satisfies) this.#startSync();
  }

  pause(): void {
    this.paused = true;
  }

  /** Goes on where it stopped: what came in the meantime happens now, in order. */
  resume(): void {
    if (!this.paused) return;
    this.paused = false;
    this.#finishHeldStep();
    this.#catchUp();
  }

  /** Goes on after a moment, unless it was killed or paused at it. */
  goOn(): void {
    if (this.paused) return;
    this.#finishHeldStep();
    this.#catchUp();
  }

  /** Nobody waits for moments any more. */
  ignoreMoments(): void {
    this.#moments = undefined;
  }

  get isHeld(): boolean {
    return this.#held !== undefined;
  }

  #finishHeldStep(): void {
    const held = this.#held;
    if (held === undefined) return;
    this.#held = undefined;
    this.#carryOut(held);
  }

  /** From now on it runs at so many percent of its speed. */
  setSpeed(percent: number): void {
    this.#stepNs = percent === 100 ? 0 : Math.round((slowStepNs * 100) / percent);
  }

  stepEnded(incarnation: number): void {
    if (incarnation !== this.incarnation || !this.#busy) return;
    this.#busy = false;
    this.#catchUp();
  }

  /** What came while it stood still, until it does so again. */
  #catchUp(): void {
    while (this.alive && !this.#standsStill) {
      const event = this.#deferred.shift();
      if (event === undefined) return;
      if (event.type === 'message') this.receive(event.message);
      else if (event.type === 'synced') this.#release(event.satisfies);
      else if (event.type === 'sync-failed') this.#syncFailed(event.sync, event.error);
      else if (event.timer.active && this.clock.monotonicNs(this.#surroundings.now) >= event.timer.deadlineNs) {
        this.#fire(event.timer);
      } else if (event.timer.active) this.#schedule(event.timer);
    }
  }

  /** Dies in the middle of its next step that has several effects; `kill` ends it for certain. */
  killInNextStep(): void {
    this.#dying = true;
  }

  /** Dies in the middle of its next write; `kill` ends it for certain. */
  killInNextWrite(): void {
    this.#dyingInWrite = true;
  }

  /** If it was killed and has not died yet, it dies now. */
  finishDying(): void {
    if (this.#dying || this.#dyingInWrite) this.kill();
  }

  /** Dies now. What was not synced is lost, but for a drawn prefix. */
  kill(how: Crash = 'usual'): void {
    if (!this.alive) return;
    if (this.disk.unsyncedWrites > 0) this.#surroundings.mark('crash-between-write-and-sync');
    if (how !== 'usual' && this.disk.unsyncedWrites > 0) this.#surroundings.mark(how);
    this.disk.crash(this.#diskRandom, how);
    this.alive = false;
    this.paused = false;
    this.description = undefined;
    this.#dying = false;
    this.#held = undefined;
    this.#busy = false;
    this.#dyingInWrite = false;
    this.#state = undefined;
    for (const timer of this.#timers.values()) timer.active = false;
    this.#timers = new Map();
    this.#lastSet = undefined;
    this.#syncsRequested = 0;
    this.#syncsDone = 0;
    this.#syncRunning = false;
    this.#wroteSinceSync = false;
    this.#waitingSends = [];
    this.#deferred = [];
    this.#surroundings.died(this);
  }

  /** The disk's faults are over; if the node has stopped because of one, or is about to, it starts again. */
  restoreDisk(): void {
    this.disk.restore();
    this.#outlivedSync = this.#deferred.find((event) => event.type === 'sync-failed')?.sync;
    if (this.#stoppedByDisk) this.start();
  }

  drift(partsPerMillion: number): void {
    this.clock.drift(partsPerMillion, this.#surroundings.now);
    this.#rescheduleTimers();
  }

  resetClock(): void {
    this.clock.reset(this.#surroundings.now);
    this.#rescheduleTimers();
  }

  #rescheduleTimers(): void {
    for (const timer of this.#timers.values()) if (timer.active) this.#schedule(timer);
  }

  #nowMs(): number {
    return this.clock.wallMs(this.#surroundings.now);
  }

  #step(event: Event): void {
    const moments = this.isStandIn ? undefined : this.#moments;
    moments?.before(this.description);
    const effects = this.#stepOrThrow(event);
    const { now, trace } = this.#surroundings;
    trace?.stepped(now, this.id, event, effects, this.#machine.describe(this.#state));
    this.#takePlace(effects, moments);
  }

  /** The effects of a step, unless the node dies or stands still in the middle of them. */
  #takePlace(effects: readonly Effect[], moments?: MomentWatch): void {
    const count = effects.length;
    if (this.#dying && count > 1) {
      this.#surroundings.mark('crash-between-effects');
      this.#perform(effects, 0, 1 + this.#diskRandom.below(count - 1));
      this.kill();
      return;
    }
    if (moments !== undefined && !this.#dying) {
      this.#carryOut({ effects, from: 0, stops: moments.after(this.#machine.describe(this.#state), effects) });
      return;
    }
    if (count > 0) this.#perform(effects, 0, count);
    this.#endStep();
  }

  /** Up to the next stop, or to the end of the step. */
  #carryOut({ effects, from, stops: [stop, ...stops] }: Held): void {
    this.#perform(effects, from, stop?.effects ?? effects.length);
    if (stop === undefined) {
      this.#endStep();
      return;
    }
    this.#held = { effects, from: stop.effects, stops };
    this.#surroundings.reached(this, stop.moments);
  }

  #endStep(): void {
    this.description = this.#machine.describe(this.#state);
    if (this.#stepNs > 0) {
      this.#busy = true;
      this.#surroundings.scheduleStepEnd(this, this.incarnation, this.#surroundings.now + this.#stepNs);
    }
    this.#surroundings.stepped(this, this.description);
  }

  #stepOrThrow(event: Event): readonly Effect[] {
    try {
      return this.#machine.step(this.#state, event);
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      const what = event.type === 'message' ? event.message.body.type : event.type === 'timer' ? event.name : 'start';
      const seconds = this.#surroundings.now / 1e9;
      throw new Error(`${this.id} of ${this.#system.name} threw at ${seconds} s, on ${what}: ${message}`, {
        cause: error,
      });
    }
  }

  /** Carries out the effects from `from` on, up to but not including `to`. */
  #perform(effects: readonly Effect[], from: number, to: number): void {
    if (this.#paranoid) deepFreeze(effects);
    for (let i = from; i < to; i++) {
      const effect = effects[i] as Effect;
      switch (effect.type) {
        case 'send':
          if (this.#syncsRequested === this.#syncsDone) this.#surroundings.transmit(this, effect.to, effect.body);
          else this.#waitingSends.push({ to: effect.to, body: effect.body, afterSync: this.#syncsRequested });
          break;
        case 'put':
        case 'append':
        case 'truncate':
        case 'compact':
          this.disk.write(effect);
          this.#wroteSinceSync = true;
          break;
        case 'sync':
          this.#requestSync();
          break;
        case 'set-timer':
          this.#setTimer(effect.name, effect.minMs, effect.maxMs);
          break;
        case 'clear-timer': {
          const timer = this.#timers.get(effect.name);
          if (timer !== undefined) timer.active = false;
          break;
        }
        case 'log':
          this.#surroundings.log(this, effect.text);
          break;
        case 'mark':
          this.#surroundings.mark(effect.name);
          break;
      }
    }
  }

  /** A sync with nothing new to make durable is satisfied by those before it. */
  #requestSync(): void {
    if (!this.#wroteSinceSync) return;
    this.#wroteSinceSync = false;
    this.#syncsRequested++;
    if (!this.#syncRunning) this.#startSync();
  }

  /** One sync for all that have been asked for so far. */
  #startSync(): void {
    this.#syncRunning = true;
    const writes = this.disk.unsyncedWrites;
    const latencyNs = (syncLatency.draw(this.#diskRandom) + writes * writeLatencyNs) * this.disk.slowness;
    const sync = { incarnation: this.incarnation, writes, satisfies: this.#syncsRequested };
    this.#surroundings.scheduleSync(this, sync, this.#surroundings.now + latencyNs);
  }

  /** Lets the sends go that waited for a sync up to this one. */
  #release(satisfied: number): void {
    this.#syncsDone = satisfied;
    const waiting = this.#waitingSends;
    let count = 0;
    while (count < waiting.length) {
      const send = waiting[count] as WaitingSend;
      if (send.afterSync > satisfied) break;
      count++;
      this.#surroundings.transmit(this, send.to, send.body);
    }
    dropFirst(waiting, count);
  }

  #setTimer(name: string, minMs: number, maxMs: number): void {
    let timer = this.#lastSet?.name === name ? this.#lastSet : this.#timers.get(name);
    if (timer === undefined) {
      timer = { name, deadlineNs: 0, active: false, scheduledAt: Number.POSITIVE_INFINITY };
      this.#timers.set(name, timer);
    }
    const delayUs = minMs * 1000 + this.#timerRandom.below((maxMs - minMs) * 1000 + 1);
    const deadlineNs = this.clock.monotonicNs(this.#surroundings.now) + delayUs * 1000;
    // Most are put off again and again; the agenda looks at them before they were due at first.
    const isPutOff =
      timer.active && deadlineNs > timer.deadlineNs + nsPerMs && timer.scheduledAt < Number.POSITIVE_INFINITY;
    timer.deadlineNs = deadlineNs;
    timer.active = true;
    this.#lastSet = timer;
    if (!isPutOff) this.#schedule(timer);
  }

  /** Puts a timer on the agenda, unless the agenda looks at it early enough anyway. */
  #schedule(timer: Timer): void {
    const at = this.clock.whenMonotonic(timer.deadlineNs, this.#surroundings.now);
    if (at >= timer.scheduledAt) return;
    timer.scheduledAt = at;
    this.#surroundings.scheduleTimer(this, timer, at);
  }
}
