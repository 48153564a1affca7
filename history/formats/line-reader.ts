/** The base of the line-oriented readers. */
import { Buffer } from 'node:buffer';
import type { History } from '../history.ts';
import { MalformedHistory } from '../malformed.ts';
import type { FormatReader, ReadOptions } from '../op-reader.ts';
import { PlainText } from './plain-text.ts';

const newline = 0x0a;

const batchStepBytes = 16;

const escapeCode = '\u001b';
const colour = new RegExp(`${escapeCode}\\[[\\d;]*m`, 'g');

/** Strips ANSI colour codes. */
export const withoutColours = (text: string): string => (text.includes(escapeCode) ? text.replace(colour, '') : text);

/** Splits chunks of any size into lines, with any line terminator. */
export abstract class LineReader implements FormatReader {
  /** The current one-based line number. */
  protected line = 0;
  readonly #file: string;
  readonly #lineLengthMax: number;
  readonly #tolerateTruncatedTail: boolean;
  #pendingChunks: Uint8Array[] = [];
  #pendingBytes = 0;
  readonly #plain = new PlainText();
  readonly #decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: false });

  constructor(options: ReadOptions) {
    this.#file = options.file ?? 'history';
    this.#lineLengthMax = options.formLengthMax ?? 64 * 1024 * 1024;
    this.#tolerateTruncatedTail = options.tolerateTruncatedTail ?? false;
  }

  /**
   * The fast path. Handles the line at `text.pos` and consumes its terminator. Returns false, without having added
   * anything, to leave the line to `readLine`. Both must give the same result.
   */
  protected abstract readPlainLine(text: PlainText): boolean;

  /** Handles one line, without its terminator. */
  protected abstract readLine(text: string): void;

  /** Builds the history after the last line. */
  protected abstract build(cutAtLine?: number): History;

  feed(chunk: Uint8Array): void {
    const end = chunk.lastIndexOf(newline) + 1;
    if (end > 0) {
      const start = this.#pendingChunks.length === 0 ? 0 : chunk.indexOf(newline) + 1;
      if (start > 0) this.#readWholeLines(Buffer.concat([...this.#pendingChunks, chunk.subarray(0, start)]));
      this.#readWholeLines(Buffer.from(chunk.buffer, chunk.byteOffset + start, end - start));
      this.#pendingChunks = [];
      this.#pendingBytes = 0;
    }
    const rest = chunk.subarray(end);
    if (rest.length === 0) return;
    this.#pendingChunks.push(rest);
    this.#pendingBytes += rest.length;
    if (this.#pendingBytes <= this.#lineLengthMax) return;
    this.line++;
    this.malformed(1, `a line of at most ${this.#lineLengthMax} bytes`, 'a longer one');
  }

  finish(isTruncated: boolean): History {
    if (isTruncated && !this.#tolerateTruncatedTail)
      this.refuse('the rest of the compressed file', 'a truncated stream');
    if (!isTruncated) this.#readLines(Buffer.concat(this.#pendingChunks), true);
    return this.build(isTruncated ? this.line + 1 : undefined);
  }

  refuse(expected: string, found: string): never {
    return this.malformed(1, expected, found);
  }

  /** Throws MalformedHistory at a one-based column of the current line. */
  protected malformed(column: number, expected: string, found: string): never {
    throw new MalformedHistory(this.#file, Math.max(this.line, 1), column, expected, found);
  }

  /** Reads bytes that end with a line feed. */
  #readWholeLines(bytes: Buffer): void {
    const plain = this.#plain;
    plain.bytes = bytes;
    plain.pos = 0;
    for (let misses = 0; plain.pos < bytes.length; ) {
      const start = plain.pos;
      this.line++;
      if (this.readPlainLine(plain)) {
        misses = 0;
        continue;
      }
      this.line--;
      // Decoding many lines at once is cheaper, so the portions grow while no line is plain.
      plain.pos = bytes.indexOf(newline, Math.min(start + batchStepBytes * misses++, bytes.length - 1)) + 1;
      this.#readLines(bytes.subarray(start, plain.pos), false);
    }
  }

  #readLines(bytes: Buffer, isLast: boolean): void {
    const lines = withoutColours(this.#text(bytes)).split(/\r\n?|\n/);
    // The remainder after the last terminator is not a complete line.
    if (!isLast || lines.at(-1) === '') lines.pop();
    for (const line of lines) {
      this.line++;
      this.readLine(line);
    }
  }

  #text(bytes: Buffer): string {
    try {
      return this.#decoder.decode(bytes);
    } catch {
      this.line += firstInvalidLine(bytes);
      return this.malformed(1, 'text in UTF-8', 'invalid bytes: save it as UTF-8');
    }
  }
}

/** Returns the one-based line that contains the first invalid UTF-8. */
function firstInvalidLine(bytes: Buffer): number {
  let line = 1;
  for (let start = 0; start < bytes.length; line++) {
    const end = bytes.indexOf(newline, start);
    const text = bytes.subarray(start, end < 0 ? bytes.length : end);
    if (!Buffer.from(text.toString('utf8')).equals(text)) return line;
    if (end < 0) break;
    start = end + 1;
  }
  return line;
}
