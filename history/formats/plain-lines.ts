/**
 * The fast path for JSON lines. Most lines have simple values and the same fields, in the same order, as an earlier
 * line. Such a line is matched against that shape and written directly to the columns, without allocating strings or
 * objects. All other lines, including malformed ones, go to the JSON reader.
 */
import { Buffer } from 'node:buffer';
import { type Atoms, emptyHash, fieldOfName, fields, nextHash } from '../atoms.ts';
import { nullValueCode, opTypes } from '../history.ts';
import type { HistoryBuilder } from '../history-builder.ts';

const {
  process: PROCESS,
  type: TYPE,
  f: F,
  key: KEY,
  value: VALUE,
  time: TIME,
  index: INDEX,
  error: ERROR,
  node: NODE,
} = fields;

/** Literal text that is compared four bytes at a time. The last word may overlap the previous one. */
class Pattern {
  readonly length: number;
  readonly #words: Int32Array;
  readonly #last: number;
  readonly #lastAt: number;
  /** Selects the significant bytes of a text shorter than four bytes. */
  readonly #mask: number;

  constructor(text: string) {
    const { length } = text;
    const bytes = Buffer.from(text.padEnd(4, '\0'), 'latin1');
    this.length = length;
    this.#words = Int32Array.from({ length: Math.floor((length - 1) / 4) }, (_, i) => bytes.readInt32LE(4 * i));
    this.#lastAt = Math.max(0, length - 4);
    this.#last = bytes.readInt32LE(this.#lastAt);
    this.#mask = length < 4 ? (1 << (8 * length)) - 1 : -1;
  }

