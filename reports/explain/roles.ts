/** Interprets the role changes of a run: what its primaries are called, and which changes precede a history line. */
import type { NodeChange } from '../../harness/results/execution.ts';
import type { Lines } from './spans.ts';

/** History entries of the same simulated instant are a few nanoseconds apart, always less than this. */
export const instantNs = 1000;

/** The title of a primary whose role does not imply that it is one, such as a broker that leads a partition. */
export const anyPrimary = 'a primary';

/** Returns a function that gives a primary's title. That is its role, unless other nodes have had that role too. */
export function titlesOf(changes: readonly NodeChange[]): (change: NodeChange) => string {
  const nonPrimaryRoles = new Set(changes.flatMap(({ role, primary }) => (primary ? [] : role)));
  return ({ role }) => (nonPrimaryRoles.has(role) ? anyPrimary : role);
}

/**
 * Returns the latest time at which a role change certainly precedes a history line. If another line follows in the same
 * instant, such as the heal, the changes of that instant may be its effects.
 */
export function certainUntilNs(lines: Lines, line: number): number {
  const { time } = lines.op(line);
  return line + 1 < lines.length && lines.op(line + 1).time - time < instantNs ? time - instantNs : time;
}

/** Returns the last change of each node that believed it was a primary at `timeNs`. */
export function primariesAt(changes: readonly NodeChange[], timeNs: number): readonly NodeChange[] {
  const last = new Map<string, NodeChange>();
  for (const change of changes) if (change.time <= timeNs) last.set(change.node, change);
  return [...last.values()].filter(({ primary }) => primary);
}

/** Returns the changes by which a node became a primary, or began a new term in a primary's role. Resuming is neither. */
export function promotionsIn(changes: readonly NodeChange[]): readonly NodeChange[] {
  const titleOf = titlesOf(changes);
  const last = new Map<string, NodeChange>();
  return changes.filter((change) => {
    if (change.role === 'paused') return false;
    const before = last.get(change.node);
    last.set(change.node, change);
    if (!change.primary || !before?.primary) return change.primary;
    return titleOf(change) !== anyPrimary && (change.role !== before.role || change.term !== before.term);
  });
}

/** Returns a clause such as `n2 becomes leader in term 4`. */
export const describePromotion = ({ node, term }: NodeChange, title: string): string =>
  `${node} becomes ${title}${term > 0 && title !== anyPrimary ? ` in term ${term}` : ''}`;
