/** Describes the faults, restarts, and leader changes during a violation and immediately before it. */

import type { KeyFailure } from '../../checkers/linearizable/evidence.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import { inverses } from '../../harness/spec/fault.ts';
import { displayList, displayMs, displayText, displayTime, plural, truncate } from '../../history/display.ts';
import type { FaultWindow } from './fault-windows.ts';
import { anyPrimary, certainUntilNs, describePromotion, instantNs, promotionsIn, titlesOf } from './roles.ts';
import type { Lines } from './spans.ts';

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
 * Returns a sentence such as `At the violation (4.100 s), the partition had healed 8 ms earlier; n2 had resumed 3 ms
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
  const earlier = changes.filter(({ time }) => time <= certainNs);
  const uncertain = new Set(changes.filter(({ time }) => certainNs < time && time <= toNs).map(({ node }) => node));
  const titleOf = titlesOf(changes);
  const changesOf = (node: string): readonly NodeChange[] => earlier.filter((change) => change.node === node);
  const all = [...new Set(earlier.map(({ node }) => node))];
  // Leaders are relevant because the named nodes depend on them.
  const relevantNodes = all.filter((node) => nodes.includes(node) || changesOf(node).at(-1)?.primary === true);
  const nodeEvents = all.flatMap((node) => {
    const nodeChanges = changesOf(node);
    return [
      ...(relevantNodes.includes(node) ? lastOutage(nodeChanges) : []),
      ...(nodes.includes(node) ? lastStepDown(nodeChanges, titleOf) : []),
      ...(uncertain.has(node) ? [] : currentLeadership(nodeChanges, titleOf)),
    ];
  });
  const clauses = [...lastHealedFault(windows, toNs, relevantNodes), ...nodeEvents]
    .filter(({ timeNs }) => timeNs >= fromNs - recentNs)
    .sort((a, b) => a.timeNs + (a.lagNs ?? 0) - (b.timeNs + (b.lagNs ?? 0)))
    .slice(-clausesMax)
    .map(({ timeNs, clause }) => clause(toNs - timeNs < instantNs ? undefined : displayMs((toNs - timeNs) / 1e6)));
  if (clauses.length === 0) return undefined;
  return displayText(`At the violation (${displayTime(toNs)}), ${clauses.join('; ')}.`);
}

type TitleOf = (change: NodeChange) => string;

const isStopped = ({ role }: NodeChange): boolean => role === 'down' || role === 'paused';

/** Times do not order the events of one instant, so the clause for the violation's instant claims no order. */
const clauseOf =
  (subject: string, verb: string): RecentEvent['clause'] =>
  (age) =>
    age === undefined
      ? `${subject} ${verb.replace(/^been /, 'was ')} in that instant`
      : `${subject} had ${verb} ${age} earlier`;

const eventOf = ({ node, time }: NodeChange, verb: string): RecentEvent => ({
  timeNs: time,
  clause: clauseOf(node, verb),
});

function lastOutage(nodeChanges: readonly NodeChange[]): readonly RecentEvent[] {
  const at = nodeChanges.findLastIndex(isStopped);
  const [stop, recovery] = [nodeChanges[at], nodeChanges[at + 1]];
  if (stop === undefined) return [];
  if (recovery === undefined) return [eventOf(stop, stop.role === 'down' ? 'crashed' : 'been paused')];
  return [eventOf(recovery, stop.role === 'down' ? 'finished restarting' : 'resumed')];
}

function lastStepDown(nodeChanges: readonly NodeChange[], titleOf: TitleOf): readonly RecentEvent[] {
  const at = nodeChanges.findLastIndex(({ primary }) => primary);
  const [last, next] = [nodeChanges[at], nodeChanges[at + 1]];
  if (last === undefined || next === undefined || isStopped(next)) return [];
  return [eventOf(next, titleOf(last) === 'leader' ? 'stepped down' : `stopped being ${titleOf(last)}`)];
}

/** Describes how long a node has been a primary, counting pauses. Ignores a node that started as one. */
function currentLeadership(nodeChanges: readonly NodeChange[], titleOf: TitleOf): readonly RecentEvent[] {
  const unpaused = nodeChanges.filter(({ role }) => role !== 'paused');
  const at = unpaused.findLastIndex(({ primary }) => !primary);
  const promotion = unpaused[at + 1];
  if (at < 0 || promotion === undefined || unpaused[at]?.role === 'down') return [];
  const title = unpaused.slice(at + 1).every(({ role }) => role === promotion.role) ? titleOf(promotion) : anyPrimary;
  const clause = (age?: string): string =>
    `${promotion.node} ${age === undefined ? `became ${title} in that instant` : `had been ${title} for ${age}`}`;
  return [{ timeNs: promotion.time, clause }];
}

const isOutage = (f: string): boolean => f === 'pause' || inverses.start?.some((name) => name === f) === true;

/** Describes the most recently healed fault. Skips kills and pauses that a node's own clause already covers. */
function lastHealedFault(
  windows: readonly FaultWindow[],
  toNs: number,
  relevantNodes: readonly string[],
): readonly RecentEvent[] {
  const [last] = windows
    .filter(({ f, healed, endNs }) => healed && endNs <= toNs && f !== 'any-order' && f !== 'upgrade')
    .filter(({ f, nodes }) => !(isOutage(f) && nodes.some((node) => relevantNodes.includes(node))))
    .sort((a, b) => b.endNs - a.endNs);
  if (last === undefined) return [];
  // "The partition had healed" would mislead during the next one.
  if (
    windows.some(
      ({ label, f, startNs, endNs }) =>
        (f === 'partition' ? f === last.f : label === last.label) && startNs <= toNs && toNs < endNs,
    )
  )
    return [];
  const clause =
    last.f === 'partition' ? clauseOf('the partition', 'healed') : clauseOf(`the fault "${last.label}"`, 'ended');
  // Sort it before the nodes' reactions in the same instant.
  return [{ timeNs: last.endNs, lagNs: -instantNs, clause }];
}

/** Only this many of the latest events are listed. */
const eventsMax = 10;

/**
 * Returns a timestamped phrase for each event between the missed write (or otherwise the first conflicting op) and the
 * impossible op. Returns an empty list if the history has no times.
 */
export function eventsBetween(
  { clash, conflict, minimal, completion }: KeyFailure,
  windows: readonly FaultWindow[],
  changes: readonly NodeChange[],
  lines: Lines,
): readonly string[] {
  const first = clash?.by ?? (conflict ?? minimal)[0];
  if (first === undefined || completion < 0 || completion >= lines.length) return [];
  const [fromNs, toNs] = [lines.op(first).time, lines.op(completion).time];
  const isBetween = (timeNs: number): boolean => fromNs <= timeNs && timeNs <= toNs;
  const continues = ({ f, endNs }: FaultWindow): boolean =>
    f === 'upgrade' && windows.some((other) => other.f === f && other.startNs === endNs);
  const faults = windows.flatMap((window) => [
    { timeNs: window.startNs, text: window.detail === '' ? window.label : `${window.label}: ${window.detail}` },
    ...(window.healed && !continues(window) ? [{ timeNs: window.endNs, text: `${window.label} ends` }] : []),
  ]);
  const [titleOf, untilNs] = [titlesOf(changes), certainUntilNs(lines, completion)];
  const promotions = promotionsIn(changes)
    .filter(({ time }) => fromNs < time && time <= untilNs)
    .map((change) => ({ timeNs: change.time, text: describePromotion(change, titleOf(change)) }))
    // In some systems every request makes a node a primary, which must not displace the faults.
    .slice(-Math.max(eventsMax / 2, eventsMax - faults.filter(({ timeNs }) => isBetween(timeNs)).length));
  // Within one instant, sort a node's reaction after the fault that caused it.
  return [
    ...faults.map((each) => ({ ...each, lagNs: 0 })),
    ...promotions.map((each) => ({ ...each, lagNs: instantNs })),
  ]
    .filter(({ timeNs }) => isBetween(timeNs))
    .sort((a, b) => a.timeNs + a.lagNs - (b.timeNs + b.lagNs))
    .slice(-eventsMax)
    .map(({ timeNs, text }) => displayText(`${displayTime(timeNs)}: ${text}`));
}

const detailMax = 80;
/** More faults are only counted. */
const listedMax = 3;

/** Returns the faults that were active at some point from history index `from` to `to`. */
export const faultsWithin = (windows: readonly FaultWindow[], from: number, to: number): readonly FaultWindow[] =>
  windows.filter((window) => window.from <= to && (!window.healed || window.to > from));

/**
 * Returns a sentence such as `Faults in that time: partition (n1 | n2 n3) from 4.1 s; kill n2 from 5.0 s.` One run
 * cannot show that a fault caused a violation, so the sentence claims no cause and never singles out one of several faults.
 */
export function describeContext(faults: readonly FaultWindow[], period = 'in that time'): string {
  if (faults.length === 0) return `No fault was active ${period}.`;
  if (faults.length <= listedMax) return `Faults ${period}: ${faults.map(describeFault).join('; ')}.`;
  const counts = [...new Set(faults.map(({ f }) => f))].map(
    (kind) => `${faults.filter(({ f }) => f === kind).length} × ${displayText(kind)}`,
  );
  return `${plural(faults.length, 'fault')} ${period}: ${displayList(counts)}.`;
}

export function describeFault({ f, label, detail, startNs }: FaultWindow): string {
  // A partition that does not split the nodes into groups is described by its shape if its links are too many to list.
  const hasDetail = detail !== '' && (f !== 'partition' || label === f || detail.includes('|') || detail.length <= 40);
  const name = displayText(f === 'partition' && hasDetail && !label.includes(' at ') ? f : label);
  const startText = Number.isFinite(startNs) ? ` from ${displayTime(startNs)}` : '';
  return `${name}${hasDetail ? ` (${truncate(displayText(detail), detailMax)})` : ''}${startText}`;
}
