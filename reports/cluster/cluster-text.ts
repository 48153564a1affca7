/** The wording of a cluster's trace. It states facts, and claims no cause. */

import { groupBy } from '../../checkers/group-by.ts';
import type { ClusterEvent, ClusterTrace } from '../../harness/explanations/cluster-trace.ts';
import { messageOf } from '../../harness/recording/log-kinds.ts';
import { displayList, displayText, displayTime, plural, truncate } from '../../history/display.ts';

export interface Row extends Pick<ClusterEvent, 'kind' | 'atNs' | 'node' | 'text'> {
  /** The words before the text. */
  readonly label?: string;
  /** The log line with which this one is compared. */
  readonly counterpart?: string;
}

export const clusterTitle = 'The cluster up to the violation';

const changeLabels = { lower: 'logs a lower number', replaced: 'logs another word', new: 'first logs' } as const;

/** A changed log line has a second row for the earlier line. */
function rowsOfEvent(event: ClusterEvent): readonly Row[] {
  const { kind, change, text } = event;
  if (kind === 'fault') return [{ ...event, label: 'fault' }];
  if (kind === 'unsynced-write') return [{ ...event, label: 'not synced' }];
  if (change === undefined) return [event];
  const { earlier } = change;
  const row = { ...event, label: changeLabels[change.kind] };
  if (earlier === undefined) return [row];
  return [
    { ...earlier, kind, label: 'logs', counterpart: text },
    { ...row, counterpart: earlier.text },
  ];
}

export const rowsOf = (events: readonly ClusterEvent[]): readonly Row[] =>
  events.flatMap(rowsOfEvent).sort((a, b) => a.atNs - b.atNs);

export const timeOf = ({ atNs }: Row): string => (atNs === 0 ? 'start' : displayTime(atNs));

const leadingWords = 3;

/** Shortens a log line by its header first, and keeps the words in which it differs from its counterpart. */
function fitted({ kind, text, counterpart }: Row, width: number): string {
  if (kind !== 'log' || text.length <= width) return truncate(text, width);
  if (counterpart === undefined) return truncate(messageOf(text), width);
  const differsInHeader = messageOf(text) === messageOf(counterpart);
  const [words = [], others = []] = [text, counterpart].map((each) =>
    (differsInHeader ? each : messageOf(each)).split(' '),
  );
  const differs = (index: number): boolean => words[index] !== others[index];
  if (words.slice(0, words.findLastIndex((_, i) => differs(i)) + 1).join(' ').length < width)
    return truncate(words.join(' '), width);
  // A bare number needs the word before it.
  const isKept = (i: number): boolean =>
    i < leadingWords || differs(i) || (differs(i + 1) && /^\d/.test(words[i + 1] ?? ''));
  return truncate(words.flatMap((word, i) => (isKept(i) ? word : isKept(i - 1) ? '…' : [])).join(' '), width);
}

/** Nodes that restart together share a line. */
function withRestartsJoined(rows: readonly Row[]): readonly Row[] {
  const groups = groupBy(rows, (row) => (row.kind === 'restart' ? timeOf(row) : row));
  return [...groups.values()].map((group) => {
    const first = group[0]!;
    const nodes = group.flatMap(({ node }) => node ?? []).sort();
    return group.length === 1 ? first : { kind: 'restart', atNs: first.atNs, text: `${displayList(nodes)} restart` };
  });
}

const textWidthMin = 30;
const linesMinDefault = 14;

/** Returns a title and the events of the lowest ranks, in `linesMax` lines, or `linesMin` if that is more. Returns nothing if there is no event. */
export function describeCluster(
  trace: ClusterTrace | undefined,
  linesMax: number,
  columns: number,
  linesMin = linesMinDefault,
): readonly string[] {
  if (trace === undefined || trace.events.length === 0) return [];
  const shown = new Set<ClusterEvent>();
  const shownRows = (): readonly Row[] => withRestartsJoined(rowsOf(trace.events.filter((event) => shown.has(event))));
  for (const event of trace.events.toSorted((a, b) => a.rank - b.rank)) {
    shown.add(event);
    if (shownRows().length >= Math.max(linesMin, linesMax)) shown.delete(event);
  }
  const rows = shownRows();
  const timeWidth = Math.max(...rows.map((row) => timeOf(row).length));
  const nodeWidth = Math.max(...rows.map(({ node = '' }) => node.length));
  const lines = rows.map((row) => {
    const { node = '', label } = row;
    const start = `    ${timeOf(row).padStart(timeWidth)}  ${node.padEnd(nodeWidth)}  ${label ? `${label}: ` : ''}`;
    return displayText(start + fitted(row, Math.max(textWidthMin, columns - start.length)));
  });
  const omitted = trace.omitted + trace.events.length - shown.size;
  return [`  ${clusterTitle}${omitted === 0 ? '' : ` (${plural(omitted, 'event')} omitted)`}:`, ...lines];
}
