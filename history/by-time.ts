/**
 * Sorts a history by timestamp, for merged logs whose line order is meaningless.
 *
 * An op spans the closed interval from its invocation to its completion. A precedes B if A completes strictly before B
 * is invoked. The ops of one process always keep their order in the file.
 */
import { type History, invokeCode } from './history.ts';
import { HistoryError } from './malformed.ts';
import { OpenCalls } from './open-calls.ts';

export interface TimeOrder {
  /**
   * Preserves every precedence that the timestamps imply, so a linearization of it is also valid for the timestamps.
   */
  readonly history: History;
  /**
   * Present if `history` had to add precedences. This happens if two processes each complete an op and invoke the next
   * at the same instant: A then B, and C then D. A is concurrent with D, and C with B, but no event sequence can
   * express that (interval orders exclude 2+2; Fishburn 1970), so `history` puts A before D. In `relaxed`, such
   * adjacent ops of a process are concurrent, so it allows every order that the timestamps allow.
   */
  readonly relaxed?: History;
  /** The one-based file lines that complete A and C at the first such instant. */
  readonly tied?: readonly [number, number];
}

/** The largest timestamp that compares exactly. */
const timeMax = Number.MAX_SAFE_INTEGER;

// Order within one instant: invocations, then completions with an immediate next invocation, then other completions.
const invocationPhase = 0;
const handoverPhase = 1;
const completionPhase = 2;

/**
 * Sorts a well-paired history (see `validatePairing`) in O(n log n) time. Throws a HistoryError if a timestamp is
 * missing, exceeds 2^53, or is lower than the same client's previous one.
 */
export function inTimeOrder(history: History, file = 'history'): TimeOrder {
  const previous = previousOfClient(history);
  validateTimes(history, previous, file);
  const { times, length } = history;
  const next = new Int32Array(length).fill(-1);
  for (let i = 0; i < length; i++) if (previous[i]! >= 0) next[previous[i]!] = i;
  const isSimultaneous = (i: number, other: number): boolean => other >= 0 && times[other] === times[i];

  const phase = new Uint8Array(length);
  // A completion and the invocation that immediately follows it are both sorted by the completion.
  const anchor = new Int32Array(length);
  for (let i = 0; i < length; i++) {
    anchor[i] = i;
    phase[i] = invocationPhase;
    if (!history.isClient(i)) continue;
    if (history.types[i] !== invokeCode) {
      phase[i] = isSimultaneous(i, next[i]!) ? handoverPhase : completionPhase;
    } else if (isSimultaneous(i, previous[i]!)) {
      phase[i] = handoverPhase;
      anchor[i] = previous[i]!;
    }
  }
  const strict = Uint32Array.from({ length }, (_, i) => i).sort(
    (a, b) => times[a]! - times[b]! || phase[a]! - phase[b]! || anchor[a]! - anchor[b]! || a - b,
  );
  const tied = firstTie(history, strict, phase);
  if (tied === undefined) return { history: history.reordered(strict) };
  const isCompletion = (i: number): number => (history.isClient(i) && history.types[i] !== invokeCode ? 1 : 0);
  const relaxed = strict.slice().sort((a, b) => times[a]! - times[b]! || isCompletion(a) - isCompletion(b) || a - b);
  return { history: history.reordered(strict), relaxed: history.reordered(relaxed), tied };
}

/** Returns each line's previous line from the same client, or -1. */
function previousOfClient(history: History): Int32Array {
  const { length, types, pairs } = history;
  const previous = new Int32Array(length).fill(-1);
  const last = new OpenCalls(history.processes);
  for (let i = 0; i < length; i++) {
    if (!history.isClient(i)) continue;
    const process = history.processes[i]!;
    previous[i] = types[i] === invokeCode ? last.get(process) : pairs[i]!;
    last.open(process, i);
  }
  return previous;
}

function validateTimes(history: History, previous: Int32Array, file: string): void {
  const { times, length } = history;
  for (let i = 0; i < length; i++) {
    const line = history.line(i);
    const time = times[i]!;
    if (Number.isNaN(time))
      throw new HistoryError('ordering by time requires a timestamp on every line', i, file, line);
    if (Math.abs(time) > timeMax) {
      throw new HistoryError(`the time ${time} is too large to be compared exactly`, i, file, line);
    }
    const previousLine = previous[i]!;
    if (previousLine < 0 || times[previousLine]! <= time) continue;
    const previousText = `process ${history.process(i)} was at ${times[previousLine]} on line ${history.line(previousLine)}`;
    throw new HistoryError(`the time goes back to ${time}, but ${previousText}`, i, file, line);
  }
}

/** Finds the first two lines on which different clients move from one op to the next at the same instant. */
function firstTie(history: History, order: Uint32Array, phase: Uint8Array): readonly [number, number] | undefined {
  let handover = -1;
  for (const i of order) {
    if (phase[i] !== handoverPhase) continue;
    const isSameInstant = handover >= 0 && history.times[handover] === history.times[i];
    if (!isSameInstant) handover = i;
    else if (history.processes[handover] !== history.processes[i]) return [history.line(handover), history.line(i)];
  }
  return undefined;
}
