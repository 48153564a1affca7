/**
 * The binary format of the data embedded in a report: a JSON header followed by op columns. client/decode.ts imports
 * only the types from this file, so the header carries everything needed to read the rest.
 */

import { InternedNames, type RecordedMessages } from '../../harness/recording/message-log.ts';
import { displayValue } from '../../history/display.ts';
import type { Span } from '../explain/spans.ts';
import { describeTransaction } from '../explain/transaction-text.ts';
import type { FaultColor } from './fault-color.ts';

export interface TimeRangeMs {
  readonly startMs: number;
  readonly endMs: number;
}

export interface PageFault extends TimeRangeMs {
  readonly f: string;
  readonly color: FaultColor;
  readonly label: string;
  readonly detail: string;
  readonly healed: boolean;
}

export interface PageNodeChange {
  readonly timeMs: number;
  readonly node: string;
  readonly role: string;
  readonly term: number;
  readonly primary: boolean;
}

/** Completions per time bin, by outcome. Covers all ops, even if the page embeds only a sample. */
export interface PageThroughput {
  readonly binMs: number;
  readonly ok: readonly number[];
  readonly fail: readonly number[];
  readonly info: readonly number[];
  readonly refused: readonly number[];
  /** Latency quantiles of the ok ops in each bin, or null for a bin without any. */
  readonly medianMs: readonly (number | null)[];
  readonly p99Ms: readonly (number | null)[];
}

/** The location of a counterexample, an anomaly, or a node error on the timeline. */
export interface PageProblem extends TimeRangeMs {
  /** The label of its button, such as `Counterexample 2` or `G2-item`. */
  readonly label: string;
  /** When the impossible op completed. */
  readonly atMs: number;
  /** The invocation indexes of the ops involved. */
  readonly ops: readonly number[];
  /** The invocation index of the impossible op, or -1 if unknown. */
  readonly impossibleOp: number;
  /** The invocation index of the write that the impossible op missed, or -1. */
  readonly missedWrite: number;
}

/** The part of a header that describes its columns. */
export interface ColumnsHead {
  /** The string table that text columns index into. The first entry is empty. */
  readonly texts: readonly string[];
  /** The order in which the columns are encoded. */
  readonly columns: readonly (keyof PageColumns)[];
}

/** The header of the ops that `ftest serve` returns for a time range. */
export interface PartHead extends ColumnsHead {
  /** The number of ops in the range. The columns are empty if there are too many to draw. */
  readonly opsTotal: number;
}

/** Op search results. `line` is the invocation index. */
export interface FoundOps {
  readonly ops: readonly { readonly line: number; readonly startMs: number; readonly text: string }[];
  /** False if the results were truncated. */
  readonly isAll: boolean;
}

export interface PageHead extends ColumnsHead {
  readonly durationMs: number;
  /** The number of clients. Process `p` belongs to client `p % concurrency`. */
  readonly concurrency: number;
  readonly nodes: readonly string[];
  readonly throughput: PageThroughput;
  readonly faults: readonly PageFault[];
  readonly phases: readonly (TimeRangeMs & { readonly name: string })[];
  readonly nodeChanges: readonly PageNodeChange[];
  readonly problems: readonly PageProblem[];
  /** Absent if the runtime did not record messages. */
  readonly messages?: RecordedMessages;
  /** The number of ops in the run, which exceeds the number of rows if the columns are a sample. */
  readonly opsTotal: number;
  /** The table that the `type` column indexes into. */
  readonly opTypes: typeof opTypes;
  /** The sentinel duration of an op that never completed. */
  readonly neverUs: number;
}

export const opTypes = ['ok', 'fail', 'info', 'refused'] as const;

/** The sentinel duration of an op that never completed. */
export const neverUs = 0xffffffff;

export const columnNames = [
  // The history index of the invocation.
  'index',
  // The low 32 bits of the time since the previous row's start, in microseconds.
  'startDeltaUs',
  // The high bits of that delta. Sampled ops can be more than 2^32 µs (71 minutes) apart.
  'startDeltaHigh',
  'durationUs',
  'process',
  'key',
  'input',
  'output',
  'error',
  'f',
  'node',
  // An index into `opTypes`.
  'type',
] as const;

/** One row per op, in invocation order. */
export type PageColumns = Readonly<Record<(typeof columnNames)[number], Uint32Array>>;

export const makeColumns = (rows: number): PageColumns =>
  Object.fromEntries(columnNames.map((name) => [name, new Uint32Array(rows)])) as unknown as PageColumns;

/**
 * Encodes the header's length, the row count, the header as UTF-8 JSON, and the columns. Each column is stored as four
 * byte planes, least significant first, which compresses much better than whole integers and needs no alignment.
 */
export function encodePage(head: ColumnsHead, columns: PageColumns): Uint8Array {
  const json = new TextEncoder().encode(JSON.stringify(head));
  const rows = columns.index.length;
  const bytes = new Uint8Array(8 + json.length + rows * 4 * head.columns.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, json.length, true);
  view.setUint32(4, rows, true);
  bytes.set(json, 8);
  let at = 8 + json.length;
  for (const name of head.columns) {
    const column = columns[name];
    for (let shift = 0; shift < 32; shift += 8) {
      for (let row = 0; row < rows; row++) bytes[at++] = (column[row] as number) >>> shift;
    }
  }
  return bytes;
}

/**
 * @param spans The ops, in invocation order.
 *
 * Packs ops into integer columns and a string table.
 */
export function packOps(spans: readonly Span[]): { readonly texts: readonly string[]; readonly columns: PageColumns } {
  const texts = new InternedNames();
  // Index 0 stands for no text.
  texts.index('');
  const columns = makeColumns(spans.length);
  let lastUs = 0;
  spans.forEach((span, row) => {
    const startUs = Math.max(lastUs, Math.floor(span.startNs / 1000));
    columns.index[row] = span.index;
    // The typed array keeps the low 32 bits.
    columns.startDeltaUs[row] = startUs - lastUs;
    columns.startDeltaHigh[row] = Math.floor((startUs - lastUs) / 2 ** 32);
    columns.durationUs[row] =
      span.endNs === undefined
        ? neverUs
        : Math.min(neverUs - 1, Math.max(0, Math.round((span.endNs - span.startNs) / 1000)));
    columns.process[row] = span.process;
    columns.key[row] = span.key === undefined ? 0 : texts.index(displayValue(span.key, 80));
    if (span.f === 'txn') columns.input[row] = texts.index(describeTransaction(span));
    else {
      columns.input[row] = span.input === null ? 0 : texts.index(displayValue(span.input));
      // A read that returned nil says so.
      const hasOutput = span.type === 'ok' && (span.output !== null || span.f === 'read');
      columns.output[row] = hasOutput ? texts.index(displayValue(span.output)) : 0;
    }
    columns.error[row] = span.error === undefined ? 0 : texts.index(displayValue(span.error));
    columns.f[row] = texts.index(span.f);
    columns.node[row] = texts.index(span.node ?? '');
    columns.type[row] = opTypes.indexOf(span.type);
    lastUs = startUs;
  });
  return { texts: texts.all, columns };
}
