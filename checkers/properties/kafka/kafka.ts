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
  lastLineOf,
  linesOf,
  logOpsOf,
  NONE,
  OK,
} from './log-ops.ts';
import { committedOps, logsOf } from './logs.ts';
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
  allKeysChecker('kafka', (history) => checkKafka(history, options));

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

function checkKafka(
  history: History,
  { finalPolls = false, oneReaderIsEnough = !isBuiltInWorkload(history) }: KafkaOptions,
): KafkaVerdict {
  const findings = new Findings<typeof headlines>();
  const logOps = logOpsOf(history);
  const { ops, sends, polls, messages } = logOps;
  const committed = committedOps(logOps);
  const { logs, indexOfSlot, firstIndex, lastIndex } = logsOf(logOps, committed);
  /** For each log, a difference array of the ranges that some consumer definitely skipped. */
  const skipsByKey: readonly Int32Array[] = logs.map(({ offsets }) => new Int32Array(offsets.length + 1));
  /** For each message, 1 if any poll returned it, even in a failed or crashed op. */
  const isPolled = new Uint8Array(messages.count);
  for (const message of polls.message) isPolled[message] = 1;
  /** For each message, the op that sent it, preferring one that did not fail, or NONE. */
  const writers = new Int32Array(messages.count).fill(NONE);
  /** For each message, the first op that tried to send it, or NONE. */
  const firstWriter = new Int32Array(messages.count).fill(NONE);
  /** For each message, 1 if it was sent by several ops that did not fail. */
  const hasSeveralWriters = new Uint8Array(messages.count);
  ops.forEach(({ sendsFrom, sendsTo, outcome }, op) => {
    for (let send = sendsFrom; send < sendsTo; send++) {
      const message = sends.message[send]!;
      const knownWriter = ops[writers[message]!];
      if (knownWriter === undefined) firstWriter[message] = op;
      if (knownWriter === undefined || (knownWriter.outcome === FAIL && outcome !== FAIL)) writers[message] = op;
      else if (outcome !== FAIL) hasSeveralWriters[message] = 1;
    }
  });

  checkOffsets();
  checkSources();
  const writerOf = (message: number): number => (hasSeveralWriters[message] ? NONE : writers[message]!);
  checkCycles(history, logOps, committed, writerOf, findings);
  checkOrder();
  const possiblyLostCount = checkLost();
  const startLine = lineOfFinalPolls(history, logOps);
  const finalPollsReason =
    startLine === undefined ? undefined : unverifiedReason({ startLine, oneReaderIsEnough, writerOf, isPolled });
  const unseen = checkUnseen(finalPolls);
  const prohibited = finalPolls ? [...violationKinds, 'unseen'] : violationKinds;
  const foundKinds = [...violationKinds, ...allowedKinds, 'unseen'].filter((kind) => findings.count(kind) > 0);
  const unknown =
    possiblyLostCount > 0
      ? `${possiblyLostCount} acknowledged messages were never polled, although later ones were; crashed polls may have returned them`
      : finalPollsReason;
  const verdict = verdictFrom(findings.reason(prohibited), { unknown });
  const unseenCount = findings.count('unseen');
  const cause = startLine === undefined ? ', because the history has no final polls' : ' by the final polls';
  const caveat = `${plural(unseenCount, 'acknowledged message')} ${unseenCount === 1 ? 'was' : 'were'} never verified${cause}`;
  return {
    ...verdict,
    ...(verdict.valid === true && unseenCount > 0 ? { reason: caveat } : {}),
    keyCount: logs.length,
    acknowledgedCount: countOk(sends, ({ sendsFrom, sendsTo }) => [sendsFrom, sendsTo]),
    polledCount: countOk(polls, ({ pollsFrom, pollsTo }) => [pollsFrom, pollsTo]),
    counts: Object.fromEntries(foundKinds.map((kind) => [kind, findings.count(kind)])),
    badErrorTypes: foundKinds.filter((kind) => prohibited.includes(kind)),
    possiblyLostCount,
    hasFinalPolls: startLine !== undefined,
    unseen,
    findings: findings.reported,
  };

  /** Returns the reason if the final polls leave the verdict unknown. */
  function unverifiedReason(options: FinalPollsOptions): string | undefined {
    const unverified = checkFinalPolls(history, logOps, findings, options);
    if (unverified.length === 0) return undefined;
    const count = unverified.reduce((sum, log) => sum + log.count, 0);
    const keys = unverified.slice(0, namedMax).map(({ key }) => key);
    const more = unverified.length > namedMax ? ` and ${unverified.length - namedMax} more` : '';
    return `no final poll returned ${plural(count, 'message')} of key ${keys.join(', ')}${more}, and the polls failed or stopped too early to prove a loss`;
  }

  /** Checks that offsets and messages correspond one to one. */
  function checkOffsets(): void {
    logs.forEach(({ offsets, messages: logged }, key) => {
      const name = messages.keys[key]!;
      const offsetsByMessage = new Map<number, Offset[]>();
      logged.forEach((messagesAtOffset, index) => {
        const offset = offsets[index]!;
        for (const message of messagesAtOffset) {
          if (firstIndex[message] === lastIndex[message]) continue;
          addTo(offsetsByMessage, message, offset);
        }
        if (messagesAtOffset.length < 2) return;
        findings.add('inconsistent-offsets', () => ({
          lines: messagesAtOffset.slice(0, namedMax).flatMap((message) => witnessOf(message, index)),
          focus: messages.focusOn(messagesAtOffset.slice(0, namedMax)),
          sentence: `Offset ${offset} of key ${name} held ${formatMessages(messagesAtOffset, ' and also ')}.`,
        }));
      });
      for (const [message, position] of offsetsByMessage) {
        findings.add('duplicate', () => ({
          lines: [
            ...linesOfWriter(message),
            ...position.slice(0, namedMax).flatMap((offset) => witnessOf(message, offsets.indexOf(offset))),
          ],
          focus: messages.focusOn([message]),
          sentence: `${formatMessage(message)} was at the offsets ${position.join(' and ')} of key ${name}.`,
        }));
      }
    });
  }

  /** Checks that every polled message was sent earlier by another op that did not fail. */
  function checkSources(): void {
    ops.forEach((op, number) => {
      for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
        const message = polls.message[poll]!;
        const isTooLate = (writer: number): boolean => ops[writer]!.invocation > lastLineOf(op);
        const knownWriter = writers[message]!;
        // If a failed send was retried after this poll, the poll saw the failed one.
        const writer = knownWriter !== NONE && isTooLate(knownWriter) ? firstWriter[message]! : knownWriter;
        const describePoll = () => `Process ${op.process} polled ${messages.describe(message)} ${endTime(op)}`;
        if (writer === number) {
          findings.add('precommitted-read', () => ({
            lines: linesOf(op),
            focus: messages.focusOn([message]),
            sentence: `${describePoll()}, in the transaction that sent it.`,
          }));
        } else if (writer === NONE) {
          findings.add('unexpected', () => ({
            lines: linesOf(op),
            focus: messages.focusOn([message], op, `no client sent ${formatMessage(message)}`),
            sentence: `${describePoll()}, but no client sent it.`,
          }));
        } else if (isTooLate(writer)) {
          const sender = ops[writer]!;
          findings.add('polled-before-sent', () => ({
            lines: [...linesOf(op), ...linesOf(sender)],
            focus: messages.focusOn([message], op, `${formatMessage(message)} had not been sent yet`),
            sentence: `${describePoll()}, before process ${sender.process} began to send it ${formatWhen(history, sender.invocation)}.`,
          }));
        } else if (ops[writer]!.outcome === FAIL && op.outcome === OK) {
          const failed = ops[writer]!;
          findings.add('G1a', () => ({
            lines: [...linesOf(failed), ...linesOf(op)],
            focus: messages.focusOn([message], op, `the send of ${formatMessage(message)} failed`),
            sentence: `${describePoll()}, but the op of process ${failed.process} that sent it failed ${endTime(failed)}.`,
          }));
        }
      }
    });
  }

  /** Checks that each process polls and sends in log order, and that polls skip nothing. */
  function checkOrder(): void {
    const clients = new Map<number, Client>();
    ops.forEach((op, number) => {
      const client = getOrInsert(clients, op.process, () => ({
        isSubscribed: false,
        polled: new Map(),
        sent: new Map(),
      }));
      if (op.assignment !== undefined) {
        if (op.outcome !== FAIL) assign(client, op, op.assignment);
        return;
      }
      if (op.pollsTo > op.pollsFrom) checkPolls(client, op);
      if (op.sendsTo > op.sendsFrom) checkSends(client, op, committed[number] === 1);
    });
  }

  /** Applies an assignment. A process keeps its position in the logs that remain assigned to it. */
  function assign(client: Client, op: LogOp, { isSubscription, keys, fromBeginning }: Assignment): void {
    const retainAssigned = (positions: Map<number, Position>) =>
      new Map([...positions].filter(([key]) => keys.has(messages.keys[key]!)));
    client.isSubscribed = isSubscription;
    client.polled = retainAssigned(client.polled);
    client.sent = retainAssigned(client.sent);
    if (!fromBeginning) return;
    for (const name of keys) client.polled.set(messages.key(name), { index: BEGINNING, message: NONE, op });
  }

  function checkPolls(client: Client, op: LogOp): void {
    const last = new Map<number, number>();
    for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
      const key = messages.keyOf[polls.message[poll]!]!;
      const before = last.get(key);
      last.set(key, poll);
      if (before === undefined) {
        const position = client.polled.get(key);
        if (position !== undefined) comparePolls(position, op, poll, client.isSubscribed ? 'subscribed-' : '');
        continue;
      }
      if (pollIndex(poll) === pollIndex(before) + 1) continue;
      if (op.rebalanced?.has(messages.keys[key]!)) continue;
      // A subscribed consumer may be rebalanced between the polls of one op, unless the op records otherwise.
      const isOnePoll = polls.microOp[before] === polls.microOp[poll];
      const mayMove = client.isSubscribed && !isOnePoll && op.rebalanced === undefined;
      comparePolls(polledUpTo(before, op), op, poll, mayMove ? 'subscribed-' : 'int-');
    }
    // A failed transaction's messages are polled again, and a crashed process is replaced.
    if (op.outcome !== OK) return;
    for (const [key, poll] of last) client.polled.set(key, polledUpTo(poll, op));
  }

  function comparePolls(before: Position, op: LogOp, poll: number, prefix: '' | 'int-' | 'subscribed-'): void {
    const index = pollIndex(poll);
    const from = before.index + 1;
    if (before.index === UNKNOWN || index === UNKNOWN || index === from) return;
    const message = polls.message[poll]!;
    const lines = () => [...linesOf(before.op), ...linesOf(op)];
    if (index > from) {
      const skips = skipsByKey[messages.keyOf[message]!]!;
      if (prefix !== 'subscribed-') {
        skips[from]!++;
        skips[index]!--;
      }
      findings.add(`${prefix}poll-skip`, () => ({
        lines: lines(),
        focus: messages.focusOn([message, before.message], op, `skips ${describeBetween(message, from, index)}`),
        sentence: `${describeAccess(op, message, 'polled', before)}, skipping ${describeBetween(message, from, index)}.`,
      }));
      return;
    }
    findings.add(`${prefix}nonmonotonic-poll`, () => ({
      lines: lines(),
      focus: messages.focusOn([message, before.message], op, 'does not move forward'),
      sentence: `${describeAccess(op, message, 'polled', before)}, which comes ${index === before.index ? 'at the same place' : 'later'} in the log.`,
    }));
  }

  function checkSends(client: Client, op: LogOp, isCommitted: boolean): void {
    const last = new Map<number, Position>();
    for (let send = op.sendsFrom; send < op.sendsTo; send++) {
      const message = sends.message[send]!;
      const key = messages.keyOf[message]!;
      // An offset is meaningful only if the message is known to be in the log, for example because it was polled.
      const index = indexOf(message, isCommitted ? sends.slot[send]! : NONE);
      const previousInOp = last.get(key);
      const before = previousInOp ?? (op.outcome === FAIL ? undefined : client.sent.get(key));
      const position = { index, message, op };
      last.set(key, position);
      if (before !== undefined) compareSends(before, position, previousInOp === undefined ? '' : 'int-');
    }
    if (op.outcome === FAIL) return;
    for (const [key, position] of last) client.sent.set(key, position);
  }

  function compareSends(before: Position, { index, message, op }: Position, prefix: '' | 'int-'): void {
    const from = before.index + 1;
    if (before.index === UNKNOWN || index === UNKNOWN || index === from) return;
    const lines = () => [...linesOf(before.op), ...linesOf(op)];
    if (index < from) {
      findings.add(`${prefix}nonmonotonic-send`, () => ({
        lines: lines(),
        focus: messages.focusOn([message, before.message], op, 'is earlier in the log'),
        sentence: `${describeAccess(op, message, 'sent', before)}, which comes later in the log.`,
      }));
    } else if (prefix === 'int-') {
      findings.add('int-send-skip', () => ({
        lines: lines(),
        sentence: `${describeAccess(op, message, 'sent', before)}, separated from it by ${describeBetween(message, from, index)}.`,
      }));
    }
  }

  /**
   * Every message before a polled one in its log must have been polled too. Returns the number of messages that may be
   * lost.
   */
  function checkLost(): number {
    const bounds = new Int32Array(logs.length).fill(NONE);
    const furthest: LogOp[] = [];
    for (const op of ops) {
      if (op.outcome !== OK) continue;
      for (let poll = op.pollsFrom; poll < op.pollsTo; poll++) {
        const message = polls.message[poll]!;
        const key = messages.keyOf[message]!;
        if (firstIndex[message]! <= bounds[key]!) continue;
        bounds[key] = firstIndex[message]!;
        furthest[key] = op;
      }
    }
    const isSkipped = skipsByKey.map(runningSums);
    const hasCrashedPolls = ops.some(({ mayHavePolled }) => mayHavePolled);
    let possiblyLostCount = 0;
    for (let message = 0; message < messages.count; message++) {
      const key = messages.keyOf[message]!;
      const index = lastIndex[message]!;
      const writer = writers[message]!;
      if (isPolled[message] === 1 || index === NONE || index > bounds[key]!) continue;
      if (committed[writer] !== 1) continue;
      if (hasCrashedPolls && isSkipped[key]![index] === 0) {
        possiblyLostCount++;
        continue;
      }
      const [op, reader] = [ops[writer]!, furthest[key]!];
      findings.add('lost-write', () => ({
        lines: [...linesOf(op), ...linesOf(reader)],
        focus: messages.focusOn([message], reader, `is past ${formatMessage(message)}, which no poll returned`),
        sentence: `Process ${op.process} sent ${messages.describe(message)} ${endTime(op)}, and it was never polled, although process ${reader.process} polled a later message of that key ${endTime(reader)}.`,
      }));
    }
    return possiblyLostCount;
  }

  /** Unless `isStrict`, it skips ftest's recovery probes, which only test that a send succeeds. Final polls report their loss. */
  function checkUnseen(isStrict: boolean): KafkaVerdict['unseen'] {
    const probesFrom = (isStrict ? undefined : lineOfPhase(history, 'recovery')) ?? history.length;
    const unseen = new Map<number, number[]>();
    for (let message = 0; message < messages.count; message++) {
      const op = ops[writers[message]!];
      if (isPolled[message] === 1 || op?.outcome !== OK || op.invocation > probesFrom) continue;
      const key = messages.keyOf[message]!;
      addTo(unseen, key, message);
      findings.add('unseen', () => ({
        lines: linesOf(op),
        focus: messages.focusOn([message], op, 'never polled'),
        sentence: `Process ${op.process} sent ${messages.describe(message)} ${endTime(op)}, and it was never polled.`,
      }));
    }
    return [...unseen].map(([key, ofKey]) => ({
      key: messages.keys[key]!,
      count: ofKey.length,
      messages: ofKey.slice(0, unseenMax).map((message) => toJson(messages.values[message]!)),
    }));
  }

  /** Counts the distinct messages of successful ops. */
  function countOk({ message }: Accesses, range: (op: LogOp) => readonly [number, number]): number {
    const isCounted = new Uint8Array(messages.count);
    let count = 0;
    for (const op of ops) {
      if (op.outcome !== OK) continue;
      const [from, to] = range(op);
      for (let access = from; access < to; access++) {
        count += 1 - isCounted[message[access]!]!;
        isCounted[message[access]!] = 1;
      }
    }
    return count;
  }

  function pollIndex(poll: number): number {
    return indexOf(polls.message[poll]!, polls.slot[poll]!);
  }

  /**
   * Returns a message's index in its log. Without a slot, returns UNKNOWN unless the message has exactly one position.
   */
  function indexOf(message: number, slot: number): number {
    const first = firstIndex[message]!;
    const index = slot !== NONE ? indexOfSlot[slot]! : first === lastIndex[message] ? first : NONE;
    return index === NONE ? UNKNOWN : index;
  }

  function polledUpTo(poll: number, op: LogOp): Position {
    return { index: pollIndex(poll), message: polls.message[poll]!, op };
  }

  function describeAccess(op: LogOp, message: number, verb: string, before: Position): string {
    const after = before.message === NONE ? 'the start of the log' : formatMessage(before.message);
    return `Process ${op.process} ${verb} ${messages.describe(message)} ${endTime(op)} after ${after}`;
  }

  function describeBetween(message: number, from: number, to: number): string {
    const messagesAtOffset = logs[messages.keyOf[message]!]!.messages[from]!;
    const first = formatMessages(messagesAtOffset, ' or ');
    return to === from + 1 ? first : `${to - from} messages, starting with ${first}`;
  }

  function formatMessages(listed: readonly number[], conjunction: string): string {
    const named = listed.slice(0, namedMax).map((message) => formatMessage(message));
    return listed.length > namedMax ? `${named.join(conjunction)}, and more` : named.join(conjunction);
  }

  function formatMessage(message: number): string {
    return formatValue(messages.values[message]!);
  }

  function endTime(op: LogOp): string {
    return formatWhen(history, lastLineOf(op));
  }

  /** Returns the lines of the first op that showed a message at an index of its log, if possible an ok op. Takes linear time. */
  function witnessOf(wanted: number, index: number): readonly number[] {
    const isAmong = ({ message, slot }: Accesses, from: number, to: number): boolean => {
      for (let position = from; position < to; position++)
        if (message[position] === wanted && indexOfSlot[slot[position]!] === index) return true;
      return false;
    };
    const isWitness = ({ sendsFrom, sendsTo, pollsFrom, pollsTo }: LogOp): boolean =>
      isAmong(sends, sendsFrom, sendsTo) || isAmong(polls, pollsFrom, pollsTo);
    const op = ops.find((one) => one.outcome === OK && isWitness(one)) ?? ops.find(isWitness);
    return op === undefined ? [] : linesOf(op);
  }

  function linesOfWriter(message: number): readonly number[] {
    const writer = ops[writers[message]!];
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
