/**
 * Checks Kafka-style logs (Jepsen, tests/kafka.clj). Each key is a log that producers append unique messages to and
 * consumers poll from an offset. An op with several sends and polls is a transaction.
 *
 * | Kind                   | Meaning                                                               |
 * |------------------------|-----------------------------------------------------------------------|
 * | `inconsistent-offsets` | Two messages had the same offset.                                     |
 * | `duplicate`            | One message had two offsets.                                          |
 * | `G1a`                  | A message from a failed op was polled.                                |
 * | `precommitted-read`    | A transaction polled its own message.                                 |
 * | `unexpected`           | A polled message was never sent.                                      |
 * | `polled-before-sent`   | A message was polled before its send began.                           |
 * | `G1c`, `G1c-realtime`  | Transactions polled each other's messages in a cycle (see cycles.ts). |
 * | `lost-write`           | An acknowledged message was never polled, but later ones were.        |
 * | `lost-beginning`       | A final poll from the start of a log missed its first message.        |
 * | `lost-end`             | Repeated final polls never returned a known message.                  |
 * | `unseen`               | An acknowledged message was never polled.                             |
 * | `poll-skip`            | A consumer skipped messages between polls.                            |
 * | `nonmonotonic-poll`    | A consumer went back or repeated a message between polls.             |
 * | `nonmonotonic-send`    | A producer's later message precedes its earlier one in the log.       |
 * | `int-…`                | The same anomaly within one op.                                       |
 * | `subscribed-…`         | The same anomaly for a subscribed instead of an assigned consumer.    |
 *
 * Offsets may have gaps, because transaction markers use some. Only the order of the known messages matters: those that
 * were polled, sent by a successful op, or sent by a crashed op that had another message polled.
 *
 * Not every kind is a violation. Other messages may interleave with a transaction's (`int-send-skip`), and a subscribed
 * consumer may resume elsewhere after a rebalance. final-polls.ts decides whether an unseen message is lost. The
 * results of a crashed poll are unknown, so after one a message is lost only if a consumer definitely skipped it, and
 * is otherwise possibly lost. A consumer that has not read a log is assumed to start at its beginning.
 */
import { plural } from '../../../history/display.ts';
import type { History } from '../../../history/history.ts';
import { formatValue, type Json, toJson } from '../../../history/value.ts';
import type { Checker } from '../../checker.ts';
import { formatWhen } from '../../event-times.ts';
import { addTo, getOrInsert } from '../../group-by.ts';
import { Findings } from '../findings.ts';
import { allKeysChecker, type ObjectVerdict, verdictFrom } from '../object-checker.ts';
import { lineOfPhase } from '../phases.ts';
import type { Property } from '../property.ts';
import { checkCycles } from './cycles.ts';
import { checkFinalPolls, type FinalPollsOptions, lineOfFinalPolls } from './final-polls.ts';
import { headlines } from './headlines.ts';
import {
  type Accesses,
  type Assignment,
  FAIL,
  type LogOp,
  type LogOps,
  lastLineOf,
  linesOf,
  logOpsOf,
  type Messages,
  NONE,
  OK,
} from './log-ops.ts';
import { committedOps, type Logs, logsOf } from './logs.ts';
import type { Offset } from './offsets.ts';

export interface KafkaOptions {
  /** Makes every `unseen` message a violation, whether or not the checker recognizes final polls. Default: false. */
  readonly finalPolls?: boolean;
  /**
   * Whether a message is safe once any final poll returns it, or every reader must get it. Default: every reader must in
   * ftest's own workloads; one is enough in Maelstrom's workload and in histories that Jepsen or Maelstrom recorded.
   */
  readonly oneReaderIsEnough?: boolean;
}

export interface KafkaVerdict extends ObjectVerdict {
  readonly keyCount: number;
  /** Messages that were sent in ok ops. */
  readonly acknowledgedCount: number;
  /** Messages that were polled in ok ops. */
  readonly polledCount: number;
  /** The number of findings of each kind. */
  readonly counts: Readonly<Record<string, number>>;
  /** The kinds found that are violations. */
  readonly badErrorTypes: readonly string[];
  /** Messages that were either lost or returned by a crashed poll. */
  readonly possiblyLostCount: number;
  readonly hasFinalPolls: boolean;
  /** For each key, the first 32 messages that were acknowledged but never polled. */
  readonly unseen: readonly { readonly key: string; readonly count: number; readonly messages: readonly Json[] }[];
}

