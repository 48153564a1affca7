/** The things that a search for races can leave untested or uncompared. Their codes are stable. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { EvidenceGap } from '../../harness/results/gaps.ts';
import { capitalize } from '../../history/display.ts';

const useAudit = 'To check these values, add an audit.';
const useScenario = 'To test them, write a scenario with hold.';

/** Each reason is a clause, and each remedy a sentence. */
export const gapKinds = {
  'test-failed': {
    reason: 'a test failed without any concurrency or fault, so only the requests that it sent were raced',
    remedy: 'Fix the test, or leave it out.',
  },
  'scenario-skipped': {
    reason: 'scenarios that call hold or inject were not used',
    remedy: 'Run them with ftest explore.',
  },
  'not-harvested': {
    reason: 'no request of these routes could be harvested',
    remedy: 'Make their tests pass with the variables of the target, without threads, and with little data.',
  },
  'not-replayed': {
    reason: 'these requests did not behave in the simulator as in their tests, so they were not raced',
    remedy: "Compare the target's configuration with that of their tests.",
  },
  'server-adjusted': {
    reason: 'the server did not work with these fields of the target, so ftest changed them',
    remedy: 'Correct them, so that the search tests your own set-up, and needs only one start.',
  },
  'recorded-status': {
    reason: 'requests of a HAR file did not get their recorded status',
    remedy: 'Record from the log-in on, with the data that the target starts with, as ftest record does.',
  },
  'lost-write': {
    reason: 'writes of a recorded visit could not be repeated, so their races are unknown',
    remedy: 'Record the visit with ftest record. To accept an incomplete search, set --min-tested.',
  },
  'other-origins': {
    reason: 'the HAR file also has writing requests to these origins, which were not sent',
    remedy: 'If one of them is the application, name it with --har-origin.',
  },
  'time-limit': { reason: 'the search ended before all orders of these pairs were tested', remedy: 'Raise --for.' },
  'stage-limit': {
    reason: 'these pairs have further orders in the stages that --stages excludes',
    remedy: 'Raise --stages, or remove it.',
  },
  'replies-unconfirmed': {
    reason: 'there was no time to confirm a difference in the replies of these pairs',
    remedy: 'Raise --for, or add --strict.',
  },
  'test-varies': {
    reason: 'the test did not reach these requests in every run',
    remedy: 'Make the test send the same requests in the same order.',
  },
  'behaves-differently': {
    reason: 'a request did not behave as in the recording',
    remedy: 'Add a test that sends the requests directly after each other.',
  },
  'runs-differ': {
    reason: 'two runs of the same order differ',
    remedy: 'If a place is meant to vary, add it to ignore in the accepted file.',
  },
  'no-overlap': { reason: 'the requests never overlapped', remedy: useScenario },
  'hold-missed': { reason: 'a request did not send the statement at which it was to be held', remedy: useScenario },
  'inside-statement': {
    reason: 'ftest could not hold a request inside a statement with several steps',
    remedy: 'Send the requests concurrently in a scenario, and run ftest explore.',
  },
  'session-lost': {
    reason: 'the retry gets 401, as it would if sessions did not survive a restart',
    remedy: 'Give the application a fixed secret, and keep its sessions in a database.',
  },
  'one-copy': { reason: 'the finding needs two copies of the application', remedy: 'Give its role two nodes.' },
  'hidden-difference': {
    reason: 'a difference appeared in data that also varies without a race',
    remedy: 'Check that data with an audit, and add it to ignore in the accepted file.',
  },
  'not-confirmed': {
    reason: 'a difference appeared, but not after another boot and a longer wait for background work',
    remedy: 'If a temporary difference matters, add an audit.',
  },
  reset: {
    reason: "these requests empty tables, and were taken for resets of the test's data",
    remedy: useScenario,
  },
  stream: { reason: 'streams, long polls, and WebSockets are not raced', remedy: useScenario },
  'no-change': {
    reason: 'these requests changed no data in the test, so they were not sent twice',
    remedy: 'If they can change data, add a test in which they do.',
  },
  'far-apart': {
    reason: 'these requests or jobs use the same data, but are too far apart in the test to be paired',
    remedy: 'Add a test that sends them directly after each other.',
  },
  'separate-tests': {
    reason:
      'these harvested requests were not paired with some others that use the same tables, because no case has both',
    remedy: 'Add a test that sends them directly after each other.',
  },
  'variants-left-out': {
    reason: 'the suite has further successful requests of these routes, which were not sent twice',
    remedy: 'To race one, give --harvest a command for only its test.',
  },
  'limit-not-reached': {
    reason: 'these routes were not refused when a request was repeated, so any limit of theirs may be untested',
    remedy: 'If one has a limit, make sure that a test reaches it.',
  },
  'dependent-requests': {
    reason: 'one request of each of these pairs needs a value from the reply to the other',
    remedy: 'To race them, send the earlier request once more before the later.',
  },
  'background-work': {
    reason: 'the background work of these nodes was neither held nor crashed',
    remedy: 'Run the search in the simulator.',
  },
  'silent-workers': {
    reason: 'these roles without clients showed no background work within a day',
    remedy: "If they have jobs at fixed times, declare them in the target's cron.",
  },
  'skipped-timers': {
    reason: 'frequent timers of these roles fired late while time was skipped, so a scheduler may have dropped a job',
    remedy: "If the summary counts too few jobs, declare the others in the target's cron.",
  },
  'distant-timers': {
    reason: 'these roles have a timer of more than a day, which was not reached',
    remedy: "If it starts a job, declare that in the target's cron.",
  },
  'untested-jobs': {
    reason: 'these jobs were neither raced nor interrupted',
    remedy: 'See the gaps of their pairs, or add an audit and run ftest explore.',
  },
  'idle-jobs': {
    reason: 'these jobs changed no data after any request, so they were not tested',
    remedy: 'Check that their worker or command runs, and add a test that gives them work.',
  },
  'unwatched-requests': {
    reason: 'the jobs that follow these requests were not looked for',
    remedy: 'Send them in a shorter test.',
  },
  'cron-failed': {
    reason: "these commands of the target's cron failed",
    remedy: "Make them work with their role's variables.",
  },
  'job-varies': { reason: 'a job did not start, or did not do its work, in every run', remedy: useScenario },
  'job-apart': {
    reason: 'the second request or job of these pairs did not run as recorded while the first job was pending',
    remedy: 'If they can meet in production, write a scenario with hold.',
  },
  'one-worker': {
    reason: 'the target has only one worker for these jobs, so no second one raced them or took them over',
    remedy: 'If production has several, give the role two nodes, or the service two replicas.',
  },
  'constant-jobs': {
    reason: 'these jobs change data in every run, so they were neither crashed nor paused',
    remedy: 'To test that, add an audit and run ftest explore.',
  },
  'no-redelivery': {
    reason: 'the queue of these jobs loses a job whose worker is killed, so their connections were reset instead',
    remedy: 'If a job must survive a kill, use a queue that acknowledges it at its end.',
  },
  'repeated-call': {
    reason: 'these jobs repeat a mail or a call if they are interrupted before they can record it',
    remedy: 'Only the receiver can prevent that, with an idempotency key.',
  },
  'repeated-batch': {
    reason: 'these jobs repeat several mails or calls after an interruption, because they record none in between',
    remedy: 'Record each one directly after sending it.',
  },
  'runs-on-each-node': {
    reason: 'these scheduled jobs take effect again if a second node runs them directly after the first',
    remedy: 'If they must run once, record each period under a unique key.',
  },
  'other-jobs-data': {
    reason: "a rare job writes this data, so it was not compared after another job's fault",
    remedy: useAudit,
  },
  'refused-delivery': {
    reason: 'a later delivery of these webhooks was refused, as it would be if its signature had expired',
    remedy: 'If that is the cause, let signatures last for five minutes.',
  },
  'lost-call': {
    reason: 'these jobs lose one mail or call if they crash between recording it and sending it',
    remedy: 'If a repetition does less harm than a loss, send it first.',
  },
  'queue-data': {
    reason: 'this bookkeeping of queues was not compared',
    remedy: useAudit,
  },
  'unused-webhooks': {
    reason: 'no request that changes data matches these webhooks of the target',
    remedy: 'Correct the route, or add a test that delivers one.',
  },
  'background-data': { reason: 'this data also changes without a request, and was not compared', remedy: useAudit },
  'restart-data': { reason: 'a restart changes this data, so it was not compared after a crash', remedy: useAudit },
  'generated-values': {
    reason: 'these values vary between serial runs, so their content was not compared',
    remedy: useAudit,
  },
  'array-order': {
    reason: 'the order of these arrays varies between serial runs, and was not compared',
    remedy: 'If it matters, make it depend only on the requests.',
  },
  'random-totals': {
    reason: 'these totals vary between serial runs, so they were compared only with the amounts of their own run',
    remedy: useAudit,
  },
  'varying-replies': {
    reason: 'the replies to these requests vary between serial runs, so they were only partly compared',
    remedy: 'To check them, write a scenario.',
  },
  'short-lived-keys': {
    reason: 'these keys can expire during a hold or after a crash, and were not compared there',
    remedy: 'Give them a longer lifetime in the test.',
  },
  'missing-keys': {
    reason: 'these keys were missing before they could expire, which was allowed because they may be a cache',
    remedy: 'If one holds the only copy of its data, check it with an audit.',
  },
  'retry-requested': {
    reason: 'these requests were refused only in a race, with a reply that may ask for a retry',
    remedy: 'Make sure that their clients retry.',
  },
  'hidden-refusals': {
    reason: 'these requests had no effect despite their status, and their replies were taken for refusals',
    remedy: "If they are refusals, declare the target's isRefusal. Otherwise add --strict.",
  },
  'skipped-runs': {
    reason: 'these periodic jobs ended without their work in a race, which was allowed because they run again',
    remedy: 'If no run may be skipped, add an audit.',
  },
  'counted-attempts': {
    reason: 'a refused or interrupted request still counts here, as in a rate limiter',
    remedy: 'If it must not, write a scenario that checks the count.',
  },
  'spare-sessions': {
    reason: 'a repeated or interrupted request can leave a spare session here, or lose one',
    remedy: 'If it must not, write a scenario that counts them.',
  },
  'other-servers': {
    reason:
      "the application talks to servers that are not among the target's databases, and their data was not compared",
    remedy: 'Declare them in databases if ftest supports them, or check them in a scenario.',
  },
  files: { reason: 'data in files, as in SQLite, is not compared', remedy: 'To check it, write a scenario.' },
  'incidental-files': {
    reason: 'these files have the names of logs, caches, or locks, and were not compared',
    remedy: 'If they hold data, check it in a scenario.',
  },
  'omitted-data': { reason: 'these parts of a database are not compared', remedy: useAudit },
  'unreadable-traffic': {
    reason: 'ftest cannot read the traffic of these links, so it held no request there',
    remedy: 'If they lead to a database, turn off TLS and compression.',
  },
  ignored: { reason: 'the accepted file excludes this data', remedy: 'To compare it, remove it from ignore.' },
} as const;

