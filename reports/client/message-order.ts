/** Finds messages in the log by their order, which is known even if they all have the same timestamp. */
import type { RecordedMessages } from '../../harness/recording/message-log.ts';
import type { PageProblem } from '../html/page-data.ts';

/**
 * Returns the row of the message at which a problem became visible: the last message of its impossible op or of its last
 * op, or otherwise the last that arrived by its time. Returns -1 if the log has none of these.
 */
export function messageOfProblem(
  { op, sentUs, tookUs }: RecordedMessages,
  { ops, impossibleOp, atMs }: PageProblem,
): number {
  const atUs = Math.ceil(atMs * 1000);
  const isOfProblem = (line: number): boolean => (impossibleOp >= 0 ? line === impossibleOp : ops.includes(line));
  const lastProblemRow = op.findLastIndex((line, row) => isOfProblem(line) && (sentUs[row] as number) <= atUs);
  // The window may end when an op begins, but its reply is what shows the violation.
  if (lastProblemRow >= 0) return op.lastIndexOf(op[lastProblemRow] as number);
  let found = -1;
  let latestUs = -1;
  sentUs.forEach((us, row) => {
    const arrivedUs = us + (tookUs[row] as number);
    if (tookUs[row] !== -1 && latestUs <= arrivedUs && arrivedUs <= atUs) [found, latestUs] = [row, arrivedUs];
  });
  return found;
}

/** Returns the place in `rows`, which is ascending, of the last message that was sent before `rows[place]` arrived. */
export function arrivalOf({ sentMeanwhile }: RecordedMessages, rows: readonly number[], position: number): number {
  const last = (rows[position] as number) + (sentMeanwhile[rows[position] as number] as number);
  let at = position;
  while ((rows[at + 1] ?? Number.POSITIVE_INFINITY) <= last) at++;
  return at;
}
