/**
 * What polls of the phase `final-reads` say of both ends of each log, where they name the offsets from which they poll. An
 * empty poll alone says nothing: a new leader may have a message and not show it yet. So a log has lost its end only if a
 * reader has asked for it in vain for a while, and never got it.
 */
import type { History } from '../../../history/history.ts';
import { entriesOf, type Value } from '../../../history/value.ts';
import { momentOf } from '../../moments.ts';
import type { Findings } from '../findings.ts';
import { lineOfPhase } from '../phases.ts';
import { type Accesses, CRASHED, keyName, type LogOp, type LogOps, linesOf, NONE, OK } from './log-ops.ts';

const patienceNs = 5e9;

/** A message that was certainly in a log, and the ok op that says so. */
interface Witness {
  readonly offset: number;
  readonly message: number;
  readonly op: LogOp;
  readonly did: 'sent' | 'polled';
}

/** How far a process has come in a log. */
interface Reader {
  /** Offset of the last message that it got. */
  reached: number;
  /** Polls since then that brought nothing of this log. */
  inVain: LogOp[];
}

interface Log {
  first: Witness;
  last: Witness;
  readonly readers: Map<number, Reader>;
}

/**
 * Adds findings of the kinds `lost-beginning` and `lost-end`, and returns the keys whose end no reader has seen though none
 * proves it lost. Linear.
 */
export function judgeFinalPolls(
  history: History,
  logOps: LogOps,
  findings: Findings,
  oneReaderIsEnough: boolean,
): readonly string[] {
  const begun = lineOfPhase(history, 'final-reads');
  if (begun === undefined) return [];
  const { ops, messages } = logOps;
  const logs = logsBefore(begun, logOps);
  const told = ({ op, did, message, offset }: Witness): string =>
    `Process ${op.process} ${did} ${messages.describe(message)} at offset ${offset} ${momentOf(history, op.completion)}`;

  for (const op of ops) {
    if (op.invocation < begun || op.assignment !== undefined) continue;
    const brought = offsetsPolledBy(op, logOps);
    for (const [key, from] of askedBy(history, op)) {
      const log = logs.get(key);
      if (log === undefined) continue;
      const reader = log.readers.get(op.process) ?? { reached: NONE, inVain: [] };
      log.readers.set(op.process, reader);
      const [lowest, highest] = brought.get(key) ?? [];
      if (lowest === undefined || highest === undefined) {
        if (from <= log.last.offset) reader.inVain.push(op);
        continue;
      }
      Object.assign(reader, { reached: highest, inVain: [] });
      if (oneReaderIsEnough || from > log.first.offset || lowest <= log.first.offset) continue;
      findings.add('lost-beginning', () => ({
        lines: [...linesOf(log.first.op), ...linesOf(op)],
        sentence: `${told(log.first)}, but when process ${op.process} polled from offset ${from} ${momentOf(history, op.completion)}, the log began at ${lowest}.`,
      }));
    }
  }

  const unseen: string[] = [];
  for (const [key, { last, readers }] of logs) {
    const all = [...readers.values()];
    const isSeen = all.some(({ reached }) => reached >= last.offset);
    if (isSeen && oneReaderIsEnough) continue;
    const waitedNs = (polls: readonly LogOp[]): number =>
      polls.length === 0 ? 0 : history.times[polls.at(-1)!.invocation]! - history.times[polls[0]!.invocation]!;
    const empty = all
      // The successor of one that crashed may have got it.
      .filter(({ inVain }) => !isSeen || inVain.at(-1)?.ends !== CRASHED)
      .map(({ inVain }) => inVain.filter(({ ends }) => ends === OK))
      .find((polls) => waitedNs(polls) >= patienceNs);
    if (empty !== undefined) {
      const poll = empty.at(-1)!;
      findings.add('lost-end', () => ({
        lines: [...linesOf(last.op), ...linesOf(poll)],
        sentence: `${told(last)}, but after the end of all faults the log ended before it: process ${poll.process} polled for it for ${Math.floor(waitedNs(empty) / 1e9)} s, last ${momentOf(history, poll.completion)}.`,
      }));
    } else if (!isSeen && all.length > 0) unseen.push(key);
  }
  return unseen;
}

/** By key, the first and the last message of which ok ops have told before a line. */
function logsBefore(line: number, { ops, sends, polls, messages }: LogOps): ReadonlyMap<string, Log> {
  const logs = new Map<string, Log>();
  const note = (op: LogOp, did: Witness['did'], accesses: Accesses, access: number): void => {
    const slot = accesses.slot[access]!;
    if (slot === NONE) return;
    const key = messages.keys[messages.slotKeys[slot]!]!;
    const offset = messages.slotOffsets[slot]!;
    const log = logs.get(key);
    if (log !== undefined && offset >= log.first.offset && offset <= log.last.offset) return;
    const witness = { offset, message: accesses.message[access]!, op, did };
    if (log === undefined) logs.set(key, { first: witness, last: witness, readers: new Map() });
    else log[offset < log.first.offset ? 'first' : 'last'] = witness;
  };
  for (const op of ops) {
    if (op.ends !== OK || op.completion > line) continue;
    for (let send = op.sendsFrom; send < op.sendsTo; send++) note(op, 'sent', sends, send);
    for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) note(op, 'polled', polls, poll);
  }
  return logs;
}

/** Of an invocation `[["poll" nil {key offset}]]`. */
function askedBy(history: History, { invocation }: LogOp): readonly (readonly [key: string, from: number])[] {
  if (history.f(invocation) !== 'poll') return [];
  const offsets = (history.value(invocation) as readonly (readonly Value[])[] | null)?.[0]?.[2] ?? null;
  return (entriesOf(offsets) ?? []).flatMap(([key, from]) => (typeof from === 'number' ? [[keyName(key), from]] : []));
}

/** By key, those of the first and of the last message. */
function offsetsPolledBy(op: LogOp, { polls, messages }: LogOps): ReadonlyMap<string, readonly [number, number]> {
  const offsets = new Map<string, readonly [number, number]>();
  for (let poll = op.pollsFrom; op.ends === OK && poll < op.pollsTo; poll++) {
    const slot = polls.slot[poll]!;
    if (slot === NONE) continue;
    const [key, offset] = [messages.keys[messages.slotKeys[slot]!]!, messages.slotOffsets[slot]!];
    offsets.set(key, [offsets.get(key)?.[0] ?? offset, offset]);
  }
  return offsets;
}
