/**
 * The base of the EDN and JSON readers. It accepts chunks of any size, feeds ops to a HistoryBuilder, and reports
 * errors with their position.
 *
 * A form that extends past the buffered bytes is parsed again once the buffer has doubled. The parsers can therefore
 * use plain recursive descent and still take linear time for any chunk size.
 */
import { Buffer } from 'node:buffer';
import { type Atom, Atoms, fields } from './atoms.ts';
import type { Extra, History } from './history.ts';
import { HistoryBuilder } from './history-builder.ts';
import { MalformedHistory, NoHistory } from './malformed.ts';
import { OpDraft } from './op-draft.ts';
import { formatValue, Keyword, Literal, mapOf, setField, type Value, ValueMap } from './value.ts';

/** Options for `parseHistory` and `readHistory`. */
export interface ReadOptions {
  /** The input's name in error messages. Defaults to the path, or to `history` if there is none. */
  readonly file?: string;
  /**
   * Whether to accept a file that ends in the middle of an op, as when its writer was killed. That op is dropped, and
   * `History.cutAtLine` records its line. Defaults to false.
   */
  readonly tolerateTruncatedTail?: boolean;
  /** The maximum size of one op in bytes, which bounds buffering. Defaults to 64 MiB. */
  readonly formLengthMax?: number;
}

/** The maximum nesting of maps, lists, tags, and discards, counting the op itself. */
export const depthMax = 512;

/** The maximum number of digits in a number. */
export const digitsMax = 4096;

/** The maximum number of lines. Their columns alone take 2 GB. */
const linesMax = 1 << 26;

const endOfFile = 'the end of the file';

/** Thrown internally when the buffer ends in the middle of a form. */
const incompleteForm = new Error('more bytes are needed');

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const newline = 0x0a;

/** Reads a history in one format, from bytes in chunks of any size. */
export interface FormatReader {
  /** Consumes the next chunk, which must not be modified afterwards. Throws MalformedHistory. */
  feed(chunk: Uint8Array): void;
  /**
   * Ends the input and returns the history. `isTruncated` means that the input is known to be truncated. Throws
   * MalformedHistory.
   */
  finish(isTruncated: boolean): History;
  /** Throws MalformedHistory at the current position, for an error that the parser cannot see. */
  refuse(expected: string, found: string): never;
}

export abstract class OpReader implements FormatReader {
  protected bytes: Buffer = Buffer.alloc(0);
  protected pos = 0;
  protected end = 0;
  /** Whether all input has been fed. */
  protected isFinal = false;
  /** The one-based line number at `pos`. */
  protected line = 1;
  /** The offset of that line's start in `bytes`. Negative if the start has been discarded. */
  protected lineStart = 0;
  protected readonly atoms = new Atoms();

  readonly #file: string;
  readonly #tolerateTruncatedTail: boolean;
  readonly #formLengthMax: number;
  protected readonly builder = new HistoryBuilder();
  readonly #pendingChunks: Uint8Array[] = [];
  #pendingBytes = 0;
  #markPos = 0;
  #markLine = 1;
  #markLineStart = 0;

  readonly #draft = new OpDraft();
  #seenFields = 0;
  /** A deferred error in the first op, which may turn out not to be an op at all. */
  #deferredError: MalformedHistory | undefined;
  #opOffset = 0;
  #opLine = 1;
  /** The bytes of this form that were compared as set elements or map keys, counted once per nesting level. */
  #comparedBytes = 0;

  constructor(options: ReadOptions) {
    this.#file = options.file ?? 'history';
    this.#tolerateTruncatedTail = options.tolerateTruncatedTail ?? false;
    this.#formLengthMax = options.formLengthMax ?? 64 * 1024 * 1024;
  }

