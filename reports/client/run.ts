/** The decoded run: op columns, with start and end times in milliseconds. */
import type { ColumnsHead, PageColumns, PageHead } from '../html/page-data.ts';
import { decodePage } from './decode.ts';

interface Ops {
  readonly columns: PageColumns;
  readonly texts: readonly string[];
  readonly startMs: Float64Array;
  readonly endMs: Float64Array;
}

export class Run {
  readonly head: PageHead;
  readonly #embedded: Ops;
  #loaded: Ops;
  readonly text = (textIndex: number | undefined): string => this.#loaded.texts[textIndex ?? 0] ?? '';
  /** Built lazily. */
  #clients: readonly Uint32Array[] | undefined;
  readonly #listeners: (() => void)[] = [];

  constructor(bytes: Uint8Array) {
    const { head, columns } = decodePage(bytes);
    this.head = head;
    this.#embedded = withTimes(head, columns, head);
    this.#loaded = this.#embedded;
  }

  get columns(): PageColumns {
    return this.#loaded.columns;
  }

  get rows(): number {
    return this.#loaded.startMs.length;
  }

  get startMs(): Float64Array {
    return this.#loaded.startMs;
  }

  /** End times. An op that never completed ends with the run. */
  get endMs(): Float64Array {
    return this.#loaded.endMs;
  }

  /** Each client's rows, ordered by start time. */
  get clients(): readonly Uint32Array[] {
    if (this.#clients !== undefined) return this.#clients;
    const { concurrency } = this.head;
    const lists: number[][] = Array.from({ length: concurrency }, () => []);
    for (let row = 0; row < this.rows; row++) lists[(this.columns.process[row] as number) % concurrency]?.push(row);
    this.#clients = lists.map((list) => Uint32Array.from(list));
    return this.#clients;
  }

  /** Returns the row of the op invoked at `line`, or -1 if that op is not loaded. */
  rowOf(line: number): number {
    return this.columns.index.indexOf(line);
  }

  /** Switches to the ops in `part`, or back to the embedded ops if `part` is omitted. */
  loadOps(part?: { readonly head: ColumnsHead; readonly columns: PageColumns }): void {
    const next = part === undefined ? this.#embedded : withTimes(part.head, part.columns, this.head);
    if (next === this.#loaded) return;
    this.#loaded = next;
    this.#clients = undefined;
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` when the loaded ops change, which invalidates all row numbers. */
  onOpsChange(listener: () => void): void {
    this.#listeners.push(listener);
  }
}

function withTimes({ texts }: ColumnsHead, columns: PageColumns, { neverUs, durationMs }: PageHead): Ops {
  const rows = columns.index.length;
  const startMs = new Float64Array(rows);
  const endMs = new Float64Array(rows);
  let startUs = 0;
  for (let row = 0; row < rows; row++) {
    startUs += (columns.startDeltaUs[row] as number) + 2 ** 32 * (columns.startDeltaHigh[row] as number);
    const durationUs = columns.durationUs[row] as number;
    startMs[row] = startUs / 1000;
    endMs[row] = durationUs === neverUs ? durationMs : (startUs + durationUs) / 1000;
  }
  return { columns, texts, startMs, endMs };
}

/** Decodes embedded data, which is gzipped and base64-encoded. */
export async function inflate(base64: string): Promise<Uint8Array> {
  const binary = atob(base64);
  const compressed = new Uint8Array(binary.length);
  for (let at = 0; at < binary.length; at++) compressed[at] = binary.charCodeAt(at);
  const stream = new Blob([compressed]).stream().pipeThrough(new DecompressionStream('gzip'));
  return new Uint8Array(await new Response(stream).arrayBuffer());
}

/** Formats a time in seconds. The shorter the visible span, the more decimals it gets. */
export function secondsText(ms: number, spanMs = 10_000): string {
  const digits = spanMs > 20_000 ? 0 : spanMs > 2000 ? 1 : spanMs > 200 ? 2 : spanMs > 20 ? 3 : 5;
  return `${(ms / 1000).toFixed(digits)} s`;
}

export function opLabel(run: Run, row: number): string {
  const { columns, text } = run;
  const input = text(columns.input[row]);
  const output = text(columns.output[row]);
  const request = input === '' ? text(columns.f[row]) : `${text(columns.f[row])} ${input}`;
  return output === '' || output === input ? request : `${request} → ${output}`;
}

export function opDetails(run: Run, row: number): string {
  const { columns, text, startMs, endMs } = run;
  const key = text(columns.key[row]);
  const node = text(columns.node[row]);
  const error = text(columns.error[row]);
  const start = startMs[row] as number;
  const end = endMs[row] as number;
  const isIncomplete = columns.durationUs[row] === run.head.neverUs;
  const type = run.head.opTypes[columns.type[row] as number];
  return [
    opLabel(run, row),
    `${key === '' ? '' : `key ${key}, `}process ${columns.process[row]}${node === '' ? '' : ` on ${node}`}`,
    isIncomplete
      ? 'never completed'
      : `${type}${error === '' ? '' : `: ${error}`}, after ${(end - start).toFixed(2)} ms`,
    `${(start / 1000).toFixed(4)} s to ${isIncomplete ? 'the end' : `${(end / 1000).toFixed(4)} s`}, line ${(columns.index[row] as number) + 1}`,
  ].join('\n');
}
