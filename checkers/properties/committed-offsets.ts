/**
 * Committed offsets in Maelstrom's kafka workload. A consumer resumes at the offset that a node lists, so every message
 * before that offset must have been committed. A node may therefore list the last committed offset, a lower one, or the
 * next one to read.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#rpc-commit_offsets
 */
import { type History, okCode } from '../../history/history.ts';
import { entriesOf } from '../../history/value.ts';
import type { Checker, Verdict } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { type Finding, Findings } from './findings.ts';
import { keyName, logOpsOf } from './kafka/log-ops.ts';
import { committedOps, logsOf } from './kafka/logs.ts';
import { isOffset, type Offset } from './kafka/offsets.ts';
import { verdictFrom } from './object-checker.ts';

export interface CommittedOffsetsVerdict extends Verdict {
  /** The number of successful `committed` ops. */
  readonly askedCount: number;
  readonly findings: readonly Finding[];
}

export const offsetHeadlines = { uncommitted: { name: 'Offset was never committed', at: 'none' } } as const;

/** Checks the `kafka` ops, `commit` (offsets by key), and `committed` (lists them). Takes O(n log n) time. */
export const committedOffsets: Checker = { name: 'committed-offsets', check };

function check(history: History): CommittedOffsetsVerdict {
  const logOps = logOpsOf(history);
  const { logs } = logsOf(logOps, committedOps(logOps));
  /** For each key, the offsets of all known messages and how many of them clients have tried to commit so far. */
  const progress = new Map(logs.map(({ offsets }, key) => [logOps.messages.keys[key]!, { offsets, committed: 0 }]));
  const findings = new Findings<typeof offsetHeadlines>();
  let askedCount = 0;
  for (let line = 0; line < history.length; line++) {
    const f = history.isClient(line) ? history.f(line) : undefined;
    const isList = f === 'committed' && history.types[line] === okCode;
    if (!isList && f !== 'commit') continue;
    if (isList) askedCount++;
    for (const [key, offset] of entriesOf(history.value(line)) ?? []) {
      const log = progress.get(keyName(key));
      if (log === undefined || !isOffset(offset)) continue;
      const firstUncommitted = (): Offset => log.offsets[log.committed] ?? Number.POSITIVE_INFINITY;
      // A multi-key commit may partially take effect even if it fails.
      if (!isList) while (firstUncommitted() <= offset) log.committed++;
      else if (firstUncommitted() < offset) {
        findings.add('uncommitted', () => ({
          lines: [line],
          sentence: `${history.node(line) ?? 'A node'} listed offset ${offset} of key ${keyName(key)} as committed ${formatWhen(history, line)}. A consumer that resumes there skips the message at offset ${firstUncommitted()}, which no client had committed.`,
        }));
      }
    }
  }
  return { ...verdictFrom(findings.reason(['uncommitted'])), askedCount, findings: findings.reported };
}
