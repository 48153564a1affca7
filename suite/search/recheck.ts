/** Looks for a stored failure in a build that may have changed, in which the lines of its stalls have probably moved. */
import type { CodePlace, ReachedPlace } from '../../harness/recording/code-places.ts';
import { type Random, randomStream } from '../../harness/support/random.ts';
import type { Stall, TestSettings, Variation, Visit } from '../model/test-run.ts';
import type { TestSearch } from './test-search.ts';

/** Returns the reached places of the same function, the likeliest counterpart first. GCC gives all inlined lambdas one name, so their files must match. */
function counterpartsOf(place: CodePlace, reached: readonly ReachedPlace[]): readonly ReachedPlace[] {
  const distanceOf = ({ place: other }: ReachedPlace): number =>
    Math.abs((other.line ?? 0) - (place.line ?? 0)) + (other.position === place.position ? 0 : 1_000_000);
  const isSameFunction = ({ place: other }: ReachedPlace): boolean =>
    other.function === place.function && (place.function !== 'operator()' || other.file === place.file);
  return reached.filter(isSameFunction).sort((a, b) => distanceOf(a) - distanceOf(b));
}

/** A third of the runs have the stored stalls, a third have others in the same functions, and the rest are those of any search. */
function chooseAround({ stalls, delays }: Variation, { planner }: TestSearch, random: Random, turn: number): Variation {
  const counterparts = stalls.map(({ place }) => counterpartsOf(place, planner.places));
  const seed = random.below(2 ** 31);
  if (turn % 3 === 2) return planner.next();
  if (turn % 3 === 0) {
    const moved = <Placed extends Visit>(each: Placed): Placed => ({
      ...each,
      place: counterpartsOf(each.place, planner.places)[0]?.place ?? each.place,
    });
    const movedStalls = stalls
      .map(moved)
      .map((stall): Stall => ({ ...stall, ...(stall.until && { until: moved(stall.until) }) }));
    return { seed, stalls: movedStalls, delays };
  }
  const nearby = counterparts.flatMap((places) => (places.length === 0 ? [] : random.pick(places)));
  return { seed, stalls: planner.stallsAt(nearby), delays };
}

/** Searches until the test fails. Returns the functions of the stored stalls that no run has reached. */
export async function searchAround(
  search: TestSearch,
  variation: Variation,
  { dayMs, inheritsEnvironment }: TestSettings,
): Promise<readonly string[]> {
  const random = randomStream(variation.seed, 'recheck');
  let turn = 0;
  // The yield points of another build would be wrong.
  search.settings = { ...search.settings, dayMs, ...(inheritsEnvironment && { inheritsEnvironment }) };
  await search.search(
    () => chooseAround(variation, search, random, turn++),
    () => search.all.failures > 0,
  );
  const visits = variation.stalls.flatMap((stall) => [stall, ...(stall.until ? [stall.until] : [])]);
  const missing = visits.filter(({ place }) => counterpartsOf(place, search.planner.places).length === 0);
  return [...new Set(missing.map(({ place }) => place.function))];
}
