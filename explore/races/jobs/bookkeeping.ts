/** Leaves the bookkeeping of queues out of the comparisons in which a job runs more often, or on another worker. */

import { type DataRules, matcherOf } from '../../../checkers/serial/generated-values.ts';
import { queuePlacesOf } from '../../../harness/races/queues.ts';
import type { Pair } from '../pairs.ts';
import type { RecordedTest } from '../recorded-test.ts';
import { tablesOf } from '../test-requests.ts';
import { polledTablesOf, type TestJob } from './test-jobs.ts';

const claimWord =
  /^(?:attempts?|tries|retry|retries|leased?|lock|locked|claim|heartbeat|worker|holder|fence|fencing|deliveries)$/;
const claimColumn =
  /^(?:claimed|taken|processed|reserved)_?by$|^(?:run|visible|available)_?(?:at|after)$|^last_?error$/i;
/** These are a claim's only in a table that is a queue and nothing else. */
const queueColumn = /^(?:owner|token|version|epoch|generation|error)$/i;
const queueTable = /(?:^|[\s_:.])(?:jobs?|queues?|outbox)$/i;
const runTable =
  /(?:job|task|cron|worker|scheduler?)s?_?(?:runs?|executions?|attempts|locks?|leases?)$|^(?:locks|leases|shedlock)$/i;

const wordsOf = (name: string): readonly string[] =>
  name.split(/_|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());

/** Returns the places in which a queue of the application's own design records claims and attempts. Their names are the only evidence. */
function claimPlacesOf(job: TestJob): readonly string[] {
  const polled = polledTablesOf(job);
  const columns = [...job.changes, ...job.job.trigger.changes]
    .filter(({ table }) => polled.includes(table))
    .flatMap(({ table, before, after }) =>
      Object.keys({ ...before, ...after })
        .filter(
          (name) =>
            claimColumn.test(name) ||
            wordsOf(name).some((word) => claimWord.test(word)) ||
            (queueTable.test(table) && queueColumn.test(name)),
        )
        .map((name) => `${table}.${name}`),
    );
  return [...columns, ...job.writes.filter((table) => runTable.test(table))];
}

/** Returns the rules with which a pair starts, and notes what they leave out. */
export function rulesFor(
  { rules, jobs, queues, gaps, attemptCounters, trials }: RecordedTest,
  { first, second, expectsOnce }: Pair,
): DataRules {
  if (first.job === undefined && !expectsOnce) return rules;
  // A second delivery of a webhook may enqueue a job that then does nothing.
  const ownQueues = expectsOnce ? jobs.flatMap(polledTablesOf).filter((table) => queueTable.test(table)) : [];
  const own = [...new Set([...jobs.flatMap(claimPlacesOf), ...ownQueues])];
  const counters = expectsOnce ? attemptCounters : [];
  gaps.add('queue-data', [...queues, ...own]).add('counted-attempts', counters);

  // The script decides when these jobs run, so their rows no longer change by themselves.
  const isInPair = ({ signature }: TestJob): boolean =>
    [first, second].some((each) => each.signature.endsWith(signature));
  const tablesOfJobs = (some: readonly TestJob[]) => matcherOf(some.flatMap(({ changes }) => tablesOf(changes)));
  const isControlled = tablesOfJobs(jobs.filter(isInPair));
  const isRestless = tablesOfJobs(jobs.filter((each) => each.job.isPerpetual && !isInPair(each)));
  const nodes = (trials.test.withTwoCopies ?? trials.test.spec).roles?.flatMap((role) => role.nodes);
  return {
    ...rules,
    ignored: [...rules.ignored, ...queuePlacesOf(queues, nodes), ...own, ...counters],
    background: rules.background.filter(({ table }) => !isControlled(table) || isRestless(table)),
  };
}
