/** Lifts a generator for one object to many independent keys, like `jepsen.independent`. */
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { copyDraft } from './context.ts';
import type { Context, Emission, Generator, OpDraft, Thread } from './generator.ts';
import { entersHistory, nothing } from './ops.ts';
import { lanesOf } from './threads.ts';

export interface IndependentKeys {
  /** Returns the key with this ordinal, counted from 0, or undefined if there are no more keys. */
  keys(ordinal: number): Value | undefined;
  /** Returns a finite generator for one key. The key is added to its ops. */
  generator(key: Value, ordinal: number): Generator;
}

/**
 * Splits the threads into groups of `threadsPerKey`, each working on a separate key. The last group may be smaller.
 * With G groups, group g takes the keys g, g + G, g + 2G, and so on. A key's generator sees only that key's events.
 */
export function concurrent(options: IndependentKeys & { readonly threadsPerKey: number }): Generator {
  const { threadsPerKey } = options;
  if (!(threadsPerKey >= 1)) throw new RangeError(`concurrent needs at least 1 thread per key, got ${threadsPerKey}`);
  return lanesOf((threads) => {
    const groups: Thread[][] = [];
    for (let i = 0; i < threads.length; i += threadsPerKey) groups.push(threads.slice(i, i + threadsPerKey));
    return groups.map((group, i) => [group, beforeKey(options, i, groups.length)]);
  });
}

function beforeKey(independent: IndependentKeys, ordinal: number, stride: number): Generator {
  const key = independent.keys(ordinal);
  if (key === undefined) return nothing;
  const nextKey = (): Generator => beforeKey(independent, ordinal + stride, stride);
  return new OnKey(key, independent.generator(key, ordinal), nextKey);
}

class OnKey implements Generator {
  readonly #key: Value;
  readonly #generator: Generator;
  readonly #nextKey: () => Generator;

  constructor(key: Value, generator: Generator, nextKey: () => Generator) {
    this.#key = key;
    this.#generator = generator;
    this.#nextKey = nextKey;
  }

  op(context: Context): Emission {
    const emission = this.#generator.op(context);
    if (emission === null) return this.#nextKey().op(context);
    const [op, rest] = emission;
    if (op === 'pending') return [op, this.#with(rest)];
    return [entersHistory(op) ? withKey(op, this.#key) : op, this.#with(rest)];
  }

  update(context: Context, event: Op): Generator {
    return event.key === this.#key ? this.#with(this.#generator.update(context, event)) : this;
  }

  #with(generator: Generator): Generator {
    return generator === this.#generator ? this : new OnKey(this.#key, generator, this.#nextKey);
  }
}

function withKey(draft: OpDraft, key: Value): OpDraft {
  const copy = copyDraft(draft);
  copy.key = key;
  return copy;
}
