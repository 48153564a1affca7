/**
 * The event loop of the Node.js simulator. Each event runs in a real immediate of its own, because Node drains all ticks
 * and microtasks between two immediates. No guess about quiescence is needed. The events of native programs are far more
 * frequent and need no async context, so they share an immediate with the next event.
 */

import { setImmediate } from 'node:timers';
import { type Random, randomStream, reseedStream } from '../../../harness/support/random.ts';
import { EventQueue } from '../timed/queue.ts';
import { Incarnation, Machine } from './incarnation.ts';
import { Optimization } from './optimization.ts';
import { running } from './running.ts';
import { WallClock } from './wall-clock.ts';

/** The number of events between two turns of the real loop, in which the rest of the thread can run. */
const batchSizeMax = 256;

/** The most events in one immediate. */
const sharedEventsMax = 16;

/** The names of the streams of the scenario, and of the programs on the clients' machine. */
const clientStream = /^scenario$|^(?:random|timing) clients /;

export interface WorldObserver {
  /** Called whenever an incarnation begins a piece of work. */
  progressed(incarnation: Incarnation): void;
  /** Called after each event, once its ticks and microtasks have run. */
  afterEvent(): void;
  /** Runs all pending ticks and microtasks. Without it, events do not share immediates. */
  readonly drain?: (() => void) | undefined;
  /** Called outside the simulation, after each batch of events. */
  afterBatch(): void;
  /** Called outside the simulation, before a Node.js program or a config file is loaded. */
  readonly loadingModules?: (() => void) | undefined;
  /** Called whenever a line of the user's code starts some work, if steps are recorded. See `ProgramStep.issue`. */
  readonly issuing?: ((issue: string) => void) | undefined;
}

interface Event {
  /** Undefined for the network and the kernel, which run none of the program's code. */
  readonly owner: Incarnation | undefined;
  readonly work: () => void;
}

export class World {
  seed: number;
  /** Nanoseconds since the simulation began. */
  now = 0;
  /** The value of `now` at the time 0 of a server's history. */
  historyStartNs = 0;
  readonly wallClock = new WallClock();
  /** Whether a name outside the cluster simply does not exist. Otherwise a Node.js program that looks it up ends the run. */
  allowsUnknownNames = false;
  /** Whether the harness may use the `fetch` of earlier runs, which has no timeouts. See ../nodejs/private/fetch.ts. */
  sharesClientFetch = false;
  /** Whether the harness's `HttpClient` bypasses Node's client, so that no diagnostics channel shows its requests. */
  hasLeanHttp = false;
  readonly optimization = new Optimization();
  readonly incarnations = new Set<Incarnation>();
  /** The incarnations that have ended but still hold resources. */
  readonly ended: Incarnation[] = [];
  /** Runs ftest's own clients, nemeses, and interpreter. */
  readonly harness: Incarnation;
  readonly observer: WorldObserver;
  /** Called just before a timer of some JavaScript code fires. */
  onTimer: ((owner: Incarnation, delayMs: number) => void) | undefined;
  readonly #streams = new Map<Random, string>();
  readonly #state = new Map<unknown, unknown>();
  #clientSeed: number | undefined;
  #queue = new EventQueue<Event>();
  #outcome: { readonly value: unknown } | { readonly error: unknown } | undefined;
  /** Real work that must finish before the next event. */
  #awaited: Promise<unknown> | undefined;
  /** Set once the rest of the batch must be skipped, so that the real loop can turn. */
  #yields = false;

  constructor(seed: number, observer: WorldObserver) {
    this.seed = seed;
    this.observer = observer;
    this.harness = new Incarnation(new Machine(this, 'clients', '10.0.255.254'));
  }