/** Identifies a kind of gap. Later versions may add codes. */
export type GapCode = keyof typeof gapKinds;

/** Something that a search has not raced, or not compared. The `count` of an allowance is the number of pairs that used it. */
export type RaceGap = EvidenceGap<GapCode>;

/** One use of a rule in allowances.ts. */
export interface AllowanceUse {
  /** The name of the pair whose comparison has used the rule. */
  readonly pair: string;
  /** Returns the data or the reply that was excused. It is called only until the gap has an example. */
  readonly quote: () => string | undefined;
}

interface Entry {
  readonly subjects: Set<string>;
  readonly pairs: Set<string>;
  /** The count of the gaps that were merged into it. */
  mergedCount: number;
  example?: string | undefined;
}

/** Collects gaps, and merges those with the same reason. */
export class Gaps {
  readonly #entries = new Map<GapCode, Map<string, Entry>>();

  constructor(gaps: readonly RaceGap[] = []) {
    for (const { code, subjects, reason, count = 0, example } of gaps) {
      const entry = this.#entryWith(code, subjects, reason);
      if (entry === undefined) continue;
      entry.mergedCount += count;
      entry.example ??= example;
    }
  }

  /** Adds nothing if there are no subjects. */
  add(code: GapCode, subjects: Iterable<string>, reason: string = gapKinds[code].reason): this {
    this.#entryWith(code, [...subjects], reason);
    return this;
  }

