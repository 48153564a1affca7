/** Reads and validates a history for `ftest check`. */

import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { inTimeOrder, type TimeOrder } from '../history/by-time.ts';
import { displayText } from '../history/display.ts';
import type { History } from '../history/history.ts';
import { withKeysFrom } from '../history/keys.ts';
import { merged } from '../history/merged.ts';
import { readHistory } from '../history/read.ts';
import type { Value } from '../history/value.ts';
import { assertHeapBelow } from './check-abandoned.ts';
import { type OpNames, prepared } from './prepare.ts';

/** The fraction of Node's heap that the history may use. The checkers need at least as much again. */
const heapShareMax = 0.4;

/** A file or byte stream, with its name in messages. */
export interface HistorySource {
  readonly name: string;
  readonly input: string | AsyncIterable<Uint8Array>;
  /** Several logs from one run, which are merged and used instead of `input`. */
  readonly logs?: readonly HistorySource[];
  /** The ftest run that recorded the history. If set, a truncated last line is tolerated. */
  readonly run?: object;
}

export interface HistoryOptions {
  readonly order: 'line' | 'time';
  /** The workload or model that the caller specified. */
  readonly workload?: string | OpNames | undefined;
  /** The field that identifies the object. Default: `key`. */
  readonly key?: string | undefined;
  /** The initial value that the caller specified. */
  readonly initial?: Value | undefined;
  /** The consistency models that the caller specified. */
  readonly models?: readonly string[] | undefined;
  /** Called with the number of bytes read so far. Throwing from it aborts the read. */
  onProgress(bytes: number): void;
}

/**
 * Reads and prepares a history, in the requested order. Throws MalformedHistory or HistoryError for invalid contents,
 * BadInput if the file cannot be read, and GivenUp if memory runs low.
 */
export async function readPrepared(source: HistorySource, options: HistoryOptions): Promise<TimeOrder> {
  return prepareInOrder(await readAll(source, options.onProgress), source.name, options);
}

/** Prepares a history that is already in memory, as `readPrepared` does. */
export function prepareInOrder(
  history: History,
  file: string,
  { order, workload, key, initial, models }: Omit<HistoryOptions, 'onProgress'>,
): TimeOrder {
  const recorded = prepared(history, workload, { file, initial, models });
  const objects = key === undefined || key === 'key' ? recorded : withKeysFrom(recorded, key);
  if (objects !== recorded && objects.keys.length === 0) {
    throw BadInput.invalidHistory(`${file}: no op has a key in the field ${displayText(`"${key}"`)}`);
  }
  return order === 'time' ? inTimeOrder(objects, file) : { history: objects };
}

async function readAll(source: HistorySource, onProgress: (bytes: number) => void): Promise<History> {
  if (source.logs === undefined) return read(source, onProgress);
  const histories: History[] = [];
  for (const log of source.logs) histories.push(await read(log, onProgress));
  return merged(histories);
}

async function read(source: HistorySource, onProgress: (bytes: number) => void): Promise<History> {
  try {
    return await readHistory(source.input, {
      file: source.name,
      tolerateTruncatedTail: source.run !== undefined,
      onProgress(bytes) {
        assertHeapBelow(heapShareMax, 'the history uses more than 40%', 'all');
        onProgress(bytes);
      },
    });
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    throw BadInput.fileAccess(`cannot read the file ${source.name} (${code})`);
  }
}
