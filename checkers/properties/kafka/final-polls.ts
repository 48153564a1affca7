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
import { getOrInsert } from '../../group-by.ts';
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
  readonly verb: 'sent' | 'polled';
  /** The crashed transaction that sent the message, if `op` only shows that it committed. */
  readonly crashed?: LogOp;
}

/** One process's progress in one log. */
interface Reader {
  next: Offset;
  /** The empty polls since it last got a message of this log. */
  emptyPolls: { readonly first: LogOp; last: LogOp; count: number } | undefined;
}

interface Log {
  /** The messages that final polls must return. */
  readonly required: Witness[];
  first: Witness | undefined;
  last: Witness | undefined;
  isRequested: boolean;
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
  readonly startLine: number;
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
): readonly Unverified[] => new FinalPolls(history, logOps, findings, options).check();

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
  #hasExplicitOffsets = false;

  constructor(history: History, logOps: LogOps, findings: Findings<typeof headlines>, options: FinalPollsOptions) {
    this.#history = history;
    this.#logOps = logOps;
    this.#findings = findings;
    this.#options = options;
    this.#isReturned = new Uint8Array(logOps.messages.count);
  }

  check(): readonly Unverified[] {
    this.#collectRequired();
    this.#trackReaders();
    // ftest's final polls, which name their offsets, cover every log unless time runs out. Another tool may leave out a
    // log whose messages were all polled earlier.
    const coversAll = this.#hasExplicitOffsets || !this.#hasOkPoll;
    const heal = lineOfHeal(this.#history);
    const unverified: Unverified[] = [];
    for (const [key, log] of this.#logs) {
      const missing = log.required.filter(({ message }) => this.#isReturned[message] === 0);
      this.#checkBeginning(log);
      if (this.#checkEnd(log, missing)) continue;
      // Stored runs of earlier versions never poll the log that only the recovery probes use.
      if (!log.isRequested && log.required.every(({ op }) => op.invocation > heal)) continue;
      const unverifiedMessages =
        coversAll || log.isRequested
          ? missing
          : missing.filter(({ message, crashed }) => !crashed && !this.#options.isPolled[message]);
      if (unverifiedMessages.length > 0) unverified.push({ key, count: unverifiedMessages.length });
    }
    return unverified;
  }

  #collectRequired(): void {
    const { ops, sends, polls, messages } = this.#logOps;
    const requiredLevel = new Uint8Array(messages.count);
    const addRequired = (op: LogOp, verb: Witness['verb'], accesses: Accesses, access: number): void => {
      const message = accesses.message[access]!;
      const offset = messages.slotOffsets[accesses.slot[access]!];
      // 1: known without an offset. 2: known with one.
      const level = offset === undefined ? 1 : 2;
      if (requiredLevel[message]! >= level) return;
      const log = this.#logOf(messages.keys[messages.keyOf[message]!]!);
      const witness = { offset, message, op, verb };
      if (requiredLevel[message] === 0) log.required.push(witness);
      requiredLevel[message] = level;
      if (offset === undefined) return;
      if (log.first === undefined || offset < log.first.offset!) log.first = witness;
      if (log.last === undefined || offset > log.last.offset!) log.last = witness;
    };
    for (const op of ops) {
      if (op.outcome !== OK || op.completion > this.#options.startLine) continue;
      for (let send = op.sendsFrom; send < op.sendsTo; send++) addRequired(op, 'sent', sends, send);
      for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) addRequired(op, 'polled', polls, poll);
    }
    // A transaction is atomic, so one polled message shows that all of its messages are in their logs.
    const committed = new Set<LogOp>();
    for (const op of ops) {
      for (let poll = op.pollsFrom; poll < op.pollsTo && op.outcome === OK; poll++) {
        const crashed = ops[this.#options.writerOf(polls.message[poll]!)];
        // Any op with several sends is a transaction, because Jepsen calls one that has no poll a `send`.
        if (crashed?.outcome !== CRASHED || committed.has(crashed)) continue;
        committed.add(crashed);
        for (const message of sends.message.slice(crashed.sendsFrom, crashed.sendsTo)) {
          if (requiredLevel[message] !== 0 || message === polls.message[poll]) continue;
          requiredLevel[message] = 1;
          const log = this.#logOf(messages.keys[messages.keyOf[message]!]!);
          log.required.push({ offset: undefined, message, op, verb: 'polled', crashed });
        }
      }
    }
  }

  #logOf(key: string): Log {
    return getOrInsert(this.#logs, key, () => ({
      required: [],
      first: undefined,
      last: undefined,
      isRequested: false,
      readers: new Map(),
      lateStart: undefined,
    }));
  }

  #trackReaders(): void {
    /** For each process, the keys that it reads from the beginning. */
    const rewound = new Map<number, ReadonlySet<string>>();
    for (const op of this.#logOps.ops) {
      if (op.invocation < this.#options.startLine) continue;
      const { process, outcome, assignment } = op;
      if (outcome === CRASHED) this.#crashed.add(process);
      if (assignment === undefined) {
        this.#trackPoll(op, rewound.get(process) ?? []);
        continue;
      }
      if (assignment.fromBeginning) for (const key of assignment.keys) this.#logOf(key).isRequested = true;
      if (outcome === OK) rewound.set(process, assignment.fromBeginning ? assignment.keys : new Set());
    }
  }

  #trackPoll(op: LogOp, assigned: Iterable<string>): void {
    const requested = offsetsRequestedBy(this.#history, op);
    if (requested.size > 0) this.#hasExplicitOffsets = true;
    for (const key of requested.keys()) this.#logOf(key).isRequested = true;
    if (op.outcome !== OK) return;
    if (op.pollsTo > op.pollsFrom) {
      this.#hasOkPoll = true;
      this.#trackMessages(op, requested);
    } else if (this.#history.f(op.invocation) === 'poll') {
      // Only an empty poll counts against a log: one with messages of other logs may simply have been full.
      this.#hasOkPoll = true;
      for (const key of requested.size > 0 ? requested.keys() : assigned) {
        const reader = readerOf(this.#logOf(key), op.process);
        reader.next = requested.get(key) ?? reader.next;
        reader.emptyPolls ??= { first: op, last: op, count: 0 };
        reader.emptyPolls.last = op;
        reader.emptyPolls.count++;
      }
    }
  }

  #trackMessages(op: LogOp, requested: ReadonlyMap<string, Offset>): void {
    const { polls, messages } = this.#logOps;
    const startedKeys = new Set<string>();
    for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
      const message = polls.message[poll]!;
      const key = messages.keys[messages.keyOf[message]!]!;
      const log = this.#logOf(key);
      const reader = readerOf(log, op.process);
      this.#isReturned[message] = 1;
      reader.emptyPolls = undefined;
      if (polls.slot[poll] === NONE) continue;
      const offset = messages.slotOffsets[polls.slot[poll]!]!;
      reader.next = nextOffset(offset);
      if (startedKeys.has(key)) continue;
      startedKeys.add(key);
      const [from, first] = [requested.get(key), log.first?.offset];
      if (from === undefined || first === undefined) continue;
      if (from <= first && offset > first) log.lateStart ??= { op, from, offset };
    }
  }

  #checkBeginning({ first, lateStart }: Log): void {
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
    const timedOutReaders = [...readers].filter(
      ([, { emptyPolls }]) => emptyPolls !== undefined && this.#hasWaited(emptyPolls),
    );
    const isWaitingFor = ({ next, emptyPolls }: Reader, { offset, op }: Witness): boolean =>
      (offset === undefined || offset >= next) &&
      // Empty polls count only once the message is known to be in the log.
      (op.completion < emptyPolls!.first.invocation || this.#waitedNs(emptyPolls!, op) >= timeoutNs);
    for (const [process, reader] of timedOutReaders) {
      const lost = missing.filter((witness) => isWaitingFor(reader, witness));
      // The successor of a crashed process may have got the message from the same node.
      const mustSeeAll = !this.#options.oneReaderIsEnough && !this.#crashed.has(process);
      const witness =
        lost.at(-1) ?? (mustSeeAll && last !== undefined && isWaitingFor(reader, last) ? last : undefined);
      if (witness === undefined) continue;
      const emptyPolls = reader.emptyPolls!;
      const waitedNs = this.#waitedNs(emptyPolls, witness.op);
      const waited = Number.isFinite(waitedNs) ? `for ${Math.floor(waitedNs / 1e9)} s` : `${emptyPolls.count} times`;
      const scope =
        lost.length === 0
          ? 'Another reader got it.'
          : `No final poll returned ${lost.length === 1 ? 'it' : `it or ${plural(lost.length - 1, 'other message')} of this key`}.`;
      this.#findings.add('lost-end', () => ({
        lines: [witness.crashed ?? [], witness.op, emptyPolls.last].flat().flatMap(linesOf),
        focus: this.#logOps.messages.focusOn([witness.message], emptyPolls.last, 'the message is missing'),
        sentence: `${this.#describe(witness)}, but process ${process} polled for it ${waited} and got nothing, last ${formatWhen(this.#history, emptyPolls.last.completion)}. ${scope}`,
      }));
      return true;
    }
    return false;
  }

  #hasWaited(emptyPolls: NonNullable<Reader['emptyPolls']>): boolean {
    const waitedNs = this.#waitedNs(emptyPolls);
    return Number.isFinite(waitedNs) ? waitedNs >= timeoutNs : emptyPolls.count >= pollsMax;
  }

  /** The time that the empty polls cover. With `witness`, only the time since that op completed counts. */
  #waitedNs({ first, last }: NonNullable<Reader['emptyPolls']>, witness?: LogOp): number {
    const since = Math.max(first.invocation, witness?.completion ?? 0);
    return this.#history.time(last.invocation) - this.#history.time(since);
  }

  #describe({ op, verb, message, offset, crashed }: Witness): string {
    if (crashed !== undefined)
      return `Process ${crashed.process} sent ${this.#logOps.messages.describe(message)} in a transaction of unknown outcome, and process ${op.process} polled another of its messages ${formatWhen(this.#history, op.completion)}`;
    const offsetClause = offset === undefined ? '' : ` at offset ${offset}`;
    return `Process ${op.process} ${verb} ${this.#logOps.messages.describe(message)}${offsetClause} ${formatWhen(this.#history, op.completion)}`;
  }
}

function readerOf({ readers }: Log, process: number): Reader {
  return getOrInsert(readers, process, () => ({ next: 0, emptyPolls: undefined }));
}

/** The offsets of an invocation `[["poll" nil {key offset}]]`. Jepsen's polls name none. */
function offsetsRequestedBy(history: History, { invocation }: LogOp): ReadonlyMap<string, Offset> {
  if (history.f(invocation) !== 'poll') return new Map();
  const offsets = (history.value(invocation) as readonly (readonly Value[])[] | null)?.[0]?.[2] ?? null;
  return new Map((entriesOf(offsets) ?? []).flatMap(([key, from]) => (isOffset(from) ? [[keyName(key), from]] : [])));
}
