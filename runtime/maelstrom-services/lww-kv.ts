/**
 * `lww-kv`: an eventually consistent, last-write-wins store. A random one of five replicas serves each request, and
 * each request also makes one replica merge the state of another. Timestamps come from clocks that count writes, so an
 * acknowledged write can be lost.
 */
import type { Json } from '../../node-contract/message.ts';
import { isKeyValueRequest, keyOf, keyValueStep } from './key-value.ts';
import { answered, type ProvidedService, unsupported } from './service.ts';

const replicaCount = 5;

interface Entry {
  readonly key: string;
  readonly time: number;
  readonly value: Json;
}

class Replica {
  readonly #entries = new Map<string, Entry>();
  /** All accepted entries, in order. */
  readonly #taken: Entry[] = [];
  /** For each other replica, the number of its entries that have been merged. */
  readonly #heard = new Map<Replica, number>();
  #clock = 0;

  value(key: string): Json | undefined {
    return this.#entries.get(key)?.value;
  }

  write(key: string, value: Json): void {
    this.#take({ key, time: this.#clock++, value });
  }

  hear(other: Replica): void {
    for (let i = this.#heard.get(other) ?? 0; i < other.#taken.length; i++) {
      const entry = other.#taken[i]!;
      const own = this.#entries.get(entry.key);
      if (own === undefined || own.time < entry.time) this.#take(entry);
    }
    this.#heard.set(other, other.#taken.length);
    this.#clock = Math.max(this.#clock, other.#clock);
  }

  #take(entry: Entry): void {
    this.#entries.set(entry.key, entry);
    this.#taken.push(entry);
  }
}

export function lwwKv(): ProvidedService {
  const replicas = Array.from({ length: replicaCount }, () => new Replica());
  return {
    answer(_client, request, random) {
      if (!isKeyValueRequest(request)) return unsupported('lww-kv', request);
      const [to, from] = [random.pick(replicas), random.pick(replicas)];
      if (to !== from) to.hear(from);
      const replica = random.pick(replicas);
      const key = keyOf(request);
      const { answer, written } = keyValueStep(request, replica.value(key));
      if (written !== undefined) replica.write(key, written);
      return answered(request, answer);
    },
  };
}
