/**
 * `lww-kv`: an eventually consistent, last-write-wins store. A random one of five replicas serves each request, and
 * each request also makes one replica merge the state of another. Timestamps come from clocks that count writes, so an
 * acknowledged write can be lost.
 */
import type { Json } from '../../node-contract/message.ts';
import { isKeyValueRequest, keyOf, keyValueStep } from './key-value.ts';
import { type ProvidedService, replyWith, unsupported } from './service.ts';

const replicaCount = 5;

interface Entry {
  readonly key: string;
  readonly time: number;
  readonly value: Json;
}

class Replica {
  readonly #entries = new Map<string, Entry>();
  /** All accepted entries, in order. */
  readonly #accepted: Entry[] = [];
  /** For each other replica, the number of its entries that have been merged. */
  readonly #mergedCounts = new Map<Replica, number>();
  #clock = 0;

  value(key: string): Json | undefined {
    return this.#entries.get(key)?.value;
  }

  write(key: string, value: Json): void {
    this.#accept({ key, time: this.#clock++, value });
  }

  merge(other: Replica): void {
    for (let i = this.#mergedCounts.get(other) ?? 0; i < other.#accepted.length; i++) {
      const entry = other.#accepted[i]!;
      const current = this.#entries.get(entry.key);
      if (current === undefined || current.time < entry.time) this.#accept(entry);
    }
    this.#mergedCounts.set(other, other.#accepted.length);
    this.#clock = Math.max(this.#clock, other.#clock);
  }

  #accept(entry: Entry): void {
    this.#entries.set(entry.key, entry);
    this.#accepted.push(entry);
  }
}

export function lwwKv(): ProvidedService {
  const replicas = Array.from({ length: replicaCount }, () => new Replica());
  return {
    answer(_client, request, random) {
      if (!isKeyValueRequest(request)) return unsupported('lww-kv', request);
      const [to, from] = [random.pick(replicas), random.pick(replicas)];
      if (to !== from) to.merge(from);
      const replica = random.pick(replicas);
      const key = keyOf(request);
      const { answer, written } = keyValueStep(request, replica.value(key));
      if (written !== undefined) replica.write(key, written);
      return replyWith(request, answer);
    },
  };
}
