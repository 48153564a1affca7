/** Finds the final reads of a history: the reads that each node makes once the load is over and the system has settled. */
import { type History, okCode } from '../../history/history.ts';
import { lineOfPhase } from './phases.ts';

/** Whether a line is marked as final, as Jepsen and Maelstrom do with `final?`. */
export const isFinal = (history: History, line: number): boolean =>
  history.extra(line)?.['final?'] === true || history.extra(line)?.final === true;

/** Whether reads at the end of a history are final even if nothing in the history says so. */
export type Unmarked = 'final' | 'ordinary';

/**
 * The invocation lines of the final reads, ascending, whether or not they succeeded. Takes linear time.
 *
 * If any reads are marked as final, those are the final reads. Otherwise they are the last round of reads of each key:
 * the last read of each process, going back until another kind of op, or until a process has a second successful read.
 * If the history has the phase `final-reads`, the round lies within it. Without that phase, one process may also read
 * several nodes in turn.
 */
export function finalRound(history: History, unmarked: Unmarked): readonly number[] {
  const invocations = history.clientInvocations();
  const isRead = (line: number): boolean => history.f(line) === 'read';
  if (history.hasExtras) {
    const marked = invocations.filter(
      (line) => isRead(line) && (isFinal(history, line) || isFinal(history, history.completionOf(line))),
    );
    if (marked.length > 0) return [...marked];
  }
  const phase = lineOfPhase(history, 'final-reads');
  const begin = phase ?? (unmarked === 'final' ? -1 : history.length);
  const round: number[] = [];
  const closedKeys = new Set<number>();
  /** By key and process, whether a later read succeeded. */
  const succeeded = new Map<string, boolean>();
  /** The keys and nodes of the successful reads in the round. */
  const readNodes = new Set<string>();
  for (let i = invocations.length - 1; i >= 0 && invocations[i]! > begin; i--) {
    const line = invocations[i]!;
    const key = history.keyIds[line]!;
    if (closedKeys.has(key)) continue;
    const reader = `${key} ${history.processes[line]}`;
    const hasSucceeded = isOk(history, line);
    const node = phase === undefined && hasSucceeded ? nodeOf(history, line) : undefined;
    const isNewNode = node !== undefined && !readNodes.has(`${key} ${node}`);
    const isRepeated = hasSucceeded && succeeded.get(reader) === true;
    if (!isRead(line) || (isRepeated && !isNewNode)) closedKeys.add(key);
    else if (isRepeated || !succeeded.has(reader)) {
      succeeded.set(reader, hasSucceeded);
      if (isNewNode) readNodes.add(`${key} ${node}`);
      round.push(line);
    }
  }
  return round.reverse();
}

/** Whether the op that was invoked on a line succeeded. */
export const isOk = (history: History, line: number): boolean => history.types[history.completionOf(line)] === okCode;

const nodeOf = (history: History, line: number): string | undefined =>
  history.node(line) ?? history.node(history.completionOf(line));

/** The node that served a read if the history names it, and otherwise the process. */
export const readerOf = (history: History, line: number): string =>
  nodeOf(history, line) ?? `process ${history.process(line)}`;

/** A sentence on the readers whose final reads all failed, or undefined if there are none. */
export function describeSilentReaders(history: History, round: readonly number[]): string | undefined {
  const answered = new Set(round.filter((line) => isOk(history, line)).map((line) => readerOf(history, line)));
  const silent = [...new Set(round.map((line) => readerOf(history, line)))].filter((reader) => !answered.has(reader));
  if (silent.length === 0) return undefined;
  const others = silent.length > 1 ? ` and ${silent.length - 1} more` : '';
  return `no final read of ${silent[0]}${others} succeeded, so the final state there was not verified`;
}