  /** Like `add`, but also counts the pair, and keeps the first example. */
  allow(code: GapCode, subjects: Iterable<string>, use: AllowanceUse, reason: string = gapKinds[code].reason): this {
    const entry = this.#entryWith(code, [...subjects], reason);
    if (entry === undefined) return this;
    entry.pairs.add(use.pair);
    const quotation = entry.example === undefined ? use.quote() : undefined;
    if (quotation !== undefined) entry.example = `In ${use.pair}, ${quotation}.`;
    return this;
  }

  #entryWith(code: GapCode, subjects: readonly string[], reason: string): Entry | undefined {
    if (subjects.length === 0) return undefined;
    const byReason = getOrInsert(this.#entries, code, () => new Map<string, Entry>());
    const entry = getOrInsert(
      byReason,
      reason,
      (): Entry => ({ subjects: new Set(), pairs: new Set(), mergedCount: 0 }),
    );
    for (const subject of subjects) entry.subjects.add(subject);
    return entry;
  }

  /** In the order of `gapKinds`. */
  get all(): readonly RaceGap[] {
    return (Object.keys(gapKinds) as GapCode[]).flatMap((code) =>
      [...(this.#entries.get(code) ?? [])].map(([reason, { subjects, pairs, mergedCount, example }]) => ({
        code,
        subjects: [...subjects],
        reason,
        remedy: gapKinds[code].remedy,
        ...(mergedCount + pairs.size > 0 && { count: mergedCount + pairs.size }),
        ...(example !== undefined && { example }),
      })),
    );
  }
}

