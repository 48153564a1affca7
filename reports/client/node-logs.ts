/** Makes the node logs searchable and keeps them in sync with the timeline. */
import { element } from './elements.ts';
import type { Range } from './range.ts';
import { onRoute, writeRoute } from './router.ts';
import { canFetch, DebouncedFetcher } from './server-queries.ts';

/** How much time to show on each side of a log line's link. */
const aroundMs = 250;

interface LogLine {
  readonly timeNs: number;
  readonly node: string;
  readonly text: string;
}

/** @param evidenceMs When the evidence begins. The logs open there while the timeline shows that time. */
export function mountNodeLogs(range: Range | undefined, evidenceMs = 0): void {
  const search = document.querySelector<HTMLInputElement>('#log-search');
  const countLabel = document.querySelector('#log-found');
  const body = document.querySelector<HTMLElement>('#log-lines tbody');
  const choice = document.querySelector<HTMLSelectElement>('#log-node');
  if (search === null || choice === null || countLabel === null || body === null) return;
  let rows = [...body.querySelectorAll<HTMLElement>('tr')];
  const scroller = body.closest<HTMLElement>('.scroll');
  const startOf = ({ min, max }: Range): number => (min <= evidenceMs && evidenceMs <= max ? evidenceMs : min);

  const filter = (): void => {
    const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
    let count = 0;
    for (const row of rows) {
      const text = (row.textContent ?? '').toLowerCase();
      const isOtherNode = choice.value !== '' && row.children[1]?.textContent !== choice.value;
      row.hidden = isOtherNode || !words.every((word) => text.includes(word));
      if (!row.hidden) count++;
    }
    countLabel.textContent = count === 1 ? '1 line' : `${count} lines`;
  };

  /** Highlights the lines in the visible time range and scrolls to the first. */
  const highlightVisibleLines = (): void => {
    if (range === undefined || scroller === null) return;
    let first: HTMLElement | undefined;
    for (const row of rows) {
      const ms = timeOf(row);
      const isShown = range.min <= ms && ms <= range.max;
      row.classList.toggle('in-sight', isShown && range.span < range.fullMs);
      if (ms >= startOf(range) && !row.hidden) first ??= row;
    }
    scroller.scrollTop = first === undefined ? scroller.scrollHeight : first.offsetTop - 2 * first.offsetHeight;
  };

  const fetcher = new DebouncedFetcher('logs');
  const syncWithTimeline = (): void => {
    highlightVisibleLines();
    if (!canFetch() || range === undefined) return;
    fetcher.request({ at: startOf(range), words: `${choice.value} ${search.value}`.trim() }, async (response) => {
      const { lines } = (await response.json()) as { readonly lines: readonly LogLine[] };
      rows = lines.map(rowOf);
      body.replaceChildren(...rows);
      filter();
      highlightVisibleLines();
    });
  };

  const update = (): void => {
    filter();
    syncWithTimeline();
  };
  const recordAs = (step: 'push' | 'replace') => (): void => {
    update();
    writeRoute('node-logs', { node: choice.value, search: search.value }, step);
  };
  search.addEventListener('input', recordAs('replace'));
  choice.addEventListener('change', recordAs('push'));
  range?.onChange(syncWithTimeline);
  onRoute('node-logs', (params) => {
    choice.value = params.get('node') ?? '';
    search.value = params.get('search') ?? '';
    update();
  });
}

const timeOf = (row: Element): number => Number(row.querySelector<HTMLElement>('.moment')?.dataset.ms);

/** Builds a table row with the same structure as the prerendered ones. */
function rowOf({ timeNs, node, text }: LogLine): HTMLElement {
  const ms = timeNs / 1e6;
  const href = `#op-timeline?from=${Math.max(0, ms - aroundMs)}&to=${ms + aroundMs}`;
  const link = element('a', { class: 'moment', href, 'data-ms': ms }, `${(ms / 1e3).toFixed(3)} s`);
  return element('tr', {}, element('th', { scope: 'row' }, link), element('td', {}, node), element('td', {}, text));
}
