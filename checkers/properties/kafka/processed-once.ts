/**
 * Checks that a consumer group processes each message exactly once in its transactions (`txn` ops with polls).
 *
 * - `doubled`: two committed transactions polled the same message.
 * - `skipped`: the group moved past a message that no transaction can have processed.
 *
 * The group consumes each log in order from the start. A crashed transaction may have processed any one run of
 * consecutive messages, so gaps count as skipped only if they outnumber the crashed transactions that began early
 * enough.
 */
import type { History } from '../../../history/history.ts';
import type { Checker } from '../../checker.ts';
import { formatWhen } from '../../event-times.ts';
import { Findings } from '../findings.ts';
import { allKeysChecker, type ObjectVerdict, verdictFrom } from '../object-checker.ts';
import type { Property } from '../property.ts';
import { CRASHED, type LogOp, logOpsOf, NONE, OK } from './log-ops.ts';
import { committedOps, logsOf } from './logs.ts';

export interface ProcessedVerdict extends ObjectVerdict {
  /** The number of messages that committed transactions polled. */
  readonly processedCount: number;
}

/** Takes O(n log n) time. */
export const processedOnce: Checker = allKeysChecker('processed-once', check);

const headlines = {
  doubled: { name: 'Message processed twice', at: 'all' },
  skipped: { name: 'Message never processed' },
} as const;

export const processedOnceProperty: Property = {
  name: 'processed-once',
  summary: 'The transactions of a consumer group process every message exactly once.',
  fs: ['send', 'poll', 'txn', 'assign', 'subscribe'],
  checker: () => processedOnce,
  checkedFor: 'messages processed once',
  headlines,
};

function check(history: History): ProcessedVerdict {
  const logOps = logOpsOf(history);
  const { polls, messages } = logOps;
  const findings = new Findings<typeof headlines>();
  const transactions = logOps.ops.filter(({ invocation }) => history.f(invocation) === 'txn');
  const crashes = transactions.filter(({ outcome }) => outcome === CRASHED).map(({ invocation }) => invocation);

  /** For each message, the committed transaction that polled it. */
  const processedBy: (LogOp | undefined)[] = new Array<undefined>(messages.count).fill(undefined);
  let processedCount = 0;
  for (const op of transactions) {
    if (op.outcome !== OK) continue;
    for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
      const message = polls.message[poll] as number;
      const first = processedBy[message];
      processedBy[message] = op;
      if (first === undefined) processedCount++;
      else
        findings.add('doubled', () => ({
          lines: [first.invocation, first.completion, op.invocation, op.completion],
          sentence: `${messages.describe(message)} was processed by process ${first.process} ${formatWhen(history, first.completion)}, and again by process ${op.process} ${formatWhen(history, op.completion)}.`,
        }));
    }
  }

  for (const log of logsOf(logOps, committedOps(logOps)).logs) {
    let gaps = 0;
    let skipped = NONE;
    for (const [message = NONE] of log.messages) {
      const op = processedBy[message];
      if (op === undefined) {
        if (skipped === NONE) skipped = message;
        continue;
      }
      if (skipped === NONE) continue;
      gaps++;
      const first = skipped;
      skipped = NONE;
      // The nth gap needs n crashed transactions that began before this one ended.
      if ((crashes[gaps - 1] ?? Number.POSITIVE_INFINITY) < op.completion) continue;
      findings.add('skipped', () => ({
        lines: [op.invocation, op.completion],
        sentence: `Process ${op.process} processed ${messages.describe(message)} ${formatWhen(history, op.completion)}, but no transaction processed ${messages.describe(first)}, which comes before it.`,
      }));
    }
  }
  const unknown = processedCount === 0 ? 'no transaction processed a message' : undefined;
  return {
    ...verdictFrom(findings.reason(['doubled', 'skipped']), { unknown }),
    processedCount,
    findings: findings.reported,
  };
}
