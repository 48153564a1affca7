/** Decodes the sends and polls of a Kafka-style history into columns. */
import { failCode, type History, okCode } from '../../../history/history.ts';
import {
  entriesOf,
  fieldOf,
  formatValue,
  isArray,
  nameOf,
  toJson,
  type Value,
  valueKey,
} from '../../../history/value.ts';
import { ValueNumbers } from '../../models/value-numbers.ts';
import type { Focus } from '../findings.ts';
import { UncheckableOp, unknownCall } from '../uncheckable-ops.ts';
import { isOffset, type Offset } from './offsets.ts';

export const OK = 0;
export const FAIL = 1;
/** Info, or never completed. */
export const CRASHED = 2;

/** A missing or unknown number. */
export const NONE = -1;

export interface LogOp {
  readonly invocation: number;
  /** NONE if the op never completed. */
  readonly completion: number;
  readonly process: number;
  /** OK, FAIL, or CRASHED. */
  readonly outcome: number;
  /** The op's half-open range in `sends`. */
  readonly sendsFrom: number;
  readonly sendsTo: number;
  /** The op's half-open range in `polls`. Failed and crashed ops have one too if their completion lists messages. */
  readonly pollsFrom: number;
  readonly pollsTo: number;
  /** Whether it may have polled messages that are not known. */
  readonly mayHavePolled: boolean;
  /** Present only for `assign` and `subscribe` ops. */
  readonly assignment: Assignment | undefined;
  /** The keys that were reassigned during the op, or undefined if that was not recorded. */
  readonly rebalanced: ReadonlySet<string> | undefined;
}

export const lastLineOf = ({ invocation, completion }: LogOp): number => (completion < 0 ? invocation : completion);

export const linesOf = (op: LogOp): readonly number[] => [op.invocation, lastLineOf(op)];

export interface Assignment {
  /** With a subscription, the system assigns the keys to processes, and may reassign them at any time. */
  readonly isSubscription: boolean;
  readonly keys: ReadonlySet<string>;
  readonly fromBeginning: boolean;
}

/** Sent or polled messages, in op order. */
export class Accesses {
  readonly message: number[] = [];
  /** The message's slot, or NONE if its offset is unknown. */
  readonly slot: number[] = [];
  /** The index of the micro-op, which all messages from one poll share. */
  readonly microOp: number[] = [];

  push(message: number, slot: number, microOp: number): void {
    this.message.push(message);
    this.slot.push(slot);
    this.microOp.push(microOp);
  }
}

/** Assigns numbers to messages, which are (key, value) pairs, and to slots, which are (key, offset) pairs. */
export class Messages {
  /** The distinct key names. */
  readonly keys: string[] = [];
  /** For each message, the number of its key, and its value. */
  readonly keyOf: number[] = [];
  readonly values: Value[] = [];
  /** For each slot, the number of its key, and its offset. */
  readonly slotKeys: number[] = [];
  readonly slotOffsets: Offset[] = [];
  readonly #keyNumbers = new Map<string, number>();
  readonly #numbers: {
    readonly values: ValueNumbers;
    readonly messages: number[];
    readonly slots: Map<Offset, number>;
  }[] = [];

  get count(): number {
    return this.values.length;
  }

  key(name: string): number {
    const existing = this.#keyNumbers.get(name);
    if (existing !== undefined) return existing;
    const key = this.keys.push(name) - 1;
    this.#keyNumbers.set(name, key);
    this.#numbers.push({ values: new ValueNumbers(), messages: [], slots: new Map() });
    return key;
  }

  numberOf(key: number, value: Value): number {
    const { values, messages } = this.#numbers[key]!;
    const number = values.of(value);
    if (number === messages.length) {
      this.keyOf.push(key);
      messages.push(this.values.push(value) - 1);
    }
    return messages[number]!;
  }

  /** Returns the slot's number, or NONE if `offset` is not a valid offset. */
  slot(key: number, offset: Value): number {
    if (!isOffset(offset)) return NONE;
    const { slots } = this.#numbers[key]!;
    const existing = slots.get(offset);
    if (existing !== undefined) return existing;
    this.slotKeys.push(key);
    const slot = this.slotOffsets.push(offset) - 1;
    slots.set(offset, slot);
    return slot;
  }

  describe(message: number): string {
    return `${formatValue(this.values[message]!)} of key ${this.keys[this.keyOf[message]!]}`;
  }

  /** Returns the focus of a finding on messages of one log. The first must not be NONE. */
  focusOn(messages: readonly number[], op?: LogOp, note?: string): Focus {
    return {
      key: this.keys[this.keyOf[messages[0]!]!]!,
      values: messages.filter((message) => message !== NONE).map((message) => toJson(this.values[message]!)),
      ...(op === undefined || note === undefined ? {} : { op: op.invocation, note }),
    };
  }
}

export interface LogOps {
  readonly ops: readonly LogOp[];
  readonly sends: Accesses;
  readonly polls: Accesses;
  readonly messages: Messages;
}

