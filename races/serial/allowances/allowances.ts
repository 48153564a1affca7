/**
 * Every rule that excuses a difference from the serial runs. The manual's list is generated from this table, and the search
 * imports no rule from anywhere else.
 *
 * A rule is a pure function of what the runs have shown. It needs observed behaviour, a library's own schema or protocol, or the
 * user's declaration. It never looks for a word in the name of a table, a column, a key, or a path.
 */

import { backgroundRowsOf } from '../background-rows.ts';
import { balancesOf } from '../balances.ts';
import { retryRequestsIn, retryStatuses } from '../compare.ts';
import { briefTablesOf } from '../expiry.ts';
import { ignoring } from '../generated-values.ts';
import { withLearnedValues } from '../learning.ts';
import { attemptCountersOf, countersBesideWork, countersOfBoth } from './attempt-counters.ts';
import { keptKeysOf, withAllKeysKept } from './caches.ts';
import { columnsNamingNodes, leaseCountersOf } from './claims.ts';
import { withHiddenRefusals } from './hidden-refusals.ts';
import { hasSkippedRun, laterDatesIn, mayRunOnEachNode, showsAllTasks } from './job-runs.ts';
import { mailServices, rateLimiters, sessionStores, timedSignatures } from './libraries.ts';
import { placesOfRestart, tablesOfOtherJobs, tablesOfRareWork, varyingPlacesOfReplies } from './other-writers.ts';
import { unavoidableCallsIn } from './outside-calls.ts';
import { hasOnlySpareOrLostSessions, sessionTablesOf } from './sessions.ts';

/** The sentences that describe each kind of evidence that a rule accepts. */
type Evidence = Partial<Record<'observed' | 'library' | 'declared', string>>;

export interface Allowance {
  /** A noun phrase for the difference that it excuses. */
  readonly difference: string;
  readonly evidence: Evidence;
  /** The codes of the gaps that report its use. */
  readonly gaps: readonly [string, ...string[]];
  /** Finds the data to which the rule may apply, from the recordings. */
  readonly recognize?: (...facts: never[]) => unknown;
  readonly rule: (...facts: never[]) => unknown;
}

const namesOf = (tables: readonly { readonly library: string }[]): string =>
  tables.map(({ library }) => library).join(', ');

