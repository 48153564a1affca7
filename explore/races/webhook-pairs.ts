/** Chooses the repetitions of the requests that a target marks as webhooks. */

import { conflicts } from '../../harness/races/access.ts';
import { matchesWebhook } from '../../harness/races/webhooks.ts';
import { followersOf } from './followers.ts';
import type { Pair } from './pairs.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { TestRequest } from './test-requests.ts';

/** A webhook is delivered again after at most this many different requests. */
const followersMax = 5;

function lateDeliveriesOf(first: TestRequest, { requests }: RecordedTest, keepsAll: boolean): readonly Pair[] {
  const followers = followersOf(first, requests, (each) => each.isWriting && (keepsAll || conflicts(first, each)));
  return followers
    .filter((each, index) => followers.findIndex(({ signature }) => signature === each.signature) === index)
    .slice(0, keepsAll ? undefined : followersMax)
    .map((second) => ({ form: 'late-webhook', first, second, setUps: [[]], rank: 'late-webhook', expectsOnce: true }));
}

/**
 * Gives each webhook that is sent twice the stricter comparison, and adds its late deliveries.
 *
 * @param keepsAll Whether to keep the plain pair too, for a finding from before the route was marked.
 */
export function withWebhooks(pairs: readonly Pair[], test: RecordedTest, keepsAll: boolean): readonly Pair[] {
  const { webhooks = [] } = test.trials.test;
  return pairs.flatMap((pair): readonly Pair[] => {
    const { form, first } = pair;
    if (form !== 'twice' || !webhooks.some((route) => matchesWebhook(route, first.request))) return [pair];
    return [
      ...(keepsAll ? [pair] : []),
      { ...pair, form: 'webhook', expectsOnce: true },
      ...lateDeliveriesOf(first, test, keepsAll),
    ];
  });
}

export function unusedWebhooksOf(tests: readonly RecordedTest[]): readonly string[] {
  const writing = tests.flatMap(({ requests }) => requests).filter(({ isWriting }) => isWriting);
  const { webhooks = [] } = tests[0]?.trials.test ?? {};
  return webhooks.filter((route) => !writing.some(({ request }) => matchesWebhook(route, request)));
}
