/** Combinators that choose among generators. */
import type { Op } from '../../history/op.ts';
import type { Context, Emission, Generator, OpDraft } from './generator.ts';
import { updateAll } from './ops.ts';

/** Takes each op from a randomly chosen generator. Exhausted generators are dropped. */
export function mix(generators: readonly Generator[], stream = 'generator'): Generator {
  return mixed(generators, stream, undefined);
}

function mixed(generators: readonly Generator[], stream: string, chosen: number | undefined): Generator {
  return {
    op(context) {
      let candidates = generators;
      let i = chosen;
      while (candidates.length > 0) {
        i ??= context.stream(stream).below(candidates.length);
        const emission = (candidates[i] as Generator).op(context);
        if (emission !== null) {
          const [op, rest] = emission;
          const next = candidates[i] === rest ? candidates : candidates.with(i, rest);
          return op === 'pending' ? [op, mixed(next, stream, i)] : [op, mixed(next, stream, undefined)];
        }
        candidates = candidates.toSpliced(i, 1);
        i = undefined;
      }
      return null;
    },
    update(context, event) {
      const next = updateAll(generators, context, event);
      return next === generators ? this : mixed(next, stream, chosen);
    },
  };
}

/** Takes the earliest op of any generator, choosing at random among those that are ready. */
export const any = (...generators: readonly Generator[]): Generator => new Any(generators, true);

/**
 * Like `any`, but prefers the first generator that is ready. It consumes no randomness, so a generator's choices do not
 * depend on the generators listed after it.
 */
export const anyInOrder = (...generators: readonly Generator[]): Generator => new Any(generators, false);

class Any implements Choice {
  readonly #generators: readonly Generator[];
  readonly #fair: boolean;

  /** @param fair whether to choose at random among ready generators, instead of taking the first */
  constructor(generators: readonly Generator[], fair: boolean) {
    this.#generators = generators;
    this.#fair = fair;
  }

  get quietUntil(): number | undefined {
    let earliest: number | undefined;
    for (const { quietUntil } of this.#generators) {
      if (quietUntil === undefined) return undefined;
      if (earliest === undefined || quietUntil < earliest) earliest = quietUntil;
    }
    return earliest;
  }

  op(context: Context): Emission {
    return soonest(context, this, this.#generators, pollGenerator, this.#fair);
  }

  replace(i: number, generator: Generator): Generator {
    return generator === this.#generators[i] ? this : new Any(this.#generators.with(i, generator), this.#fair);
  }

  update(context: Context, event: Op): Generator {
    const next = updateAll(this.#generators, context, event);
    return next === this.#generators ? this : new Any(next, this.#fair);
  }
}

/** A generator that chooses among several children. */
export interface Choice extends Generator {
  /** Returns a copy with child `i` replaced. */
  replace(i: number, generator: Generator): Generator;
}

const pollGenerator = (context: Context, generator: Generator): Emission => generator.op(context);

/**
 * Polls the items in order, starting at a random one if `fair` is set, and returns the first op that is due now.
 * Otherwise returns the earliest future op, or `pending` if any item is pending, or null.
 */
export function soonest<Item>(
  context: Context,
  choice: Choice,
  items: readonly Item[],
  poll: (context: Context, item: Item) => Emission,
  fair = true,
): Emission {
  const count = items.length;
  const start = fair && count > 1 ? context.stream('any').below(count) : 0;
  let pending = false;
  let best: OpDraft | null = null;
  let bestRest: Generator = choice;
  let bestItem = 0;
  let bestTime = Number.POSITIVE_INFINITY;
  for (let offset = 0; offset < count; offset++) {
    const i = (start + offset) % count;
    const emission = poll(context, items[i] as Item);
    if (emission === null) continue;
    const [op, rest] = emission;
    if (op === 'pending') {
      pending = true;
      continue;
    }
    const time = op.time ?? context.time;
    if (time <= context.time) return [op, choice.replace(i, rest)];
    if (time < bestTime) {
      bestTime = time;
      best = op;
      bestRest = rest;
      bestItem = i;
    }
  }
  if (best !== null) return [best, choice.replace(bestItem, bestRest)];
  return pending ? ['pending', choice] : null;
}
