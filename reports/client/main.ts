/** The report page's own code: reads the columns in the page and draws what the markup leaves to be drawn. */

import type { Drawing } from '../html/drawing-data.ts';
import { mountCharts } from './charts.ts';
import { clusterLanes } from './cluster-lanes.ts';
import { mountDrawings } from './drawing.ts';
import { enableCopy, enliven } from './figures.ts';
import { Lanes } from './lanes.ts';
import { mountNodeLogs } from './node-logs.ts';
import { mountOpSearch } from './op-search.ts';
import { Range } from './range.ts';
import { followOps } from './rest.ts';
import { inflate, Run, secondsText } from './run.ts';
import { mountTimeline } from './timeline.ts';

function legend(run: Run): HTMLElement {
  const list = document.createElement('ul');
  list.className = 'legend';
  list.append(
    ...run.head.opTypes.map((type) => {
      const item = document.createElement('li');
      const swatch = document.createElement('span');
      swatch.className = `mark ${type}`;
      item.append(swatch, type);
      return item;
    }),
  );
  return list;
}

/** Gives the stretch of time that the charts show. */
function mountOverview(run: Run): Range | undefined {
  const host = document.querySelector<HTMLElement>('#overview');
  if (host === null) return undefined;
  const range = new Range(run.head.durationMs);
  host.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (range.onKey(event.key)) event.preventDefault();
  });
  host.append(legend(run));
  mountCharts(host, run, range);
  const lanes = clusterLanes(run.head);
  if (lanes.length > 0) {
    const title = document.createElement('h3');
    title.textContent = 'Faults and nodes';
    host.append(title);
    new Lanes(host, range, lanes, run.head.faults, 'zoom').redraw();
  }
  return range;
}

/** Says in numbers what is shown, for those too who cannot see it. */
function sayRange(id: string, range: Range | undefined): void {
  const host = document.getElementById(id);
  if (host === null || range === undefined) return;
  const say = (): void => {
    const { min, max, span, fullMs } = range;
    host.textContent =
      span === fullMs
        ? `Shown: the whole run, ${secondsText(fullMs)}`
        : `Shown: ${secondsText(min, span)} to ${secondsText(max, span)} of ${secondsText(fullMs)}`;
  };
  range.onChange(say);
  say();
}

/** What an element of the page holds; a page about a history alone has no charts. */
const packed = (id: string): string | undefined => document.getElementById(id)?.textContent ?? undefined;

/** Where `ftest serve` shows the report, it has the playground, too: a link says more than a command. */
function linkPlayground(): void {
  const link = document.querySelector<HTMLAnchorElement>('.playground a');
  if (link === null || !/^(?:127\.0\.0\.1|localhost)$/.test(location.hostname)) return;
  link.hidden = false;
  link.nextElementSibling?.remove();
}

async function start(): Promise<void> {
  enableCopy();
  linkPlayground();
  enliven();
  mountDrawings(JSON.parse(new TextDecoder().decode(await inflate(packed('drawings') ?? ''))) as Drawing[]);
  const data = packed('data');
  if (data !== undefined) {
    const run = new Run(await inflate(data));
    const overview = mountOverview(run);
    const timeline = mountTimeline(run);
    sayRange('overview-time', overview);
    sayRange('ops-time', timeline?.range);
    mountNodeLogs(timeline?.range);
    // At first the charts show the whole run, and the ops where it went wrong.
    if (timeline !== undefined) {
      overview?.follow(timeline.range);
      followOps(run, timeline.range);
      mountOpSearch(run, (op) => timeline.find(op));
    }
  }
  document.documentElement.dataset.ready = 'true';
}

start().catch((error: unknown) => {
  const said = document.querySelector('#overview');
  if (said !== null) said.textContent = `The charts could not be drawn: ${String(error)}`;
  throw error;
});
