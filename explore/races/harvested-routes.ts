/** Accounts for the routes of a harvest: each either has a request that replays, or a gap. */

import { groupBy } from '../../checkers/group-by.ts';
import { omissions } from '../../harness/harvest/harvest.ts';
import { type Gaps, gapKinds } from '../../harness/races/gaps.ts';
import type { RequestSource } from '../../harness/races/request-source.ts';
import type { RaceCounts } from '../../harness/races/results.ts';
import type { Recording, RequestOrigin } from '../../harness/races/trial.ts';
import type { RecordedTest } from './recorded-test.ts';

const replays = ({ deviation }: RequestOrigin): boolean => deviation === undefined;

export function noteLostRoutes(gaps: Gaps, source: RequestSource, { requests, unsent = [] }: Recording): void {
  if (source.kind !== 'harvest') return;
  for (const [route, omission] of Object.entries(source.omitted))
    gaps.add('not-harvested', [route], `${gapKinds['not-harvested'].reason}: ${omissions[omission]}`);
  const origins = [...requests.flatMap(({ origin }) => origin ?? []), ...unsent];
  for (const [route, all] of groupBy(origins, ({ route }) => route))
    if (!all.some(replays)) gaps.add('not-replayed', [`${route} (${all[0]!.deviation})`]);
}

export function routeCountsOf(tests: readonly RecordedTest[]): Pick<RaceCounts, 'routesHarvested' | 'routesReplayed'> {
  for (const { trials, requests } of tests) {
    if (trials.source.kind !== 'harvest') continue;
    const replayed = requests.flatMap(({ origin }) => (origin !== undefined && replays(origin) ? origin.route : []));
    return { routesHarvested: trials.source.routes, routesReplayed: new Set(replayed).size };
  }
  return {};
}
