/** Accounts for the routes of a harvest: each either has a request that replays, or a gap. */

import { plural } from '../../history/display.ts';
import { type Gaps, gapKinds } from '../model/gaps.ts';
import { describeAdjustments } from '../model/harvest/adjustments.ts';
import type { FailedReplay } from '../model/harvest/failed-replay.ts';
import { omissions } from '../model/harvest/harvest.ts';
import type { RequestSource } from '../model/request-source.ts';
import type { RaceCounts, RaceSearchResults } from '../model/results.ts';
import type { RecordedRequest, RequestOrigin } from '../model/trial.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { TestRequest } from './test-requests.ts';

const failuresMax = 50;

const replays = ({ deviation }: RequestOrigin): boolean => deviation === undefined;

export function noteLostRoutes(gaps: Gaps, source: RequestSource, requests: readonly TestRequest[]): void {
  if (source.kind !== 'harvest') return;
  gaps.add('server-adjusted', describeAdjustments(source.adjustments));
  for (const [route, omission] of Object.entries(source.omitted))
    gaps.add('not-harvested', [route], `${gapKinds['not-harvested'].reason}: ${omissions[omission]}`);
  for (const [route, { requests, variants }] of Object.entries(source.leftOut ?? {}).sort(
    ([, a], [, b]) => b.variants - a.variants,
  )) {
    const kinds = variants === 0 ? '' : `, including ${plural(variants, 'variant')} with other statements`;
    gaps.add('variants-left-out', [`${route} (${plural(requests, 'request')}${kinds})`]);
  }
  // A later request of a case meets other data than in its test, and its route has a case of its own.
  for (const { name, origin, followsReset } of requests)
    if (followsReset && origin?.deviation) gaps.add('not-replayed', [`${name} (${origin.deviation})`]);
}

export function routeCountsOf(tests: readonly RecordedTest[]): Pick<RaceCounts, 'routesHarvested' | 'routesReplayed'> {
  for (const { trials, requests } of tests) {
    if (trials.source.kind !== 'harvest') continue;
    const replayed = requests.flatMap(({ origin }) => (origin !== undefined && replays(origin) ? origin.route : []));
    return { routesHarvested: trials.source.routes, routesReplayed: new Set(replayed).size };
  }
  return {};
}

/** Whether these are the requests of a harvest, and none has behaved as in its test. */
export const replaysNothing = (requests: readonly RecordedRequest[]): boolean =>
  requests.length > 0 && requests.every(({ origin }) => origin !== undefined && !replays(origin));

export function failedReplaysOf(tests: readonly RecordedTest[]): Pick<RaceSearchResults, 'failedReplays'> {
  const failures = new Map<string, FailedReplay>();
  for (const { name: request, origin, followsReset } of tests.flatMap(({ requests }) => requests)) {
    const { test = '', deviation, evidence } = origin ?? {};
    if (followsReset && deviation && evidence)
      failures.set(`${request} ${deviation} ${evidence.error}`, { request, test, deviation, ...evidence });
  }
  return failures.size === 0 ? {} : { failedReplays: [...failures.values()].slice(0, failuresMax) };
}