export const allowances = {
  ignoredData: {
    difference: 'Any data that you exclude',
    evidence: { declared: '`ignore` in the accepted file names it.' },
    gaps: ['ignored'],
    rule: ignoring,
  },
  generatedValues: {
    difference: 'A generated value, or the order of an array',
    evidence: {
      observed: 'It varies between serial runs with another seed, clock, and sequences.',
      library: `A varying time and signature at the end of a session do not count (${Object.keys(timedSignatures).join(', ')}).`,
    },
    gaps: ['generated-values', 'array-order'],
    rule: withLearnedValues,
  },
  randomTotals: {
    difference: 'A total of random amounts',
    evidence: { observed: 'It changes by the sum of the amounts that its own run has stored or replied.' },
    gaps: ['random-totals'],
    rule: balancesOf,
  },
  varyingReplies: {
    difference: 'A part of a reply',
    evidence: { observed: 'It differs between two equal serial runs.' },
    gaps: ['varying-replies'],
    rule: varyingPlacesOfReplies,
  },
  backgroundData: {
    difference: 'The rows of background work',
    evidence: {
      observed:
        'The idle application changes them. A table that no request writes also counts if it differs between two equal serial runs.',
    },
    gaps: ['background-data'],
    recognize: backgroundRowsOf,
    rule: tablesOfRareWork,
  },
  restartData: {
    difference: "The data of the application's start, after a crash",
    evidence: { observed: 'A restart without any request changes it too.' },
    gaps: ['restart-data'],
    rule: placesOfRestart,
  },
  expiringKeys: {
    difference: 'A Redis key that expires soon',
    evidence: { observed: 'It can expire during the requests, or within 65 s of a crash.' },
    gaps: ['short-lived-keys'],
    rule: briefTablesOf,
  },
  cachedKeys: {
    difference: 'A missing entry of a cache',
    evidence: {
      observed:
        'The Redis key expires, and a request refills it after a miss, its value only repeats rows that are written with it, or no request of the test stores it. A stale entry, and the loss of any other key, are still findings.',
    },
    gaps: ['missing-keys'],
    recognize: keptKeysOf,
    rule: withAllKeysKept,
  },
  countedAttempts: {
    difference: 'The count of a refused or interrupted request',
    evidence: {
      observed:
        'An expiring key rises by one or stores the time of each request, or a refused request of the test has counted there. A lost count is still a finding.',
      library: `The table has the columns of a rate limiter (${namesOf(rateLimiters)}).`,
    },
    gaps: ['counted-attempts'],
    recognize: attemptCountersOf,
    rule: countersOfBoth,
  },
  countedDeliveries: {
    difference: "The count of a webhook's second delivery",
    evidence: {
      observed:
        'The previous rule recognizes the counter, and a request that counts there also changes other data, or is refused.',
    },
    gaps: ['counted-attempts'],
    rule: countersBesideWork,
  },
  spareSessions: {
    difference: 'A spare or lost session, after a request is sent twice or interrupted',
    evidence: {
      observed:
        "The reply has the row's random id as a new cookie, or as a token for `Authorization`. The row is an expiring key or is read first by the next request, and no other table refers to it. A session beyond a limit, from a single-use link, or from a rotated token is still a finding.",
      library: `The table has the columns of a session store (${namesOf(sessionStores)}).`,
    },
    gaps: ['spare-sessions'],
    recognize: sessionTablesOf,
    rule: hasOnlySpareOrLostSessions,
  },
  hiddenRefusals: {
    difference: 'A request without any effect, despite a successful status',
    evidence: {
      observed:
        'Its reply is a page instead of a redirect, or has a target or JSON fields that it has in no serial order. It remains a `reply` finding.',
      library: 'A GraphQL reply reports an error in one of the [usual ways](#what-is-compared).',
      declared: "The target's `isRefusal` returns true.",
    },
    gaps: ['hidden-refusals'],
    rule: withHiddenRefusals,
  },
  retryRequests: {
    difference: 'A refusal that no serial order gives',
    evidence: {
      library: `The request has no effect, and its status asks for a retry (${retryStatuses.join(', ')}). Any other status from 400 to 499 is a \`reply\` finding.`,
      declared:
        "Only its body reports the refusal, by the target's `isRefusal` or in GraphQL, so it may ask for a retry too.",
    },
    gaps: ['retry-requested'],
    rule: retryRequestsIn,
  },
  queueData: {
    difference: "A queue's own tables and keys",
    evidence: {
      library:
        'They belong to a [known queue](jobs.md#finding-the-jobs). Two requests are still compared there if one enqueues a task that is delayed, or was never seen to work.',
    },
    gaps: ['queue-data'],
    rule: showsAllTasks,
  },
  leaseCounters: {
    difference: "The count of a job's attempts, after a fault",
    evidence: {
      observed:
        "The job's first commit adds one to it, and also sets a time in that row whose age a poll tests. A later write of the job ends that lease.",
    },
    gaps: ['queue-data'],
    rule: leaseCountersOf,
  },
  workerNames: {
    difference: 'The worker that has run a job',
    evidence: { observed: 'The column holds the name of a node.' },
    gaps: ['queue-data'],
    rule: columnsNamingNodes,
  },
  notifications: {
    difference: "A [repeated or lost notification](jobs.md#mails-and-other-calls), after a job's fault",
    evidence: {
      library: `It is a mail, by SMTP or to the API of a mail service (${Object.keys(mailServices).join(', ')}).`,
      declared: "The target's `notifications` match the call.",
    },
    gaps: ['repeated-call', 'repeated-batch', 'lost-call'],
    rule: unavoidableCallsIn,
  },
  laterDates: {
    difference: "Another day's date in a new value, after a job's fault",
    evidence: { observed: 'It has moved by no more days than the recovery has taken.' },
    gaps: ['generated-values'],
    rule: laterDatesIn,
  },
  otherJobsData: {
    difference: "The tables of a rare job, after another job's fault",
    evidence: { observed: 'No frequent job writes them, nor does the interrupted one.' },
    gaps: ['other-jobs-data'],
    rule: tablesOfOtherJobs,
  },
  skippedRuns: {
    difference: 'A whole run that a periodic job omits in a race',
    evidence: { observed: 'It ends early without its writes, as it does if the other copy has its lock.' },
    gaps: ['skipped-runs'],
    rule: hasSkippedRun,
  },
  runsOnEachNode: {
    difference: 'The effects of a scheduled job on a second node, directly after the first',
    evidence: { observed: 'The job takes a lock or writes to Redis, or its second run works on further rows.' },
    gaps: ['runs-on-each-node'],
    rule: mayRunOnEachNode,
  },
} as const satisfies Record<string, Allowance>;
