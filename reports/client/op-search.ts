/** Full-text search for ops. It queries `ftest serve` if available, and the embedded ops otherwise. */

import type { FoundOps } from '../html/page-data.ts';
import { button, element } from './elements.ts';
import { opDetails, type Run } from './run.ts';
import { canFetch, DebouncedFetcher } from './server-queries.ts';

const foundMax = 50;

export function mountOpSearch(run: Run, goTo: (op: FoundOps['ops'][number]) => void): void {
  const search = document.querySelector<HTMLInputElement>('#op-search');
  const count = document.querySelector('#op-count');
  const resultList = document.querySelector<HTMLElement>('#op-hits');
  if (search === null || count === null || resultList === null) return;
  const fetcher = new DebouncedFetcher('found');
  const show = ({ ops, isAll }: FoundOps): void => {
    resultList.replaceChildren(...ops.map((op) => resultItem(op, goTo)));
    resultList.hidden = ops.length === 0;
    count.textContent = isAll ? `${ops.length} found` : `showing the first ${ops.length}`;
  };
  search.addEventListener('input', () => {
    const words = search.value.trim();
    fetcher.cancel();
    if (words === '') {
      show({ ops: [], isAll: true });
      count.textContent = '';
    } else if (canFetch()) {
      count.textContent = 'Searching …';
      const onFailure = (): void => {
        count.textContent = 'ftest serve is not responding';
      };
      fetcher.request({ words }, async (response) => show((await response.json()) as FoundOps), onFailure);
    } else show(findEmbeddedOps(run, words));
  });
}

function resultItem(op: FoundOps['ops'][number], goTo: (op: FoundOps['ops'][number]) => void): HTMLElement {
  const time = button(`${(op.startMs / 1000).toFixed(3)} s`, () => goTo(op), { class: 'moment' });
  return element('li', {}, time, ` ${op.text}`);
}

function findEmbeddedOps(run: Run, words: string): FoundOps {
  const patterns = patternsOf(words);
  const ops: FoundOps['ops'][number][] = [];
  for (let row = 0; row < run.rows; row++) {
    const text = opDetails(run, row).replaceAll('\n', ', ');
    if (!patterns.every((pattern) => pattern.test(text))) continue;
    if (ops.length === foundMax) return { ops, isAll: false };
    ops.push({ line: run.columns.index[row] as number, startMs: run.startMs[row] as number, text });
  }
  return { ops, isAll: true };
}

/** Binds a number to the preceding word. Must match `patternsOf` in server/history-parts.ts. */
const patternsOf = (words: string): RegExp[] =>
  (words.match(/\S+(?:\s+\d+\b)*/g) ?? []).map((part) => {
    const literal = part.split(/\s+/).map((word) => word.replace(/[^\w]/g, '\\$&'));
    return new RegExp(`(?<!\\w)${literal.join('\\W+')}${/\d$/.test(part) ? '(?!\\w)' : ''}`, 'i');
  });
