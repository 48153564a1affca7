/**
 * Hosts one node in the simulator, with its incarnations, effect queue, timers, disk, and clocks. The simulation around
 * it delivers messages and advances time.
 */
import { NodeThrew, withLocation } from '../../../harness/diagnostics/failures.ts';
import type { NodeState } from '../../../harness/generators/generator.ts';
import type { Trace } from '../../../harness/recording/trace.ts';
import type { Random } from '../../../harness/support/random.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { Body, Message } from '../../../node-contract/message.ts';
import type { Description, Effect, Event, NodeMachine, SyncError } from '../../../node-contract/node.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import type { NodeClock } from './clock.ts';
import { type Crash, Disk } from './disk.ts';
import { dropFirst } from './drop-first.ts';
import { syncLatency } from './latency.ts';
import type { StopPoint, TriggerWatch } from './trigger-watch.ts';

/** A slowed node's step takes this long, multiplied by its slowdown factor. At full speed a step takes no time. */
const slowStepNs = 100_000;

/** The latency that each write adds to its sync. */
const writeLatencyNs = 10_000;

/** A node's timer. Its queued event may precede the deadline, in which case it is rescheduled when the event fires. */
export interface Timer {
  readonly name: string;
  /** The deadline on the node's monotonic clock. */
  deadlineNs: number;
  active: boolean;
  /** The simulated time of the timer's queued event, or Infinity if there is none. */
  scheduledAt: number;
}

/** A sync in flight. */
export interface RunningSync {
  readonly incarnation: number;
  /** The number of unsynced writes that it makes durable. */
  readonly writes: number;
  /** The sequence number, within this incarnation, of the last `sync` effect that it satisfies. */
  readonly satisfies: number;
}

type Deferred =
  | { readonly type: 'message'; readonly message: Message }
  | { readonly type: 'timer'; readonly timer: Timer }
  | { readonly type: 'synced'; readonly satisfies: number }
  | { readonly type: 'sync-failed'; readonly sync: RunningSync; readonly error: SyncError };

/** The remainder of a step that is suspended at a trigger. */
interface SuspendedStep {
  readonly effects: readonly Effect[];
  /** The index of the first effect that has not been performed. */
  readonly from: number;
  /** The step's remaining stops. */
  readonly stops: readonly StopPoint[];
}

interface WaitingSend {
  readonly to: string;
  readonly body: Body;
  readonly afterSync: number;
}

/** The simulation's interface to a host. Times are in simulated nanoseconds. */
export interface SimulationCallbacks {
  readonly now: number;
  readonly trace: Trace | undefined;
  transmit(node: NodeHost, to: string, body: Body): void;
  scheduleTimer(node: NodeHost, timer: Timer, at: number): void;
  scheduleSync(node: NodeHost, sync: RunningSync, at: number): void;
  /** Schedules a call of `node.stepEnded`. */
  scheduleStepEnd(node: NodeHost, incarnation: number, at: number): void;
  log(node: NodeHost, text: string): void;
  mark(name: string): void;
  /** Called when the node reaches watched triggers. It stays suspended until `continueAfterTrigger`. */
  reached(node: NodeHost, triggers: readonly string[]): void;
  /** Called after each step, once all its effects have been performed. */
  stepped(node: NodeHost, description: Description): void;
  /** Called after the node has died and its unsynced writes have been kept or lost. */
  died(node: NodeHost): void;
}