  feed(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    this.#pendingChunks.push(chunk);
    this.#pendingBytes += chunk.length;
    const unparsed = this.end - this.pos;
    if (this.#pendingBytes < unparsed && this.#pendingBytes + unparsed <= this.#formLengthMax) return;
    this.#refillBuffer();
    this.#readForms();
    if (this.end - this.pos > this.#formLengthMax) this.#refuseLength();
  }

  finish(isTruncated = false): History {
    this.#refillBuffer();
    this.isFinal = true;
    try {
      this.#readForms();
      this.finishTop();
    } catch (error) {
      const truncated = error instanceof MalformedHistory && error.found === endOfFile;
      if (truncated && isTruncated && !this.#tolerateTruncatedTail) this.#refuseTruncated();
      if (!truncated || !this.#tolerateTruncatedTail) throw error;
      return this.#build(this.#markLine);
    }
    if (!isTruncated) return this.#build();
    if (!this.#tolerateTruncatedTail) this.#refuseTruncated();
    return this.#build(this.line);
  }

  #refuseTruncated(): never {
    return this.malformed(this.end, 'the rest of the compressed file', 'a truncated stream');
  }

  #build(cutAtLine?: number): History {
    this.builder.epoch = this.#draft.epoch;
    return this.builder.build(cutAtLine);
  }

  refuse(expected: string, found: string): never {
    return this.malformed(this.pos, expected, found);
  }

  /** Reads one top-level form, starting at the mark. Returns false when the buffer is exhausted. */
  protected abstract readTop(): boolean;

  /** Throws if the input cannot end here. */
  protected abstract finishTop(): void;

  /** Formats a field or type name in the input's syntax. */
  protected abstract formatName(name: string): string;

  /** Records the start of a form, from which parsing restarts if the form is incomplete. */
  protected mark(): void {
    this.#markPos = this.pos;
    this.#markLine = this.line;
    this.#markLineStart = this.lineStart;
    this.#comparedBytes = 0;
  }

  /** Resets the reader to parse a single value from a complete text. */
  protected load(text: string): void {
    this.bytes = Buffer.from(text);
    this.end = this.bytes.length;
    this.isFinal = true;
    this.pos = 0;
    this.line = 1;
    this.lineStart = 0;
    this.mark();
  }

  /** Must be called after consuming a line feed. */
  protected beginLine(): void {
    this.line++;
    this.lineStart = this.pos;
  }

  /** Handles the end of the buffer: waits for more input, or throws if there is none. */
  protected needMore(expected: string): never {
    if (!this.isFinal) throw incompleteForm;
    return this.malformed(this.end, expected, endOfFile);
  }

  /** Throws for unexpected input at `offset`. */
  protected unexpected(expected: string, offset = this.pos): never {
    if (offset >= this.end) this.needMore(expected);
    const byte = this.bytes[offset]!;
    if (byte === newline || (byte === 0x0d && this.bytes[offset + 1] === newline)) {
      return this.malformed(offset, expected, 'the end of the line');
    }
    if (byte === 0x20) return this.malformed(offset, expected, 'a space');
    if (byte < 0x20 || byte === 0x7f) {
      return this.malformed(offset, expected, `the byte 0x${byte.toString(16).padStart(2, '0')}`);
    }
    let stop = offset + 1;
    while (stop < this.end && stop < offset + 24 && !endsWord(this.bytes[stop]!) && !endsWord(byte)) stop++;
    if (stop === this.end && stop < offset + 24 && !this.isFinal) throw incompleteForm;
    return this.malformed(offset, expected, this.bytes.toString('utf8', offset, stop));
  }

  protected malformed(offset: number, expected: string, found: string): never {
    const { line, column } = this.#positionOf(offset);
    throw new MalformedHistory(this.#file, line, column, expected, found);
  }

  #positionOf(offset: number): { readonly line: number; readonly column: number } {
    const { bytes } = this;
    let line = this.#markLine;
    let lineStart = this.#markLineStart;
    for (let i = this.#markPos; i < offset; i++) {
      if (bytes[i] !== newline) continue;
      line++;
      lineStart = i + 1;
    }
    return { line, column: offset - lineStart + 1 - continuationBytes(bytes, Math.max(lineStart, 0), offset) };
  }

  protected checkDepth(depth: number): void {
    if (depth > depthMax) this.malformed(this.pos, `at most ${depthMax} levels of nesting`, 'more');
  }

  /** Decodes the bytes in [start, end). Throws MalformedHistory for invalid UTF-8. */
  protected text(start: number, end: number): string {
    try {
      return utf8.decode(this.bytes.subarray(start, end));
    } catch {
      return this.malformed(start, 'text in UTF-8', 'invalid bytes: save it as UTF-8');
    }
  }

  /**
   * Must be called before comparing the value between `offset` and `pos`. Comparison takes linear time, so nested sets cost
   * depth times length. This bounds that cost.
   */
  protected chargeComparison(offset: number): void {
    this.#comparedBytes += this.pos - offset;
    if (this.#comparedBytes > 2 * this.#formLengthMax) this.malformed(offset, 'fewer nested sets and maps', 'more');
  }

  /** Builds a map and rejects duplicate keys. `offset` is the map's offset. */
  protected map(entries: readonly (readonly [Value, Value])[], offset: number): Value {
    if (entries.some(([key]) => isCompound(key))) this.chargeComparison(offset);
    const map = mapOf(entries);
    const size = map instanceof ValueMap ? map.entries.length : Object.keys(map as object).length;
    if (size !== entries.length) this.malformed(offset, 'a map with unique keys', 'a duplicate key');
    return map;
  }

  protected beginOp(): void {
    this.#draft.clear();
    this.#deferredError = undefined;
    this.#seenFields = 0;
    this.#opOffset = this.pos;
    this.#opLine = this.line;
  }

  /** The unknown fields of the current op so far. */
  protected get extra(): Extra | undefined {
    return this.#draft.extra;
  }

  /** Whether nothing read so far identifies the input as a history. */
  protected get isUnrecognized(): boolean {
    return this.builder.length === 0 && !this.#draft.hasProcess && !this.#draft.hasType;
  }

  /** Stores one field of the op. `nameAt` and `offset` are the offsets of its name and value. */
  protected assign({ name, field }: Pick<Atom, 'name' | 'field'>, value: Value, nameAt: number, offset: number): void {
    const draft = this.#draft;
    if ((this.#seenFields & field) !== 0)
      this.malformed(nameAt, 'each field once', `a second ${this.formatName(name)}`);
    this.#seenFields |= field;
    switch (field) {
      case fields.index:
        // Line order determines the index.
        return;
      case fields.time:
        if (!draft.setTime(value)) {
          this.#refuseValue(
            offset,
            `nanoseconds or a date such as 2026-01-31T12:00:00Z for ${this.formatName('time')}`,
            value,
          );
        }
        return;
      case fields.process:
        if (!draft.setProcess(value)) {
          this.#refuseValue(offset, `a non-negative integer or a name for ${this.formatName('process')}`, value);
        }
        return;
      case fields.type:
        if (!draft.setType(value)) {
          const types = ['invoke', 'ok', 'fail', 'info'].map((type) => this.formatName(type)).join(', ');
          this.#refuseValue(offset, `one of ${types} for type`, value);
        }
        return;
      case fields.f:
        if (!draft.setF(value)) this.#refuseValue(offset, `a name for ${this.formatName('f')}`, value);
        return;
      case fields.key:
        draft.key = value;
        return;
      case fields.value:
        draft.value = value;
        return;
      case fields.error:
        draft.error = value;
        return;
      case fields.node:
        if (typeof value === 'string') draft.node = value;
        else this.#addExtra(name, value, nameAt);
        return;
      default:
        this.#addExtra(name, value, nameAt);
    }
  }

  /** Validates and appends the op that ends at `pos`. */
  protected endOp(): void {
    const draft = this.#draft;
    const missing = draft.resolve();
    if (this.#deferredError !== undefined) this.#throwDeferred(this.#deferredError);
    if (missing !== undefined) this.#refuseMissing(missing);
    if (this.builder.length >= linesMax) this.malformed(this.#opOffset, `at most ${linesMax} ops`, 'more');
    if (this.pos - this.#markPos > this.#formLengthMax) this.#refuseLength();
    this.builder.push(draft);
    this.builder.setLine(this.#opLine);
    if (draft.extra !== undefined) this.builder.setExtra(draft.extra as Extra);
  }

  #refuseMissing(missing: string): never {
    const [expected, found] = [`an op with the field ${this.formatName(missing)}`, 'an op without it'];
    const { hasProcess, hasType } = this.#draft;
    if (hasProcess || hasType || this.builder.length > 0) this.malformed(this.#opOffset, expected, found);
    this.notAHistory(this.#opOffset, expected, found);
  }

  /** Other files may use the same field names, such as `type` in package.json. */
  #throwDeferred(error: MalformedHistory): never {
    if (this.#draft.hasProcess || this.#draft.hasType) throw error;
    throw new NoHistory(error.file, error.line, error.column, error.expected, error.found);
  }

  /** Throws NoHistory because the file's first form, at `offset`, is not an op. */
  protected notAHistory(offset: number, expected: string, found: string): never {
    const { line, column } = this.#positionOf(offset);
    throw new NoHistory(this.#file, line, column, expected, found);
  }

  #addExtra(name: string, value: Value, nameAt: number): void {
    this.#draft.extra ??= {};
    const { extra } = this.#draft;
    if (Object.hasOwn(extra, name)) this.malformed(nameAt, 'each field once', `a second ${this.formatName(name)}`);
    setField(extra, name, value);
  }

  #refuseValue(offset: number, expected: string, value: Value): void {
    const { line, column } = this.#positionOf(offset);
    const error = new MalformedHistory(this.#file, line, column, expected, formatValue(value, 40));
    if (this.builder.length > 0) throw error;
    this.#deferredError ??= error;
  }

  #refuseLength(): never {
    return this.malformed(this.#markPos, `an op of at most ${this.#formLengthMax} bytes`, 'a longer one');
  }

  /** Discards the consumed bytes and appends the waiting chunks. */
  #refillBuffer(): void {
    if (this.#pendingChunks.length === 0) return;
    this.lineStart += continuationBytes(this.bytes, Math.max(this.lineStart, 0), this.pos) - this.pos;
    const unparsed = this.bytes.subarray(this.pos, this.end);
    const chunks = unparsed.length === 0 ? this.#pendingChunks : [unparsed, ...this.#pendingChunks];
    const [first] = chunks as [Uint8Array, ...Uint8Array[]];
    this.bytes = chunks.length > 1 ? Buffer.concat(chunks) : Buffer.from(first.buffer, first.byteOffset, first.length);
    this.pos = 0;
    this.end = this.bytes.length;
    this.#pendingChunks.length = 0;
    this.#pendingBytes = 0;
  }

  #readForms(): void {
    try {
      this.mark();
      while (this.readTop()) this.mark();
    } catch (error) {
      // For example, a Map holds at most 2^24 keys.
      if (error instanceof RangeError) this.malformed(this.#markPos, 'a history that fits in memory', error.message);
      if (error !== incompleteForm) throw error;
      this.pos = this.#markPos;
      this.line = this.#markLine;
      this.lineStart = this.#markLineStart;
    }
  }
}

/** Whether a value contains other values, so that comparing it takes more than constant time. */
const isCompound = (value: Value): boolean =>
  typeof value === 'object' && value !== null && !(value instanceof Keyword) && !(value instanceof Literal);

/** Counts the UTF-8 continuation bytes in [start, end). */
function continuationBytes(bytes: Uint8Array, start: number, end: number): number {
  let count = 0;
  for (let i = start; i < end; i++) if ((bytes[i]! & 0xc0) === 0x80) count++;
  return count;
}

const wordEnds = new Set([...' \t\r\n,:;"(){}[]'].map((character) => character.charCodeAt(0)));
const endsWord = (byte: number): boolean => wordEnds.has(byte);
