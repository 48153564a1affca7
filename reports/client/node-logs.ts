/** Makes the node logs searchable and keeps them in sync with the timeline. */
import { element } from './elements.ts';
import type { Range } from './range.ts';
import { onRoute, record } from './router.ts';
import { canFetch, DebouncedFetcher } from './server-queries.ts';

/** How much time to show on each side of a log line's link. */
const aroundMs = 250;

interface LogLine {
  readonly timeNs: number;
  readonly node: string;
  readonly text: string;
}

export function mountNodeLogs(range: Range | undefined): void {
  const search = document.querySelector<HTMLInputElement>('#log-search');
  const found = document.querySelector('#log-found');
  const body = document.querySelector<HTMLElement>('#log-lines tbody');
  const choice = document.querySelector<HTMLSelectElement>('#log-node');
  if (search === null || choice === null || found === null || body === null) return;
  let rows = [...body.querySelectorAll<HTMLElement>('tr')];
  const box = body.closest<HTMLElement>('.scroll');

  const filter = (): void => {
    const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
    let count = 0;
    for (const row of rows) {
      const text = (row.textContent ?? '').toLowerCase();
      const isOfOther = choice.value !== '' && row.children[1]?.textContent !== choice.value;
      row.hidden = isOfOther || !words.every((word) => text.includes(word));
      if (!row.hidden) count++;
    }
    found.textContent = count === 1 ? '1 line' : `${count} lines`;
  };

  /** Highlights the lines in the visible time range and scrolls to the first. */
  const mark = (): void => {
    if (range === undefined || box === null) return;
    let first: HTMLElement | undefined;
    for (const row of rows) {
      const ms = timeOf(row);
      const isShown = range.min <= ms && ms <= range.max;
      row.classList.toggle('in-sight', isShown && range.span < range.fullMs);
      if (ms >= range.min && !row.hidden) first ??= row;
    }
    box.scrollTop = first === undefined ? body.offsetTop : first.offsetTop - 2 * first.offsetHeight;
  };

  const asker = new DebouncedFetcher('logs');
  const follow = (): void => {
    mark();
    if (!canFetch() || range === undefined) return;
    asker.request(
      { at: (range.min + range.max) / 2, words: `${choice.value} ${search.value}`.trim() },
      async (answer) => {
        const { lines } = (await answer.json()) as { readonly lines: readonly LogLine[] };
        rows = lines.map(rowOf);
        body.replaceChildren(...rows);
        filter();
        mark();
      },
    );
  };

  const update = (): void => {
    filter();
    follow();
  };
  const recordAs = (step: 'push' | 'replace') => (): void => {
    update();
    record('node-logs', { node: choice.value, search: search.value }, step);
  };
  search.addEventListener('input', recordAs('replace'));
  choice.addEventListener('change', recordAs('push'));
  range?.onChange(follow);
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
