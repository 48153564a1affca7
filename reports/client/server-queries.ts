/** Fetches data that is not embedded in the page from `ftest serve`. */
import type { PartHead } from '../html/page-data.ts';
import { decodePage } from './decode.ts';
import type { Range } from './range.ts';
import type { Run } from './run.ts';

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
