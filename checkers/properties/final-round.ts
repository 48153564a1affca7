/** Finds a history's final reads, which each node serves after the load has ended and the system has settled. */
import { type History, infoCode, okCode } from '../../history/history.ts';
import { formatValue } from '../../history/value.ts';
import type { Verdict } from '../checker.ts';
import type { Undecided } from './object-checker.ts';
import { lineOfPhase } from './phases.ts';

/** Whether a line is marked as final, as Jepsen and Maelstrom do with `final?`. */
export const isFinal = (history: History, line: number): boolean =>
  history.extra(line)?.['final?'] === true || history.extra(line)?.final === true;

/** How to treat trailing reads if the history does not mark any read as final. */
export type UnmarkedReads = 'final' | 'ordinary';

/**
 * The invocation lines of the final reads, ascending, whether or not they succeeded. Takes linear time.
 *
 * If any reads are marked as final, those are the final reads. Otherwise they are the last round of reads of each key:
 * the last read of each process, going back until another kind of op, or until a process has a second successful read.
 * If the history has the phase `final-reads`, the round lies within it. Without that phase, one process may also read
 * several nodes in turn, and a successful read of a node supersedes the earlier reads of that node.
 */
export function finalRound(history: History, unmarked: UnmarkedReads): readonly number[] {
  const invocations = history.clientInvocations();
  const isRead = (line: number): boolean => history.f(line) === 'read';
  if (history.hasExtras) {
    const marked = invocations.filter(
      (line) => isRead(line) && (isFinal(history, line) || isFinal(history, history.completionOf(line))),
    );
    if (marked.length > 0) return [...marked];
  }
  const phase = lineOfPhase(history, 'final-reads');
  const startLine = phase ?? (unmarked === 'final' ? -1 : history.length);
  const round: number[] = [];
  const closedKeys = new Set<number>();
  /** For each key and process, whether a later read succeeded. */
  const succeeded = new Map<string, boolean>();
  /** The keys and nodes of the successful reads in the round. */
  const readNodes = new Set<string>();
  for (let i = invocations.length - 1; i >= 0 && invocations[i]! > startLine; i--) {
    const line = invocations[i]!;
    const key = history.keyIds[line]!;
    if (closedKeys.has(key)) continue;
    const reader = `${key} ${history.processes[line]}`;
    const hasSucceeded = isOk(history, line);
    const node = phase === undefined ? nodeOf(history, line) : undefined;
    const isSuperseded = node !== undefined && readNodes.has(`${key} ${node}`);
    const isNewNode = hasSucceeded && node !== undefined && !isSuperseded;
    const isRepeated = hasSucceeded && succeeded.get(reader) === true;
    if (!isRead(line) || (isRepeated && !isNewNode)) closedKeys.add(key);
    else if (isRepeated || !succeeded.has(reader)) {
      succeeded.set(reader, hasSucceeded);
      if (isNewNode) readNodes.add(`${key} ${node}`);
      if (!isSuperseded) round.push(line);
    }
  }
  return round.reverse();
}

/** Whether the op that was invoked on a line succeeded. */
export const isOk = (history: History, line: number): boolean => history.types[history.completionOf(line)] === okCode;

const nodeOf = (history: History, line: number): string | undefined =>
  history.node(line) ?? history.node(history.completionOf(line));

/** Returns the node that served a read if the history names it, and otherwise the process. */
export const readerOf = (history: History, line: number): string =>
  nodeOf(history, line) ?? `process ${history.process(line)}`;

/** Whether the reads of a final round are marked as final in the history. */
const isMarked = (history: History, [line]: readonly number[]): boolean =>
  line !== undefined && (isFinal(history, line) || isFinal(history, history.completionOf(line)));

/**
 * The reads that may be final although they precede the final round: the last one of each reader, if it
 * follows the last update. Empty if marks or a phase identify the final reads. Takes linear time.
 */
function possiblyFinalReads(history: History, round: readonly number[]): readonly number[] {
  if (isMarked(history, round) || lineOfPhase(history, 'final-reads') !== undefined) return [];
  const inRound = new Set(round);
  const updatedKeys = new Set<number>();
  const doneReaders = new Set<string>();
  const reads: number[] = [];
  for (const line of history.clientInvocations().toReversed()) {
    const key = history.keyIds[line]!;
    if (history.f(line) !== 'read') updatedKeys.add(key);
    const reader = `${key} ${readerOf(history, line)}`;
    if (updatedKeys.has(key) || doneReaders.has(reader)) continue;
    doneReaders.add(reader);
    // A crashed process continues under another number, so its last read need not be the last of its client.
    const hasCrashed = nodeOf(history, line) === undefined && history.types[history.completionOf(line)] === infoCode;
    if (!inRound.has(line) && !hasCrashed) reads.push(line);
  }
  return reads;
}

/**
 * Applies `check` to the final round, in which unmarked reads count. A valid verdict becomes unknown if a read that may
 * also be final is wrong.
 */
export function checkFinalRound<V extends Verdict>(history: History, check: (round: readonly number[]) => V): V {
  const round = finalRound(history, 'final');
  const verdict = check(round);
  const earlier = verdict.valid === true ? possiblyFinalReads(history, round) : [];
  if (earlier.length === 0) return verdict;
  const widerVerdict = check([...earlier, ...round].sort((a, b) => a - b));
  if (widerVerdict.valid !== false)
    return widerVerdict.valid === true && widerVerdict.note === undefined ? verdict : widerVerdict;
  const advice = 'no read has the field final?, so it is unclear which reads are final: mark them';
  return {
    ...verdict,
    valid: 'unknown',
    reason: `${advice}. If every reader's last read is final: ${widerVerdict.reason}`,
  };
}

const readersMax = 10;

/** Describes the readers whose final reads of some key all failed. Returns undefined if there are none. */
export function describeFailedReaders(history: History, round: readonly number[]): string | undefined {
  const nameOf = (line: number): string =>
    `${readerOf(history, line)}${history.keys.length > 1 ? ` on key ${formatValue(history.key(line) ?? null)}` : ''}`;
  const answered = new Set(round.filter((line) => isOk(history, line)).map(nameOf));
  const failedReaders = [...new Set(round.map(nameOf))].filter((reader) => !answered.has(reader));
  if (failedReaders.length === 0) return undefined;
  const moreClause = failedReaders.length > readersMax ? ` and ${failedReaders.length - readersMax} more` : '';
  return `no final read of ${failedReaders.slice(0, readersMax).join(', ')}${moreClause} succeeded, so the final state there was not verified`;
}

/** Returns an unknown verdict if the history marks its final reads and none of them succeeded. */
export function unknownIfUnread(history: History, round: readonly number[]): Undecided | undefined {
  if (!isMarked(history, round) || round.some((line) => isOk(history, line))) return undefined;
  return {
    valid: 'unknown',
    reason: `no final read succeeded (${round.length} invoked), so data loss cannot be detected`,
  };
}

/** Adds a note to a valid verdict, naming the readers whose final reads all failed. */
export function withFailedReadersNote<V extends Verdict>(history: History, round: readonly number[], verdict: V): V {
  const note = verdict.valid === true ? describeFailedReaders(history, round) : undefined;
  return note === undefined ? verdict : { ...verdict, note };
}
