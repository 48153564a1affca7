/**
 * Remembers messages so that they can be delivered again after terms have passed or nodes have restarted. A protocol
 * must recognize such a message as stale, even if its receiver has the same role again and expects one of that type.
 */
import { getOrInsert } from '../../../checkers/group-by.ts';
import type { Random } from '../../../harness/support/random.ts';
import type { Body, Message } from '../../../node-contract/message.ts';

/** The number of eras that are remembered for each sender, receiver, and type. */
const erasMax = 4;

interface Sent<B extends Body> {
  message: Message<B>;
  readonly era: number;
}

export class StaleMessages<B extends Body> {
  readonly #random: Random;
  readonly #eraOf: (message: Message<B>) => number;
  /** By receiver, sender, and type: the last message of each era, oldest first. */
  readonly #sent = new Map<string, Map<string, Map<string, Sent<B>[]>>>();

  /** @param eraOf returns a number that changes whenever a message's sender or receiver changes its term or restarts */
  constructor(random: Random, eraOf: (message: Message<B>) => number) {
    this.#random = random;
    this.#eraOf = eraOf;
  }

  add(message: Message<B>): void {
    const types = getOrInsert(getOrInsert(this.#sent, message.dest, newMap), message.src, newMap);
    const eras = getOrInsert(types, message.body.type, newList);
    const era = this.#eraOf(message);
    const last = eras.at(-1);
    if (last?.era === era) last.message = message;
    else {
      // Evict at random, so that some messages outlive many terms.
      if (eras.length === erasMax) eras.splice(this.#random.below(erasMax - 1), 1);
      eras.push({ message, era });
    }
  }

  /** Returns the last message of each type on a link, from any era. */
  latest(src: string, dest: string): readonly Message<B>[] {
    return Array.from(this.#sent.get(dest)?.get(src)?.values() ?? [], (eras) => eras.at(-1)!.message);
  }

  /** Chooses at most one message of each sender and type that was sent to a node in an earlier era. */
  chooseStale(dest: string): readonly Message<B>[] {
    const random = this.#random;
    const chosen: Message<B>[] = [];
    for (const types of this.#sent.get(dest)?.values() ?? []) {
      for (const eras of types.values()) {
        const stale = eras.filter(({ message, era }) => era !== this.#eraOf(message));
        if (stale.length > 0) chosen.push((random.chance(1, 2) ? stale.at(-1)! : random.pick(stale)).message);
      }
    }
    return random.shuffle(chosen);
  }
}

const newMap = (): Map<string, never> => new Map<string, never>();
const newList = (): never[] => [];
