/**
 * Detects when a node reaches a trigger, from the coverage points of its steps and from its description. Each step is
 * inspected before any of its effects are performed, so the node can be stopped at exactly that point, which is
 * impossible on a real machine.
 */
import type { Random } from '../../../harness/random.ts';
import type { Description, Effect } from '../../../node-contract/node.ts';
import type { Moment } from '../../../node-contract/system.ts';

/** A point within a step at which the node can be stopped. */
export interface Stop {
  /** The number of the step's effects that are performed before the stop. */
  readonly effects: number;
  /** The triggers that are reached at this point. */
  readonly moments: readonly string[];
}

export class TriggerWatch {
  readonly #moments: readonly Moment[];
  /** Each trigger has its own stream, so that a schedule which watches fewer triggers stops at the same points. */
  readonly #randoms: readonly Random[];
  /** The value of each trigger's field before the step. */
  readonly #before: number[];

  constructor(moments: readonly Moment[], createRandom: () => Random) {
    this.#moments = moments;
    this.#randoms = moments.map(createRandom);
    this.#before = moments.map(() => 0);
  }

  /** Must be called before each step. `description` is undefined before the node's first step. */
  before(description: Description | undefined): void {
    for (const [i, { sign }] of this.#moments.entries()) {
      this.#before[i] = description === undefined || 'mark' in sign ? 0 : numberIn(description, fieldOf(sign));
    }
  }

  /** Returns the triggers that a step reaches, in order. */
  after(description: Description, effects: readonly Effect[]): readonly Stop[] {
    const byCount = new Map<number, string[]>();
    for (const [i, { name, sign, primary }] of this.#moments.entries()) {
      if (primary && !description.primary) continue;
      const count = this.#effectsUntil(sign, description, effects, i);
      if (count !== undefined) byCount.set(count, [...(byCount.get(count) ?? []), name]);
    }
    return [...byCount].sort(([a], [b]) => a - b).map(([count, moments]) => ({ effects: count, moments }));
  }

  #effectsUntil(
    sign: Moment['sign'],
    description: Description,
    effects: readonly Effect[],
    index: number,
  ): number | undefined {
    const before = this.#before[index] as number;
    if ('during' in sign) return before > 0 ? 0 : undefined;
    if ('grows' in sign) return numberIn(description, sign.grows) > before ? 0 : undefined;
    const marked = effects.findIndex((effect) => effect.type === 'mark' && effect.name === sign.mark);
    return marked === -1 ? undefined : this.#randoms[index]!.between(marked + 1, effects.length);
  }
}

const fieldOf = (sign: Exclude<Moment['sign'], { readonly mark: string }>): string =>
  'grows' in sign ? sign.grows : sign.during;

/** Returns the value of a numeric field, or the length of a list. */
function numberIn(description: Description, field: string): number {
  const value = (description as unknown as Readonly<Record<string, unknown>>)[field];
  return Array.isArray(value) ? value.length : Number(value);
}
