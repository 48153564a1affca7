/**
 * Chooses the stalls and delays of a test's runs. Stalls are only at places that an earlier run has reached after its second thread had started,
 * and every such place gets its turn before any gets another. A place that only stalls have led to usually gets those stalls too, so an order
 * that needs several specific stalls is found one stall at a time. Up to a third of the runs aim at an overlap instead: see timeline.ts.
 */
import { type CodePlace, entryPosition, placeNameOf, type ReachedPlace } from '../../harness/recording/code-places.ts';
import type { Random } from '../../harness/support/random.ts';
import {
  censusVisitsMax,
  type Delays,
  type Stall,
  shortestTimerMs,
  stalledMsOf,
  type Variation,
} from '../model/test-run.ts';
import { Timeline } from './timeline.ts';

/** Long enough for the other threads to get far ahead, and for a few exchanges on loopback. */
export const orderStallMs = shortestTimerMs / 2;

/** The shortest duration of a stall. Such a stall can begin and end during one of `orderStallMs`. */
export const shortestStallMs = orderStallMs / 4;

/** The longest delays, unless the limit of a run is lower. */
const delaysMsMax = { threadsMs: 8, loopbackMs: 2, diskMs: 8 };

/** A run has up to this many stalls, or one for each so many places of a large test. */
const stallsPerRun = { usual: 6, placesPerStall: 24, max: 48 };

const addedStallsMax = 4;

export const plainVariation = (seed: number): Variation => ({ seed, stalls: [], delays: {} });

export const isPlain = ({ stalls, delays }: Variation): boolean => stalls.length + Object.keys(delays).length === 0;

export class VariationPlanner {
  readonly #random: Random;
  readonly #delayMsMax: number;
  readonly #reached = new Map<string, ReachedPlace>();
  /** The run that first reached each place, unless a run without stalls and delays has reached it too. */
  readonly #leads = new Map<string, Variation>();
  /** The places whose turn is still to come. */
  #deck: ReachedPlace[] = [];
  /** That of the latest run that has passed without stalls, or else of the first that has passed. */
  #timeline: Timeline | undefined;
  /** The simulated duration of the test. */
  #durationMs = 0;

  /** @param delayMsMax The limit for all stalls of a run together, and for each delay. */
  constructor(random: Random, delayMsMax: number) {
    this.#random = random;
    this.#delayMsMax = delayMsMax;
  }

