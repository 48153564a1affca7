/**
 * Aims stalls so that earlier work overlaps a rare step, as when a heartbeat is still in flight at a shutdown. A random stall seldom does
 * that, because it must hit the last of many visits, and must end neither before the step nor after the test.
 */
import type { ReachedPlace } from '../../harness/recording/code-places.ts';
import type { Random } from '../../harness/support/random.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { censusVisitsMax, type Stall, type StallPeriod, type Visit } from '../model/test-run.ts';

/** A pause of this length separates two steps. Ordinary stalls already change the order within one. */
const pauseMs = 0.5;

/** The times differ a little in each run. */
const marginMs = 0.25;

/** Only the first stall of a thread fires, so more of them would favour the places that a loop reaches first. */
const stallsPerOverlap = { candidatesPerStall: 6, max: 12 };

interface TimedVisit extends Visit {
  readonly timeMs: number;
}

/** The census has seen only the first visits of a hot place. */
const isHot = ({ timesNs }: ReachedPlace): boolean => timesNs.length >= censusVisitsMax;

function rareVisitsOf(reached: ReachedPlace): readonly TimedVisit[] {
  const { place, timesNs } = reached;
  const skips = new Set(isHot(reached) ? [0] : [0, timesNs.length - 1]);
  return [...skips].map((skip) => ({ place, skip, timeMs: timesNs[skip]! / nsPerMs }));
}

const sortedRareVisitsOf = (places: readonly ReachedPlace[]): readonly TimedVisit[] =>
  places.flatMap(rareVisitsOf).sort((a, b) => a.timeMs - b.timeMs);

/** Returns the rare visits that happened during all of these stalls, in their order. */
export const rareVisitsDuring = (places: readonly ReachedPlace[], periods: readonly StallPeriod[]): readonly Visit[] =>
  sortedRareVisitsOf(places)
    .filter(({ timeMs }) => periods.every(({ fromMs, toMs }) => timeMs > fromMs && timeMs < toMs))
    .map(({ place, skip }) => ({ place, skip }));

/** Returns the rare visits, divided at each pause. */
function stepsOf(places: readonly ReachedPlace[]): readonly (readonly TimedVisit[])[] {
  const steps: TimedVisit[][] = [];
  for (const visit of sortedRareVisitsOf(places)) {
    const previous = steps.at(-1)?.at(-1);
    if (previous !== undefined && visit.timeMs - previous.timeMs < pauseMs) steps.at(-1)!.push(visit);
    else steps.push([visit]);
  }
  return steps;
}

/** Returns how long before a time the place was last visited, or undefined if it had no visit. A hot place is assumed to keep its pace. */
function idleMsOf(reached: ReachedPlace, timeMs: number): number | undefined {
  const timesMs = reached.timesNs.map((ns) => ns / nsPerMs);
  if (isHot(reached) && timesMs.at(-1)! < timeMs)
    return Math.max(pauseMs, ...timesMs.slice(1).map((ms, index) => ms - timesMs[index]!));
  const lastMs = timesMs.findLast((ms) => ms <= timeMs - pauseMs);
  return lastMs === undefined ? undefined : timeMs - lastMs;
}

/** The visits of one run that has passed. */
export class Timeline {
  readonly seed: number;
  readonly #places: readonly ReachedPlace[];
  readonly #steps: readonly (readonly TimedVisit[])[];
  /** The steps whose turn is still to come. */
  #deck: (readonly TimedVisit[])[] = [];

  constructor(seed: number, places: readonly ReachedPlace[]) {
    this.seed = seed;
    this.#places = places;
    // Nothing can overlap the first step.
    this.#steps = stepsOf(places).slice(1);
  }

  /** Returns stalls that all last until one visit of the next step. Returns none if no place was visited within the limit before it. */
  chooseOverlap(random: Random, limitMs: number): readonly Stall[] {
    if (this.#steps.length === 0) return [];
    if (this.#deck.length === 0) this.#deck = [...random.shuffle(this.#steps)];
    const { timeMs: visitMs, ...until } = random.pick(this.#deck.pop()!);
    const candidates = this.#places.flatMap((reached): Stall | [] => {
      const idleMs = idleMsOf(reached, visitMs);
      if (idleMs === undefined || idleMs > limitMs || reached.place === until.place) return [];
      // The longest gap of a hot place may include an earlier visit than the last, which would then stall instead.
      const share = isHot(reached) && random.chance(1, 4) ? 0.5 : 1;
      const timeMs = Math.min(limitMs, marginMs * (1 + Math.ceil((share * idleMs) / marginMs)));
      return { place: reached.place, until, skip: 0, count: 1, timeMs };
    });
    const { candidatesPerStall, max } = stallsPerOverlap;
    const countMax = Math.min(max, 1 + Math.floor(candidates.length / candidatesPerStall));
    return random.shuffle(candidates).slice(0, random.between(1, countMax));
  }
}
