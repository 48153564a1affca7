/**
 * What the readers of EDN and of JSON have in common: bytes arrive in chunks of any size, ops go into a HistoryBuilder,
 * and what is wrong is said with its place.
 *
 * A form that the bytes at hand do not hold to its end is read again from its start when there are twice as many, so
 * the parsers are plain recursive descent, and the cost stays linear however small the chunks are.
 */
import { Buffer } from 'node:buffer';
import { type Atom, Atoms, fields } from './atoms.ts';
import { type Extra, type History, HistoryBuilder } from './history.ts';
import { MalformedHistory, NoHistory } from './malformed.ts';
import { OpDraft } from './op-draft.ts';
import { formatValue, Keyword, Literal, mapOf, setField, type Value, ValueMap } from './value.ts';

export interface ReadOptions {
  /** How messages name the input. */
  readonly file?: string;
  /**
   * Whether the file may end within an op, as when its writer was killed: that op is left out, and `History.cutAtLine`
   * names its line. Otherwise it is malformed. Default false.
   */
  readonly tolerateTruncatedTail?: boolean;
  /** An op of more bytes is refused, and not held in memory either. Default 64 MiB. */
  readonly formLengthMax?: number;
}

/** Maps, lists, tags, and discards within each other; the op counts as one. */
export const depthMax = 512;

/** A number of more digits is refused. */
export const digitsMax = 4096;

/** A file of more ops is refused: its columns alone would take 2 GB. */
export const linesMax = 1 << 26;

const endOfFile = 'the end of the file';

/** Thrown, and caught again at once, where the bytes at hand end before the form does. */
const incomplete = new Error('more bytes are needed');

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const newline = 0x0a;

/** Reads a history in one format, from bytes in chunks of any size. */
export interface FormatReader {
  /** Takes the next bytes, which must not change afterwards. Throws MalformedHistory. */
  feed(chunk: Uint8Array): void;
  /**
   * The history, all bytes having been fed. `cut` says that the input itself is known to be cut. Throws
   * MalformedHistory.
   */
  finish(cut: boolean): History;
  /** For an error in the input that is none of its bytes: where reading stands. */
  refuse(expected: string, found: string): never;
}

export abstract class OpReader implements FormatReader {
  protected bytes: Buffer = Buffer.alloc(0);
  protected pos = 0;
  protected end = 0;
  /** All bytes are at hand. */
  protected final = false;
  /** Line of `pos`, from 1. */
  protected line = 1;
  /** Where in `bytes` the line of `pos` begins; negative when that has been dropped. */
  protected lineStart = 0;
  protected readonly atoms = new Atoms();

  readonly #file: string;
  readonly #tolerateTruncatedTail: boolean;
  readonly #formLengthMax: number;
  protected readonly builder = new HistoryBuilder();
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #markPos = 0;
  #markLine = 1;
  #markLineStart = 0;

  readonly #draft = new OpDraft();
  #seen = 0;
  /** What is wrong with the first op, which may turn out to be none. */
  #doubt: MalformedHistory | undefined;
  #opAt = 0;
  #opLine = 1;
  /** Bytes of this form that were compared as elements of sets or keys of maps, those within each other each time. */
  #compared = 0;

  constructor(options: ReadOptions) {
    this.#file = options.file ?? 'history';
    this.#tolerateTruncatedTail = options.tolerateTruncatedTail ?? false;
    this.#formLengthMax = options.formLengthMax ?? 64 * 1024 * 1024;
  }

