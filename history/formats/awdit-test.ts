/**
 * Reads AWDIT's test format. Each event is a line `r key value` or `w key value`. A line of `-` separates transactions,
 * and a line of `=` separates sessions.
 */
import type { History } from '../history.ts';
import type { Value } from '../value.ts';
import { LineReader } from './line-reader.ts';
import type { PlainText } from './plain-text.ts';
import { parseIntegerOrNull } from './session-text.ts';
import { Sessions } from './sessions.ts';

export class AwditTestReader extends LineReader {
  readonly #sessions = new Sessions();
  #session = 0;
  #transaction: number | undefined;

  protected override readPlainLine(text: PlainText): boolean {
    const isWrite = text.skip(0x77);
    if (!(isWrite || text.skip(0x72)) || !text.skip(0x20)) return false;
    const key = text.integerBefore(0x20);
    const value = key < 0 ? -1 : text.integer();
    if (value < 0 || !text.endLine()) return false;
    this.#add(isWrite, key, value);
    return true;
  }

  protected override readLine(text: string): void {
    const line = text.trim();
    if (line === '') return;
    if (/^(?:=+|-+)$/.test(line)) {
      this.#transaction = undefined;
      if (line.startsWith('=')) this.#session++;
      return;
    }
    const [f, key, value, extra] = line.split(/\s+/);
    const [parsedKey, parsedValue] = [parseIntegerOrNull(key ?? ''), parseIntegerOrNull(value ?? '')];
    if ((f !== 'r' && f !== 'w') || parsedKey === undefined || parsedValue === undefined || extra !== undefined) {
      this.malformed(1, 'r key value, w key value, or a line of - or =', line.slice(0, 40));
    }
    this.#add(f === 'w', parsedKey, parsedValue);
  }

  #add(isWrite: boolean, key: Value, value: Value): void {
    this.#transaction ??= this.#sessions.begin(this.#session, this.line, true);
    this.#sessions.add(this.#transaction, isWrite, key, value);
  }

  protected override build(): History {
    return this.#sessions.build();
  }
}
