/** Reads one history for `ftest check` and holds it to what every checker relies on. */

import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { inTimeOrder, type TimeOrder } from '../history/by-time.ts';
import { displayText } from '../history/display.ts';
import type { History } from '../history/history.ts';
import { withKeysFrom } from '../history/keys.ts';
import { merged } from '../history/merged.ts';
import { readHistory } from '../history/read.ts';
import type { Value } from '../history/value.ts';
import { leaveMemory } from './given-up.ts';
import { type OpNames, prepared } from './prepare.ts';

/** The share of Node's memory that the history may take: checkers need as much again, or more. */
const heapShareMax = 0.4;

/** A file, or a stream of bytes, with the name that messages call it by. */
export interface HistorySource {
  readonly name: string;
  readonly input: string | AsyncIterable<Uint8Array>;
  /** Logs of one run that are one history together, in place of the input. */
  readonly logs?: readonly HistorySource[];
  /** The run of ftest that recorded it, whose last line may be cut off. */
  readonly run?: object;
}

export interface HistoryOptions {
  readonly order: 'line' | 'time';
  /** What the caller says that the ops are of. */
  readonly workload?: string | OpNames | undefined;
  /** The field that names the object, if it is not `key`. */
  readonly key?: string | undefined;
  /** The initial value that the caller named. */
  readonly initial?: Value | undefined;
  /** The consistency models that the caller named. */
  readonly models?: readonly string[] | undefined;
  /** Receives how many bytes have been read; an exception from it ends the reading. */
  onProgress(bytes: number): void;
}

/**
 * The history, its tuples `[key value]` taken apart, in the order asked for. Throws MalformedHistory, HistoryError,
 * BadInput for a file that cannot be read, and GivenUp.
 */
export async function readChecked(source: HistorySource, options: HistoryOptions): Promise<TimeOrder> {
  return arranged(await readAll(source, options.onProgress), source.name, options);
}

/** Prepares a history that is already in memory, as `readChecked` does. */
export function arranged(
  history: History,
  file: string,
  { order, workload, key, initial, models }: Omit<HistoryOptions, 'onProgress'>,
): TimeOrder {
  const recorded = prepared(history, workload, { file, initial, models });
  const objects = key === undefined || key === 'key' ? recorded : withKeysFrom(recorded, key);
  if (objects !== recorded && objects.keys.length === 0) {
    throw new BadInput(`${file}: no op names its object in ${displayText(`"${key}"`)}`);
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
        leaveMemory(heapShareMax, 'the history takes more than two fifths', 'all');
        onProgress(bytes);
      },
    });
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    throw new BadInput(`${source.name} should be a file that can be read, but is not (${code})`);
  }
}
