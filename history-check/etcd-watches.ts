/** Adds the check of watches to the checker of an etcd report. */
import type { Verdict } from '../checkers/checker.ts';
import { checkEtcdWatches } from '../checkers/properties/watch/etcd-report.ts';
import { plural } from '../history/display.ts';
import { etcdWatchF } from '../history/formats/etcd/messages.ts';
import { HistoryBuilder } from '../history/history-builder.ts';
import type { HistoryChecker } from './history-checker.ts';

/** The watches are checked first, because that takes linear time. If they are valid, `checker` checks the requests. */
export const withWatchCheck = (checker: HistoryChecker): HistoryChecker => ({
  ...checker,
  fs: [...checker.fs, etcdWatchF],
  check(history, limits) {
    if (!history.fNames.includes(etcdWatchF)) return checker.check(history, limits);
    const builder = new HistoryBuilder();
    for (let i = 0; i < history.length && history.f(i) !== etcdWatchF; i++) builder.copy(history, i);
    const requests = history.rebuilt(builder);
    const watches = checkEtcdWatches(history, requests);
    // The empty lists keep the type of a verdict on objects.
    if (watches.valid === false) return { ...watches, failures: [], undecided: [] };
    const { watchCount, eventCount } = watches;
    const note = `the watches delivered ${plural(eventCount, 'event')}, which are ordered and complete`;
    const withCounts = (verdict: Verdict): Verdict => ({ note, ...verdict, watchCount, eventCount });
    const verdict = checker.check(requests, limits);
    return verdict instanceof Promise ? verdict.then(withCounts) : withCounts(verdict);
  },
  // A broken watch says nothing about the consistency of the requests.
  ruledOut: (verdict) =>
    verdict.findings === undefined ? checker.ruledOut(verdict) : { anomalies: ['not-watch'], not: [], alsoNot: [] },
});
