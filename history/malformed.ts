/** Errors in histories that ftest reads. */
import { truncate } from './display.ts';

const quoteLengthMax = 300;

/** Makes file content safe to quote: truncates it and replaces control, formatting, and line-break characters. */
const quotable = (text: string): string =>
  truncate(text, quoteLengthMax).replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, '\ufffd');

/** Thrown for a well-formed op that is inconsistent with the preceding lines. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError';
  /** The stable error code. */
  readonly code = 'invalid-history';
  /** The op's zero-based index in the history. */
  readonly index: number;
  /** The name of the input. */
  readonly file: string;
  /** The one-based line number in the file. */
  readonly line: number;

  constructor(message: string, index: number, file: string, line: number) {
    super(`${file}:${line}: ${quotable(message)}`);
    this.index = index;
    this.file = file;
    this.line = line;
  }
}

/** Thrown for input that cannot be parsed as a history. */
export class MalformedHistory extends Error {
  override readonly name = 'MalformedHistory';
  /** The stable error code. */
  readonly code = 'invalid-history';
  /** The name of the input. */
  readonly file: string;
  /** The one-based line number. */
  readonly line: number;
  /** The one-based column, in Unicode code points. */
  readonly column: number;
  /** A description of the expected input. */
  readonly expected: string;
  /** A description of the actual input. */
  readonly found: string;

  constructor(file: string, line: number, column: number, expected: string, found: string) {
    super(`${file}:${line}:${column}: expected ${quotable(expected)}, found ${quotable(found)}`);
    this.file = file;
    this.line = line;
    this.column = column;
    this.expected = expected;
    this.found = found;
  }
}

/** Thrown if the input is not a history at all, for example because its first object has no `process` or `type`. */
export class NoHistory extends MalformedHistory {}
