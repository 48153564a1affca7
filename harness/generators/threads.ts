/**
 * Combinators that assign generators to threads. They select threads, not processes, because an `info` replaces the
 * process.
 */
import type { Op } from '../../history/op.ts';
import { type Choice, soonest } from './choice.ts';
import { assignProcess, Narrowing } from './context.ts';
import type { Context, Emission, Generator, Thread } from './generator.ts';
import { sequence } from './ops.ts';

/** Restricts a generator to the threads that satisfy the predicate. It sees only their events. */
export function onThreads(predicate: (thread: Thread) => boolean, generator: Generator): Generator {
  return new OnThreads(new Narrowing((threads) => threads.filter(predicate)), generator);
}

/** Restricts a generator to the client threads. */
export function clients(generator: Generator): Generator {
  return onThreads((thread) => thread !== 'nemesis', generator);
}

/** Restricts a generator to the nemesis. */
export function nemesis(generator: Generator): Generator {
  return onThreads((thread) => thread === 'nemesis', generator);
}

class OnThreads implements Generator {
  readonly #narrowing: Narrowing;
  readonly #generator: Generator;

  constructor(narrowing: Narrowing, generator: Generator) {
    this.#narrowing = narrowing;
    this.#generator = generator;
  }

  get quietUntil(): number | undefined {
    return this.#generator.quietUntil;
  }

  op(context: Context): Emission {
    const emission = pollNarrowed(this.#narrowing, context, this.#generator);
    return emission === null ? null : ([emission[0], this.#with(emission[1])] as Emission);
  }

  update(context: Context, event: Op): Generator {
    const inner = this.#narrowing.of(context);
    if (inner.thread(event.process) === undefined) return this;
    return this.#with(this.#generator.update(inner, event));
  }

  #with(generator: Generator): Generator {
    return generator === this.#generator ? this : new OnThreads(this.#narrowing, generator);
  }
}

/** Asks a generator for an op on a subset of the threads. Returns `pending` if all of them are busy. */
function pollNarrowed(narrowing: Narrowing, context: Context, generator: Generator): Emission {
  const inner = narrowing.of(context);
  if (inner.threads.length === 0) return null;
  const emission = generator.op(inner);
  if (emission === null || emission[0] === 'pending') return emission;
  const draft = emission[0];
  if (draft.time !== undefined && draft.time > context.time) return emission;
  if (inner.freeCount === 0) return ['pending', generator];
  return [assignProcess(inner, draft), emission[1]];
}

/** A group of threads with their generator. */
interface Lane {
  readonly narrowing: Narrowing;
  readonly generator: Generator;
}

const pollLane = (context: Context, { narrowing, generator }: Lane): Emission =>
  pollNarrowed(narrowing, context, generator);

/** Runs lanes in parallel. It takes the earliest op of any lane, and routes each event to its thread's lane. */
class ParallelLanes implements Choice {
  readonly #lanes: readonly Lane[];
  /** The index of each thread's lane. */
  readonly #laneOf: ReadonlyMap<Thread, number>;

  constructor(lanes: readonly Lane[], laneOf: ReadonlyMap<Thread, number>) {
    this.#lanes = lanes;
    this.#laneOf = laneOf;
  }

  op(context: Context): Emission {
    return soonest(context, this, this.#lanes, pollLane);
  }

  update(context: Context, event: Op): Generator {
    const thread = context.thread(event.process);
    const i = thread === undefined ? undefined : this.#laneOf.get(thread);
    if (i === undefined) return this;
    const { narrowing, generator } = this.#lanes[i] as Lane;
    return this.replace(i, generator.update(narrowing.of(context), event));
  }

  replace(i: number, generator: Generator): Generator {
    const lane = this.#lanes[i] as Lane;
    if (generator === lane.generator) return this;
    const lanes = this.#lanes.slice();
    lanes[i] = { narrowing: lane.narrowing, generator };
    return new ParallelLanes(lanes, this.#laneOf);
  }
}

/** Builds lanes lazily, once the available threads are known. A thread may be in at most one lane. */
export function lanesOf(layOut: (threads: readonly Thread[]) => readonly [readonly Thread[], Generator][]): Generator {
  const build = (context: Context): Generator => {
    const laneOf = new Map<Thread, number>();
    const lanes = layOut(context.threads).map(([threads, generator], i) => {
      for (const thread of threads) laneOf.set(thread, i);
      return { narrowing: new Narrowing(() => threads), generator };
    });
    return new ParallelLanes(lanes, laneOf);
  };
  return {
    op(context) {
      return build(context).op(context);
    },
    update(context, event) {
      return build(context).update(context, event);
    },
  };
}

/** Gives each thread an independent copy of the generator. */
export function eachThread(generator: Generator): Generator {
  return lanesOf((threads) => threads.map((thread) => [[thread], generator]));
}

/**
 * Reserves threads for generators. In `reserve([2, writes], [3, cas], reads)`, the first two threads write, the next
 * three compare and set, and the rest read. A generator that gets no threads counts as exhausted.
 */
export function reserve(...parts: readonly [...(readonly [count: number, Generator])[], Generator]): Generator {
  return lanesOf((threads) => {
    let from = 0;
    return parts.map((part) => {
      if (!Array.isArray(part)) return [threads.slice(from), part as Generator];
      const [count, generator] = part as readonly [number, Generator];
      from += count;
      return [threads.slice(from - count, from), generator];
    });
  });
}

/** Waits until every available thread is free, and then runs the generator. */
export const synchronize = (generator: Generator): Generator => new Synchronized(generator);

class Synchronized implements Generator {
  readonly #generator: Generator;

  constructor(generator: Generator) {
    this.#generator = generator;
  }

  op(context: Context): Emission {
    return context.freeCount === context.threads.length ? this.#generator.op(context) : ['pending', this];
  }

  update(context: Context, event: Op): Generator {
    const next = this.#generator.update(context, event);
    return next === this.#generator ? this : new Synchronized(next);
  }
}

/** Runs the generators in order, waiting for all in-flight ops between them. */
export function phases(...generators: readonly Generator[]): Generator {
  return sequence(...generators.map(synchronize));
}
