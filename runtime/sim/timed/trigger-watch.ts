/**
 * Detects when a node reaches a trigger, from the coverage points of its steps and from its description. Each step is
 * inspected before any of its effects are performed, so the node can be stopped at exactly that point, which is
 * impossible on a real machine.
 */
import type { Random } from '../../../harness/support/random.ts';
import type { Description, Effect } from '../../../node-contract/node.ts';
import type { Trigger } from '../../../node-contract/system.ts';

/** A point within a step at which the node can be stopped. */
export interface StopPoint {
  /** The number of the step's effects that are performed before the stop. */
  readonly effects: number;
  /** The triggers that are reached at this point. */
  readonly triggers: readonly string[];
}

export class TriggerWatch {
  readonly #triggers: readonly Trigger[];
  /** Each trigger has its own stream, so that a schedule which watches fewer triggers stops at the same points. */
  readonly #randoms: readonly Random[];
  /** The value of each trigger's field before the step. */
  readonly #before: number[];

  constructor(triggers: readonly Trigger[], createRandom: () => Random) {
    this.#triggers = triggers;
    this.#randoms = triggers.map(createRandom);
    this.#before = triggers.map(() => 0);
  }

  /** Must be called before each step. `description` is undefined before the node's first step. */
  before(description: Description | undefined): void {
    for (const [i, { condition }] of this.#triggers.entries()) {
      this.#before[i] =
        description === undefined || 'coveragePoint' in condition ? 0 : numberIn(description, fieldOf(condition));
    }
  }

  /** Returns the triggers that a step reaches, in order. */
  after(description: Description, effects: readonly Effect[]): readonly StopPoint[] {
    const byCount = new Map<number, string[]>();
    for (const [i, { name, condition, primary }] of this.#triggers.entries()) {
      if (primary && !description.primary) continue;
      const count = this.#effectsUntil(condition, description, effects, i);
      if (count !== undefined) byCount.set(count, [...(byCount.get(count) ?? []), name]);
    }
    return [...byCount].sort(([a], [b]) => a - b).map(([count, triggers]) => ({ effects: count, triggers }));
  }

  #effectsUntil(
    condition: Trigger['condition'],
    description: Description,
    effects: readonly Effect[],
    index: number,
  ): number | undefined {
    const before = this.#before[index] as number;
    if ('during' in condition) return before > 0 ? 0 : undefined;
    if ('grows' in condition) return numberIn(description, condition.grows) > before ? 0 : undefined;
    const marked = effects.findIndex((effect) => effect.type === 'mark' && effect.name === condition.coveragePoint);
    return marked === -1 ? undefined : this.#randoms[index]!.between(marked + 1, effects.length);
  }
}

const fieldOf = (condition: Exclude<Trigger['condition'], { readonly coveragePoint: string }>): string =>
  'grows' in condition ? condition.grows : condition.during;

/** Returns the value of a numeric field, or the length of a list. */
function numberIn(description: Description, field: string): number {
  const value = (description as unknown as Readonly<Record<string, unknown>>)[field];
  return Array.isArray(value) ? value.length : Number(value);
}
