/** Describes the restarts, leader changes, and healed faults that immediately preceded a violation. */
import { inverses } from '../../harness/fault.ts';
import type { NodeChange } from '../../harness/ports.ts';
import { displayMs, displayText, displayTime } from '../../history/display.ts';
import type { FaultWindow } from './fault-windows.ts';
import { anyPrimary, instantNs, titlesOf } from './roles.ts';

/** Events more than this long before the first op of a violation are unlikely to be related. */
const recentNs = 2e9;
const clausesMax = 4;

/** The time from the first op of a violation until its evidence is complete. */
export interface TimeRange {
  readonly fromNs: number;
  readonly toNs: number;
}

interface RecentEvent {
  readonly timeNs: number;
  /** An offset that affects only the sort order. */
  readonly lagNs?: number;
  /** @param age The formatted time until the violation, or undefined if both are in the same instant. */
  clause(age: string | undefined): string;
}

/**
 * Returns a sentence such as `At the violation (4.100 s), the partition had healed 8 ms earlier; n2 had restarted 3 ms
 * earlier.`, or undefined if nothing happened. Covers `nodes` and the current primaries.
 *
 * @param certainNs Role changes between this time and `toNs` may have followed the violation.
 */
export function describeRecentEvents(
  nodes: readonly string[],
  { fromNs, toNs }: TimeRange,
  changes: readonly NodeChange[],
  windows: readonly FaultWindow[],
  certainNs = toNs,
): string | undefined {
  const past = changes.filter(({ time }) => time <= certainNs);
  const uncertain = new Set(changes.filter(({ time }) => certainNs < time && time <= toNs).map(({ node }) => node));
  const titleOf = titlesOf(changes);
  const changesOf = (node: string): readonly NodeChange[] => past.filter((change) => change.node === node);
  const all = [...new Set(past.map(({ node }) => node))];
  // Leaders are relevant because the named nodes depend on them.
  const relevant = all.filter((node) => nodes.includes(node) || changesOf(node).at(-1)?.primary === true);
  const ofNodes = all.flatMap((node) => {
    const nodeChanges = changesOf(node);
    return [
      ...(relevant.includes(node) ? lastOutage(nodeChanges) : []),
      ...(nodes.includes(node) ? lastStepDown(nodeChanges, titleOf) : []),
      ...(uncertain.has(node) ? [] : currentLeadership(nodeChanges, titleOf)),
    ];
  });
  const clauses = [...lastHealedFault(windows, toNs, relevant), ...ofNodes]
    .filter(({ timeNs }) => timeNs >= fromNs - recentNs)
    .sort((a, b) => a.timeNs + (a.lagNs ?? 0) - (b.timeNs + (b.lagNs ?? 0)))
    .slice(-clausesMax)
    .map(({ timeNs, clause }) => clause(toNs - timeNs < instantNs ? undefined : displayMs((toNs - timeNs) / 1e6)));
  if (clauses.length === 0) return undefined;
  return displayText(`At the violation (${displayTime(toNs)}), ${clauses.join('; ')}.`);
}

type TitleOf = (change: NodeChange) => string;

const isOut = ({ role }: NodeChange): boolean => role === 'down' || role === 'paused';

/** Times do not order the events of one instant, so the clause for the violation's instant claims no order. */
const clauseOf =
  (subject: string, verb: string): RecentEvent['clause'] =>
  (age) =>
    age === undefined
      ? `${subject} ${verb.replace(/^been /, 'was ')} in that instant`
      : `${subject} had ${verb} ${age} earlier`;

const done = ({ node, time }: NodeChange, verb: string): RecentEvent => ({
  timeNs: time,
  clause: clauseOf(node, verb),
});

function lastOutage(nodeChanges: readonly NodeChange[]): readonly RecentEvent[] {
  const place = nodeChanges.findLastIndex(isOut);
  const [out, back] = [nodeChanges[place], nodeChanges[place + 1]];
  if (out === undefined) return [];
  if (back === undefined) return [done(out, out.role === 'down' ? 'crashed' : 'been paused')];
  return [done(back, out.role === 'down' ? 'restarted' : 'resumed')];
}

function lastStepDown(nodeChanges: readonly NodeChange[], titleOf: TitleOf): readonly RecentEvent[] {
  const place = nodeChanges.findLastIndex(({ primary }) => primary);
  const [last, next] = [nodeChanges[place], nodeChanges[place + 1]];
  if (last === undefined || next === undefined || isOut(next)) return [];
  return [done(next, titleOf(last) === 'leader' ? 'stepped down' : `stopped being ${titleOf(last)}`)];
}

/** Describes how long a node has been a primary, counting pauses. Ignores a node that started as one. */
function currentLeadership(nodeChanges: readonly NodeChange[], titleOf: TitleOf): readonly RecentEvent[] {
  const awake = nodeChanges.filter(({ role }) => role !== 'paused');
  const place = awake.findLastIndex(({ primary }) => !primary);
  const since = awake[place + 1];
  if (place < 0 || since === undefined || awake[place]?.role === 'down') return [];
  const title = awake.slice(place + 1).every(({ role }) => role === since.role) ? titleOf(since) : anyPrimary;
  const clause = (age?: string): string =>
    `${since.node} ${age === undefined ? `became ${title} in that instant` : `had been ${title} for ${age}`}`;
  return [{ timeNs: since.time, clause }];
}

const isOutage = (f: string): boolean => f === 'pause' || inverses.start?.some((name) => name === f) === true;

/** Describes the most recently healed fault. Skips kills and pauses that a node's own clause already covers. */
function lastHealedFault(
  windows: readonly FaultWindow[],
  toNs: number,
  relevant: readonly string[],
): readonly RecentEvent[] {
  const [last] = windows
    .filter(({ f, healed, endNs }) => healed && endNs <= toNs && f !== 'any-order' && f !== 'upgrade')
    .filter(({ f, nodes }) => !(isOutage(f) && nodes.some((node) => relevant.includes(node))))
    .sort((a, b) => b.endNs - a.endNs);
  if (last === undefined) return [];
  const clause =
    last.f === 'partition' ? clauseOf('the partition', 'healed') : clauseOf(`the fault "${last.label}"`, 'ended');
  // Sort it before the nodes' reactions in the same instant.
  return [{ timeNs: last.endNs, lagNs: -instantNs, clause }];
}
