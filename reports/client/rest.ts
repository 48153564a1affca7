/** What the page does not hold, and `ftest serve` reads from the run's folder. */
import type { PartHead } from '../html/page-data.ts';
import { decodePage } from './decode.ts';
import type { Range } from './range.ts';
import type { Run } from './run.ts';

/** Whether there is more, and a server to ask for it. */
export const canAsk = (): boolean => document.documentElement.dataset.held === 'part-served';

/** Long enough that a drag or a word is over. */
const pauseMs = 150;

type What = 'ops' | 'found' | 'logs';

/** Asks for what was wanted last: earlier questions are given up. */
export class Asker {
  readonly #what: What;
  #last = new AbortController();

  constructor(what: What) {
    this.#what = what;
  }

  /** Nothing comes back where something else is wanted by then; `onFailure`: the server has ended, or cannot say. */
  ask(
    query: Readonly<Record<string, string | number>>,
    use: (answer: Response) => Promise<void>,
    onFailure = (): void => {},
  ): void {
    this.cancel();
    const { signal } = this.#last;
    const asked = new URLSearchParams(Object.entries(query).map(([name, value]) => [name, String(value)]));
    setTimeout(() => {
      if (signal.aborted) return;
      fetch(`${this.#what}?${asked}`, { signal })
        .then((answer) => (answer.ok ? use(answer) : onFailure()))
        .catch(() => {
          if (!signal.aborted) onFailure();
        });
    }, pauseMs);
  }

  cancel(): void {
    this.#last.abort();
    this.#last = new AbortController();
  }
}

/** Shows all ops of the stretch that is shown, where these are not too many, and says so. */
export function followOps(run: Run, range: Range): void {
  const said = document.querySelector('#ops-rest');
  if (said === null || !canAsk() || run.head.opsTotal === run.rows) return;
  const asker = new Asker('ops');
  const show = async (answer: Response): Promise<void> => {
    const { head, columns } = decodePage<PartHead>(new Uint8Array(await answer.arrayBuffer()));
    const isAll = columns.index.length === head.opsTotal;
    run.show(isAll ? { head, columns } : undefined);
    const count = head.opsTotal.toLocaleString('en');
    said.textContent = isAll ? `, all ${count} ops` : `, with ${count} ops: zoom in to see each`;
  };
  const onFailure = (): void => {
    said.textContent = ', only the ops that this page holds: ftest serve does not answer';
  };
  range.onChange(() => {
    // The first time the server reads the whole history.
    said.textContent = ', reading the ops …';
    asker.ask({ from: range.min, to: range.max }, show, onFailure);
  });
}
