/**
 * Combinators that time ops. A generator waits by emitting a future draft, without consulting the generator that it
 * wraps. Waiting is therefore cheap and consumes no randomness.
 */
import type { Op } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Context, Emission, Generator, OpDraft } from './generator.ts';
import { once } from './ops.ts';

const timeOf = (op: OpDraft, context: Context): number => op.time ?? context.time;

/** Emits a placeholder that makes the interpreter ask again at `time`. It is never executed. */
const notBefore = (time: number, generator: Generator): Emission => [
  { type: 'sleep', f: 'sleep', value: 0, time },
  generator,
];

/** Emits ops for `ms` after the first one. A sleep is cut short at the limit. */
export function timeLimit(ms: number, generator: Generator): Generator {
  return new UntilTime(ms * nsPerMs, undefined, generator);
}

class UntilTime implements Generator {
  readonly #limit: number;
  readonly #end: number | undefined;
  readonly #generator: Generator;

  constructor(limit: number, end: number | undefined, generator: Generator) {
    this.#limit = limit;
    this.#end = end;
    this.#generator = generator;
  }

  get quietUntil(): number | undefined {
    const { quietUntil } = this.#generator;
    return quietUntil === undefined || this.#end === undefined ? undefined : Math.min(quietUntil, this.#end);
  }

  op(context: Context): Emission {
    const end = this.#end;
    if (end !== undefined && context.time >= end) return null;
    const emission = this.#generator.op(context);
    if (emission === null) return null;
    const [op, rest] = emission;
    if (op === 'pending') return [op, this.#with(end, rest)];
    const time = timeOf(op, context);
    const deadline = end ?? time + this.#limit;
    // This op is too late, but a thread that becomes free before the limit may still get another.
    if (time >= deadline) return notBefore(deadline, this);
    return [truncateSleep(op, deadline - time), this.#with(deadline, rest)];
  }

  update(context: Context, event: Op): Generator {
    return this.#with(this.#end, this.#generator.update(context, event));
  }

  #with(end: number | undefined, generator: Generator): Generator {
    return end === this.#end && generator === this.#generator ? this : new UntilTime(this.#limit, end, generator);
  }
}

function truncateSleep(op: OpDraft, limit: number): OpDraft {
  if (op.type !== 'sleep' || (op.value as number) * nsPerMs <= limit) return op;
  return { ...op, value: limit / nsPerMs };
}

/**
 * Spaces the ops of all threads at random intervals, uniform from 0 to `2 * ms`. An op that waits for a thread delays
 * the following ones. An op whose timer fired late does not, so the rate holds even if the intervals are shorter than
 * the timer resolution. The generator ends one interval after its last op.
 *
 * @param stream the random stream for the intervals
 */
export function stagger(ms: number, generator: Generator, stream = 'generator'): Generator {
  return new Spaced(randomIntervals(ms, stream), 0, generator);
}

export const burstMs = 20;

/** Like `stagger`, with a burst at each given time. A burst lasts `burstMs`, and its ops are at most 1 ms apart. */
export function staggerWithBursts(ms: number, burstsMs: readonly number[], generator: Generator): Generator {
  const usual = randomIntervals(ms, 'generator');
  const bursts = burstsMs.map((each) => each * nsPerMs).sort((a, b) => a - b);
  const interval: Interval = (context, previous) => {
    const burst = bursts.find((each) => each + burstMs * nsPerMs > previous) ?? Number.POSITIVE_INFINITY;
    return Math.min(usual(context, previous), burst > previous ? burst - previous : nsPerMs);
  };
  return new Spaced(interval, 0, generator);
}

/** Returns the nanoseconds from the op at the time `previous` to the next. */
type Interval = (context: Context, previous: number) => number;

function randomIntervals(ms: number, stream: string): Interval {
  const bound = Math.round(ms * 2000) + 1;
  if (!(bound >= 1 && bound <= 2 ** 32))
    throw new RangeError(`stagger needs an interval from 0 to 2,000,000 ms, got ${ms}`);
  return (context) => context.stream(stream).below(bound) * 1000;
}

/** Spaces the ops of all threads `ms` apart. The generator ends one interval after its last op. */
export function delay(ms: number, generator: Generator): Generator {
  return new Spaced(() => ms * nsPerMs, 0, generator);
}

class Spaced implements Generator {
  readonly #interval: Interval;
  readonly #generator: Generator;
  readonly quietUntil: number;

  constructor(interval: Interval, nextTime: number, generator: Generator) {
    this.#interval = interval;
    this.quietUntil = nextTime;
    this.#generator = generator;
  }

  op(context: Context): Emission {
    if (this.quietUntil > context.time) return notBefore(this.quietUntil, this);
    if (context.freeCount === 0) return ['pending', this];
    const emission = this.#generator.op(context);
    if (emission === null) return null;
    const [op, rest] = emission;
    if (op === 'pending') return [op, this.#with(rest)];
    if (timeOf(op, context) > context.time) return [op, this];
    const begin = op.time ?? Math.max(this.quietUntil, context.dueTime);
    return [op, new Spaced(this.#interval, begin + this.#interval(context, begin), rest)];
  }

  update(context: Context, event: Op): Generator {
    return this.#with(this.#generator.update(context, event));
  }

  #with(generator: Generator): Generator {
    return generator === this.#generator ? this : new Spaced(this.#interval, this.quietUntil, generator);
  }
}

/** Emits one op per turn (see `ClusterView.turnOf`), and none between turns. */
export const inTurn = (generator: Generator): Generator => afterTurn(0, generator);

const afterTurn = (lastTurn: number, generator: Generator): Generator => ({
  op(context) {
    const ordinal = context.view.turnOf?.()?.ordinal ?? lastTurn;
    if (ordinal === lastTurn || context.freeCount === 0) return notBefore(Number.MAX_SAFE_INTEGER, this);
    const emission = generator.op(context);
    if (emission === null) return null;
    const [op, rest] = emission;
    if (op === 'pending') return notBefore(Number.MAX_SAFE_INTEGER, afterTurn(ordinal, rest));
    return [op, afterTurn(ordinal, rest)];
  },
  update(context, event) {
    const next = generator.update(context, event);
    return next === generator ? this : afterTurn(lastTurn, next);
  },
});

/** Keeps one thread busy for `ms`. */
export function sleep(ms: number): Generator {
  return once({ type: 'sleep', f: 'sleep', value: ms });
}
