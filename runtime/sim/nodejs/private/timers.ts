/**
 * Moves Node's own timers into simulated time. Every `Timeout` and `Immediate` that simulated code creates is adopted
 * when the async hook reports it. This also covers the timers that no patch of `setTimeout` reaches, such as those of
 * socket timeouts, `AbortSignal.timeout`, and `timers/promises`.
 */
import { AsyncResource } from 'node:async_hooks';
import timers from 'node:timers';
import { nsPerMs } from '../../../../history/time-units.ts';
import type { Incarnation, Machine, ProgramTimer } from '../../machine/incarnation.ts';
import { patch, type Untyped } from '../../machine/running.ts';

const adopted = Symbol('adopted');

/** The timers that are still in Node's lists. Node inserts a timer only after it has reported it. */
const stillListed: Untyped[] = [];

const immediateNs = 5000;
/** A longer chain of immediates is polling, and each further one takes a millisecond, so that time passes. */
const chainLengthMax = 1000;

const timersOf = () => ({
  pending: new Set<Timer>(),
  byId: new Map<number, Untyped>(),
  /** The position of the running immediate in a chain of immediates that each scheduled the next. */
  chainLength: 0,
  lastImmediateAt: 0,
  /** The due time of the newest immediate, which no later one may overtake. */
  newestImmediateAt: 0,
});

class Timer {
  hasRef: boolean;
  id: number | undefined;
  /** By the machine's monotonic clock. */
  dueNs = 0;
  readonly #timeout: Untyped;
  readonly #owner: Incarnation;
  readonly #context = new AsyncResource('SimulatedTimer');
  #isQueued = false;
  /** Identifies the timer's current event. Its earlier events are ignored. */
  #generation = 0;

  constructor(timeout: Untyped, owner: Incarnation) {
    this.#timeout = timeout;
    this.#owner = owner;
    this.hasRef = timeout.hasRef();
  }

  get isCleared(): boolean {
    return this.#timeout._destroyed;
  }

  /** Undefined for an interval. */
  get timeoutMs(): number | undefined {
    return this.#timeout._repeat ? undefined : this.#timeout._idleTimeout;
  }

