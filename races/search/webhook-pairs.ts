/** Chooses the repetitions of the requests that a target marks as webhooks. */

import { conflicts } from '../../application/statements/access.ts';
import { matchesRoute } from '../serial/routes.ts';
import { followersOf } from './followers.ts';
import { polledTablesOf, type TestJob } from './jobs/test-jobs.ts';
import type { Pair } from './pairs.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { TestRequest } from './test-requests.ts';

/** Whether a tick polls a table into which its trigger inserts, and does its work elsewhere. A clean-up could remove a duplicate. */
function consumesQueue(tick: TestJob): boolean {
  const polled = polledTablesOf(tick);
  const isEnqueued = tick.job.trigger.changes.some(({ table, before }) => !before && polled.includes(table));
  return isEnqueued && tick.changes.some(({ table, after }) => after && !polled.includes(table));
}

/** A job that a second delivery has enqueued must run, because it may well do nothing. */
function pendingWorkOf({ signature }: TestRequest, { jobs }: RecordedTest): Pair['pendingWork'] {
  const own = jobs.filter(
    (each) => each.job.trigger.signature === signature && (each.job.kind !== 'tick' || consumesQueue(each)),
  );
  if (own.length === 0) return undefined;
  return own.some(({ job }) => job.isDistant) ? 'day' : 'minutes';
}

function lateDeliveriesOf(first: TestRequest, { requests }: RecordedTest, keepsAll: boolean): readonly Pair[] {
  const followers = followersOf(first, requests, (each) => each.isWriting && (keepsAll || conflicts(first, each)));
  return followers
    .filter((each, index) => followers.findIndex(({ signature }) => signature === each.signature) === index)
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
    if (form !== 'twice' || !webhooks.some((route) => matchesRoute(route, first.request))) return [pair];
    const repetitions: readonly Pair[] = [
      { ...pair, form: 'webhook', expectsOnce: true },
      ...lateDeliveriesOf(first, test, keepsAll),
    ];
    const pendingWork = pendingWorkOf(first, test);
    return [...(keepsAll ? [pair] : []), ...repetitions.map((each) => ({ ...each, pendingWork }))];
  });
}

export function unusedWebhooksOf(tests: readonly RecordedTest[]): readonly string[] {
  const writing = tests.flatMap(({ requests }) => requests).filter(({ isWriting }) => isWriting);
  const { webhooks = [] } = tests[0]?.trials.test ?? {};
  return webhooks.filter((route) => !writing.some(({ request }) => matchesRoute(route, request)));
}
