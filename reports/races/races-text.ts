/** The phrases that all reports of a search for races share. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { RaceCounts, RacePair } from '../../harness/races/results.ts';
import type { RaceResults, StaleRace } from '../../harness/races/verdict.ts';
import { displayCount, displayList, plural } from '../../history/display.ts';

export function describePair({ requests, form }: Pick<RacePair, 'requests' | 'form'>): string {
  const endings = {
    twice: 'twice',
    pair: `and ${requests[1]}`,
    job: 'and its background job',
    crash: 'with a crash',
    'lost-response': 'with a lost response',
  };
  return `${requests[0]} ${endings[form]}`;
}

export const describeRequests = ([first = '', second]: readonly string[]): string =>
  second === undefined ? first : first === second ? `${first} twice` : `${first} and ${second}`;

export const describeRequestCounts = ({ requests, writingRequests, distinctRequests }: RaceCounts): string =>
  `${displayCount(requests)} recorded, ${displayCount(writingRequests)} with writes, ${displayCount(distinctRequests)} of those distinct`;

export const describeTested = ({ pairs, pairsTested, orders }: RaceCounts): string =>
  `${displayCount(pairsTested)} of ${plural(pairs, 'pair')}, in ${plural(orders, 'order')}`;

/** Returns undefined if the search had time for everything. */
export function describeLeftOut({ counts, interrupted }: RaceResults): string | undefined {
  const parts = [
    ...(counts.pairsLeftOut > 0 ? [plural(counts.pairsLeftOut, 'pair')] : []),
    ...(counts.ordersLeftOut > 0 ? [`${plural(counts.ordersLeftOut, 'order')} of partly tested pairs`] : []),
  ];
  if (parts.length === 0) return undefined;
  return `${displayList(parts)}${interrupted ? '' : '; raise --for to test them'}`;
}

/** Groups the pairs that could not be tested by their reason, the most frequent first. */
export function untestedByReason(pairs: readonly RacePair[]): readonly (readonly [string, readonly RacePair[]])[] {
  const groups = new Map<string, RacePair[]>();
  for (const pair of pairs) {
    if (pair.status === 'not-tested') getOrInsert(groups, pair.reason ?? '', () => []).push(pair);
  }
  return [...groups].sort(([, one], [, other]) => other.length - one.length);
}

export const describeStale = (file: string, { line, kind, requests, reason }: StaleRace): string =>
  `${file}:${line} (${kind}, ${describeRequests(requests)}): ${reason}`;

/** Joins the first distinct items, and counts the rest. */
export function abridged(items: readonly string[], countMax: number, separator = ', '): string {
  const distinct = [...new Set(items)];
  const rest = distinct.length > countMax ? [`and ${distinct.length - countMax} more`] : [];
  return [...distinct.slice(0, countMax), ...rest].join(separator);
}
