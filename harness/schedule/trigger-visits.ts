import { getOrInsert } from '../../checkers/group-by.ts';
import type { Context } from '../generators/generator.ts';
import { runMemory } from '../generators/run-memory.ts';
import type { TimedFault } from './fault-syntax.ts';

/** For each entry that has begun to wait, the number of earlier visits of its site. */
const earlierVisits = runMemory(() => new Map<TimedFault, number>());

/** Returns how often these nodes have visited the I/O site of an entry since the first call for that entry. */
export function visitsWhileWaiting(entry: TimedFault, nodes: readonly string[], context: Context): number {
  const all = nodes.reduce((sum, node) => sum + (context.view.visitsOf?.(entry.trigger ?? '', node) ?? 0), 0);
  return all - getOrInsert(earlierVisits(context), entry, () => all);
}
