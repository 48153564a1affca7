/** The arithmetic of sequences, which is the same in all databases. */

import { sequenceRange } from '../../serial/generated-values.ts';
import type { Sequences } from './store.ts';

export interface Counter {
  /** Quoted for SQL. */
  readonly name: string;
  readonly next: bigint;
  /** Negative if it counts down. */
  readonly step: bigint;
  /** The last value that it can issue. */
  readonly limit: bigint;
  readonly isUsed: boolean;
}

const directionOf = ({ step }: Counter): bigint => (step < 0n ? -1n : 1n);

const lastValueOf = (counter: Counter): bigint => counter.next - (counter.isUsed ? counter.step : directionOf(counter));

/** Returns the first of the counter's own values that reaches `value`, unless it is there already or would have none left. */
function targetOf(counter: Counter, value: bigint): bigint | undefined {
  const { next, step, limit } = counter;
  const direction = directionOf(counter);
  if ((value - lastValueOf(counter)) * direction <= 0n) return undefined;
  const target = next + ((value - next + step - direction) / step) * step;
  return (limit - target - step) * direction >= 0n ? target : undefined;
}

export abstract class Counters<Kind extends Counter = Counter> implements Sequences {
  /** Returns all counters, in a fixed order. */
  protected abstract list(): Promise<readonly Kind[]>;

  /** Makes each value the last that its counter has issued. */
  protected abstract set(values: ReadonlyMap<Kind, bigint>): Promise<void>;

  async read(): Promise<Readonly<Record<string, string>>> {
    return Object.fromEntries((await this.list()).map((counter) => [counter.name, String(lastValueOf(counter))]));
  }

  advanceTo(values: Readonly<Record<string, string>>): Promise<void> {
    return this.#advance(({ name }) => values[name]);
  }

  moveToRange(offset: number): Promise<void> {
    const { start, perSequence, sequences } = sequenceRange;
    return this.#advance(({ step }, index) =>
      step > 0n ? start + offset + perSequence * (index % sequences) : undefined,
    );
  }

  async #advance(wantedOf: (counter: Kind, index: number) => string | number | undefined): Promise<void> {
    const targets = new Map<Kind, bigint>();
    for (const [index, counter] of (await this.list()).entries()) {
      const value = wantedOf(counter, index);
      const target = value === undefined ? undefined : targetOf(counter, BigInt(value));
      if (target !== undefined) targets.set(counter, target);
    }
    if (targets.size > 0) await this.set(targets);
  }
}
