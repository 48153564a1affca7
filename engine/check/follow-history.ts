/** Checks registers while their history is being written, in bounded memory. */
import { closeSync, existsSync, openSync, readSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Validity } from '../../checkers/checker.ts';
import {
  type IncrementalFailure,
  IncrementalRegisterChecker,
  type UndecidedReason,
} from '../../checkers/linearizable/incremental-registers.ts';
import { isUnknown } from '../../checkers/models/initial-values.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { plural } from '../../history/display.ts';
import { entriesOf } from '../../history/value.ts';
import { limitedByGaps } from '../../history-check/gaps.ts';
import { GrowingHistory } from '../../history-check/growing-history.ts';
import { findHistory } from '../../reports/store/recorded-run.ts';
import { readValue } from './facts.ts';

const pollEveryMs = 200;
const reportEveryMs = 5000;
const chunkBytes = 1 << 16;

export interface FollowOptions {
  /** The initial value of all registers, as JSON or EDN. */
  readonly initial?: string | undefined;
  readonly signal: AbortSignal;
  /** Receives the state every five seconds. */
  readonly onProgress: (state: Pick<FollowedHistory, 'valid' | 'ops' | 'keys'>) => void;
}

/** The result, as `--json` prints it. */
export interface FollowedHistory {
  readonly file: string;
  readonly valid: Validity;
  readonly reason?: string;
  readonly lines: number;
  readonly ops: number;
  readonly keys: number;
  /** The number of registers that exceeded the memory bound. */
  readonly undecided: number;
  readonly failure: (IncrementalFailure & { readonly line: number }) | null;
}

/** Continues until the first violation, the signal, the end of standard input, or the end of the run. */
export async function followHistory(path: string, options: FollowOptions): Promise<FollowedHistory> {
  const { signal, onProgress } = options;
  const initial = options.initial === undefined ? {} : { initial: readValue('--initial', options.initial) };
  if (entriesOf(initial.initial ?? null) !== undefined || isUnknown(initial.initial)) {
    throw BadInput.unsupported('with --follow, --initial must be a single value for all registers');
  }
  const registers = new IncrementalRegisterChecker(initial);
  const history = new GrowingHistory(path);
  let firstFailure: IncrementalFailure | undefined;
  let reportedAtMs = performance.now();
  for await (const batch of path === '-' ? linesOfInput(signal) : linesOfFile(path, signal)) {
    if (batch.length > 0) for (const op of history.add(batch)) registers.push(op);
    firstFailure = registers.check();
    if (firstFailure !== undefined) break;
    if (performance.now() - reportedAtMs < reportEveryMs) continue;
    reportedAtMs = performance.now();
    onProgress({ valid: limitedByGaps({ valid: true }, history.gaps).valid, ops: registers.ops, keys: registers.keys });
  }
  const { ops, succeeded, keys, undecided, isFull } = registers;
  const { lines } = history;
  const checkReason = firstFailure?.verdict.reason ?? unknownReason(registers);
  const validity = firstFailure !== undefined ? false : undecided > 0 || isFull || succeeded === 0 ? 'unknown' : true;
  const { valid, reason } = limitedByGaps(
    { valid: validity, ...(checkReason === undefined ? {} : { reason: checkReason }) },
    history.gaps,
  );
  const failure = valid === false && firstFailure !== undefined ? { ...firstFailure, line: lines } : null;
  return { file: path, valid, ...(reason === undefined ? {} : { reason }), lines, ops, keys, undecided, failure };
}

const obstacleTexts: Readonly<Record<UndecidedReason, string>> = {
  overlap: 'ops overlap continuously',
  'repeated-values': 'values repeat',
  'possible-values': 'too many values remain possible',
  'crashed-ops': 'too many writes of unknown outcome were never read',
  budget: 'the search budget ran out',
};

function unknownReason({ succeeded, undecided, obstacle, isFull }: IncrementalRegisterChecker): string | undefined {
  if (succeeded === 0) return 'no op succeeded';
  if (isFull) return 'there are too many registers to follow: check the finished history without --follow';
  if (obstacle === undefined) return undefined;
  const subject = undecided > 1 ? 'in the first of them ' : '';
  return `${plural(undecided, 'register')} could not be followed, because ${subject}${obstacleTexts[obstacle]}: check the finished history without --follow`;
}

/** Splits a byte stream into complete lines. */
class LineSplitter {
  #partialLine = '';
  /** Replacing invalid bytes could make different values equal. */
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });

  push(bytes: Uint8Array): readonly string[] {
    const text = orUndefined(() => this.#decoder.decode(bytes, { stream: true }));
    if (text === undefined) {
      throw BadInput.invalidHistory(
        '--follow reads uncompressed UTF-8, but the input has other bytes: check it without --follow',
      );
    }
    const parts = (this.#partialLine + text).split('\n');
    this.#partialLine = parts.pop()!;
    return parts;
  }

  /** Returns the last line if it has no line break. */
  end(): readonly string[] {
    return this.#partialLine.trim() === '' ? [] : [this.#partialLine];
  }
}

async function* linesOfInput(signal: AbortSignal): AsyncGenerator<readonly string[]> {
  const lines = new LineSplitter();
  signal.addEventListener('abort', () => process.stdin.destroy(), { once: true });
  try {
    for await (const bytes of process.stdin) yield lines.push(bytes as Uint8Array);
    yield lines.end();
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

async function* linesOfFile(path: string, signal: AbortSignal): AsyncGenerator<readonly string[]> {
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
  const file = isFolder ? findHistory(path) : path;
  if (file === undefined || !existsSync(file)) {
    throw BadInput.fileAccess(`${path} is neither a history file nor a run's folder`);
  }
  if (file.endsWith('.gz')) throw BadInput.unsupported(`${path} is compressed: check it without --follow`);
  const results = join(dirname(file), 'results.json');
  const isRun = existsSync(join(dirname(file), 'test.json'));
  const fd = openSync(file, 'r');
  const buffer = Buffer.alloc(chunkBytes);
  const lines = new LineSplitter();
  try {
    while (!signal.aborted) {
      // Test this before reading, so that no line written before the results is missed.
      const hasRunEnded = isRun && existsSync(results);
      const count = readSync(fd, buffer);
      if (count > 0) yield lines.push(buffer.subarray(0, count));
      else if (hasRunEnded) return;
      else {
        yield [];
        await sleep(pollEveryMs, undefined, { signal }).catch(() => {});
      }
    }
  } finally {
    closeSync(fd);
  }
}
