/** The timeline view, and the data from which the script draws it. */

import { firstWhere } from '../../checkers/binary-search.ts';
import type { RecordedMessages } from '../../harness/recording/message-log.ts';
import { displayCount, displayMs, displayTime } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { type FaultWindow, type Phase, readFaults } from '../explain/fault-windows.ts';
import { nodesIn } from '../explain/finding-trace.ts';
import { type Lines, readSpans, type Span } from '../explain/spans.ts';
import { type Measurements, measure } from '../explain/throughput.ts';
import type { Backdrop } from './evidence-picture.ts';
import { faultColor } from './fault-color.ts';
import { type Markup, markup } from './markup.ts';
import { section, table, truncationHint } from './page.ts';
import { columnNames, encodePage, neverUs, opTypes, type PageHead, type PageProblem, packOps } from './page-data.ts';
import { type ExplainedResults, problemsIn } from './problems.ts';
import { type Pane, panes, withCount } from './shell.ts';

export interface Timeline extends Backdrop {
  readonly phases: readonly Phase[];
  readonly measured: Measurements;
  readonly problems: readonly PageProblem[];
  readonly nodes: readonly string[];
  readonly concurrency: number;
  readonly opsTotal: number;
  readonly messages?: RecordedMessages | undefined;
}

/** Reads the faults, measurements, and problems of a history. */
export function timelineOf(
  lines: Lines,
  results: ExplainedResults,
  cluster: Pick<Timeline, 'nodes' | 'concurrency' | 'opsTotal' | 'messages'>,
): Timeline {
  const { windows: faults, phases } = readFaults(lines, cluster.nodes);
  const problems = problemsIn(results, lines);
  const { nodeChanges = [] } = results;
  return { ...cluster, lines, faults, phases, nodeChanges, problems, hasTimeline: true, measured: measure(lines) };
}

/** If a history has more ops, the page embeds only those around violations and faults. */
const opsShownMax = 100_000;
/** The total number of history entries to embed around the starts and ends of faults. */
const faultLinesMax = 60_000;
/** The first problem is embedded in full up to this number of entries, and the others up to a tenth of it. */
const problemLinesMax = 20_000;
/** The number of entries to embed on each side of the ops of a longer problem. */
const linesAround = 500;
const faultsListedMax = 500;

/** Returns the ops to embed: all of them, or for a long history those near violations and faults. */
export function embeddedOps({ lines, opsTotal, problems, faults }: Timeline): Span[] {
  if (opsTotal <= opsShownMax) return readSpans(lines);
  const isIncluded = new Uint8Array(lines.length);
  const include = (from: number, to: number): void => void isIncluded.fill(1, Math.max(0, from), Math.max(0, to));
  const lineAt = (ms: number): number => firstWhere(0, lines.length, (line) => lines.op(line).time >= ms * 1e6);
  problems.forEach(({ ops, startMs, endMs, atMs }, rank) => {
    // Cover the margin that the timeline shows around the problem.
    const aroundMs = (endMs - startMs) / 2 + 5;
    const [from, to] = [lineAt(startMs - aroundMs), lineAt(endMs + aroundMs)];
    if (to - from < (rank === 0 ? problemLinesMax : problemLinesMax / 10)) include(from, to);
    else for (const line of [...ops, lineAt(atMs)]) include(line - linesAround, line + linesAround);
  });
  const faultLines = faults.flatMap(({ from, to }) => [from, to]);
  const linesEach = Math.floor(Math.min(faultLinesMax, lines.length / 20) / Math.max(1, faultLines.length));
  for (const line of faultLines) include(line - linesEach / 4, line + linesEach);
  return readSpans(lines, ({ index }: Op) => isIncluded[index] === 1);
}

