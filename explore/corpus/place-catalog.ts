/** Learns which places in their code the nodes reach during each activity. Episodes choose their stalls from it. */

import { getOrInsert } from '../../checkers/group-by.ts';
import { type PlaceCensus, placeNameOf } from '../../harness/recording/code-places.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { JobReport } from '../runs/job.ts';
import { type Activity, periodsOf } from './activities.ts';

export interface CatalogPlace {
  readonly name: string;
  /** The time from the start of the activity to its first visit. */
  readonly delayMs: number;
}

export interface PlaceCatalogState {
  /** The places of each activity, and those of each workload's load, by their names. */
  readonly places: Map<string, Map<string, CatalogPlace>>;
  /** Undefined before the first census. */
  withoutPlaces: PlaceCensus['withoutPlaces'] | undefined;
}

const placesPerActivityMax = 10_000;

export class PlaceCatalog {
  state: PlaceCatalogState = { places: new Map(), withoutPlaces: undefined };

  get hasCensus(): boolean {
    return this.state.withoutPlaces !== undefined;
  }

  get isEmpty(): boolean {
    return this.state.places.size === 0;
  }

  add({ workload }: TestSpec, report: JobReport): void {
    if (report.census === undefined) return;
    const [load, ...rare] = periodsOf(report);
    this.state.withoutPlaces = { ...this.state.withoutPlaces, ...report.census.withoutPlaces };
    for (const { place, timesNs } of report.census.places) {
      const [firstNs = Number.NaN] = timesNs;
      const period = rare.find(({ fromNs, toNs }) => firstNs >= fromNs && firstNs <= toNs);
      // A place of the load that is reached only once belongs to some initialization.
      const isRoutine = timesNs.length > 1 && firstNs < load!.toNs;
      const keys = isRoutine ? ['load', `load of ${workload}`] : period === undefined ? [] : [period.activity];
      const name = placeNameOf(place);
      for (const key of keys) {
        const places = getOrInsert(this.state.places, key, () => new Map<string, CatalogPlace>());
        const delayMs = isRoutine ? 0 : Math.ceil((firstNs - period!.fromNs) / nsPerMs);
        if (places.size < placesPerActivityMax) places.set(name, { name, delayMs });
      }
    }
  }

  /** Returns a place of the activity, or else one of the load. Returns undefined if no run has shown any. */
  choose(random: Random, { workload }: TestSpec, activity: Activity): CatalogPlace | undefined {
    const keys = [...(activity === 'load' ? [] : [activity]), `load of ${workload}`, 'load'];
    const places = keys.map((key) => this.state.places.get(key)).find((each) => each !== undefined);
    return places && random.pick([...places.values()]);
  }
}
