/** Builds histories from transactions that are grouped by session and have no timestamps. */
import { failCode, type History, okCode } from '../history.ts';
import { Numbering } from '../numbering.ts';
import { packedHistory, unreadId } from '../packed-transactions.ts';
import { copiedInto } from '../typed-arrays.ts';
import type { Value } from '../value.ts';

/** Collects transactions of reads and writes. The events of different transactions may be interleaved. */
export class Sessions {
  readonly #sessions = new Numbering();
  /** One entry per transaction. */
  #process = new Int32Array(64);
  #line = new Int32Array(64);
  #type = new Uint8Array(64);
  #transactions = 0;
  /** One entry per event. */
  #transaction = new Int32Array(64);
  #isWrite = new Uint8Array(64);
  #key = new Int32Array(64);
  #value = new Int32Array(64);
  #events = 0;
  #isInterleaved = false;
  readonly #keys = new Numbering();
  readonly #values = new Numbering();
  /** The ids of the keys to which a transaction committed 0. */
  readonly #keysWithZero = new Set<number>();

  constructor() {
    this.#values.of(null);
  }

  /** Adds a transaction that starts on the one-based file line `line`. Returns its id. */
  begin(session: number, line: number, isCommitted: boolean): number {
    const transaction = this.#transactions++;
    if (transaction === this.#line.length) {
      this.#process = copiedInto(this.#process, new Int32Array(2 * transaction));
      this.#line = copiedInto(this.#line, new Int32Array(2 * transaction));
      this.#type = copiedInto(this.#type, new Uint8Array(2 * transaction));
    }
    this.#process[transaction] = this.#sessions.of(session);
    this.#line[transaction] = line;
    this.#type[transaction] = isCommitted ? okCode : failCode;
    return transaction;
  }

  sessionOf(transaction: number): number {
    return this.#sessions.values[this.#process[transaction]!] as number;
  }

  /** Appends an event to a transaction. `value` is null if a read found nothing. */
  add(transaction: number, isWrite: boolean, key: Value, value: Value): void {
    const event = this.#events++;
    if (event === this.#key.length) this.#grow();
    if (event > 0 && transaction < this.#transaction[event - 1]!) this.#isInterleaved = true;
    const isCommitted = this.#type[transaction] === okCode;
    this.#transaction[event] = transaction;
    this.#isWrite[event] = isWrite ? 1 : 0;
    this.#key[event] = this.#keys.of(key);
    this.#value[event] = isWrite || isCommitted ? this.#values.of(value) : unreadId;
    if (value === 0 && isWrite && isCommitted) this.#keysWithZero.add(this.#key[event]!);
  }

  /**
   * Returns `txn` ops of `r` and `w` micro-ops. Order is meaningful only within a session, so `realTime` is false. A read
   * of 0 becomes a read of nil, the initial value, unless a transaction committed 0 to that key.
   */
  build(): History {
    if (this.#isInterleaved) return this.#grouped().build();
    const [events, keys, values] = [this.#events, this.#keys, this.#values];
    const [transaction, key] = [this.#transaction.subarray(0, events), this.#key.subarray(0, events)];
    const [isWrite, value] = [this.#isWrite.subarray(0, events), this.#value.subarray(0, events)];
    const zero = values.find(0);
    for (let event = zero < 0 ? -1 : value.indexOf(zero); event >= 0; event = value.indexOf(zero, event + 1)) {
      if (isWrite[event] === 0 && !this.#keysWithZero.has(key[event]!)) value[event] = values.find(null);
    }
    const packed = { start: this.#starts(), transaction, isWrite, key, value, keys, values };
    const sessions = this.#sessions.values as readonly number[];
    // A session keeps its number, unless one of them is not a valid process number.
    const keepsNumbers = sessions.every((session) => session >= 0 && session < 2 ** 31);
    const process = keepsNumbers ? this.#process.map((id) => sessions[id] ?? 0) : this.#process;
    const notes = keepsNumbers
      ? []
      : ['the processes are numbered from 0, in the order in which their sessions appear'];
    const history = packedHistory(packed, { process, line: this.#line, type: this.#type });
    return history.revised({ realTime: false, nilWasZero: true, notes });
  }

  /** Returns the number of events of all earlier transactions, for each transaction and for the end. */
  #starts(): Int32Array {
    const start = new Int32Array(this.#transactions + 1);
    for (let event = 0; event < this.#events; event++) start[this.#transaction[event]! + 1]!++;
    for (let transaction = 1; transaction < start.length; transaction++) start[transaction]! += start[transaction - 1]!;
    return start;
  }

  /** Returns a copy in which the events of each transaction are consecutive. */
  #grouped(): Sessions {
    const nextFree = this.#starts();
    const order = new Int32Array(this.#events);
    for (let event = 0; event < order.length; event++) order[nextFree[this.#transaction[event]!]!++] = event;
    const copy = new Sessions();
    for (let transaction = 0; transaction < this.#transactions; transaction++)
      copy.begin(this.sessionOf(transaction), this.#line[transaction]!, this.#type[transaction] === okCode);
    for (const event of order) {
      const [key, value = null] = [this.#keys.values[this.#key[event]!]!, this.#values.values[this.#value[event]!]];
      copy.add(this.#transaction[event]!, this.#isWrite[event] === 1, key, value);
    }
    return copy;
  }

  #grow(): void {
    const capacity = 2 * this.#key.length;
    this.#transaction = copiedInto(this.#transaction, new Int32Array(capacity));
    this.#isWrite = copiedInto(this.#isWrite, new Uint8Array(capacity));
    this.#key = copiedInto(this.#key, new Int32Array(capacity));
    this.#value = copiedInto(this.#value, new Int32Array(capacity));
  }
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