  /** Takes the next bytes, which must not change afterwards. Throws MalformedHistory. */
  feed(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    this.#waiting.push(chunk);
    this.#waitingBytes += chunk.length;
    const left = this.end - this.pos;
    if (this.#waitingBytes < left && this.#waitingBytes + left <= this.#formLengthMax) return;
    this.#join();
    this.#readForms();
    if (this.end - this.pos > this.#formLengthMax) this.#refuseLength();
  }

  /**
   * The history, all bytes having been fed. `cut` says that the input itself is known to be cut, as a gzip stream that
   * lacks its end. Throws MalformedHistory.
   */
  finish(cut = false): History {
    this.#join();
    this.final = true;
    try {
      this.#readForms();
      this.finishTop();
    } catch (error) {
      const truncated = error instanceof MalformedHistory && error.found === endOfFile;
      if (truncated && cut && !this.#tolerateTruncatedTail) this.#refuseCut();
      if (!truncated || !this.#tolerateTruncatedTail) throw error;
      return this.#build(this.#markLine);
    }
    if (!cut) return this.#build();
    if (!this.#tolerateTruncatedTail) this.#refuseCut();
    return this.#build(this.line);
  }

  #refuseCut(): never {
    return this.malformed(
      this.end,
      'the rest of the compressed file',
      'its end: it is cut off, as by a broken download',
    );
  }

  #build(cutAtLine?: number): History {
    this.builder.epoch = this.#draft.epoch;
    return this.builder.build(cutAtLine);
  }

  /** Where reading stands, for an error in the input that is not one of its bytes. */
  refuse(expected: string, found: string): never {
    return this.malformed(this.pos, expected, found);
  }

  /** Reads one form on the top level, beginning with mark(); false when the bytes at hand are used up. */
  protected abstract readTop(): boolean;

  /** Throws when the file may not end here. */
  protected abstract finishTop(): void;

  /** As the format writes the name of a field or a type. */
  protected abstract spell(name: string): string;

  /** The next form begins here: reading starts here again if it is not complete. */
  protected mark(): void {
    this.#markPos = this.pos;
    this.#markLine = this.line;
    this.#markLineStart = this.lineStart;
    this.#compared = 0;
  }

  /** Starts again on a text that is complete, to read a single value from it. */
  protected load(text: string): void {
    this.bytes = Buffer.from(text);
    this.end = this.bytes.length;
    this.final = true;
    this.pos = 0;
    this.line = 1;
    this.lineStart = 0;
    this.mark();
  }

  /** To be called after a line feed has been passed. */
  protected beginLine(): void {
    this.line++;
    this.lineStart = this.pos;
  }

  /** There is nothing at `pos`: wait for more, or say what is missing. */
  protected needMore(expected: string): never {
    if (!this.final) throw incomplete;
    return this.malformed(this.end, expected, endOfFile);
  }

  /** What stands at `at` is not what it should be. */
  protected unexpected(expected: string, at = this.pos): never {
    if (at >= this.end) this.needMore(expected);
    const byte = this.bytes[at]!;
    if (byte === newline || (byte === 0x0d && this.bytes[at + 1] === newline)) {
      return this.malformed(at, expected, 'the end of the line');
    }
    if (byte === 0x20) return this.malformed(at, expected, 'a space');
    if (byte < 0x20 || byte === 0x7f) {
      return this.malformed(at, expected, `the byte 0x${byte.toString(16).padStart(2, '0')}`);
    }
    let stop = at + 1;
    while (stop < this.end && stop < at + 24 && !endsWord(this.bytes[stop]!) && !endsWord(byte)) stop++;
    if (stop === this.end && stop < at + 24 && !this.final) throw incomplete;
    return this.malformed(at, expected, this.bytes.toString('utf8', at, stop));
  }

  protected malformed(at: number, expected: string, found: string): never {
    const { line, column } = this.#placeOf(at);
    throw new MalformedHistory(this.#file, line, column, expected, found);
  }

  #placeOf(at: number): { readonly line: number; readonly column: number } {
    const { bytes } = this;
    let line = this.#markLine;
    let lineStart = this.#markLineStart;
    for (let i = this.#markPos; i < at; i++) {
      if (bytes[i] !== newline) continue;
      line++;
      lineStart = i + 1;
    }
    return { line, column: at - lineStart + 1 - continuationBytes(bytes, Math.max(lineStart, 0), at) };
  }

  protected checkDepth(depth: number): void {
    if (depth > depthMax) this.malformed(this.pos, `at most ${depthMax} forms within each other`, 'more');
  }

  /** The text between two places. Throws MalformedHistory when it is not UTF-8. */
  protected text(start: number, end: number): string {
    try {
      return utf8.decode(this.bytes.subarray(start, end));
    } catch {
      return this.malformed(start, 'text in UTF-8', 'bytes that are not: save it as UTF-8');
    }
  }

  /**
   * To be called before what lies between `at` and `pos` is compared with others like it. Comparing is linear in the
   * text, so sets within sets cost their depth times their length, which is bounded here.
   */
  protected compares(at: number): void {
    this.#compared += this.pos - at;
    if (this.#compared > 2 * this.#formLengthMax) this.malformed(at, 'fewer sets and maps within each other', 'more');
  }

  /** A map out of its entries, each key once. `at` is where it begins. */
  protected map(entries: readonly (readonly [Value, Value])[], at: number): Value {
    if (entries.some(([key]) => isCompound(key))) this.compares(at);
    const map = mapOf(entries);
    const size = map instanceof ValueMap ? map.entries.length : Object.keys(map as object).length;
    if (size !== entries.length) this.malformed(at, 'a map with each key once', 'a key twice');
    return map;
  }

  protected beginOp(): void {
    this.#draft.clear();
    this.#doubt = undefined;
    this.#seen = 0;
    this.#opAt = this.pos;
    this.#opLine = this.line;
  }

  /** What is taken off every time. */
  protected get epoch(): bigint {
    return this.#draft.epoch;
  }

  /** The unknown fields of the current op so far. */
  protected get extra(): Extra | undefined {
    return this.#draft.extra;
  }

  /** Whether nothing so far says that the file holds ops. */
  protected get isStrange(): boolean {
    return this.builder.length === 0 && !this.#draft.hasProcess && !this.#draft.hasType;
  }

  /** Takes in one field of the op. `nameAt` and `at` are where its name and its value begin. */
  protected assign({ name, field }: Pick<Atom, 'name' | 'field'>, value: Value, nameAt: number, at: number): void {
    const draft = this.#draft;
    if ((this.#seen & field) !== 0) this.malformed(nameAt, 'each field once', `a second ${this.spell(name)}`);
    this.#seen |= field;
    switch (field) {
      case fields.index:
        // The order of lines rules, whatever stands here.
        return;
      case fields.time:
        if (!draft.setTime(value)) {
          this.#refuseValue(at, `nanoseconds or a date such as 2026-01-31T12:00:00Z for ${this.spell('time')}`, value);
        }
        return;
      case fields.process:
        if (!draft.setProcess(value)) {
          this.#refuseValue(at, `an integer from 0 or a name for ${this.spell('process')}`, value);
        }
        return;
      case fields.type:
        if (!draft.setType(value)) {
          const types = ['invoke', 'ok', 'fail', 'info'].map((type) => this.spell(type)).join(', ');
          this.#refuseValue(at, `one of ${types} for type`, value);
        }
        return;
      case fields.f:
        if (!draft.setF(value)) this.#refuseValue(at, `a name for ${this.spell('f')}`, value);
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

  /** The op is read to its end, `pos` being behind it. */
  protected endOp(): void {
    const draft = this.#draft;
    const missing = draft.resolve();
    if (this.#doubt !== undefined) this.#refuseDoubtful(this.#doubt);
    if (missing !== undefined) this.#refuseMissing(missing);
    if (this.builder.length >= linesMax) this.malformed(this.#opAt, `at most ${linesMax} ops`, 'more');
    if (this.pos - this.#markPos > this.#formLengthMax) this.#refuseLength();
    this.builder.push(draft);
    this.builder.setLine(this.#opLine);
    if (draft.extra !== undefined) this.builder.setExtra(draft.extra as Extra);
  }

  #refuseMissing(missing: string): never {
    const [expected, found] = [`an op with the field ${this.spell(missing)}`, 'one without'];
    const { hasProcess, hasType } = this.#draft;
    if (hasProcess || hasType || this.builder.length > 0) this.malformed(this.#opAt, expected, found);
    this.noHistory(this.#opAt, expected, found);
  }

  /** Other files have fields of the same names: the `type` of a package.json is no type of an op. */
  #refuseDoubtful(doubt: MalformedHistory): never {
    if (this.#draft.hasProcess || this.#draft.hasType) throw doubt;
    throw new NoHistory(doubt.file, doubt.line, doubt.column, doubt.expected, doubt.found);
  }

  /** The first form of the file, which begins at `at`, is something else than an op. */
  protected noHistory(at: number, expected: string, found: string): never {
    const { line, column } = this.#placeOf(at);
    throw new NoHistory(this.#file, line, column, expected, found);
  }

  #addExtra(name: string, value: Value, nameAt: number): void {
    this.#draft.extra ??= {};
    const { extra } = this.#draft;
    if (Object.hasOwn(extra, name)) this.malformed(nameAt, 'each field once', `a second ${this.spell(name)}`);
    setField(extra, name, value);
  }

  #refuseValue(at: number, expected: string, value: Value): void {
    const { line, column } = this.#placeOf(at);
    const error = new MalformedHistory(this.#file, line, column, expected, formatValue(value, 40));
    if (this.builder.length > 0) throw error;
    this.#doubt ??= error;
  }

  #refuseLength(): never {
    return this.malformed(this.#markPos, `an op of at most ${this.#formLengthMax} bytes`, 'a longer one');
  }

  /** Drops what has been read and puts what was fed behind the rest. */
  #join(): void {
    if (this.#waiting.length === 0) return;
    this.lineStart += continuationBytes(this.bytes, Math.max(this.lineStart, 0), this.pos) - this.pos;
    const left = this.bytes.subarray(this.pos, this.end);
    const all = left.length === 0 ? this.#waiting : [left, ...this.#waiting];
    const [first] = all as [Uint8Array, ...Uint8Array[]];
    this.bytes = all.length > 1 ? Buffer.concat(all) : Buffer.from(first.buffer, first.byteOffset, first.length);
    this.pos = 0;
    this.end = this.bytes.length;
    this.#waiting.length = 0;
    this.#waitingBytes = 0;
  }

  #readForms(): void {
    try {
      this.mark();
      while (this.readTop()) this.mark();
    } catch (error) {
      // Tables have their limits: 2^24 different keys, for one.
      if (error instanceof RangeError) this.malformed(this.#markPos, 'a history that fits into memory', error.message);
      if (error !== incomplete) throw error;
      this.pos = this.#markPos;
      this.line = this.#markLine;
      this.lineStart = this.#markLineStart;
    }
  }
}

/** Whether a value is a list or a map or the like: comparing it takes more than a step. */
const isCompound = (value: Value): boolean =>
  typeof value === 'object' && value !== null && !(value instanceof Keyword) && !(value instanceof Literal);

/** Bytes of UTF-8 that do not begin a character. */
function continuationBytes(bytes: Uint8Array, start: number, end: number): number {
  let count = 0;
  for (let i = start; i < end; i++) if ((bytes[i]! & 0xc0) === 0x80) count++;
  return count;
}

const wordEnds = new Set([...' \t\r\n,:;"(){}[]'].map((character) => character.charCodeAt(0)));
const endsWord = (byte: number): boolean => wordEnds.has(byte);