export function encodeTimeline(timeline: Timeline, spans: readonly Span[]): Uint8Array {
  const { measured, concurrency, nodes, faults, phases, nodeChanges, problems, messages, opsTotal } = timeline;
  const { texts, columns } = packOps(spans);
  const rangeMsOf = ({ startNs, endNs }: Phase | FaultWindow) => ({ startMs: startNs / 1e6, endMs: endNs / 1e6 });
  const head: PageHead = {
    durationMs: Math.max(1, measured.durationNs / 1e6),
    concurrency,
    nodes,
    texts,
    throughput: measured.throughput,
    faults: faults.map((fault) => {
      const { f, label, detail, healed } = fault;
      return { f, color: faultColor(f), label, detail, healed, ...rangeMsOf(fault) };
    }),
    phases: phases.map((phase) => ({ name: phase.name, ...rangeMsOf(phase) })),
    nodeChanges: nodeChanges.map(({ time, ...change }) => ({ timeMs: time / 1e6, ...change })),
    problems,
    ...(messages === undefined ? {} : { messages }),
    opsTotal,
    opTypes,
    neverUs,
    columns: columnNames,
  };
  return encodePage(head, columns);
}

/** Renders `text` as a link to a stretch of the timeline, with a margin on both sides. */
export function timelineLink(text: string, fromNs: number, toNs = fromNs): Markup {
  const marginNs = Math.max(250e6, (toNs - fromNs) / 4);
  const [from, to] = [Math.max(0, fromNs - marginNs), toNs + marginNs].map((ns) => Math.round(ns / 1e3) / 1e3);
  return markup`<a class="moment" data-ms="${fromNs / 1e6}" href="#op-timeline?from=${from!}&amp;to=${to!}">${text}</a>`;
}

const needsScript = markup`<noscript><p>This drawing requires JavaScript.</p></noscript>`;

const causalColors = markup`<span class="swatch before"></span>may have caused the selection, <span class="swatch after"></span>may follow from it, and concurrent events fade.`;