  describe(): ProgramTimer {
    const { machine, now } = this.#owner;
    return {
      id: String(this.#timeout._onTimeout),
      leftNs: this.dueNs - machine.clock.monotonicNs(now),
      lengthNs: this.#timeout._idleTimeout * nsPerMs,
      isUnreferenced: !this.hasRef,
    };
  }

  /** A refresh only moves the due time, because sockets refresh their timeouts on every read and write. */
  start(): void {
    const [timeout, owner] = [this.#timeout, this.#owner];
    if (!timeout._onTimeout || timeout._idleTimeout < 0) return;
    const nowNs = owner.machine.clock.monotonicNs(owner.now);
    timeout._destroyed = false;
    this.dueNs = nowNs + Math.trunc(timeout._idleTimeout) * nsPerMs;
    if (!this.#isQueued) this.queue();
  }

  queue(): void {
    const owner = this.#owner;
    const generation = ++this.#generation;
    this.#isQueued = true;
    owner.stateOf(timersOf).pending.add(this);
    owner.world.at(owner.machine.clock.whenMonotonic(this.dueNs, owner.now), undefined, () => this.#onDue(generation));
  }

  /** Most timers are cleared before they fire. This discards them without spending an event of the program. */
  #onDue(generation: number): void {
    const owner = this.#owner;
    if (owner.isAlive && this.#isDue(generation)) owner.after(0, () => this.#isDue(generation) && this.#fire());
  }

  /** Drops a cleared timer, and queues one again that has been refreshed. */
  #isDue(generation: number): boolean {
    const owner = this.#owner;
    if (generation !== this.#generation) return false;
    if (this.isCleared) this.#dequeue();
    else if (owner.machine.clock.monotonicNs(owner.now) < this.dueNs) this.queue();
    else return true;
    return false;
  }

  #dequeue(): void {
    this.#isQueued = false;
    this.#owner.stateOf(timersOf).pending.delete(this);
  }

  #fire(): void {
    const timeout = this.#timeout;
    this.#owner.world.onTimer?.(this.#owner, timeout._idleTimeout);
    this.#dequeue();
    if (timeout._repeat) {
      timeout._idleTimeout = timeout._repeat;
      this.start();
    }
    try {
      this.#context.runInAsyncScope(timeout._onTimeout, timeout, ...(timeout._timerArgs ?? []));
    } finally {
      if (!this.#isQueued) timeout._destroyed = true;
    }
  }
}

export function adoptTimeout(timeout: Untyped, owner: Incarnation): void {
  const timer = new Timer(timeout, owner);
  timeout.unref();
  timeout[adopted] = timer;
  stillListed.push(timeout);
  timer.start();
}

/** Returns the timers that are still to fire, without intervals. */
export function pendingTimeoutsOf(owner: Incarnation): { readonly lengthMs: number; readonly leftNs: number }[] {
  const nowNs = owner.machine.clock.monotonicNs(owner.now);
  return [...owner.stateOf(timersOf).pending].flatMap(({ isCleared, timeoutMs, dueNs }) =>
    isCleared || timeoutMs === undefined ? [] : { lengthMs: timeoutMs, leftNs: dueNs - nowNs },
  );
}

export const nodejsTimersOf = (owner: Incarnation): readonly ProgramTimer[] =>
  [...owner.stateOf(timersOf).pending].flatMap((timer) => (timer.isCleared ? [] : timer.describe()));

/** Changes the rate of a machine's clock, and moves its pending timers so that they keep their order. */
export function changeClockRate(machine: Machine, change: () => void): void {
  const { clock, world } = machine;
  change();
  for (const incarnation of world.incarnations) {
    if (incarnation.machine !== machine) continue;
    // Overdue timers wait for a paused or busy process, and are already in order.
    const nowNs = clock.monotonicNs(incarnation.now);
    for (const timer of incarnation.stateOf(timersOf).pending) if (timer.dueNs > nowNs) timer.queue();
  }
}

/** Removes the adopted timers from Node's lists. It must be called before the real loop can fire them. */
export function unlistTimeouts(): void {
  for (let timeout = stillListed.pop(); timeout !== undefined; timeout = stillListed.pop()) {
    const { _idleNext: next, _idlePrev: previous } = timeout;
    if (next) next._idlePrev = previous;
    if (previous) previous._idleNext = next;
    timeout._idleNext = timeout._idlePrev = null;
  }
}

const noop = (): void => {};

/** The real immediate stays in Node's queue, but does nothing. */
export function adoptImmediate(immediate: Untyped, owner: Incarnation): void {
  const { _onImmediate: callback, _argv: args } = immediate;
  immediate._onImmediate = noop;
  immediate[adopted] = true;
  const state = owner.stateOf(timersOf);
  const chainLength = owner.now === state.lastImmediateAt ? state.chainLength + 1 : 0;
  const dueAt = Math.max(state.newestImmediateAt, owner.now + (chainLength > chainLengthMax ? nsPerMs : immediateNs));
  state.newestImmediateAt = dueAt;
  owner.complete(() => {
    state.chainLength = chainLength;
    state.lastImmediateAt = owner.now;
    if (immediate[adopted]) callback.apply(immediate, args ?? []);
  }, dueAt - owner.now);
}

/** Whether a timer keeps the process alive. */
export function hasActiveTimer(incarnation: Incarnation): boolean {
  for (const timer of incarnation.stateOf(timersOf).pending) if (timer.hasRef && !timer.isCleared) return true;
  return false;
}

export function installTimers(): void {
  const sample = timers.setTimeout(noop, 1);
  timers.clearTimeout(sample);
  for (const name of ['_onTimeout', '_idleTimeout', '_idleNext', '_idlePrev', '_timerArgs', '_repeat', '_destroyed']) {
    if (!(name in sample)) throw new TypeError(`Timeout.${name} is missing`);
  }
  const prototype = Object.getPrototypeOf(sample);
  /** These do not use `patch`, because a library may still hold a timer of an earlier run. */
  const override = (name: string | symbol, simulated: (timer: Timer, timeout: Untyped) => unknown): void => {
    const real = prototype[name];
    prototype[name] = function (this: Untyped): unknown {
      return this[adopted] === undefined ? real.call(this) : (simulated(this[adopted], this) ?? this);
    };
  };
  override('refresh', (timer) => timer.start());
  override('hasRef', (timer) => timer.hasRef);
  override('ref', (timer) => void Object.assign(timer, { hasRef: true }));
  override('unref', (timer) => void Object.assign(timer, { hasRef: false }));
  // Node's ids count the async resources of the whole thread, so they differ between runs.
  const toPrimitive = patch(prototype, Symbol.toPrimitive, function (incarnation) {
    const timer: Timer | undefined = this[adopted];
    if (timer === undefined) return toPrimitive.call(this);
    const { byId } = incarnation.stateOf(timersOf);
    timer.id ??= byId.set(byId.size + 1, this).size;
    return timer.id;
  });
  const immediate = timers.setImmediate(noop);
  patch(Object.getPrototypeOf(immediate), (Symbol as Untyped).dispose, function () {
    clearImmediate(this);
  });
  for (const owner of [globalThis, timers]) {
    for (const name of ['clearTimeout', 'clearInterval']) {
      const clear = patch(owner, name, (incarnation, timer) =>
        clear(typeof timer === 'object' ? timer : incarnation.stateOf(timersOf).byId.get(Number(timer))),
      );
    }
    patch(owner, 'clearImmediate', (_, immediate) => {
      if (immediate?.[adopted] === true) immediate[adopted] = false;
    });
  }
}