/** Freezes a value recursively, so that any later mutation throws. */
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
  readonly #callbacks: SimulationCallbacks;
  readonly #timerRandom: Random;
  readonly #diskRandom: Random;
  readonly #diskFaultRandom: Random;
  readonly #paranoid: boolean;
  readonly disk = new Disk();
  /** Undefined if no trigger is being watched. */
  #triggers: TriggerWatch | undefined;

  alive = false;
  /** Whether the node is down because a sync failed. */
  #stoppedByDisk = false;
  /** A failed sync whose error was still undelivered when the disk was restored. */
  #outlivedSync: RunningSync | undefined;
  /** Whether this incarnation runs the system's replacement machine for a damaged disk. */
  isStandIn = false;
  paused = false;
  incarnation = 0;
  /** The node's description after its last step, or undefined while it is down. */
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
  #suspendedStep: SuspendedStep | undefined;
  /** The duration of each step, which is 0 at full speed. */
  #stepNs = 0;
  /** Whether a slowed step is in progress. */
  #busy = false;
  /** Whether the node has been killed and will die during its next step. */
  #dying = false;
  /** Whether the node will die during its next write. */
  #dyingInWrite = false;

  constructor(options: {
    readonly index: number;
    readonly nodeIds: readonly string[];
    readonly system: NodeSystem;
    readonly config: unknown;
    readonly clock: NodeClock;
    readonly timerRandom: Random;
    readonly diskRandom: Random;
    /** A separate random stream for disk faults. */
    readonly diskFaultRandom: Random;
    readonly callbacks: SimulationCallbacks;
    readonly triggers: TriggerWatch | undefined;
    /** Whether to freeze all effects, to catch a node that mutates them later. */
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
    this.#callbacks = options.callbacks;
    this.#triggers = options.triggers;
    this.#paranoid = options.paranoid;
  }

  /** The state that a nemesis sees. A killed node counts as down even before it has died. */
  get condition(): NodeState {
    if (!this.alive || this.#dying || this.#dyingInWrite) return 'down';
    return this.paused ? 'paused' : 'running';
  }

  /** Starts an incarnation. Returns false if the node is alive, or if the system cannot run on its damaged disk. */
  start(): boolean {
    if (this.alive) return false;
    const machine = this.disk.isDamaged ? this.#system.onDamagedDisk?.(this.#config) : this.#system;
    if (machine === undefined) {
      this.#callbacks.log(this, 'cannot start: its disk has lost synced data');
      return false;
    }
    this.#machine = machine;
    this.isStandIn = machine !== this.#system;
    // A system that runs unchanged on a damaged disk treats the damage as the end of the journal.
    if (!this.isStandIn) this.disk.endAtGap();
    this.#stoppedByDisk = false;
    this.alive = true;
    this.incarnation++;
    this.#state = this.#call('create', () =>
      machine.create({ id: this.id, nodeIds: this.#nodeIds, config: this.#config }),
    );
    const durable = this.disk.read();
    if (this.#paranoid) for (const log of durable.logs.values()) deepFreeze(log.entries);
    this.#step({ type: 'start', nowMs: this.#nowMs(), incarnation: this.incarnation, durable });
    return true;
  }

  /** Replaces the node's config. A running node is killed and restarted. */
  upgrade(config: unknown): void {
    const { alive } = this;
    this.kill();
    this.#config = config;
    if (alive) this.start();
  }

  /** Whether incoming events must be deferred. */
  get #isSuspended(): boolean {
    return this.paused || this.#busy || this.#suspendedStep !== undefined;
  }

  receive(message: Message): void {
    if (this.#isSuspended) this.#deferred.push({ type: 'message', message });
    else this.#step({ type: 'message', nowMs: this.#nowMs(), message });
  }

  /** Handles a timer's queued event. The timer fires if it is active and due, and is rescheduled if it was extended. */
  timerDue(timer: Timer): void {
    // This event is stale: the timer was rescheduled for an earlier time.
    if (timer.scheduledAt !== this.#callbacks.now) return;
    timer.scheduledAt = Number.POSITIVE_INFINITY;
    if (!timer.active) return;
    if (this.clock.monotonicNs(this.#callbacks.now) < timer.deadlineNs) {
      this.#schedule(timer);
    } else if (this.#isSuspended) {
      this.#deferred.push({ type: 'timer', timer });
    } else {
      this.#fire(timer);
    }
  }

  /** Fires an active timer early, unless the node is suspended. */
  fireNow(name: string): void {
    const timer = this.#timers.get(name);
    if (timer?.active && !this.#isSuspended) this.#fire(timer);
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
      if (this.#isSuspended) this.#deferred.push({ type: 'sync-failed', sync, error });
      else this.#syncFailed(sync, error);
      return;
    }
    this.disk.sync(sync.writes);
    this.#syncRunning = false;
    if (this.#isSuspended) this.#deferred.push({ type: 'synced', satisfies: sync.satisfies });
    else this.#release(sync.satisfies);
    if (this.#syncsRequested > sync.satisfies) this.#startSync();
  }

  /** Reports a failed sync to the node, which either stops or continues without that sync's writes. */
  #syncFailed(sync: RunningSync, error: SyncError): void {
    this.#callbacks.mark('sync-failed');
    const effects = this.#call('sync-failed', () =>
      this.#machine.syncFailed?.(this.#state, { type: 'sync-failed', nowMs: this.#nowMs(), error }),
    );
    if (effects === undefined) {
      this.#callbacks.log(this, `stops: a sync failed with ${error}`);
      this.kill();
      this.#stoppedByDisk = true;
      if (sync === this.#outlivedSync) this.start();
      return;
    }
    this.disk.dropFailedWrites(sync.writes);
    this.#syncRunning = false;
    this.#wroteSinceSync = true;
    this.#applyStep(effects);
    if (this.alive && !this.#syncRunning && this.#syncsRequested > sync.satisfies) this.#startSync();
  }

  pause(): void {
    this.paused = true;
  }

  /** Resumes the node and handles its deferred events in order. */
  resume(): void {
    if (!this.paused) return;
    this.paused = false;
    this.#finishSuspendedStep();
    this.#handleDeferred();
  }

  /** Continues after a trigger, unless the node was killed or paused there. */
  continueAfterTrigger(): void {
    if (this.paused) return;
    this.#finishSuspendedStep();
    this.#handleDeferred();
  }

  /** Stops watching for triggers. */
  ignoreTriggers(): void {
    this.#triggers = undefined;
  }

  get isAtTrigger(): boolean {
    return this.#suspendedStep !== undefined;
  }

  #finishSuspendedStep(): void {
    const suspended = this.#suspendedStep;
    if (suspended === undefined) return;
    this.#suspendedStep = undefined;
    this.#performUntilStop(suspended);
  }

  /** Makes the node run at `percent` of full speed. */
  setSpeed(percent: number): void {
    this.#stepNs = percent === 100 ? 0 : Math.round((slowStepNs * 100) / percent);
  }

  stepEnded(incarnation: number): void {
    if (incarnation !== this.incarnation || !this.#busy) return;
    this.#busy = false;
    this.#handleDeferred();
  }

  /** Handles deferred events until none are left or the node is suspended again. */
  #handleDeferred(): void {
    while (this.alive && !this.#isSuspended) {
      const event = this.#deferred.shift();
      if (event === undefined) return;
      if (event.type === 'message') this.receive(event.message);
      else if (event.type === 'synced') this.#release(event.satisfies);
      else if (event.type === 'sync-failed') this.#syncFailed(event.sync, event.error);
      else if (event.timer.active && this.clock.monotonicNs(this.#callbacks.now) >= event.timer.deadlineNs) {
        this.#fire(event.timer);
      } else if (event.timer.active) this.#schedule(event.timer);
    }
  }

  /** Makes the node die during its next step with several effects. The caller must follow up with `kill`. */
  killInNextStep(): void {
    this.#dying = true;
  }

  /** Makes the node die during its next write. The caller must follow up with `kill`. */
  killInNextWrite(): void {
    this.#dyingInWrite = true;
  }

  /** Completes a pending kill immediately. */
  finishDying(): void {
    if (this.#dying || this.#dyingInWrite) this.kill();
  }

  /** Kills the node immediately. By default a random prefix of its unsynced writes survives. */
  kill(crashKind: Crash = 'usual'): void {
    if (!this.alive) return;
    if (this.disk.unsyncedWrites > 0) this.#callbacks.mark('crash-between-write-and-sync');
    if (crashKind !== 'usual' && this.disk.unsyncedWrites > 0) this.#callbacks.mark(crashKind);
    this.disk.crash(this.#diskRandom, crashKind);
    this.alive = false;
    this.paused = false;
    this.description = undefined;
    this.#dying = false;
    this.#suspendedStep = undefined;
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
    this.#callbacks.died(this);
  }

  /** Ends the disk's faults. Restarts the node if a disk fault has stopped it or is about to. */
  restoreDisk(): void {
    this.disk.restore();
    this.#outlivedSync = this.#deferred.find((event) => event.type === 'sync-failed')?.sync;
    if (this.#stoppedByDisk) this.start();
  }

  drift(partsPerMillion: number): void {
    this.clock.drift(partsPerMillion, this.#callbacks.now);
    this.#rescheduleTimers();
  }

  resetClock(): void {
    this.clock.reset(this.#callbacks.now);
    this.#rescheduleTimers();
  }

  #rescheduleTimers(): void {
    for (const timer of this.#timers.values()) if (timer.active) this.#schedule(timer);
  }

  #nowMs(): number {
    return this.clock.wallMs(this.#callbacks.now);
  }

  #step(event: Event): void {
    const triggers = this.isStandIn ? undefined : this.#triggers;
    triggers?.before(this.description);
    const effects = this.#stepOrThrow(event);
    const { now, trace } = this.#callbacks;
    trace?.stepped(now, this.id, event, effects, this.#machine.describe(this.#state));
    this.#applyStep(effects, triggers);
  }

  /** Performs a step's effects, unless the node dies or reaches a trigger partway through. */
  #applyStep(effects: readonly Effect[], triggers?: TriggerWatch): void {
    const count = effects.length;
    if (this.#dying && count > 1) {
      this.#callbacks.mark('crash-between-effects');
      this.#perform(effects, 0, 1 + this.#diskRandom.below(count - 1));
      this.kill();
      return;
    }
    if (triggers !== undefined && !this.#dying) {
      this.#performUntilStop({ effects, from: 0, stops: triggers.after(this.#machine.describe(this.#state), effects) });
      return;
    }
    if (count > 0) this.#perform(effects, 0, count);
    this.#endStep();
  }

  /** Performs a step's effects up to its next stop or its end. */
  #performUntilStop({ effects, from, stops: [stop, ...stops] }: SuspendedStep): void {
    this.#perform(effects, from, stop?.effects ?? effects.length);
    if (stop === undefined) {
      this.#endStep();
      return;
    }
    this.#suspendedStep = { effects, from: stop.effects, stops };
    this.#callbacks.reached(this, stop.triggers);
  }

  #endStep(): void {
    this.description = this.#machine.describe(this.#state);
    if (this.#stepNs > 0) {
      this.#busy = true;
      this.#callbacks.scheduleStepEnd(this, this.incarnation, this.#callbacks.now + this.#stepNs);
    }
    this.#callbacks.stepped(this, this.description);
  }

  #stepOrThrow(event: Event): readonly Effect[] {
    try {
      return this.#machine.step(this.#state, event);
    } catch (error) {
      const eventName =
        event.type === 'message' ? event.message.body.type : event.type === 'timer' ? event.name : 'start';
      throw this.#threw(eventName, error);
    }
  }

  /** Calls a function of the state machine other than `step`, which is too frequent for a closure. */
  #call<Result>(eventName: string, call: () => Result): Result {
    try {
      return call();
    } catch (error) {
      throw this.#threw(eventName, error);
    }
  }

  #threw(eventName: string, cause: unknown): NodeThrew {
    const when = `at ${this.#callbacks.now / 1e9} s, on ${eventName}`;
    const message = cause instanceof Error ? cause.message : String(cause);
    return new NodeThrew(withLocation(`${this.id} of ${this.#system.name} threw ${when}: ${message}`, cause), {
      cause,
    });
  }

  /** Performs the effects in the range [from, to). */
  #perform(effects: readonly Effect[], from: number, to: number): void {
    if (this.#paranoid) deepFreeze(effects);
    for (let i = from; i < to; i++) {
      const effect = effects[i] as Effect;
      switch (effect.type) {
        case 'send':
          if (this.#syncsRequested === this.#syncsDone) this.#callbacks.transmit(this, effect.to, effect.body);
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
          this.#callbacks.log(this, effect.text);
          break;
        case 'mark':
          this.#callbacks.mark(effect.name);
          break;
      }
    }
  }

  /** Requests a sync. If nothing was written since the previous request, that one already covers it. */
  #requestSync(): void {
    if (!this.#wroteSinceSync) return;
    this.#wroteSinceSync = false;
    this.#syncsRequested++;
    if (!this.#syncRunning) this.#startSync();
  }

  /** Starts one sync that satisfies all requests so far. */
  #startSync(): void {
    this.#syncRunning = true;
    const writes = this.disk.unsyncedWrites;
    const latencyNs = (syncLatency.sample(this.#diskRandom) + writes * writeLatencyNs) * this.disk.slowness;
    const sync = { incarnation: this.incarnation, writes, satisfies: this.#syncsRequested };
    this.#callbacks.scheduleSync(this, sync, this.#callbacks.now + latencyNs);
  }

  /** Releases the sends that were waiting for syncs up to `satisfied`. */
  #release(satisfied: number): void {
    this.#syncsDone = satisfied;
    const waiting = this.#waitingSends;
    let count = 0;
    while (count < waiting.length) {
      const send = waiting[count] as WaitingSend;
      if (send.afterSync > satisfied) break;
      count++;
      this.#callbacks.transmit(this, send.to, send.body);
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
    const deadlineNs = this.clock.monotonicNs(this.#callbacks.now) + delayUs * 1000;
    // Most timers are extended repeatedly. Their queued event comes before the new deadline, so it can be reused.
    const isPostponed =
      timer.active && deadlineNs > timer.deadlineNs + nsPerMs && timer.scheduledAt < Number.POSITIVE_INFINITY;
    timer.deadlineNs = deadlineNs;
    timer.active = true;
    this.#lastSet = timer;
    if (!isPostponed) this.#schedule(timer);
  }

  /** Queues an event for a timer, unless it already has one that is early enough. */
  #schedule(timer: Timer): void {
    const at = this.clock.whenMonotonic(timer.deadlineNs, this.#callbacks.now);
    if (at >= timer.scheduledAt) return;
    timer.scheduledAt = at;
    this.#callbacks.scheduleTimer(this, timer, at);
  }
}
