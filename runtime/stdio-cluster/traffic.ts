/** Counts the messages between nodes and to and from services. Client messages are excluded. */
import type { Traffic } from '../../harness/results/execution.ts';

/** Further types are counted as `other`, because a program could invent any number of them. */
const typesMax = 100;

export class TrafficCount {
  #messages = 0;
  #bytes = 0;
  readonly #byType = new Map<string, number>();

  /** @param length The length of the message's line, in characters. */
  add(type: string, length: number): void {
    this.#messages++;
    this.#bytes += length;
    const name = this.#byType.size < typesMax || this.#byType.has(type) ? type : 'other';
    this.#byType.set(name, (this.#byType.get(name) ?? 0) + 1);
  }

  /** Returns the totals, with the most frequent type first. */
  counted(): Traffic {
    const byType = Object.fromEntries([...this.#byType].sort(([, a], [, b]) => b - a));
    return { messages: this.#messages, bytes: this.#bytes, byType };
  }
}
