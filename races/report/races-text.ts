/** The phrases that all reports of a search for races share. */

import { displayCount, displayList, displayText, plural } from '../../history/display.ts';
import { abridged, describeGap, type RaceGap } from '../model/gaps.ts';
import type { OrderReasons } from '../model/order-state.ts';
import type { RaceCounts } from '../model/results.ts';
import type { RaceResults, StaleRace } from '../model/verdict.ts';

export const describeRequests = ([first = '', second]: readonly string[]): string =>
  second === undefined ? first : first === second ? `${first} twice` : `${first} and ${second}`;

export const describeRequestCounts = ({ requests, writingRequests, distinctRequests }: RaceCounts): string =>
  `${displayCount(requests)} recorded, ${displayCount(writingRequests)} with writes, ${displayCount(distinctRequests)} of those distinct`;

/** Returns undefined unless the search has a harvest. */
export const describeRoutes = ({ routesHarvested, routesReplayed = 0 }: RaceCounts): string | undefined =>
  routesHarvested === undefined
    ? undefined
    : `${displayCount(routesReplayed)} of ${plural(routesHarvested, 'writing route')} replayed as in the tests`;

/** Returns undefined unless the application has jobs. */
export const describeJobs = ({ jobs, jobsTested = 0 }: RaceCounts): string | undefined =>
  jobs === undefined ? undefined : `${displayCount(jobsTested)} of ${plural(jobs, 'job')} tested`;

export const describeTested = ({ pairs, pairsTested, orders }: RaceCounts): string =>
  `${displayCount(pairsTested)} of ${plural(pairs, 'pair')}, in ${plural(orders, 'order')}`;

/** Returns undefined if the search had time for everything. */
export function describeLeftOut({ counts }: RaceResults): string | undefined {
  const parts = [
    ...(counts.pairsLeftOut > 0 ? [plural(counts.pairsLeftOut, 'pair')] : []),
    ...(counts.ordersLeftOut > 0 ? [`${plural(counts.ordersLeftOut, 'order')} of partly tested pairs`] : []),
  ];
  if (parts.length === 0) return undefined;
  return displayList(parts);
}

/** Describes a gap with its count and its example, but without its remedy. */
export function describeUse(gap: RaceGap, subjectsMax?: number): string {
  const { count, example } = gap;
  const extent = count === undefined ? [] : [`It applied to ${plural(count, 'pair')}.`];
  return [describeGap(gap, subjectsMax), ...extent, ...(example === undefined ? [] : [example])].join(' ');
}

const routesListedMax = 3;

/** Says in one line what a search starts with, and why. */
export function describeOrder({ changedRoutes, newRoutes, pairsUnresolved, pairsLeftOut }: OrderReasons): string {
  const listed = (routes: readonly string[], noun: string): string | false =>
    routes.length > 0 && `${plural(routes.length, noun)} (${displayText(abridged(routes, routesListedMax))})`;
  const changes = [listed(changedRoutes, 'changed route'), listed(newRoutes, 'new route')]
    .filter(Boolean)
    .join(' and ');
  const parts = [
    changes,
    pairsUnresolved > 0 && `${plural(pairsUnresolved, 'pair')} with an earlier finding or an untested change`,
    pairsLeftOut > 0 && `${plural(pairsLeftOut, 'pair')} that earlier searches left out`,
  ].filter(Boolean);
  const start = `starting with ${parts.join(', then ') || 'the pairs that were tested longest ago'}`;
  return changes === '' ? `no route has changed since the previous search; ${start}` : start;
}

export const describeStale = (file: string, { line, kind, requests, reason }: StaleRace): string =>
  `${file}:${line} (${kind}, ${describeRequests(requests)}): ${reason}`;

/** Returns the limits of a search that ftest 0.4.0 has stored, which has no gaps. */
export const formerLimitsOf = ({
  warnings,
  backgroundPlaces,
  ignored,
  acceptedFile,
}: RaceResults): readonly string[] => [
  ...(backgroundPlaces.length > 0
    ? [`Not compared, because it also changes without a request: ${backgroundPlaces.join(', ')}.`]
    : []),
  ...(ignored.length > 0 ? [`Ignored by ${acceptedFile}: ${ignored.join(', ')}.`] : []),
  ...warnings,
];
