import type { PlaceCensus } from '../../../../harness/recording/code-places.ts';
import { kernelsOf } from '../../linux/kernel.ts';
import type { World } from '../../machine/world.ts';

/** The second visit shows that a place is routine. */
const visitsMax = 2;

/** Begins to record the places that the nodes' native programs reach. Returns a function that lists them, with times since now. */
export function beginCensus(world: World, nodeIds: readonly string[]): () => PlaceCensus {
  const startNs = world.now;
  const all = world
    .stateOf(kernelsOf)
    .all.flatMap(({ machine, places }) => (nodeIds.includes(machine.id) ? places : []));
  for (const places of all) places.beginCensus(visitsMax);
  return () => ({
    places: all
      .flatMap(({ census }) => census.places)
      .map((reached) => ({ ...reached, timesNs: reached.timesNs.map((ns) => Math.max(0, ns - startNs)) })),
    withoutPlaces: Object.assign({}, ...all.map(({ census }) => census.withoutPlaces)),
  });
}
