/** Transactions by session, as tools record them that know no times. */
import { type History, HistoryBuilder, okCode } from '../history.ts';
import type { Value } from '../value.ts';

export interface SessionTransaction {
  readonly session: number;
  /** Where it begins in the file, from 1. */
  readonly line: number;
  readonly committed: boolean;
  readonly events: SessionEvent[];
}

export interface SessionEvent {
  readonly isWrite: boolean;
  readonly key: Value;
  /** null where a read found nothing. */
  readonly value: Value;
}

/**
 * The transactions as ops of a `txn` of `w` and `r`, in the order given, which counts within each session only:
 * `realTime` is false. A read of 0 from a key to which no transaction committed 0 found the initial value, as in
 * these tools, and becomes a read of nil.
 */
export function historyOfSessions(transactions: readonly SessionTransaction[]): History {
  const builder = new HistoryBuilder();
  builder.realTime = false;
  const zeros = new Set<Value>();
  for (const { committed, events } of transactions)
    for (const { isWrite, key, value } of events) if (committed && isWrite && value === 0) zeros.add(key);
  const numbers = new Map<number, number>();
  for (const { session, line, committed, events } of transactions) {
    let process = numbers.get(session);
    if (process === undefined) {
      process = numbers.size;
      numbers.set(session, process);
    }
    const asked = events.map(({ isWrite, key, value }) => (isWrite ? ['w', key, value] : ['r', key, null]));
    const done = events.map(({ isWrite, key, value }) =>
      isWrite ? ['w', key, value] : ['r', key, value === 0 && !zeros.has(key) ? null : value],
    );
    const op = { time: Number.NaN, process, f: 'txn' } as const;
    builder.push({ ...op, type: 'invoke', value: asked });
    builder.setLine(line);
    builder.push({ ...op, type: committed ? 'ok' : 'fail', value: committed ? done : asked });
    builder.setLine(line);
  }
  return builder.build().revised({ nilWasZero: true });
}

/** Reverses the replacement of 0 with nil, for a caller who names the initial value. Linear. */
export function withZeroReads(history: History): History {
  if (!history.nilWasZero) return history;
  const values = new Map<number, Value>();
  for (let line = 0; line < history.length; line++) {
    if (history.types[line] !== okCode) continue;
    const events = history.value(line) as readonly (readonly Value[])[];
    values.set(
      line,
      events.map((event) => (event[0] === 'r' && event[2] === null ? ['r', event[1]!, 0] : event)),
    );
  }
  return history.withValues(values).revised({ nilWasZero: false });
}