  /** Returns a new stream of the seed, which follows `reseed`. */
  randomStream(name: string): Random {
    if (this.#clientSeed !== undefined && clientStream.test(name)) return randomStream(this.#clientSeed, name);
    const stream = randomStream(this.seed, name);
    this.#streams.set(stream, name);
    return stream;
  }

  /** The streams get other names, so that they do not repeat their numbers even if the seed stays the same. */
  reseed(seed: number): void {
    this.seed = seed;
    for (const [stream, name] of this.#streams) reseedStream(stream, seed, `branch ${name}`);
  }

  /** Gives the clients a seed of their own, which `reseed` does not change. */
  seedClients(seed: number): void {
    this.#clientSeed = seed;
    for (const [stream, name] of [...this.#streams].filter(([, each]) => clientStream.test(each))) {
      reseedStream(stream, seed, name);
      this.#streams.delete(stream);
    }
  }

  at(time: number, owner: Incarnation | undefined, work: () => void): void {
    this.#queue.push(time, 0, 0, { owner, work });
  }

  /** The time of the earliest event that is queued, or the present if there is none. */
  get nextEventAt(): number {
    return this.#queue.firstTime ?? this.now;
  }

  /** Returns the state that `create` makes once for each run. */
  stateOf<State>(create: (world: World) => State): State {
    if (!this.#state.has(create)) this.#state.set(create, create(this));
    return this.#state.get(create) as State;
  }

  /** Stops simulated time until real work has finished. */
  waitFor(work: Promise<unknown>): void {
    this.#awaited = Promise.allSettled([this.#awaited, work]);
  }

  /** Ends the run with an error, whether or not the program catches anything. */
  fail(error: unknown): void {
    this.#outcome ??= { error };
  }

  /** Runs events until `main`, which runs as the harness, has settled. */
  async run<Result>(main: () => Promise<Result>): Promise<Result> {
    this.harness.after(0, () =>
      main().then(
        (value) => {
          this.#outcome ??= { value };
        },
        (error) => this.fail(error),
      ),
    );
    for (
      let size = 2;
      this.#outcome === undefined || this.incarnations.size + this.ended.length > 0 || this.#yields;
    ) {
      await this.#runBatch(size);
      size = this.#yields || this.#awaited !== undefined ? 2 : Math.min(batchSizeMax, 2 * size);
      // Native code may still call the program in the next turn, and that must not happen while real work is awaited.
      if (!this.#yields) {
        await this.#awaited;
        this.#awaited = undefined;
      }
      try {
        this.observer.afterBatch();
      } catch (error) {
        this.fail(error);
      }
    }
    this.#queue = new EventQueue();
    this.#state.clear();
    const outcome = this.#outcome;
    this.#outcome = { value: undefined };
    if ('error' in outcome) throw outcome.error;
    return outcome.value as Result;
  }

  #runBatch(size: number): Promise<void> {
    this.#yields = false;
    for (let i = 0; i < size; i++) setImmediate(this.#step);
    return new Promise((resolve) => setImmediate(() => resolve(this.#endEvent())));
  }

  #endEvent(): void {
    const last = running.incarnation;
    if (last === undefined) return;
    running.incarnation = undefined;
    this.observer.afterEvent();
    if (last.hasNativeStreams) this.#yields = true;
    if (last.refs === 0 && last.isAlive) last.onIdle?.();
  }

  readonly #step = (): void => {
    const { drain } = this.observer;
    this.#runEvent();
    for (let count = 1; count < sharedEventsMax && drain !== undefined && running.incarnation?.isNative; count++) {
      drain();
      this.#runEvent();
    }
  };

  #runEvent(): void {
    this.#endEvent();
    if (this.#yields || this.#awaited !== undefined) return;
    if (this.#outcome !== undefined) for (const incarnation of this.incarnations) incarnation.end();
    const ended = this.ended.shift();
    if (ended !== undefined) {
      running.incarnation = ended;
      ended.release();
      return;
    }
    try {
      while (this.#outcome === undefined && !this.#runNext());
    } catch (error) {
      this.fail(error);
    }
  }

  /** Takes the next event from the queue, and returns whether it ran an incarnation's code. */
  #runNext(): boolean {
    const queue = this.#queue;
    if (!queue.pop()) throw new Error('the simulation has no more events, but the run has not ended');
    const { owner, work } = queue.payload as Event;
    if (owner?.isAlive === false) return false;
    this.now = queue.time;
    if (owner === undefined) work();
    else if (owner.backlog !== undefined) owner.backlog.push(work);
    else if (owner.readyAt > this.now) this.at(owner.readyAt, owner, work);
    else {
      owner.clockReads = 0;
      this.observer.progressed(owner);
      running.incarnation = owner;
      owner.call(work);
      return true;
    }
    return false;
  }
}