/**
 * Checks a history of these ops in O(n log n) time:
 *
 * - `send`, `poll`, and `txn` take a list of micro-ops. `["send" key value]` completes as
 *   `["send" key [offset value]]`, and `["poll"]` as `["poll" {key [[offset value] …]}]`. Offsets may be nil.
 * - `assign` and `subscribe` take a list of keys. An assign with the field `seek-to-beginning?` rewinds the consumer.
 * - `crash` and `debug-topic-partitions` are ignored.
 *
 * An op's `rebalance-log` field, a list of maps with `keys`, names the keys that were reassigned during the op.
 */
export const kafka = (options: KafkaOptions = {}): Checker =>
  allKeysChecker('kafka', (history) => new KafkaCheck(history).check(options));

export const kafkaProperty: Property = {
  name: 'kafka',
  summary: 'A Kafka-style log. Detects lost writes, skipped or reordered offsets, and gaps in polls.',
  fs: ['send', 'poll', 'txn', 'assign', 'subscribe', 'crash', 'debug-topic-partitions'],
  checker: () => kafka(),
  checkedFor: 'a consistent log',
  headlines,
};

const violationKinds = [
  'inconsistent-offsets',
  'duplicate',
  'G1a',
  'precommitted-read',
  'unexpected',
  'polled-before-sent',
  'G1c',
  'G1c-realtime',
  'lost-write',
  'lost-beginning',
  'lost-end',
  'poll-skip',
  'nonmonotonic-poll',
  'nonmonotonic-send',
  'int-poll-skip',
  'int-nonmonotonic-poll',
  'int-nonmonotonic-send',
];
const allowedKinds = ['int-send-skip', 'subscribed-poll-skip', 'subscribed-nonmonotonic-poll'];

const unseenMax = 32;
/** The maximum number of messages or offsets in a finding. */
const namedMax = 8;
/** The index before a log's first message. */
const BEGINNING = -1;
/** An unknown index. */
const UNKNOWN = -2;

/** A process's position in a log. */
interface Position {
  /** Index of the last message, BEGINNING, or UNKNOWN. */
  readonly index: number;
  /** The last message; NONE at the beginning. */
  readonly message: number;
  /** The op that moved the process to this position. */
  readonly op: LogOp;
}

interface Client {
  isSubscribed: boolean;
  /** Indexed by key number. */
  polled: Map<number, Position>;
  sent: Map<number, Position>;
}

class KafkaCheck {
  readonly #history: History;
  readonly #logOps: LogOps;
  readonly #ops: readonly LogOp[];
  readonly #sends: Accesses;
  readonly #polls: Accesses;
  readonly #messages: Messages;
  readonly #committed: Uint8Array;
  readonly #logs: Logs;
  readonly #findings = new Findings<typeof headlines>();
  /** For each message, the op that sent it, preferring one that did not fail, or NONE. */
  readonly #writer: Int32Array;
  /** For each message, the first op that tried to send it, or NONE. */
  readonly #firstWriter: Int32Array;
  /** For each message, 1 if it was sent by several ops that did not fail. */
  readonly #hasSeveralWriters: Uint8Array;
  /** For each message, 1 if any poll returned it, even in a failed or crashed op. */
  readonly #isPolled: Uint8Array;
  /** For each log, a difference array of the ranges that some consumer definitely skipped. */
  readonly #skips: readonly Int32Array[];