const ops = ({ messages }: Timeline, isSampled: boolean): Markup =>
  section(
    'op-timeline',
    'Op timeline',
    needsScript,
    markup`<div class="toolbar"><div id="ops-tools" class="tools"></div><p class="search"><span id="op-count" role="status"></span><label>Find an op <input class="field" type="search" id="op-search" placeholder="write 3"></label></p></div><ol id="op-hits" hidden></ol><p class="hint"><span id="ops-time"></span><span id="ops-rest" role="status"></span></p><div id="ops" class="canvas-block" tabindex="0" role="group" aria-labelledby="op-timeline" aria-describedby="help"></div><p id="ops-said" class="said" aria-live="polite"></p>${
      isSampled
        ? markup`<p class="hint">This run is long, so the page includes only the ops around violations and faults. <span class="unserved">Open it with <code>ftest serve</code> to see the rest.</span><span class="served">Zoom in anywhere to load the rest from the run's folder.</span></p>`
        : null
    }<details><summary>How to read the timeline</summary><p class="hint">Each row is one client. After an op ends as info (outcome unknown), the client continues under a new process number, because that op may still take effect. The ops of the evidence are outlined.</p>${
      messages === undefined
        ? null
        : markup`<p class="hint">Each arrow is a message, from its sending to its delivery. Lost messages end in a cross. Select an op or a message to see the causal order: ${causalColors}</p>`
    }</details>`,
  );

const diagram = ({ sentUs, total }: RecordedMessages): Markup =>
  section(
    'message-diagram',
    'Message diagram',
    needsScript,
    markup`<div id="sequence-tools" class="tools"></div><div id="sequence" tabindex="0" role="group" aria-labelledby="message-diagram" aria-describedby="help"></div><p id="sequence-said" class="said" aria-live="polite"></p><p class="hint wide">One row per message, in the order of sending. An arrow ends where its message arrived, or in a cross if it was lost. ${causalColors}${
      sentUs.length < total
        ? ` The page includes ${displayCount(sentUs.length)} of ${displayCount(total)} messages, around the first violation or fault.`
        : ''
    }</p>`,
  );

const charts = section(
  'over-time',
  'Charts',
  needsScript,
  markup`<p class="hint" id="overview-time"></p><div id="overview" class="canvas-block" tabindex="0" role="group" aria-labelledby="over-time" aria-describedby="help"></div>`,
);

function faultList(faults: readonly FaultWindow[]): Markup {
  if (faults.length === 0) return section('faults', 'Faults', markup`<p>No faults were injected.</p>`);
  const shown = faults.slice(0, faultsListedMax);
  const hasDetail = shown.some(({ detail }) => detail !== '');
  const rows = shown.map(({ f, label, detail, startNs, endNs, healed }) => [
    markup`<span class="swatch fault-${faultColor(f)}"></span>${label}`,
    timelineLink(displayTime(startNs), startNs, endNs),
    // Round to microseconds, so that an immediate restart shows a duration of 0.
    ...[healed ? displayTime(endNs) : 'never healed', displayMs(Math.round((endNs - startNs) / 1e3) / 1e3)].map(
      (time) => markup`<span class="whole">${time}</span>`,
    ),
    ...(hasDetail ? [detail] : []),
  ]);
  return section(
    'faults',
    'Faults',
    table('Faults', ['Fault', 'From', 'To', 'Duration', ...(hasDetail ? ['Detail'] : [])], rows),
    truncationHint(shown.length, faults.length),
  );
}

export const hasMessages = ({ messages }: Timeline): boolean => (messages?.sentUs.length ?? 0) > 0;

export const timelineView = (timeline: Timeline, isSampled: boolean): Pane => ({
  id: 'timeline',
  label: 'Timeline',
  content: panes('Timeline', 'row', [
    { id: 'ops-pane', label: 'Ops', content: ops(timeline, isSampled) },
    ...(hasMessages(timeline)
      ? [{ id: 'messages-pane', label: 'Messages', content: diagram(timeline.messages!) }]
      : []),
    { id: 'charts-pane', label: 'Latency and throughput', content: charts },
    {
      id: 'faults-pane',
      label: withCount('Faults', displayCount(timeline.faults.length)),
      content: faultList(timeline.faults),
    },
  ]),
});

/** The limits that keep the page small and the timeline legible. */
const linesMax = 60_000;
const clientsMax = 200;

/**
 * Returns undefined if the history is too long, or its times or processes do not fit on a timeline.
 *
 * Prepares the timeline of an imported history, which comes without a test that says how many clients it had.
 */
export function importedTimelineOf(history: History, results: ExplainedResults): Timeline | undefined {
  if (history.length > linesMax || !hasRelativeTimes(history)) return undefined;
  const spans = readSpans(history);
  const concurrency = clientsOf(spans);
  if (concurrency === undefined) return undefined;
  return timelineOf(history, results, { nodes: nodesIn(history), concurrency, opsTotal: spans.length });
}

/** Whether every entry has a time that counts from the start of the run, in the order of the lines. */
function hasRelativeTimes(history: History): boolean {
  let last = 0;
  for (let line = 0; line < history.length; line++) {
    // Recorders that run on several threads swap neighboring lines.
    if (!(history.time(line) >= last - 1e9)) return false;
    last = Math.max(last, history.time(line));
  }
  return last > 0 && history.time(0) < 0.9 * last;
}

/** Returns the least number of clients with which no two ops overlap, if process `p` belongs to client `p % clients`. */
function clientsOf(spans: readonly Span[]): number | undefined {
  if (spans.length === 0 || spans.some(({ process }) => !Number.isInteger(process) || process < 0)) return undefined;
  for (let clients = 1; clients <= clientsMax; clients++) {
    const busyUntil = new Int32Array(clients);
    const fits = spans.every(({ process, index, completion = index }) => {
      const isFree = busyUntil[process % clients]! <= index;
      busyUntil[process % clients] = completion;
      return isFree;
    });
    if (fits) return clients;
  }
  return undefined;
}