  get places(): readonly ReachedPlace[] {
    return [...this.#reached.values()];
  }

  /** @param variation The run that has reached these places, with only the stalls that fired. */
  learn(places: readonly ReachedPlace[], variation: Variation, durationMs: number | undefined): void {
    const { seed, stalls, delays } = variation;
    this.#durationMs ||= durationMs ?? 0;
    if (durationMs !== undefined && (isPlain(variation) || this.#timeline === undefined))
      this.#timeline = new Timeline(seed, places);
    for (const reached of places) {
      const name = placeNameOf(reached.place);
      if (isPlain(variation)) this.#leads.delete(name);
      else if (!this.#reached.has(name)) this.#leads.set(name, { seed, stalls, delays });
      if (reached.timesNs.length > (this.#reached.get(name)?.timesNs.length ?? 0)) this.#reached.set(name, reached);
    }
  }

  next(): Variation {
    const random = this.#random;
    const seed = random.below(2 ** 31);
    const hasPlaces = this.#reached.size > 0;
    if (random.chance(1, hasPlaces ? 10 : 3)) return plainVariation(seed);
    const overlap = random.chance(1, 3) ? this.#chooseOverlap(seed) : undefined;
    if (overlap !== undefined) return overlap;
    const first = hasPlaces ? [this.#nextPlace()] : [];
    const following = first[0] && this.#following(first[0], seed);
    if (following !== undefined) return following;
    const { usual, placesPerStall, max } = stallsPerRun;
    const countMax = Math.min(max, Math.max(usual, Math.floor(this.#reached.size / placesPerStall)));
    const places = [...first, ...this.#nextPlaces(hasPlaces ? random.below(countMax) : 0)];
    const delays = !hasPlaces || random.chance(1, 6) ? this.#chooseDelays() : {};
    return { seed, stalls: this.stallsAt(places), delays };
  }

  /** Half of the results have only stalls that change the order. */
  stallsAt(places: readonly ReachedPlace[]): readonly Stall[] {
    const random = this.#random;
    const mayBeLong = random.chance(1, 2);
    let budgetMs = this.#delayMsMax;
    return places.flatMap((reached) => {
      if (budgetMs < orderStallMs) return [];
      const timeMs = mayBeLong ? this.#chooseDuration(budgetMs) : orderStallMs;
      const visits = this.#chooseVisits(reached, Math.floor(budgetMs / timeMs / 2));
      budgetMs -= visits.count * timeMs;
      return { place: reached.place, ...visits, timeMs };
    });
  }

  /**
   * Usually returns the run that has led to a place, with short stalls there and at a few other places. That run's own stalls may have
   * mattered only with its seed, so half of the results keep that.
   */
  #following(first: ReachedPlace, otherSeed: number): Variation | undefined {
    const random = this.#random;
    const lead = this.#leads.get(placeNameOf(first.place));
    if (lead === undefined || random.chance(1, 3)) return undefined;
    const room = Math.floor((this.#delayMsMax - stalledMsOf(lead.stalls)) / shortestStallMs);
    if (room < 1) return undefined;
    const added = [first, ...this.#nextPlaces(random.below(Math.min(room, addedStallsMax)))].map(
      (reached): Stall => ({ place: reached.place, ...this.#chooseVisits(reached, 1), timeMs: shortestStallMs }),
    );
    return { ...lead, seed: random.pick([lead.seed, otherSeed]), stalls: [...lead.stalls, ...added] };
  }

  /** The stalled threads continue exactly at the step's visit if that stalls too, and otherwise a little later. */
  #chooseOverlap(otherSeed: number): Variation | undefined {
    const [random, timeline] = [this.#random, this.#timeline];
    const stalls = timeline?.chooseOverlap(random, this.#delayMsMax - orderStallMs) ?? [];
    const until = stalls[0]?.until;
    if (until === undefined) return undefined;
    const atVisit = random.chance(2, 3) ? [{ ...until, count: 1, timeMs: orderStallMs }] : [];
    // Work that does not recur has the same distance from the step only with the timeline's seed.
    return { seed: random.pick([timeline!.seed, otherSeed]), stalls: [...stalls, ...atVisit], delays: {} };
  }

  #nextPlaces(count: number): readonly ReachedPlace[] {
    return Array.from({ length: count }, () => this.#nextPlace());
  }

  /** Synchronization is likelier to matter than the entry of a function, so it gets two turns. */
  #nextPlace(): ReachedPlace {
    const turnsOf = ({ position }: CodePlace): number => (position === entryPosition ? 1 : 2);
    if (this.#deck.length === 0)
      this.#deck = this.#random.shuffle(this.places.flatMap((each) => Array(turnsOf(each.place)).fill(each)));
    return this.#deck.pop()!;
  }

  /** Returns `orderStallMs`, doubled a random number of times. */
  #chooseDuration(limitMs: number): number {
    const doublingsMax = 31 - Math.clz32(Math.max(1, limitMs / orderStallMs));
    return orderStallMs * 2 ** this.#random.between(0, doublingsMax);
  }

  /** Chooses one visit, or a series of them, which acts like a sleep in the source. The census has seen only the first visits of a hot place. */
  #chooseVisits({ timesNs }: ReachedPlace, countMax: number): Omit<Stall, 'place' | 'timeMs'> {
    const random = this.#random;
    const visits = timesNs.length;
    const isHot = visits >= censusVisitsMax;
    const isSeries = visits > 1 && countMax > 1 && random.chance(1, 4);
    const count = isSeries ? Math.min(countMax, isHot ? 2 * visits : visits) : 1;
    if (isHot && this.#durationMs >= 1 && random.chance(1, 2))
      return { afterMs: random.below(Math.floor(8 * this.#durationMs)) / 8, skip: random.below(4), count };
    const isFirst = isSeries || random.chance(1, 3);
    return { skip: isFirst ? 0 : random.below(isHot ? 4 * visits : visits), count };
  }

  #chooseDelays(): Delays {
    const random = this.#random;
    const chosen = Object.entries(delaysMsMax).filter(([kind]) => random.chance(kind === 'threadsMs' ? 3 : 1, 4));
    return Object.fromEntries(
      chosen.map(([kind, maxMs]) => [kind, this.#chooseDuration(Math.min(maxMs, this.#delayMsMax))]),
    );
  }
}
