/** Arms the stalls of one simulation of a test, and records how they have fired. */
import { placeNameOf } from '../../harness/recording/code-places.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { PlaceStall, PlaceStalls } from '../../runtime/sim/machine/failpoints.ts';
import type { World } from '../../runtime/sim/machine/world.ts';
import { type Stall, type StallPeriod, type TestOutcome, type Visit, visitNameOf } from '../model/test-run.ts';

/** The times of visits in nanoseconds, by their names. */
export type VisitTimes = ReadonlyMap<string, number>;

/** A stall with `until` outlasts its visit by this much, so that the visiting thread gets there first. */
const overlapNs = 125_000;

export const toNs = (ms: number): number => Math.round(ms * nsPerMs);

interface FiredOverlap {
  readonly until: Visit;
  readonly armedNs: number;
  readonly fromNs: number;
  readonly toNs: number;
}

export class TestStalls {
  /** Those of the stalls' `until` in this simulation. */
  readonly visitTimes = new Map<string, number>();
  readonly #world: World;
  readonly #places: PlaceStalls;
  readonly #stalls: readonly Stall[];
  /** Each stall's `until`, by its name. */
  readonly #visits: ReadonlyMap<string, Visit>;
  readonly #hits: number[];
  /** By the names of the stalled places. */
  readonly #overlaps = new Map<string, FiredOverlap>();

  constructor(world: World, places: PlaceStalls, stalls: readonly Stall[]) {
    this.#world = world;
    this.#places = places;
    this.#stalls = stalls;
    this.#visits = new Map(stalls.flatMap(({ until }) => (until ? [[visitNameOf(until), until] as const] : [])));
    this.#hits = stalls.map(() => 0);
  }

  get hasAllVisits(): boolean {
    return this.visitTimes.size === this.#visits.size;
  }

  get outcome(): Pick<TestOutcome, 'hits' | 'periods'> {
    const periods = [...this.#overlaps].map(([name, overlap]) => [name, this.#periodOf(overlap)]);
    return { hits: this.#hits, ...(this.#visits.size > 0 && { periods: Object.fromEntries(periods) }) };
  }

  /** @param expected The times of an earlier simulation. A stall is left out if they lack its `until`. */
  arm(expected: VisitTimes): void {
    for (const [name, visit] of this.#visits)
      this.#armAt(0, visit, { count: 1, stallNs: 0, onHit: (_, atNs) => this.visitTimes.set(name, atNs) });
    for (const [index, stall] of this.#stalls.entries()) {
      const { afterMs = 0, until, count, timeMs } = stall;
      const visitNs = until && expected.get(visitNameOf(until));
      if (until === undefined)
        this.#armAt(toNs(afterMs), stall, { count, stallNs: toNs(timeMs), onHit: () => this.#hits[index]!++ });
      else if (visitNs !== undefined) this.#armOverlap(index, until, visitNs + overlapNs);
    }
  }

  #armOverlap(index: number, until: Visit, endNs: number): void {
    const stall = this.#stalls[index]!;
    const stallNs = toNs(stall.timeMs);
    const armedNs = Math.max(0, endNs - stallNs);
    const onHit = (name: string, fromNs: number): void => {
      this.#hits[index]!++;
      this.#overlaps.set(name, { until, armedNs, fromNs, toNs: Math.min(endNs, fromNs + stallNs) });
    };
    this.#armAt(armedNs, stall, { count: 1, stallNs, endNs, onHit });
  }

  #armAt(timeNs: number, { place, skip }: Visit, fields: Omit<PlaceStall, 'place' | 'skip' | 'appliesTo'>): void {
    const arm = (): void => this.#places.arm({ place: placeNameOf(place), skip, appliesTo: () => true, ...fields });
    if (timeNs === 0) arm();
    else this.#world.harness.after(timeNs, arm);
  }

  #periodOf({ until, armedNs, fromNs, toNs: endNs }: FiredOverlap): StallPeriod {
    const visitNs = this.visitTimes.get(visitNameOf(until)) ?? Number.NaN;
    return {
      armedMs: armedNs / nsPerMs,
      fromMs: fromNs / nsPerMs,
      toMs: endNs / nsPerMs,
      hasVisit: visitNs >= fromNs && visitNs < endNs,
    };
  }
}