  /** Whether the text occurs at `offset`. The caller must ensure that enough bytes are buffered. */
  matchesAt(view: DataView, offset: number): boolean {
    if ((view.getInt32(offset + this.#lastAt, true) & this.#mask) !== this.#last) return false;
    const words = this.#words;
    for (let i = 0; i < words.length; i++) if (view.getInt32(offset + 4 * i, true) !== words[i]) return false;
    return true;
  }
}

/** A line's layout: the literal text before each value, and the field that each value belongs to. */
interface Shape {
  readonly prefixes: readonly Pattern[];
  /** Bits of `fields`. */
  readonly kinds: Uint16Array;
  /** The literal texts, joined. */
  readonly text: string;
}

/** A file has only a few shapes, such as invocations without a value and completions with an extra field. */
const shapesMax = 8;
/** Learning stops after this many unsuccessful attempts. */
const failedAttemptsMax = 1000;
/** Longer strings are left to the JSON reader. */
const textMax = 32;
/** Numbers with more digits may not be exact. */
const digitsMax = 15;

const quote = 0x22;
const newline = 0x0a;
const openBracket = 0x5b;

/** The result for a line that no shape can match. */
const hasList = -2;

/** A line is tried only if this many bytes are buffered, so that patterns can be compared without bounds checks. */
const lookaheadBytes = 4096;

/** Indexed by type code. */
const types = opTypes.map((type) => new Pattern(`"${type}"`));
const nullPattern = new Pattern('null');

export class PlainLines {
  readonly #builder: HistoryBuilder;
  readonly #atoms: Atoms;
  readonly #shapes: Shape[] = [];
  /** The quoted operation names, indexed by id. */
  readonly #fs: Pattern[] = [];
  #cachedView: { readonly bytes: Uint8Array; readonly view: DataView } | undefined;
  #failedAttempts = 0;
  /** The epoch of large timestamps, split into seconds and nanoseconds to stay exact. */
  #epoch: readonly [seconds: number, ns: number] | undefined;
  /** The number of lines that the last call to `read` consumed. */
  count = 0;

  constructor(builder: HistoryBuilder, atoms: Atoms) {
    this.#builder = builder;
    this.#atoms = atoms;
  }

  /** Learns the shape of a line if it contains exactly one simple op. `epoch` is subtracted from all times. */
  learn(line: Buffer, epoch: bigint): void {
    if (this.#shapes.length >= shapesMax || this.#failedAttempts > failedAttemptsMax) return;
    this.#failedAttempts++;
    if (epoch > 0n) this.#epoch = [Number(epoch / 1_000_000_000n), Number(epoch % 1_000_000_000n)];
    const prefixes: string[] = [];
    const kinds: number[] = [];
    const text = line.toString('latin1');
    let offset = 0;
    for (const match of text.matchAll(/([{,] ?"(\w+)" ?: ?)(?:"[^"\\]*"|-?\d+|null|true|false)(?=[,}])/g)) {
      const kind = fieldOfName(match[2]!);
      if (kind === 0 || match.index !== offset) return;
      prefixes.push(match[1]!);
      kinds.push(kind);
      offset += match[0].length;
    }
    if (text.slice(offset) !== '}' || ![PROCESS, TYPE, F].every((kind) => kinds.includes(kind))) return;
    const joined = prefixes.join('');
    if (line.length > lookaheadBytes / 2 || this.#shapes.some((shape) => shape.text === joined)) return;
    this.#shapes.push({
      prefixes: prefixes.map((each) => new Pattern(each)),
      kinds: Uint16Array.from(kinds),
      text: joined,
    });
    this.#failedAttempts = 0;
  }

  /** Reads up to `linesMax` lines from `pos` and sets `count`. Returns the offset of the first line that was not read. */
  read(bytes: Uint8Array, pos: number, end: number, linesMax: number): number {
    if (this.#cachedView?.bytes !== bytes)
      this.#cachedView = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) };
    const { view } = this.#cachedView;
    const lastStart = end - lookaheadBytes;
    let offset = pos;
    let shape = 0;
    const shapes = this.#shapes;
    this.count = 0;
    for (let tried = 0; tried < shapes.length && this.count < linesMax && offset <= lastStart; ) {
      const next = this.#readLine(shapes[shape]!, bytes, view, offset);
      if (next === hasList) break;
      if (next < 0) {
        shape = shape + 1 === shapes.length ? 0 : shape + 1;
        tried++;
        continue;
      }
      offset = next;
      this.count++;
      tried = 0;
    }
    return offset;
  }

  /** Returns the offset after the newline, or a negative number if the line does not match the shape. */
  #readLine({ prefixes, kinds }: Shape, bytes: Uint8Array, view: DataView, begin: number): number {
    const end = begin + lookaheadBytes;
    const builder = this.#builder;
    let offset = begin;
    let time = Number.NaN;
    let process = -1;
    let type = -1;
    let f = -1;
    let key = -1;
    let value = nullValueCode;
    let error: string | undefined;
    let node: string | undefined;
    for (let i = 0; i < kinds.length; i++) {
      const expected = prefixes[i]!;
      if (!expected.matchesAt(view, offset)) return -1;
      offset += expected.length;
      const kind = kinds[i]!;
      const first = bytes[offset]!;
      if (first >= 0x30 && first <= 0x39) {
        const digitsStart = offset;
        let number = first - 0x30;
        for (let digit = bytes[++offset]! - 0x30; digit >= 0 && digit <= 9; digit = bytes[++offset]! - 0x30) {
          number = number * 10 + digit;
        }
        if (first === 0x30 && offset > digitsStart + 1) return -1;
        if (offset - digitsStart > digitsMax) {
          if (kind !== TIME || this.#epoch === undefined || offset >= end) return -1;
          number = this.#longTime(bytes, digitsStart, offset);
        }
        if (kind === KEY) key = builder.keyIdOf(number);
        else if (kind === VALUE) value = builder.valueCodeOf(number);
        else if (kind === TIME)
          time = this.#epoch === undefined || offset - digitsStart > digitsMax ? number : Number.NaN;
        else if (kind === PROCESS) process = number;
        else if (kind !== INDEX) return -1;
        if (kind === TIME && Number.isNaN(time)) return -1;
      } else if (kind === TYPE) {
        type = 0;
        while (type < types.length && !types[type]!.matchesAt(view, offset)) type++;
        if (type === types.length) return -1;
        offset += types[type]!.length;
      } else if (kind === F) {
        f = this.#fAt(view, offset);
        if (f < 0) return -1;
        offset += this.#fs[f]!.length;
      } else if (first === quote) {
        let hash = emptyHash;
        const start = ++offset;
        // A colon may begin a keyword.
        if (bytes[offset] === 0x3a) return -1;
        for (let byte = bytes[offset]!; byte !== quote; byte = bytes[++offset]!) {
          if (byte < 0x20 || byte >= 0x80 || byte === 0x5c || offset - start >= textMax || offset >= end) return -1;
          hash = nextHash(hash, byte);
        }
        const { name } = this.#atoms.find(bytes, start, offset, hash);
        offset++;
        if (kind === KEY) key = builder.keyIdOf(name);
        else if (kind === VALUE) value = builder.valueCodeOf(name);
        else if (kind === NODE) node = name;
        else if (kind === ERROR) error = name;
        else return -1;
      } else if (kind === VALUE && nullPattern.matchesAt(view, offset)) {
        value = nullValueCode;
        offset += nullPattern.length;
      } else return first === openBracket ? hasList : -1;
    }
    if (bytes[offset] !== 0x7d) return -1;
    if (bytes[++offset] === 0x0d) offset++;
    // The last line may lack a newline. The JSON reader decides whether it is complete.
    if (offset >= end || bytes[offset] !== newline || process > 0x7fffffff) return -1;
    builder.pushCodes(time, process, type, f, key, value);
    if (error !== undefined) builder.setError(error);
    if (node !== undefined) builder.setNode(node);
    return offset + 1;
  }

  /** Returns the id of the `f` at `offset`, if the JSON reader has already seen that name. */
  #fAt(view: DataView, offset: number): number {
    const fs = this.#fs;
    if (fs.length < this.#builder.fNames.length) {
      for (const name of this.#builder.fNames.slice(fs.length)) fs.push(new Pattern(JSON.stringify(name)));
    }
    for (let id = 0; id < fs.length; id++) if (fs[id]!.matchesAt(view, offset)) return id;
    return -1;
  }

  /**
   * Parses nanoseconds since 1970. The last nine digits are handled separately, so that the offset from the epoch is
   * exact.
   */
  #longTime(bytes: Uint8Array, begin: number, end: number): number {
    let [seconds, ns] = [0, 0];
    for (let offset = begin; offset < end - 9; offset++) seconds = seconds * 10 + bytes[offset]! - 0x30;
    for (let offset = end - 9; offset < end; offset++) ns = ns * 10 + bytes[offset]! - 0x30;
    const [epochSeconds, epochNs] = this.#epoch!;
    return (seconds - epochSeconds) * 1e9 + (ns - epochNs);
  }
}