/** The other gaps are routine, or have their own fields in the results. */
const warningCodes: readonly GapCode[] = [
  'test-failed',
  'scenario-skipped',
  'not-harvested',
  'not-replayed',
  'server-adjusted',
  'recorded-status',
  'lost-write',
  'replies-unconfirmed',
  'untested-jobs',
  'cron-failed',
  'repeated-batch',
  'runs-on-each-node',
  'refused-delivery',
  'unused-webhooks',
  'hold-missed',
  'inside-statement',
  'hidden-difference',
  'not-confirmed',
  'restart-data',
  'other-servers',
  'files',
  'omitted-data',
  'unreadable-traffic',
];

export const isWarning = ({ code }: RaceGap): boolean => warningCodes.includes(code);

/** Joins the first distinct items, and counts the rest. */
export function abridged(items: readonly string[], countMax: number, separator = ', '): string {
  const distinct = [...new Set(items)];
  const rest = distinct.length > countMax ? [`and ${distinct.length - countMax} more`] : [];
  return [...distinct.slice(0, countMax), ...rest].join(separator);
}

/** Returns a sentence with the reason and the first subjects. */
export const describeGap = ({ reason, subjects }: RaceGap, subjectsMax = 4): string =>
  `${capitalize(reason)}: ${abridged(subjects, subjectsMax, '; ')}.`;

export const warningsOf = (gaps: readonly RaceGap[]): readonly string[] =>
  gaps.filter(isWarning).map((gap) => describeGap(gap));