/** Ops that neither send nor poll. */
const ignoredFs = ['crash', 'debug-topic-partitions', 'commit', 'committed'];
const supportedFs = ['send', 'poll', 'txn', 'assign', 'subscribe', ...ignoredFs];

/**
 * Decodes the ops that send, poll, assign, or subscribe, in invocation order and linear time. Keys are compared by
 * name, because JSON turns the key 7 into "7" in poll results.
 */
export function logOpsOf(history: History): LogOps {
  const messages = new Messages();
  const sends = new Accesses();
  const polls = new Accesses();
  const ops: LogOp[] = [];
  for (const invocation of history.clientInvocations()) {
    const f = history.f(invocation);
    if (!supportedFs.includes(f)) {
      throw unknownCall(f, invocation, 'kafka', supportedFs);
    }
    if (ignoredFs.includes(f)) continue;
    const completion = history.completionOf(invocation);
    const type = completion < 0 ? undefined : history.types[completion];
    const outcome = type === okCode ? OK : type === failCode ? FAIL : CRASHED;
    const last = completion < 0 ? invocation : completion;
    const isAssignment = f === 'assign' || f === 'subscribe';
    const [sendsFrom, pollsFrom] = [sends.message.length, polls.message.length];
    const unknownPolls = isAssignment ? 0 : recordMicroOps(history, invocation, last, { messages, sends, polls });
    ops.push({
      invocation,
      completion,
      process: history.processes[invocation]!,
      outcome,
      sendsFrom,
      sendsTo: sends.message.length,
      pollsFrom,
      pollsTo: polls.message.length,
      mayHavePolled: outcome === CRASHED && unknownPolls > 0,
      assignment: isAssignment ? assignmentOf(history, invocation, last, f === 'subscribe') : undefined,
      rebalanced: rebalancedIn(history, last),
    });
  }
  return { ops, sends, polls, messages };
}

/** Records what an op sent and polled. Returns the number of polls whose results are not known. */
function recordMicroOps(
  history: History,
  invocation: number,
  last: number,
  { messages, sends, polls }: Omit<LogOps, 'ops'>,
): number {
  const isCompleted = last !== invocation && history.value(last) !== null;
  const microOps = microOpsOf(history, invocation, isCompleted ? last : invocation);
  let unknownPolls = 0;
  for (let i = 0; i < microOps.length; i++) {
    const [name, argument = null, value = null] = microOps[i]!;
    if (nameOf(name) === 'send') {
      const key = messages.key(keyName(argument));
      // A completed send has [offset value], and otherwise just the value.
      const isPair = isCompleted && isArray(value) && value.length === 2;
      const offsetSlot = isPair ? messages.slot(key, value[0]!) : NONE;
      sends.push(messages.numberOf(key, isPair ? value[1]! : value), offsetSlot, i);
      continue;
    }
    const polled = entriesOf(argument);
    if (polled === undefined) unknownPolls++;
    for (const [keyValue, pairs] of polled ?? []) {
      // Go writes null for an empty list.
      if (pairs === null) continue;
      if (!isArray(pairs)) throwInvalidPoll(invocation, pairs);
      const key = messages.key(keyName(keyValue));
      for (const pair of pairs) {
        if (!isArray(pair) || pair.length !== 2) throwInvalidPoll(invocation, pairs);
        polls.push(messages.numberOf(key, pair[1]!), messages.slot(key, pair[0]!), i);
      }
    }
  }
  return unknownPolls;
}

function microOpsOf(history: History, invocation: number, line: number): readonly (readonly Value[])[] {
  const value = history.value(line);
  if (isArray(value) && value.every(isMicroOp)) return value as readonly (readonly Value[])[];
  const argument = `the ${history.f(invocation)} is of ${formatValue(value)}`;
  throw new UncheckableOp(`${argument}; expected a list of sends and polls`, line);
}

function isMicroOp(each: Value): boolean {
  const name = isArray(each) ? nameOf(each[0]) : undefined;
  return name === 'send' || name === 'poll';
}

function throwInvalidPoll(invocation: number, pairs: Value): never {
  throw new UncheckableOp(`the op polled ${formatValue(pairs)}; expected a list of [offset value]`, invocation);
}

export const keyName = (key: Value): string => (typeof key === 'string' ? key : valueKey(key));

function assignmentOf(history: History, invocation: number, last: number, isSubscription: boolean): Assignment {
  const keys = [history.value(last), history.value(invocation)].find((value) => isArray(value));
  const flags = ['seek-to-beginning?', 'seekToBeginning'];
  const isFlagged = (line: number): boolean => flags.some((flag) => history.extra(line)?.[flag] === true);
  return {
    isSubscription,
    keys: new Set(isArray(keys) ? keys.map(keyName) : []),
    fromBeginning: isFlagged(invocation) || isFlagged(last),
  };
}

function rebalancedIn(history: History, line: number): ReadonlySet<string> | undefined {
  const log = history.extra(line)?.['rebalance-log'];
  if (!isArray(log)) return undefined;
  const keys = log.flatMap((event) => fieldOf(event, 'keys') ?? []) as readonly Value[];
  return new Set(keys.map(keyName));
}
