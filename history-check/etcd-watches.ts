/** Adds the check of watches to the judge of an etcd report. */
import type { Verdict } from '../checkers/checker.ts';
import { checkEtcdWatches } from '../checkers/properties/watch/etcd-report.ts';
import { plural } from '../history/display.ts';
import { etcdWatchF } from '../history/formats/etcd/messages.ts';
import { HistoryBuilder } from '../history/history.ts';
import type { Judge } from './judge.ts';

/** The watches are checked first, because that takes linear time. If they are valid, `judge` checks the requests. */
export const withWatchCheck = (judge: Judge): Judge => ({
  ...judge,
  fs: [...judge.fs, etcdWatchF],
  check(history, effort) {
    if (!history.fNames.includes(etcdWatchF)) return judge.check(history, effort);
    const builder = new HistoryBuilder();
    for (let i = 0; i < history.length && history.f(i) !== etcdWatchF; i++) builder.copy(history, i);
    const requests = history.rebuilt(builder);
    const watches = checkEtcdWatches(history, requests);
    // The empty lists keep the type of a verdict on objects.
    if (watches.valid === false) return { ...watches, failures: [], undecided: [] };
    const { watchCount, eventCount } = watches;
    const note = `the watches delivered ${plural(eventCount, 'event')}, which are ordered and complete`;
    const withCounts = (verdict: Verdict): Verdict => ({ note, ...verdict, watchCount, eventCount });
    const verdict = judge.check(requests, effort);
    return verdict instanceof Promise ? verdict.then(withCounts) : withCounts(verdict);
  },
  // A broken watch says nothing about the consistency of the requests.
  ruledOut: (verdict) =>
    verdict.findings === undefined ? judge.ruledOut(verdict) : { anomalies: ['not-watch'], not: [], alsoNot: [] },
});
