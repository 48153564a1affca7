/**
 * Final polls read every log from its beginning after the faults have healed. They must return every message that was
 * acknowledged or polled before they began. In ftest's runs they are the polls of the phase `final-reads`. In Jepsen's and
 * Maelstrom's histories they follow an assign with `seek-to-beginning?` after the last send. Ops that are marked
 * `final?` also begin them.
 *
 * One empty poll proves nothing, because a new leader may have a message and not serve it yet. A message is lost only if a
 * reader kept polling for it and got nothing. Otherwise a missing message makes the verdict unknown.
 */
import { plural } from '../../../history/display.ts';
import type { History } from '../../../history/history.ts';
import { entriesOf, type Value } from '../../../history/value.ts';
import { formatWhen } from '../../event-times.ts';
import { isFinal } from '../final-round.ts';
import type { Findings } from '../findings.ts';
import { lineOfHeal, lineOfPhase } from '../phases.ts';
import type { headlines } from './headlines.ts';
import { type Accesses, CRASHED, keyName, type LogOp, type LogOps, linesOf, NONE, OK } from './log-ops.ts';
import { isOffset, nextOffset, type Offset } from './offsets.ts';

const timeoutNs = 5e9;
/** The equivalent for a history without timestamps. Jepsen's final polls run five times a second. */
const pollsMax = 25;

/** A message that was certainly in a log, and the ok op that shows it. */
interface Witness {
  readonly offset: Offset | undefined;
  readonly message: number;
  readonly op: LogOp;
  readonly did: 'sent' | 'polled';
  /** The crashed transaction that sent the message, if `op` only shows that it committed. */
  readonly crashed?: LogOp;
}

/** One process's progress in one log. */
interface Reader {
  next: Offset;
  /** The empty polls since it last got a message of this log. */
  empty: { readonly first: LogOp; last: LogOp; count: number } | undefined;
}

interface Log {
  /** The messages that final polls must return. */
  readonly due: Witness[];
  first: Witness | undefined;
  last: Witness | undefined;
  isAsked: boolean;
  /** Indexed by process. */
  readonly readers: Map<number, Reader>;
  /** A poll that asked for the first message, and got a later one. */
  lateStart: { readonly op: LogOp; readonly from: Offset; readonly offset: Offset } | undefined;
}

/** The line on which the final polls begin, or undefined if the history has none. */
export function lineOfFinalPolls(history: History, { ops }: LogOps): number | undefined {
  const lastSend = ops.findLast(({ sendsFrom, sendsTo }) => sendsTo > sendsFrom)?.invocation ?? NONE;
  const isRewind = ({ invocation, assignment }: LogOp): boolean =>
    invocation > lastSend && assignment?.fromBeginning === true;
  const isMarked = ({ invocation }: LogOp): boolean => invocation > lastSend && isFinal(history, invocation);
  return lineOfPhase(history, 'final-reads') ?? ops.find((op) => isRewind(op) || isMarked(op))?.invocation;
}

export interface FinalPollsOptions {
  /** The result of `lineOfFinalPolls`. */
  readonly begin: number;
  readonly oneReaderIsEnough: boolean;
  /** For each message, 1 if any poll returned it. */
  readonly isPolled: Uint8Array;
  /** Returns the only op that may have sent a message, or NONE. */
  readonly writerOf: (message: number) => number;
}

/** Messages that final polls neither returned nor proved lost. */
export interface Unverified {
  readonly key: string;
  readonly count: number;
}

/** Adds the findings `lost-beginning` and `lost-end`. Linear in the messages, plus the keys of each empty poll. */
export const checkFinalPolls = (
  history: History,
  logOps: LogOps,
  findings: Findings<typeof headlines>,
  options: FinalPollsOptions,
): readonly Unverified[] => new FinalPolls(history, logOps, findings, options).judge();

class FinalPolls {
  readonly #history: History;
  readonly #logOps: LogOps;
  readonly #findings: Findings<typeof headlines>;
  readonly #options: FinalPollsOptions;
  /** Indexed by key. */
  readonly #logs = new Map<string, Log>();
  readonly #isReturned: Uint8Array;
  readonly #crashed = new Set<number>();
  #hasOkPoll = false;
  #namesOffsets = false;

  constructor(history: History, logOps: LogOps, findings: Findings<typeof headlines>, options: FinalPollsOptions) {
    this.#history = history;
    this.#logOps = logOps;
    this.#findings = findings;
    this.#options = options;
    this.#isReturned = new Uint8Array(logOps.messages.count);
  }

