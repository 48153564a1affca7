/**
 * What a group of consumers processes in transactions (`txn` ops with polls): each message once. What can be wrong:
 *
 * | kind      |                                                                             |
 * |-----------|-----------------------------------------------------------------------------|
 * | `doubled` | two transactions that were committed have polled one message                |
 * | `skipped` | the group went on behind a message that no transaction can have processed   |
 *
 * The group goes through each log in order, from its beginning on. A transaction that crashed may have processed messages,
 * as many in a row as it likes. So messages that nobody is known to have processed are skipped only if they lie in more
 * places than there were such transactions in time.
 */
import type { History } from '../../../history/history.ts';
import type { Checker } from '../../checker.ts';
import { momentOf } from '../../moments.ts';
import { Findings } from '../findings.ts';
import { conclusion, judgeTogether, type ObjectVerdict } from '../object-checker.ts';
import { CRASHED, type LogOp, logOpsOf, NONE, OK } from './log-ops.ts';
import { committedOps, logsOf } from './logs.ts';

export interface ProcessedVerdict extends ObjectVerdict {
  /** Messages that committed transactions have polled. */
  readonly processedCount: number;
}

/** n log n. */
export const processedOnce: Checker = {
  name: 'processed-once',
  check: (history) => judgeTogether(history, () => judge(history)),
};

function judge(history: History): ProcessedVerdict {
  const logOps = logOpsOf(history);
  const { polls, messages } = logOps;
  const findings = new Findings();
  const transactions = logOps.ops.filter(({ invocation }) => history.f(invocation) === 'txn');
  const crashes = transactions.filter(({ ends }) => ends === CRASHED).map(({ invocation }) => invocation);

  /** By message, the committed transaction that has polled it. */
  const processedBy: (LogOp | undefined)[] = new Array<undefined>(messages.count).fill(undefined);
  let processedCount = 0;
  for (const op of transactions) {
    if (op.ends !== OK) continue;
    for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
      const message = polls.message[poll] as number;
      const first = processedBy[message];
      processedBy[message] = op;
      if (first === undefined) processedCount++;
      else
        findings.add('doubled', () => ({
          lines: [first.invocation, first.completion, op.invocation, op.completion],
          sentence: `${messages.describe(message)} was processed by process ${first.process} ${momentOf(history, first.completion)}, and again by process ${op.process} ${momentOf(history, op.completion)}.`,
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
        sentence: `Process ${op.process} processed ${messages.describe(message)} ${momentOf(history, op.completion)}, but nobody has processed ${messages.describe(first)}, which comes before it.`,
      }));
    }
  }
  const unknown = processedCount === 0 ? 'no transaction has processed a message' : undefined;
  return {
    ...conclusion(findings.reason(['doubled', 'skipped']), { unknown }),
    processedCount,
    findings: findings.told,
  };
}
