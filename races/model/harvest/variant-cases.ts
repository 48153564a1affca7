/**
 * Pairs two different requests of one route. A copy of a request is often refused as a duplicate, or writes the same values, so it
 * cannot show that two requests lose each other's change.
 */

import { overlaps } from '../../../application/statements/access.ts';
import type { Candidate } from './candidate.ts';
import { movedCasesOf } from './fixture-cases.ts';
import type { HarvestedCase } from './harvest.ts';
import { requestKeyOf } from './readdressing.ts';
import { repetitionOf, requestsOf } from './repetitions.ts';

/** The successes of a route that may be paired. */
export interface RouteSuccesses {
  /** Those that have a case of their own, with the most promising first. */
  readonly kept: readonly Candidate[];
  /** A further one, whose body differs although its statements do not. */
  readonly alternative: Candidate | undefined;
  /** Two that one test has sent, in their order. */
  readonly ofOneTest: readonly [Candidate, Candidate] | undefined;
}

const ofOtherTestsMax = 2;

/** Two requests that only insert rows cannot affect each other. */
export const usesWhatItWrites = ({ request, reads, updates, deletes }: Candidate): boolean =>
  overlaps(request.writes, [...reads, ...updates, ...deletes]);

const hasDifferentRequests = ({ requests: [one, other] }: HarvestedCase): boolean =>
  requestKeyOf(one!) !== requestKeyOf(other!);

/** Changes the values that the application requires to be new. */
const withNewValues = (candidate: Candidate): HarvestedCase => ({
  data: candidate.data,
  requests: requestsOf(repetitionOf(candidate)).slice(0, 2),
});

export function variantCasesOf({ kept, alternative, ofOneTest }: RouteSuccesses): readonly HarvestedCase[] {
  const [best, ...others] = kept;
  if (best === undefined) return [];
  const guests = [...others, alternative ?? []].flat();
  return [
    ...(ofOneTest ? [{ data: ofOneTest[0].data, requests: ofOneTest.map(({ request }) => request) }] : []),
    ...[withNewValues(best)].filter(hasDifferentRequests),
    ...movedCasesOf(best, guests).filter(hasDifferentRequests).slice(0, ofOtherTestsMax),
  ].map((each) => ({ ...each, derivation: 'variant' }));
}