  judge(): readonly Unverified[] {
    this.#collectDue();
    this.#followReaders();
    // ftest's final polls, which name their offsets, cover every log unless time runs out. Another tool may leave out a
    // log whose messages were all polled earlier.
    const coversAll = this.#namesOffsets || !this.#hasOkPoll;
    const heal = lineOfHeal(this.#history);
    const unverified: Unverified[] = [];
    for (const [key, log] of this.#logs) {
      const missing = log.due.filter(({ message }) => this.#isReturned[message] === 0);
      this.#judgeBeginning(log);
      if (this.#checkEnd(log, missing)) continue;
      // Stored runs of earlier versions never poll the log that only the recovery probes use.
      if (!log.isAsked && log.due.every(({ op }) => op.invocation > heal)) continue;
      const open =
        coversAll || log.isAsked
          ? missing
          : missing.filter(({ message, crashed }) => !crashed && !this.#options.isPolled[message]);
      if (open.length > 0) unverified.push({ key, count: open.length });
    }
    return unverified;
  }

  #collectDue(): void {
    const { ops, sends, polls, messages } = this.#logOps;
    const isDue = new Uint8Array(messages.count);
    const note = (op: LogOp, did: Witness['did'], accesses: Accesses, access: number): void => {
      const message = accesses.message[access]!;
      const offset = messages.slotOffsets[accesses.slot[access]!];
      // 1: known without an offset. 2: known with one.
      const level = offset === undefined ? 1 : 2;
      if (isDue[message]! >= level) return;
      const log = this.#logOf(messages.keys[messages.keyOf[message]!]!);
      const witness = { offset, message, op, did };
      if (isDue[message] === 0) log.due.push(witness);
      isDue[message] = level;
      if (offset === undefined) return;
      if (log.first === undefined || offset < log.first.offset!) log.first = witness;
      if (log.last === undefined || offset > log.last.offset!) log.last = witness;
    };
    for (const op of ops) {
      if (op.ends !== OK || op.completion > this.#options.begin) continue;
      for (let send = op.sendsFrom; send < op.sendsTo; send++) note(op, 'sent', sends, send);
      for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) note(op, 'polled', polls, poll);
    }
    // A transaction is atomic, so one polled message shows that all of its messages are in their logs.
    const committed = new Set<LogOp>();
    for (const op of ops) {
      for (let poll = op.pollsFrom; poll < op.pollsTo && op.ends === OK; poll++) {
        const crashed = ops[this.#options.writerOf(polls.message[poll]!)];
        // Any op with several sends is a transaction, because Jepsen calls one that has no poll a `send`.
        if (crashed?.ends !== CRASHED || committed.has(crashed)) continue;
        committed.add(crashed);
        for (const message of sends.message.slice(crashed.sendsFrom, crashed.sendsTo)) {
          if (isDue[message] !== 0 || message === polls.message[poll]) continue;
          isDue[message] = 1;
          const log = this.#logOf(messages.keys[messages.keyOf[message]!]!);
          log.due.push({ offset: undefined, message, op, did: 'polled', crashed });
        }
      }
    }
  }

  #logOf(key: string): Log {
    let log = this.#logs.get(key);
    if (log === undefined) {
      log = { due: [], first: undefined, last: undefined, isAsked: false, readers: new Map(), lateStart: undefined };
      this.#logs.set(key, log);
    }
    return log;
  }

  #followReaders(): void {
    /** For each process, the keys that it reads from the beginning. */
    const rewound = new Map<number, ReadonlySet<string>>();
    for (const op of this.#logOps.ops) {
      if (op.invocation < this.#options.begin) continue;
      const { process, ends, assignment } = op;
      if (ends === CRASHED) this.#crashed.add(process);
      if (assignment === undefined) {
        this.#followPoll(op, rewound.get(process) ?? []);
        continue;
      }
      if (assignment.fromBeginning) for (const key of assignment.keys) this.#logOf(key).isAsked = true;
      if (ends === OK) rewound.set(process, assignment.fromBeginning ? assignment.keys : new Set());
    }
  }

  #followPoll(op: LogOp, assigned: Iterable<string>): void {
    const asked = offsetsAskedBy(this.#history, op);
    if (asked.size > 0) this.#namesOffsets = true;
    for (const key of asked.keys()) this.#logOf(key).isAsked = true;
    if (op.ends !== OK) return;
    if (op.pollsTo > op.pollsFrom) {
      this.#hasOkPoll = true;
      this.#followMessages(op, asked);
    } else if (this.#history.f(op.invocation) === 'poll') {
      // Only an empty poll counts against a log: one with messages of other logs may simply have been full.
      this.#hasOkPoll = true;
      for (const key of asked.size > 0 ? asked.keys() : assigned) {
        const reader = readerOf(this.#logOf(key), op.process);
        reader.next = asked.get(key) ?? reader.next;
        reader.empty ??= { first: op, last: op, count: 0 };
        reader.empty.last = op;
        reader.empty.count++;
      }
    }
  }

  #followMessages(op: LogOp, asked: ReadonlyMap<string, Offset>): void {
    const { polls, messages } = this.#logOps;
    const begun = new Set<string>();
    for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
      const message = polls.message[poll]!;
      const key = messages.keys[messages.keyOf[message]!]!;
      const log = this.#logOf(key);
      const reader = readerOf(log, op.process);
      this.#isReturned[message] = 1;
      reader.empty = undefined;
      if (polls.slot[poll] === NONE) continue;
      const offset = messages.slotOffsets[polls.slot[poll]!]!;
      reader.next = nextOffset(offset);
      if (begun.has(key)) continue;
      begun.add(key);
      const [from, first] = [asked.get(key), log.first?.offset];
      if (from === undefined || first === undefined) continue;
      if (from <= first && offset > first) log.lateStart ??= { op, from, offset };
    }
  }

  #judgeBeginning({ first, lateStart }: Log): void {
    if (first === undefined || lateStart === undefined) return;
    if (this.#options.oneReaderIsEnough && this.#isReturned[first.message] === 1) return;
    const { op, from, offset } = lateStart;
    this.#findings.add('lost-beginning', () => ({
      lines: [...linesOf(first.op), ...linesOf(op)],
      focus: this.#logOps.messages.focusOn([first.message], op, `begins after offset ${first.offset}`),
      sentence: `${this.#describe(first)}, but when process ${op.process} polled from offset ${from} ${formatWhen(this.#history, op.completion)}, the log began at ${offset}.`,
    }));
  }

  /** Returns whether the end of the log is lost. */
  #checkEnd({ readers, last }: Log, missing: readonly Witness[]): boolean {
    const patient = [...readers].filter(([, { empty }]) => empty !== undefined && this.#hasWaited(empty));
    const awaits = ({ next, empty }: Reader, { offset, op }: Witness): boolean =>
      (offset === undefined || offset >= next) &&
      // Empty polls count only once the message is known to be in the log.
      (op.completion < empty!.first.invocation || this.#waitedNs(empty!, op) >= timeoutNs);
    for (const [process, reader] of patient) {
      const lost = missing.filter((witness) => awaits(reader, witness));
      // The successor of a crashed process may have got the message from the same node.
      const mustSeeAll = !this.#options.oneReaderIsEnough && !this.#crashed.has(process);
      const witness = lost.at(-1) ?? (mustSeeAll && last !== undefined && awaits(reader, last) ? last : undefined);
      if (witness === undefined) continue;
      const empty = reader.empty!;
      const waitedNs = this.#waitedNs(empty, witness.op);
      const waited = Number.isFinite(waitedNs) ? `for ${Math.floor(waitedNs / 1e9)} s` : `${empty.count} times`;
      const scope =
        lost.length === 0
          ? 'Another reader got it.'
          : `No final poll returned ${lost.length === 1 ? 'it' : `it or ${plural(lost.length - 1, 'other message')} of this key`}.`;
      this.#findings.add('lost-end', () => ({
        lines: [witness.crashed ?? [], witness.op, empty.last].flat().flatMap(linesOf),
        focus: this.#logOps.messages.focusOn([witness.message], empty.last, 'the message is missing'),
        sentence: `${this.#describe(witness)}, but process ${process} polled for it ${waited} and got nothing, last ${formatWhen(this.#history, empty.last.completion)}. ${scope}`,
      }));
      return true;
    }
    return false;
  }

  #hasWaited(empty: NonNullable<Reader['empty']>): boolean {
    const waitedNs = this.#waitedNs(empty);
    return Number.isFinite(waitedNs) ? waitedNs >= timeoutNs : empty.count >= pollsMax;
  }

  /** The time that the empty polls cover. With `witness`, only the time since that op completed counts. */
  #waitedNs({ first, last }: NonNullable<Reader['empty']>, witness?: LogOp): number {
    const since = Math.max(first.invocation, witness?.completion ?? 0);
    return this.#history.time(last.invocation) - this.#history.time(since);
  }

  #describe({ op, did, message, offset, crashed }: Witness): string {
    if (crashed !== undefined)
      return `Process ${crashed.process} sent ${this.#logOps.messages.describe(message)} in a transaction of unknown outcome, and process ${op.process} polled another of its messages ${formatWhen(this.#history, op.completion)}`;
    const place = offset === undefined ? '' : ` at offset ${offset}`;
    return `Process ${op.process} ${did} ${this.#logOps.messages.describe(message)}${place} ${formatWhen(this.#history, op.completion)}`;
  }
}

function readerOf({ readers }: Log, process: number): Reader {
  let reader = readers.get(process);
  if (reader === undefined) {
    reader = { next: 0, empty: undefined };
    readers.set(process, reader);
  }
  return reader;
}

/** The offsets of an invocation `[["poll" nil {key offset}]]`. Jepsen's polls name none. */
function offsetsAskedBy(history: History, { invocation }: LogOp): ReadonlyMap<string, Offset> {
  if (history.f(invocation) !== 'poll') return new Map();
  const offsets = (history.value(invocation) as readonly (readonly Value[])[] | null)?.[0]?.[2] ?? null;
  return new Map((entriesOf(offsets) ?? []).flatMap(([key, from]) => (isOffset(from) ? [[keyName(key), from]] : [])));
}
