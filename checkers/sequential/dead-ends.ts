import type { Schedule } from './schedule.ts';

interface DeadEnd<Cause> {
  /** The number of optional ops used from each class. */
  readonly used: Int32Array;
  readonly cause: Cause;
  readonly next: DeadEnd<Cause> | undefined;
}

/** Dead ends are no longer recorded once this many pairs are interned, which takes about 200 MB. */
const pairsMax = 1 << 23;

/** The maximum number of dead ends that a lookup compares for one configuration. */
const comparedMax = 32;

/**
 * Caches the configurations from which a search could not complete the order. A configuration is also a dead end if it
 * has the same chain positions and object states as a known one and has used at least as many optional ops of each
 * class.
 */
export class DeadEnds<Cause> {
  private readonly schedule: Schedule;
  private readonly lists = new Map<number, DeadEnd<Cause>>();

  constructor(schedule: Schedule) {
    this.schedule = schedule;
  }

  /** Records the current configuration as a dead end. */
  add(cause: Cause): void {
    const { configuration, used } = this.schedule;
    if (configuration.size > pairsMax) return;
    const id = configuration.currentId();
    this.lists.set(id, { used: used.length === 0 ? used : used.slice(), cause, next: this.lists.get(id) });
  }

  /** Returns a known dead end that subsumes the current configuration, or undefined if none is found. */
  find(): { readonly cause: Cause } | undefined {
    if (this.lists.size === 0) return undefined;
    let deadEnd = this.lists.get(this.schedule.configuration.currentId());
    for (let compared = 0; deadEnd !== undefined && compared < comparedMax; compared++) {
      if (deadEnd.used.every((count, index) => count <= this.schedule.used[index]!)) return deadEnd;
      deadEnd = deadEnd.next;
    }
    return undefined;
  }
}
