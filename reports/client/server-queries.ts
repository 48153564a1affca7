/** Fetches data that is not embedded in the page from `ftest serve`. */
import type { FoundOps, PartHead } from '../html/page-data.ts';
import { decodePage } from './decode.ts';
import { button, element } from './elements.ts';
import type { Range } from './range.ts';
import { opDetails, type Run } from './run.ts';

/** Whether the page is partial and `ftest serve` can provide the rest. */
export const canFetch = (): boolean => document.documentElement.dataset.held === 'part-served';

/** The debounce delay, long enough to skip intermediate drag positions and keystrokes. */
const debounceMs = 150;

type Endpoint = 'ops' | 'found' | 'logs';

/** A debounced fetcher. Each request cancels the previous one. */
export class DebouncedFetcher {
  readonly #endpoint: Endpoint;
  #controller = new AbortController();

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  /** Calls `use` with the response, or `onFailure` if the request fails. Neither is called for a canceled request. */
  request(
    query: Readonly<Record<string, string | number>>,
    onResponse: (response: Response) => Promise<void>,
    onFailure = (): void => {},
  ): void {
    this.cancel();
    const { signal } = this.#controller;
    const params = new URLSearchParams(Object.entries(query).map(([name, value]) => [name, String(value)]));
    setTimeout(() => {
      if (signal.aborted) return;
      fetch(`${this.#endpoint}?${params}`, { signal })
        .then((response) => (response.ok ? onResponse(response) : onFailure()))
        .catch(() => {
          if (!signal.aborted) onFailure();
        });
    }, debounceMs);
  }

  cancel(): void {
    this.#controller.abort();
    this.#controller = new AbortController();
  }
}

/** Loads the ops of the visible range whenever it changes, unless there are too many, and shows the status. */
export function loadVisibleOps(run: Run, range: Range): void {
  const status = document.querySelector('#ops-rest');
  if (status === null || !canFetch() || run.head.opsTotal === run.rows) return;
  const fetcher = new DebouncedFetcher('ops');
  const show = async (response: Response): Promise<void> => {
    const { head, columns } = decodePage<PartHead>(new Uint8Array(await response.arrayBuffer()));
    const isAll = columns.index.length === head.opsTotal;
    run.loadOps(isAll ? { head, columns } : undefined);
    const count = head.opsTotal.toLocaleString('en');
    status.textContent = isAll ? `, all ${count} ops` : `, ${count} ops (zoom in to see them all)`;
  };
  const onFailure = (): void => {
    status.textContent = ', embedded ops only (ftest serve is not responding)';
  };
  range.onChange(() => {
    // The first request is slow, because the server reads the whole history.
    status.textContent = ', loading ops …';
    fetcher.request({ from: range.min, to: range.max }, show, onFailure);
  });
}

const foundMax = 50;

/** Full-text search for ops. It queries `ftest serve` if available, and the embedded ops otherwise. */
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
