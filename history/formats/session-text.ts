/**
 * Reads the text format of Plume, PolySI, IsoVista, and AWDIT, with one event per line:
 * `r(key,value,session,transaction)` or `w(…)`. A transaction starts at the first line with its number. AWDIT gives
 * aborted transactions the number -1. The initial value of every key is 0.
 */
import type { History } from '../history.ts';
import { Numbering } from '../numbering.ts';
import { exactInteger, type Value } from '../value.ts';
import { LineReader } from './line-reader.ts';
import type { PlainText } from './plain-text.ts';
import { Sessions } from './sessions.ts';

const event = /^\s*([rw])\s*\(\s*([^,()]+?)\s*,\s*([^,()]+?)\s*,\s*(-?\d{1,15})\s*,\s*(-?\d{1,15})\s*\)[\s,;]*$/;

const comma = 0x2c;

export class SessionTextReader extends LineReader {
  readonly #sessions = new Sessions();
  /** The numbers of the committed transactions, and the id of each in `#sessions`. */
  readonly #numbers = new Numbering();
  readonly #ids: number[] = [];
  /** The transaction of the last plain line, which the next line usually continues. */
  readonly #last = { number: -1, session: -1, transaction: -1 };

  protected override readPlainLine(text: PlainText): boolean {
    const isWrite = text.skip(0x77);
    if (!(isWrite || text.skip(0x72)) || !text.skip(0x28)) return false;
    const key = text.integerBefore(comma);
    const value = key < 0 ? -1 : text.integerBefore(comma);
    const session = value < 0 ? -1 : text.integerBefore(comma);
    const number = session < 0 ? -1 : text.integerBefore(0x29);
    if (number < 0 || !text.endLine()) return false;
    const last = this.#last;
    if (number !== last.number || session !== last.session) {
      const transaction = this.#transactionOf(number, session);
      if (this.#sessions.sessionOf(transaction) !== session) return false;
      last.number = number;
      last.session = session;
      last.transaction = transaction;
    }
    this.#sessions.add(last.transaction, isWrite, key, value);
    return true;
  }

  protected override readLine(text: string): void {
    const match = event.exec(text);
    if (match === null) {
      if (/^\s*(?:$|#|\/\/)/.test(text)) return;
      this.malformed(1, 'r(key,value,session,transaction) or w(…)', text.trim().slice(0, 40));
    }
    const [, f, key, value, session, number] = match as unknown as [string, string, string, string, string, string];
    const transaction = this.#transactionOf(Number(number), Number(session));
    const first = this.#sessions.sessionOf(transaction);
    if (first !== Number(session)) {
      this.malformed(1, `transaction ${number} in one session`, `sessions ${first} and ${session}`);
    }
    this.#sessions.add(transaction, f === 'w', this.#number(key), this.#number(value));
  }

  #number(text: string): Value {
    const value = parseIntegerOrNull(text);
    return value === undefined ? this.malformed(1, 'integers for key and value', text.slice(0, 40)) : value;
  }

  #transactionOf(number: number, session: number): number {
    if (number < 0) return this.#sessions.begin(session, this.line, false);
    const rank = this.#numbers.of(number);
    if (rank === this.#ids.length) this.#ids.push(this.#sessions.begin(session, this.line, true));
    return this.#ids[rank]!;
  }

  protected override build(): History {
    return this.#sessions.build();
  }
}

/** Parses an integer, or null for the initial value. Returns undefined for other text. */
export function parseIntegerOrNull(text: string): Value | undefined {
  const word = text.normalize('NFKC');
  if (/^-?\d{1,15}$/.test(word)) return Number(word);
  if (/^-?\d+$/.test(word)) return exactInteger(BigInt(word));
  return /^(?:null|nil)$/i.test(word) ? null : undefined;
}