  constructor(history: History) {
    const logOps = logOpsOf(history);
    const { ops, sends, polls, messages } = logOps;
    this.#history = history;
    this.#logOps = logOps;
    this.#ops = ops;
    this.#sends = sends;
    this.#polls = polls;
    this.#messages = messages;
    this.#committed = committedOps(logOps);
    this.#logs = logsOf(logOps, this.#committed);
    this.#skips = this.#logs.logs.map(({ offsets }) => new Int32Array(offsets.length + 1));
    this.#isPolled = new Uint8Array(messages.count);
    for (const message of polls.message) this.#isPolled[message] = 1;
    this.#writer = new Int32Array(messages.count).fill(NONE);
    this.#firstWriter = new Int32Array(messages.count).fill(NONE);
    this.#hasSeveralWriters = new Uint8Array(messages.count);
    ops.forEach(({ sendsFrom, sendsTo, outcome }, op) => {
      for (let send = sendsFrom; send < sendsTo; send++) {
        const message = sends.message[send]!;
        const knownWriter = ops[this.#writer[message]!];
        if (knownWriter === undefined) this.#firstWriter[message] = op;
        if (knownWriter === undefined || (knownWriter.outcome === FAIL && outcome !== FAIL)) this.#writer[message] = op;
        else if (outcome !== FAIL) this.#hasSeveralWriters[message] = 1;
      }
    });
  }

  check({ finalPolls = false, oneReaderIsEnough = !isBuiltInWorkload(this.#history) }: KafkaOptions): KafkaVerdict {
    this.#checkOffsets();
    this.#checkSources();
    const writerOf = (message: number): number => (this.#hasSeveralWriters[message] ? NONE : this.#writer[message]!);
    checkCycles(this.#history, this.#logOps, this.#committed, writerOf, this.#findings);
    this.#checkOrder();
    const possiblyLostCount = this.#checkLost();
    const startLine = lineOfFinalPolls(this.#history, this.#logOps);
    const finalPollsReason =
      startLine === undefined
        ? undefined
        : this.#checkFinalPolls({ startLine, oneReaderIsEnough, writerOf, isPolled: this.#isPolled });
    const unseen = this.#checkUnseen(finalPolls);
    const prohibited = finalPolls ? [...violationKinds, 'unseen'] : violationKinds;
    const foundKinds = [...violationKinds, ...allowedKinds, 'unseen'].filter((kind) => this.#findings.count(kind) > 0);
    const unknown =
      possiblyLostCount > 0
        ? `${possiblyLostCount} acknowledged messages were never polled, although later ones were; crashed polls may have returned them`
        : finalPollsReason;
    const verdict = verdictFrom(this.#findings.reason(prohibited), { unknown });
    const unseenCount = this.#findings.count('unseen');
    const cause = startLine === undefined ? ', because the history has no final polls' : ' by the final polls';
    const caveat = `${plural(unseenCount, 'acknowledged message')} ${unseenCount === 1 ? 'was' : 'were'} never verified${cause}`;
    return {
      ...verdict,
      ...(verdict.valid === true && unseenCount > 0 ? { reason: caveat } : {}),
      keyCount: this.#logs.logs.length,
      acknowledgedCount: this.#countOk(this.#sends, ({ sendsFrom, sendsTo }) => [sendsFrom, sendsTo]),
      polledCount: this.#countOk(this.#polls, ({ pollsFrom, pollsTo }) => [pollsFrom, pollsTo]),
      counts: Object.fromEntries(foundKinds.map((kind) => [kind, this.#findings.count(kind)])),
      badErrorTypes: foundKinds.filter((kind) => prohibited.includes(kind)),
      possiblyLostCount,
      hasFinalPolls: startLine !== undefined,
      unseen,
      findings: this.#findings.reported,
    };
  }

  /** Returns the reason if the final polls leave the verdict unknown. */
  #checkFinalPolls(options: FinalPollsOptions): string | undefined {
    const unverified = checkFinalPolls(this.#history, this.#logOps, this.#findings, options);
    if (unverified.length === 0) return undefined;
    const count = unverified.reduce((sum, log) => sum + log.count, 0);
    const keys = unverified.slice(0, namedMax).map(({ key }) => key);
    const more = unverified.length > namedMax ? ` and ${unverified.length - namedMax} more` : '';
    return `no final poll returned ${plural(count, 'message')} of key ${keys.join(', ')}${more}, and the polls failed or stopped too early to prove a loss`;
  }

  /** Checks that offsets and messages correspond one to one. */
  #checkOffsets(): void {
    const { logs, firstIndex, lastIndex } = this.#logs;
    logs.forEach(({ offsets, messages }, key) => {
      const name = this.#messages.keys[key]!;
      const offsetsByMessage = new Map<number, Offset[]>();
      messages.forEach((messagesAtOffset, index) => {
        const offset = offsets[index]!;
        for (const message of messagesAtOffset) {
          if (firstIndex[message] === lastIndex[message]) continue;
          addTo(offsetsByMessage, message, offset);
        }
        if (messagesAtOffset.length < 2) return;
        this.#findings.add('inconsistent-offsets', () => ({
          lines: messagesAtOffset.slice(0, namedMax).flatMap((message) => this.#witnessOf(message, index)),
          focus: this.#messages.focusOn(messagesAtOffset.slice(0, namedMax)),
          sentence: `Offset ${offset} of key ${name} held ${this.#formatMessages(messagesAtOffset, ' and also ')}.`,
        }));
      });
      for (const [message, position] of offsetsByMessage) {
        this.#findings.add('duplicate', () => ({
          lines: [
            ...this.#linesOfWriter(message),
            ...position.slice(0, namedMax).flatMap((offset) => this.#witnessOf(message, offsets.indexOf(offset))),
          ],
          focus: this.#messages.focusOn([message]),
          sentence: `${this.#formatMessage(message)} was at the offsets ${position.join(' and ')} of key ${name}.`,
        }));
      }
    });
  }

  /** Checks that every polled message was sent earlier by another op that did not fail. */
  #checkSources(): void {
    this.#ops.forEach((op, number) => {
      for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
        const message = this.#polls.message[poll]!;
        const isTooLate = (writer: number): boolean => this.#ops[writer]!.invocation > lastLineOf(op);
        const knownWriter = this.#writer[message]!;
        // If a failed send was retried after this poll, the poll saw the failed one.
        const writer = knownWriter !== NONE && isTooLate(knownWriter) ? this.#firstWriter[message]! : knownWriter;
        const describePoll = () =>
          `Process ${op.process} polled ${this.#messages.describe(message)} ${this.#endTime(op)}`;
        if (writer === number) {
          this.#findings.add('precommitted-read', () => ({
            lines: linesOf(op),
            focus: this.#messages.focusOn([message]),
            sentence: `${describePoll()}, in the transaction that sent it.`,
          }));
        } else if (writer === NONE) {
          this.#findings.add('unexpected', () => ({
            lines: linesOf(op),
            focus: this.#messages.focusOn([message], op, `no client sent ${this.#formatMessage(message)}`),
            sentence: `${describePoll()}, but no client sent it.`,
          }));
        } else if (isTooLate(writer)) {
          const sender = this.#ops[writer]!;
          this.#findings.add('polled-before-sent', () => ({
            lines: [...linesOf(op), ...linesOf(sender)],
            focus: this.#messages.focusOn([message], op, `${this.#formatMessage(message)} had not been sent yet`),
            sentence: `${describePoll()}, before process ${sender.process} began to send it ${formatWhen(this.#history, sender.invocation)}.`,
          }));
        } else if (this.#ops[writer]!.outcome === FAIL && op.outcome === OK) {
          const failed = this.#ops[writer]!;
          this.#findings.add('G1a', () => ({
            lines: [...linesOf(failed), ...linesOf(op)],
            focus: this.#messages.focusOn([message], op, `the send of ${this.#formatMessage(message)} failed`),
            sentence: `${describePoll()}, but the op of process ${failed.process} that sent it failed ${this.#endTime(failed)}.`,
          }));
        }
      }
    });
  }

  /** Checks that each process polls and sends in log order, and that polls skip nothing. */
  #checkOrder(): void {
    const clients = new Map<number, Client>();
    this.#ops.forEach((op, number) => {
      const client = getOrInsert(clients, op.process, () => ({
        isSubscribed: false,
        polled: new Map(),
        sent: new Map(),
      }));
      if (op.assignment !== undefined) {
        if (op.outcome !== FAIL) this.#assign(client, op, op.assignment);
        return;
      }
      if (op.pollsTo > op.pollsFrom) this.#checkPolls(client, op);
      if (op.sendsTo > op.sendsFrom) this.#checkSends(client, op, this.#committed[number] === 1);
    });
  }

  /** Applies an assignment. A process keeps its position in the logs that remain assigned to it. */
  #assign(client: Client, op: LogOp, { isSubscription, keys, fromBeginning }: Assignment): void {
    const retainAssigned = (positions: Map<number, Position>) =>
      new Map([...positions].filter(([key]) => keys.has(this.#messages.keys[key]!)));
    client.isSubscribed = isSubscription;
    client.polled = retainAssigned(client.polled);
    client.sent = retainAssigned(client.sent);
    if (!fromBeginning) return;
    for (const name of keys) client.polled.set(this.#messages.key(name), { index: BEGINNING, message: NONE, op });
  }

  #checkPolls(client: Client, op: LogOp): void {
    const last = new Map<number, number>();
    for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
      const key = this.#messages.keyOf[this.#polls.message[poll]!]!;
      const before = last.get(key);
      last.set(key, poll);
      if (before === undefined) {
        const position = client.polled.get(key);
        if (position !== undefined) this.#comparePolls(position, op, poll, client.isSubscribed ? 'subscribed-' : '');
        continue;
      }
      if (this.#pollIndex(poll) === this.#pollIndex(before) + 1) continue;
      if (op.rebalanced?.has(this.#messages.keys[key]!)) continue;
      // A subscribed consumer may be rebalanced between the polls of one op, unless the op records otherwise.
      const isOnePoll = this.#polls.microOp[before] === this.#polls.microOp[poll];
      const mayMove = client.isSubscribed && !isOnePoll && op.rebalanced === undefined;
      this.#comparePolls(this.#polledUpTo(before, op), op, poll, mayMove ? 'subscribed-' : 'int-');
    }
    // A failed transaction's messages are polled again, and a crashed process is replaced.
    if (op.outcome !== OK) return;
    for (const [key, poll] of last) client.polled.set(key, this.#polledUpTo(poll, op));
  }

  #comparePolls(before: Position, op: LogOp, poll: number, prefix: '' | 'int-' | 'subscribed-'): void {
    const index = this.#pollIndex(poll);
    const from = before.index + 1;
    if (before.index === UNKNOWN || index === UNKNOWN || index === from) return;
    const message = this.#polls.message[poll]!;
    const lines = () => [...linesOf(before.op), ...linesOf(op)];
    if (index > from) {
      const skips = this.#skips[this.#messages.keyOf[message]!]!;
      if (prefix !== 'subscribed-') {
        skips[from]!++;
        skips[index]!--;
      }
      this.#findings.add(`${prefix}poll-skip`, () => ({
        lines: lines(),
        focus: this.#messages.focusOn(
          [message, before.message],
          op,
          `skips ${this.#describeBetween(message, from, index)}`,
        ),
        sentence: `${this.#describeAccess(op, message, 'polled', before)}, skipping ${this.#describeBetween(message, from, index)}.`,
      }));
      return;
    }
    this.#findings.add(`${prefix}nonmonotonic-poll`, () => ({
      lines: lines(),
      focus: this.#messages.focusOn([message, before.message], op, 'does not move forward'),
      sentence: `${this.#describeAccess(op, message, 'polled', before)}, which comes ${index === before.index ? 'at the same place' : 'later'} in the log.`,
    }));
  }

  #checkSends(client: Client, op: LogOp, isCommitted: boolean): void {
    const last = new Map<number, Position>();
    for (let send = op.sendsFrom; send < op.sendsTo; send++) {
      const message = this.#sends.message[send]!;
      const key = this.#messages.keyOf[message]!;
      // An offset is meaningful only if the message is known to be in the log, for example because it was polled.
      const index = this.#indexOf(message, isCommitted ? this.#sends.slot[send]! : NONE);
      const previousInOp = last.get(key);
      const before = previousInOp ?? (op.outcome === FAIL ? undefined : client.sent.get(key));
      const position = { index, message, op };
      last.set(key, position);
      if (before !== undefined) this.#compareSends(before, position, previousInOp === undefined ? '' : 'int-');
    }
    if (op.outcome === FAIL) return;
    for (const [key, position] of last) client.sent.set(key, position);
  }

  #compareSends(before: Position, { index, message, op }: Position, prefix: '' | 'int-'): void {
    const from = before.index + 1;
    if (before.index === UNKNOWN || index === UNKNOWN || index === from) return;
    const lines = () => [...linesOf(before.op), ...linesOf(op)];
    if (index < from) {
      this.#findings.add(`${prefix}nonmonotonic-send`, () => ({
        lines: lines(),
        focus: this.#messages.focusOn([message, before.message], op, 'is earlier in the log'),
        sentence: `${this.#describeAccess(op, message, 'sent', before)}, which comes later in the log.`,
      }));
    } else if (prefix === 'int-') {
      this.#findings.add('int-send-skip', () => ({
        lines: lines(),
        sentence: `${this.#describeAccess(op, message, 'sent', before)}, separated from it by ${this.#describeBetween(message, from, index)}.`,
      }));
    }
  }

  /**
   * Every message before a polled one in its log must have been polled too. Returns the number of messages that may be
   * lost.
   */
  #checkLost(): number {
    const { logs, firstIndex, lastIndex } = this.#logs;
    const bounds = new Int32Array(logs.length).fill(NONE);
    const furthest: LogOp[] = [];
    for (const op of this.#ops) {
      if (op.outcome !== OK) continue;
      for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
        const message = this.#polls.message[poll]!;
        const key = this.#messages.keyOf[message]!;
        if (firstIndex[message]! <= bounds[key]!) continue;
        bounds[key] = firstIndex[message]!;
        furthest[key] = op;
      }
    }
    const isSkipped = this.#skips.map(runningSums);
    const hasCrashedPolls = this.#ops.some(({ mayHavePolled }) => mayHavePolled);
    let possiblyLostCount = 0;
    for (let message = 0; message < this.#messages.count; message++) {
      const key = this.#messages.keyOf[message]!;
      const index = lastIndex[message]!;
      const writer = this.#writer[message]!;
      if (this.#isPolled[message] === 1 || index === NONE || index > bounds[key]!) continue;
      if (this.#committed[writer] !== 1) continue;
      if (hasCrashedPolls && isSkipped[key]![index] === 0) {
        possiblyLostCount++;
        continue;
      }
      const [op, reader] = [this.#ops[writer]!, furthest[key]!];
      this.#findings.add('lost-write', () => ({
        lines: [...linesOf(op), ...linesOf(reader)],
        focus: this.#messages.focusOn(
          [message],
          reader,
          `is past ${this.#formatMessage(message)}, which no poll returned`,
        ),
        sentence: `Process ${op.process} sent ${this.#messages.describe(message)} ${this.#endTime(op)}, and it was never polled, although process ${reader.process} polled a later message of that key ${this.#endTime(reader)}.`,
      }));
    }
    return possiblyLostCount;
  }

  /** Unless `isStrict`, it skips ftest's recovery probes, which only test that a send succeeds. Final polls report their loss. */
  #checkUnseen(isStrict: boolean): KafkaVerdict['unseen'] {
    const probesFrom = (isStrict ? undefined : lineOfPhase(this.#history, 'recovery')) ?? this.#history.length;
    const unseen = new Map<number, number[]>();
    for (let message = 0; message < this.#messages.count; message++) {
      const op = this.#ops[this.#writer[message]!];
      if (this.#isPolled[message] === 1 || op?.outcome !== OK || op.invocation > probesFrom) continue;
      const key = this.#messages.keyOf[message]!;
      addTo(unseen, key, message);
      this.#findings.add('unseen', () => ({
        lines: linesOf(op),
        focus: this.#messages.focusOn([message], op, 'never polled'),
        sentence: `Process ${op.process} sent ${this.#messages.describe(message)} ${this.#endTime(op)}, and it was never polled.`,
      }));
    }
    return [...unseen].map(([key, messages]) => ({
      key: this.#messages.keys[key]!,
      count: messages.length,
      messages: messages.slice(0, unseenMax).map((message) => toJson(this.#messages.values[message]!)),
    }));
  }

  /** Counts the distinct messages of successful ops. */
  #countOk({ message }: Accesses, range: (op: LogOp) => readonly [number, number]): number {
    const isCounted = new Uint8Array(this.#messages.count);
    let count = 0;
    for (const op of this.#ops) {
      if (op.outcome !== OK) continue;
      const [from, to] = range(op);
      for (let access = from; access < to; access++) {
        count += 1 - isCounted[message[access]!]!;
        isCounted[message[access]!] = 1;
      }
    }
    return count;
  }

  #pollIndex(poll: number): number {
    return this.#indexOf(this.#polls.message[poll]!, this.#polls.slot[poll]!);
  }

  /**
   * Returns a message's index in its log. Without a slot, returns UNKNOWN unless the message has exactly one position.
   */
  #indexOf(message: number, slot: number): number {
    const { indexOfSlot, firstIndex, lastIndex } = this.#logs;
    const first = firstIndex[message]!;
    const index = slot !== NONE ? indexOfSlot[slot]! : first === lastIndex[message] ? first : NONE;
    return index === NONE ? UNKNOWN : index;
  }

  #polledUpTo(poll: number, op: LogOp): Position {
    return { index: this.#pollIndex(poll), message: this.#polls.message[poll]!, op };
  }

  #describeAccess(op: LogOp, message: number, verb: string, before: Position): string {
    const after = before.message === NONE ? 'the start of the log' : this.#formatMessage(before.message);
    return `Process ${op.process} ${verb} ${this.#messages.describe(message)} ${this.#endTime(op)} after ${after}`;
  }

  #describeBetween(message: number, from: number, to: number): string {
    const messagesAtOffset = this.#logs.logs[this.#messages.keyOf[message]!]!.messages[from]!;
    const first = this.#formatMessages(messagesAtOffset, ' or ');
    return to === from + 1 ? first : `${to - from} messages, starting with ${first}`;
  }

  #formatMessages(messages: readonly number[], conjunction: string): string {
    const named = messages.slice(0, namedMax).map((message) => this.#formatMessage(message));
    return messages.length > namedMax ? `${named.join(conjunction)}, and more` : named.join(conjunction);
  }

  #formatMessage(message: number): string {
    return formatValue(this.#messages.values[message]!);
  }

  #endTime(op: LogOp): string {
    return formatWhen(this.#history, lastLineOf(op));
  }

  /** Returns the lines of the first op that showed a message at an index of its log, if possible an ok op. Takes linear time. */
  #witnessOf(wanted: number, index: number): readonly number[] {
    const isAmong = ({ message, slot }: Accesses, from: number, to: number): boolean => {
      for (let position = from; position < to; position++)
        if (message[position] === wanted && this.#logs.indexOfSlot[slot[position]!] === index) return true;
      return false;
    };
    const isWitness = ({ sendsFrom, sendsTo, pollsFrom, pollsTo }: LogOp): boolean =>
      isAmong(this.#sends, sendsFrom, sendsTo) || isAmong(this.#polls, pollsFrom, pollsTo);
    const op = this.#ops.find((one) => one.outcome === OK && isWitness(one)) ?? this.#ops.find(isWitness);
    return op === undefined ? [] : linesOf(op);
  }

  #linesOfWriter(message: number): readonly number[] {
    const writer = this.#ops[this.#writer[message]!];
    return writer === undefined ? [] : linesOf(writer);
  }
}

/** Only ftest's runs have phases, and of these only Maelstrom's workload commits offsets. */
const isBuiltInWorkload = (history: History): boolean =>
  lineOfPhase(history, 'final-reads') !== undefined &&
  !history.clientInvocations().some((line) => history.f(line) === 'commit');

/** Computes inclusive prefix sums. */
function runningSums(numbers: Int32Array): Int32Array {
  let sum = 0;
  return numbers.map((number) => {
    sum += number;
    return sum;
  });
}
