import type { History } from '../../../history/history.ts';
import { HistoryBuilder } from '../../../history/history-builder.ts';

/** Returns the sub-history of these invocations and their completions. */
export function onlyOps(history: History, invocations: readonly number[]): History {
  const builder = new HistoryBuilder();
  const kept = new Set(invocations);
  for (let i = 0; i < history.length; i++) {
    if (kept.has(i) || kept.has(history.invocationOf(i))) builder.push(history.op(i));
  }
  return builder.build();
}
