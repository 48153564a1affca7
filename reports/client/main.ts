/** The entry point of the HTML report's script. Decodes the embedded data and draws the interactive parts. */

import type { Drawing } from '../html/drawing-data.ts';
import { mountCharts } from './charts.ts';
import { nemesisLanes, nodeLanes } from './cluster-lanes.ts';
import { mountDrawings } from './drawing.ts';
import { element } from './elements.ts';
import { mountLaneViewers } from './lane-viewer/viewer.ts';
import { mountLanes } from './lanes.ts';
import { mountNodeLogs } from './node-logs.ts';
import { Range } from './range.ts';
import { numberIn, onRoute, startRouter, whenShown, writeRoute } from './router.ts';
import { inflate, Run, secondsText } from './run.ts';
import { mountSequence } from './sequence.ts';
import { loadVisibleOps, mountOpSearch } from './server-queries.ts';
import { mountTimeline } from './timeline.ts';

function legend(run: Run): HTMLElement {
  const names = [...run.head.opTypes, ...(run.head.problems.length > 0 ? ['evidence'] : [])];
  const items = names.map((name) => element('li', {}, element('span', { class: `mark ${name}` }), name));
  return element('ul', { class: 'legend' }, ...items);
}

/** Mounts the charts, which have a time range of their own. */
function mountOverview(run: Run): void {
  const host = document.querySelector<HTMLElement>('#overview');
  if (host === null) return;
  const range = new Range(run.head.durationMs);
  host.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (range.onKey(event.key)) event.preventDefault();
  });
  host.append(legend(run));
  mountCharts(host, run, range);
  range.onChange(() => {
    const [from, to] = [range.min, range.max].map((ms) => Number(ms.toFixed(4)));
    writeRoute('over-time', range.span === range.fullMs ? {} : { from, to }, 'replace');
  });
  onRoute('over-time', (params) => range.set(numberIn(params, 'from') ?? 0, numberIn(params, 'to') ?? range.fullMs));
  const lanes = [...nemesisLanes(run.head), ...nodeLanes(run.head)];
  if (lanes.length > 0) {
    host.append(element('h3', {}, 'Faults and nodes'));
    mountLanes(host, range, lanes, run.head, 'zoom').start();
  }
  showRangeText('overview-time', range);
  loadVisibleOps(run, range);
}

/** Shows the visible time range as text, which screen readers can also announce. */
function showRangeText(id: string, range: Range | undefined): void {
  const host = document.getElementById(id);
  if (host === null || range === undefined) return;
  const updateText = (): void => {
    const { min, max, span, fullMs } = range;
    host.textContent =
      span === fullMs
        ? `Showing the whole run (${secondsText(fullMs)})`
        : `Showing ${secondsText(min, span)} to ${secondsText(max, span)} of ${secondsText(fullMs)}`;
  };
  range.onChange(updateText);
  updateText();
}

/** Returns the data embedded under `id`. A scorecard has none, and a report on several histories has no ops. */
const embeddedData = (id: string): string | undefined => document.getElementById(id)?.textContent ?? undefined;

/** Under `ftest serve` the playground is available at a URL, so the command is replaced with a link. */
function linkPlayground(): void {
  const link = document.querySelector<HTMLAnchorElement>('.playground a');
  if (link === null || !/^(?:127\.0\.0\.1|localhost)$/.test(location.hostname)) return;
  link.hidden = false;
  link.nextElementSibling?.remove();
}

async function start(): Promise<void> {
  startRouter();
  enableCopy();
  linkPlayground();
  enableFigureInteraction();
  const drawings = embeddedData('drawings');
  if (drawings !== undefined) mountDrawings(JSON.parse(new TextDecoder().decode(await inflate(drawings))) as Drawing[]);
  await mountLaneViewers();
  const data = embeddedData('data');
  if (data !== undefined) {
    const run = new Run(await inflate(data));
    whenShown('over-time', () => mountOverview(run));
    whenShown('message-diagram', () => mountSequence(run));
    const timeline = mountTimeline(run);
    showRangeText('ops-time', timeline?.range);
    mountNodeLogs(timeline?.range, run.head.problems[0]?.startMs);
    if (timeline !== undefined) {
      loadVisibleOps(run, timeline.range);
      mountOpSearch(run, (op) => timeline.find(op));
      onRoute('op-timeline', (params) => timeline.restore(params));
    }
  } else mountNodeLogs(undefined);
  document.documentElement.dataset.ready = 'true';
}

start().catch((error: unknown) => {
  const status = document.querySelector('#overview');
  if (status !== null) status.textContent = `The charts could not be drawn: ${String(error)}`;
  throw error;
});

function enableFigureInteraction(): void {
  for (const scroller of document.querySelectorAll('.picture .scroll')) {
    const violatingOp = [...scroller.querySelectorAll('.wrong')].at(-1);
    if (violatingOp !== undefined)
      scroller.scrollLeft = violatingOp.getBoundingClientRect().right - scroller.getBoundingClientRect().right + 24;
  }
  for (const configuration of document.querySelectorAll<HTMLElement>('[data-pending]')) {
    const pending = new Set((configuration.dataset.pending ?? '').split(' '));
    const highlight = (isOn: boolean): void => {
      for (const op of configuration.closest('article')?.querySelectorAll<SVGElement>('.figure .op') ?? []) {
        op.classList.toggle('pending', isOn && pending.has(op.dataset.op ?? ''));
      }
    };
    for (const event of ['pointerenter', 'focus']) configuration.addEventListener(event, () => highlight(true));
    for (const event of ['pointerleave', 'blur']) configuration.addEventListener(event, () => highlight(false));
  }
}

/**
 * Wires up the Copy button. A page opened from a file may be denied clipboard access, so the command is also selected.
 */
function enableCopy(): void {
  const button = document.querySelector<HTMLButtonElement>('#copy');
  const command = document.querySelector<HTMLElement>('#reproduce');
  if (button === null || command === null) return;
  button.addEventListener('click', () => {
    getSelection()?.selectAllChildren(command);
    const flashLabel = (text: string): void => {
      button.textContent = text;
      setTimeout(() => {
        button.textContent = 'Copy';
      }, 1600);
    };
    const copySelection = (): void => flashLabel(document.execCommand('copy') ? 'Copied' : 'Selected');
    if (navigator.clipboard === undefined) copySelection();
    else navigator.clipboard.writeText(command.textContent ?? '').then(() => flashLabel('Copied'), copySelection);
  });
}
