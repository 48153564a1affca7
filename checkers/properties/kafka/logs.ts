/** Reconstructs which message was at each offset of each log. */
import { type Accesses, CRASHED, FAIL, type LogOps, NONE, OK } from './log-ops.ts';
import { compareOffsets, type Offset } from './offsets.ts';

export interface Log {
  /** The occupied offsets in ascending order. An index is a position in this list, so indexes have no gaps. */
  readonly offsets: readonly Offset[];
  /** The messages observed at each index. More than one is a violation. */
  readonly messages: readonly (readonly number[])[];
}

export interface Logs {
  /** Indexed by key number. */
  readonly logs: readonly Log[];
  /** Each slot's index in its log, or NONE if it has no known message. */
  readonly indexOfSlot: Int32Array;
  /** Each message's first and last index, or NONE. */
  readonly firstIndex: Int32Array;
  readonly lastIndex: Int32Array;
}

/**
 * Flags the ops whose sends are definitely in the log: successful ops, and crashed ops with a message that a successful
 * poll returned. An op's sends form a transaction, so they become visible together.
 */
export function committedOps({ ops, sends, polls, messages }: LogOps): Uint8Array {
  const isPolled = new Uint8Array(messages.count);
  for (const { outcome, pollsFrom, pollsTo } of ops) {
    if (outcome !== OK) continue;
    for (let poll = pollsFrom; poll < pollsTo; poll++) isPolled[polls.message[poll]!] = 1;
  }
  return Uint8Array.from(ops, ({ outcome, sendsFrom, sendsTo }) => {
    if (outcome !== CRASHED) return outcome === OK ? 1 : 0;
    for (let send = sendsFrom; send < sendsTo; send++) if (isPolled[sends.message[send]!] === 1) return 1;
    return 0;
  });
}

/**
 * Orders the committed and polled messages by offset, omitting failed sends that only failed polls returned. Takes O(n
 * log n) time.
 */
export function logsOf({ ops, sends, polls, messages }: LogOps, committed: Uint8Array): Logs {
  const { slotKeys, slotOffsets } = messages;
  const messagesBySlot: (number[] | undefined)[] = new Array<undefined>(slotKeys.length).fill(undefined);
  const addToSlot = ({ message, slot }: Accesses, access: number): void => {
    const slotId = slot[access]!;
    if (slotId === NONE) return;
    const existing = messagesBySlot[slotId];
    if (existing === undefined) messagesBySlot[slotId] = [message[access]!];
    else if (existing.at(-1) !== message[access]) existing.push(message[access]!);
  };
  const neverSent = new Uint8Array(messages.count);
  for (const { outcome, sendsFrom, sendsTo } of ops) {
    for (let send = sendsFrom; send < sendsTo; send++) neverSent[sends.message[send]!] = outcome === FAIL ? 1 : 0;
  }
  ops.forEach(({ outcome, sendsFrom, sendsTo, pollsFrom, pollsTo }, op) => {
    if (committed[op] === 1) for (let send = sendsFrom; send < sendsTo; send++) addToSlot(sends, send);
    for (let poll = pollsFrom; poll < pollsTo; poll++) {
      // A failed poll may have returned a message that was never in the log.
      if (outcome !== FAIL || neverSent[polls.message[poll]!] === 0) addToSlot(polls, poll);
    }
  });

  const slotsOf = messages.keys.map((): number[] => []);
  messagesBySlot.forEach((slotMessages, slot) => {
    if (slotMessages !== undefined) slotsOf[slotKeys[slot]!]!.push(slot);
  });
  const indexOfSlot = new Int32Array(slotKeys.length).fill(NONE);
  const firstIndex = new Int32Array(messages.count).fill(NONE);
  const lastIndex = new Int32Array(messages.count).fill(NONE);
  const logs = slotsOf.map((slots): Log => {
    slots.sort((a, b) => compareOffsets(slotOffsets[a]!, slotOffsets[b]!));
    slots.forEach((slot, index) => {
      indexOfSlot[slot] = index;
      if (messagesBySlot[slot]!.length > 1) messagesBySlot[slot] = [...new Set(messagesBySlot[slot])];
      for (const message of messagesBySlot[slot]!) {
        if (firstIndex[message] === NONE) firstIndex[message] = index;
        lastIndex[message] = index;
      }
    });
    return { offsets: slots.map((slot) => slotOffsets[slot]!), messages: slots.map((slot) => messagesBySlot[slot]!) };
  });
  return { logs, indexOfSlot, firstIndex, lastIndex };
}
