/** Reads JSON histories. See jsonl.ts for how values are encoded. */
import { Atom, emptyHash, FieldAtoms, fieldOfName, nextHash } from '../atoms.ts';
import { unreadInitial } from '../gaps.ts';
import { ednField, looksLikeKeyword } from '../jsonl.ts';
import { MalformedHistory } from '../malformed.ts';
import { digitsMax, OpReader } from '../op-reader.ts';
import { exactInteger, fieldOf, isArray, Keyword, nameOf, type Value } from '../value.ts';
import { parseEdn } from './edn.ts';

/** Decodes a JSON string as a keyword or a string. See jsonl.ts. */
function decodeString(text: string): string | Keyword {
  if (text.charCodeAt(0) !== 0x3a) return text;
  if (text.charCodeAt(1) === 0x3a) return text.slice(1);
  return looksLikeKeyword(text) ? Keyword.of(text.slice(1)) : text;
}

const newline = 0x0a;
const quote = 0x22;
const comma = 0x2c;
const colon = 0x3a;
const openBracket = 0x5b;
const backslash = 0x5c;
const closeBracket = 0x5d;
const openBrace = 0x7b;
const closeBrace = 0x7d;

/** 1 for bytes that end a number or a word. */
const endsToken = new Uint8Array(256);
for (let byte = 0; byte <= 0x20; byte++) endsToken[byte] = 1;
for (const byte of [quote, comma, colon, openBracket, closeBracket, openBrace, closeBrace]) endsToken[byte] = 1;

/** 1 for bytes allowed between ops: whitespace, the record separator (RFC 7464), and the DOS end-of-file marker. */
const betweenOps = new Uint8Array(256);
for (const byte of [0x20, 0x09, 0x0a, 0x0b, 0x0c, 0x0d, 0x1e, 0x1a]) betweenOps[byte] = 1;

/** An object is not an op if it starts with more than this many unrecognized fields. */
const unknownFieldsMax = 32;

/** The maximum lookahead, in bytes, for deciding whether an array contains ops. */
const peekMax = 1 << 16;

const endsName = new Uint8Array(256);
endsName[quote] = 1;

/**
 * Reads a sequence of ops in any layout, with optional commas, or one array of ops, which may be a field as in
 * `{"history": [ … ]}`. Between ops, Markdown fences and lines starting with `#`, `//`, or `;` are skipped.
 */
export class JsonReader extends OpReader {
  /** The parser's position relative to the enclosing array of ops, if any. */
  #array: 'none' | 'begun' | 'after an op' | 'after a comma' | 'closed' = 'none';
  /** Whether the array is a field of an object that is still open. */
  #isWrapped = false;
  /** Whether an op was just read, with no comma after it yet. */
  #isAfterOp = false;
  /**
   * Whether ops may span lines, as determined by the first op. Otherwise a newline inside an op is an error, which
   * pinpoints a truncated line.
   */
  #isMultiline = false;
  #hasStarted = false;
  readonly #fieldAtoms = new FieldAtoms();

  protected override formatName(name: string): string {
    return `"${name}"`;
  }

  protected override readTop(): boolean {
    this.#skipLines();
    if (this.pos === this.end) return false;
    this.mark();
    if (this.#array === 'none') this.#readLine();
    else this.#readElement(this.#array, this.bytes[this.pos]!);
    return true;
  }

  protected override finishTop(): void {
    if (this.#array !== 'none' && this.#array !== 'closed') this.needMore('an op or ]');
    if (this.#isWrapped) this.needMore('}');
  }

  #readLine(): void {
    const byte = this.bytes[this.pos];
    if (this.#isAfterOp && byte === comma) {
      this.pos++;
      this.#isAfterOp = false;
    } else if (!this.#hasStarted && byte === openBracket) {
      this.pos++;
      this.#array = 'begun';
      this.#hasStarted = true;
    } else {
      this.#op();
      this.#isAfterOp = true;
      this.#hasStarted = true;
    }
  }

  #readElement(state: 'begun' | 'after an op' | 'after a comma' | 'closed', byte: number): void {
    if (state === 'closed') {
      if (!this.#isWrapped) this.unexpected('the end of the file');
      this.#readWrapperField(byte);
    } else if (byte === closeBracket) {
      this.pos++;
      this.#array = 'closed';
    } else if (state === 'after an op') {
      if (byte !== comma) this.unexpected(', or ]');
      this.pos++;
      this.#array = 'after a comma';
    } else {
      this.#op();
      this.#array = 'after an op';
    }
  }

  /** Reads the next field or the end of the object that wraps the array. */
  #readWrapperField(byte: number): void {
    this.pos++;
    if (byte === closeBrace) {
      this.#isWrapped = false;
      return;
    }
    if (byte !== comma) this.unexpected(', or }', this.pos - 1);
    if (this.#next('a quoted field name') !== quote) this.unexpected('a quoted field name');
    const { name } = this.#string();
    if (this.#next(':') !== colon) this.unexpected(':');
    this.pos++;
    this.#next('a value');
    this.#skipField(name, this.#value(2));
  }

  /** Skips a field beside the array of ops. It is a gap if it holds more ops or an initial state. */
  #skipField(name: string, value: Value): void {
    const isOp = (item: Value): boolean =>
      fieldOf(item, 'type') !== undefined && (fieldOf(item, 'process') ?? fieldOf(item, 'f')) !== undefined;
    const { gaps } = this.builder;
    if (isArray(value) && value.some((item) => isOp(item) && fieldOf(item, 'process') !== 'nemesis')) {
      gaps.add('both', `the ops in the field "${name}" were not read: put all ops in one array`);
    } else if (/^init(?:ial)?(?:[_-]?(?:state|values?))?$/i.test(name) && value !== null) {
      gaps.add('both', unreadInitial);
    }
  }

  /** Skips whitespace, comments, and byte order marks between ops. */
  #skipLines(): void {
    const { bytes, end } = this;
    while (this.pos < end) {
      const byte = bytes[this.pos]!;
      if (byte <= 0x20 && betweenOps[byte] === 1) {
        this.pos++;
        if (byte === newline) this.beginLine();
      } else if (byte === 0x23 || byte === 0x3b || byte === 0x60 || (byte === 0x2f && bytes[this.pos + 1] === 0x2f)) {
        const lineEnd = bytes.indexOf(newline, this.pos);
        if (lineEnd < 0) this.#awaitLineEnd();
        this.pos = lineEnd < 0 ? end : lineEnd;
      } else if (byte === 0xef && bytes[this.pos + 1] === 0xbb && bytes[this.pos + 2] === 0xbf) {
        this.pos += 3;
      } else {
        return;
      }
    }
  }

  /** Waits until the whole comment is buffered. */
  #awaitLineEnd(): void {
    this.mark();
    if (!this.isFinal) this.needMore('the end of the comment');
  }

  /** Skips whitespace inside an op and returns the next byte. */
  #next(expected: string): number {
    for (; this.pos < this.end; ) {
      const byte = this.bytes[this.pos]!;
      if (byte > 0x20) return byte;
      if (byte === newline && !this.#hasStarted) this.#isMultiline = true;
      const isSkippable =
        byte === 0x20 ||
        byte === 0x09 ||
        byte === 0x0d ||
        (byte === newline && (this.#isMultiline || this.#array !== 'none'));
      if (!isSkippable) return byte;
      this.pos++;
      if (byte === newline) this.beginLine();
    }
    return this.needMore(expected);
  }

  /** Parses a text that contains exactly one value. */
  parseValue(text: string): Value {
    this.load(`${text}\n`);
    this.#next('a value');
    const value = this.#value(1);
    if (this.bytes.toString('utf8', this.pos).trim() !== '') this.unexpected('the end of the value');
    return value;
  }

  #op(): void {
    if (this.bytes[this.pos] !== openBrace) this.unexpected('an op: an object { … }');
    this.beginOp();
    this.pos++;
    let byte = this.#next('a field of the op or }');
    for (let ordinal = 0; byte !== closeBrace; ordinal++) {
      const nameAt = this.pos;
      if (byte !== quote) this.unexpected('a quoted field name');
      const atom = this.#fieldName(ordinal);
      if (this.#next(':') !== colon) this.unexpected(':');
      this.pos++;
      byte = this.#next('a value');
      if (!this.#hasStarted && byte === openBracket && this.isUnrecognized && this.#holdsOps()) {
        this.pos++;
        this.#array = 'begun';
        this.#isWrapped = true;
        for (const [name, value] of Object.entries(this.extra ?? {})) this.#skipField(name, value);
        return;
      }
      const offset = this.pos;
      this.assign(atom, this.#value(2), nameAt, offset);
      if (!this.#hasStarted && ordinal > unknownFieldsMax && this.isUnrecognized) {
        this.notAHistory(nameAt, `an op with the field ${this.formatName('process')}`, 'an op without it');
      }
      byte = this.#next(', or }');
      if (byte === closeBrace) break;
      if (byte !== comma) this.unexpected(', or }');
      this.pos++;
      byte = this.#next('a quoted field name');
    }
    this.pos++;
    this.endOp();
  }

  /** Whether the array at `pos` begins with an op. */
  #holdsOps(): boolean {
    const { bytes } = this;
    const end = Math.min(this.end, this.pos + peekMax);
    const first = this.pos + 1 + bytes.toString('latin1', this.pos + 1, end).search(/\S|$/);
    if (first === end && end === this.end) this.needMore('a value or ]');
    if (bytes[first] !== openBrace) return false;
    const close = bytes.subarray(first, end).indexOf(closeBrace);
    if (close < 0 && end === this.end) this.needMore('the end of an op');
    const fields = bytes.toString('latin1', first, close < 0 ? end : first + close);
    return /"(?:process|type)"\s*:/.test(fields);
  }

  #fieldName(ordinal: number): Pick<Atom, 'name' | 'field'> {
    const predicted = this.#fieldAtoms.predict(ordinal, this.bytes, this.pos + 1, endsName);
    if (predicted !== undefined) {
      this.pos += 2 + predicted.length;
      return predicted;
    }
    const atom = this.#string();
    if (atom.name.charCodeAt(0) !== colon) {
      if (atom instanceof Atom) this.#fieldAtoms.remember(ordinal, atom);
      return atom;
    }
    const name = nameOf(decodeString(atom.name))!;
    return { name, field: fieldOfName(name) };
  }

  /** Reads the value at `pos`. Whitespace must already have been skipped. */
  #value(depth: number): Value {
    const byte = this.bytes[this.pos]!;
    if (byte === quote) return decodeString(this.#string().name);
    if ((byte >= 0x30 && byte <= 0x39) || byte === 0x2d) return this.#number();
    if (byte === openBracket) return this.#items(depth);
    return byte === openBrace ? this.#object(depth) : this.#word();
  }

  #items(depth: number): Value[] {
    this.checkDepth(depth);
    this.pos++;
    // Most lists are short, and array literals avoid allocating spare capacity.
    if (this.#next('a value or ]') === closeBracket) {
      this.pos++;
      return [];
    }
    const first = this.#value(depth + 1);
    if (this.#closes()) return [first];
    const second = this.#value(depth + 1);
    if (this.#closes()) return [first, second];
    const third = this.#value(depth + 1);
    if (this.#closes()) return [first, second, third];
    const items = [first, second, third];
    do items.push(this.#value(depth + 1));
    while (!this.#closes());
    return items.slice();
  }

  /** Consumes the comma or closing bracket after an item. Returns true for the bracket. */
  #closes(): boolean {
    const byte = this.#next(', or ]');
    if (byte !== comma && byte !== closeBracket) this.unexpected(', or ]');
    this.pos++;
    if (byte === closeBracket) return true;
    this.#next('a value');
    return false;
  }

  #object(depth: number): Value {
    this.checkDepth(depth);
    const mapAt = this.pos++;
    const entries: [Value, Value][] = [];
    let byte = this.#next('a name in quotes or }');
    while (byte !== closeBrace || entries.length > 0) {
      if (byte !== quote) this.unexpected('a name in quotes');
      const name = decodeString(this.#string().name);
      if (this.#next(':') !== colon) this.unexpected(':');
      this.pos++;
      this.#next('a value');
      entries.push([name, this.#value(depth + 1)]);
      byte = this.#next(', or }');
      if (byte === closeBrace) break;
      if (byte !== comma) this.unexpected(', or }');
      this.pos++;
      byte = this.#next('a name in quotes');
    }
    this.pos++;
    return this.#unescaped(entries, mapAt);
  }

  #unescaped(entries: readonly [Value, Value][], offset: number): Value {
    const onlyEntry = entries.length === 1 ? entries[0] : undefined;
    if (onlyEntry?.[0] !== ednField || typeof onlyEntry[1] !== 'string') return this.map(entries, offset);
    try {
      return parseEdn(onlyEntry[1]);
    } catch (error) {
      if (!(error instanceof MalformedHistory)) throw error;
      return this.malformed(offset, `EDN text for "${ednField}"`, `${error.found} where EDN has ${error.expected}`);
    }
  }

  /** Reads the string at `pos` without decoding keywords. */
  #string(): Pick<Atom, 'name' | 'field'> {
    const { bytes, end } = this;
    const start = this.pos + 1;
    let stringHash = emptyHash;
    for (let stop = start; stop < end; stop++) {
      const byte = bytes[stop]!;
      if (byte === quote) {
        this.pos = stop + 1;
        if (stop - start <= 32) return this.atoms.find(bytes, start, stop, stringHash);
        return { name: bytes.toString('latin1', start, stop), field: 0 };
      }
      if (byte < 0x20 || byte >= 0x80 || byte === backslash) break;
      stringHash = nextHash(stringHash, byte);
    }
    const name = this.#unusualString();
    return { name, field: fieldOfName(name) };
  }

  /** Reads a string that contains escapes or non-ASCII characters. */
  #unusualString(): string {
    const { bytes, end } = this;
    const offset = this.pos;
    for (let stop = offset + 1; stop < end; stop++) {
      const byte = bytes[stop]!;
      if (byte === backslash) stop++;
      else if (byte < 0x20) this.unexpected('the end of the string', stop);
      else if (byte === quote) {
        const text = this.text(offset, stop + 1);
        this.pos = stop + 1;
        try {
          return JSON.parse(text) as string;
        } catch {
          this.malformed(offset, 'a string with valid JSON escapes', 'an invalid escape');
        }
      }
    }
    return this.needMore('the end of the string');
  }

  #number(): Value {
    const { bytes, end } = this;
    const start = this.pos;
    const negative = bytes[start] === 0x2d;
    const first = negative ? start + 1 : start;
    let stop = first;
    let number = 0;
    while (stop < end) {
      const digit = bytes[stop]! - 0x30;
      if (digit < 0 || digit > 9) break;
      number = number * 10 + digit;
      stop++;
    }
    if (stop === end) this.needMore('the end of the number');
    const count = stop - first;
    if (endsToken[bytes[stop]!] === 0 || count === 0 || count > 15 || (count > 1 && bytes[first] === 0x30)) {
      return this.#unusualNumber();
    }
    this.pos = stop;
    return negative ? 0 - number : number;
  }

  #unusualNumber(): Value {
    const offset = this.pos;
    const text = this.#token('a number');
    if (text.length > digitsMax) this.malformed(offset, `a number of at most ${digitsMax} characters`, 'a longer one');
    const match = /^(-?(?:0|[1-9]\d*))(?:\.\d+)?(?:[eE][+-]?\d+)?$/.exec(text);
    if (match === null) return this.unexpected('a number', offset);
    if (match[1] === text) return exactInteger(BigInt(text));
    const number = Number(text);
    if (!Number.isFinite(number)) this.malformed(offset, 'a number within ±1.8e308', text);
    return exactInteger(number === 0 ? 0 : number);
  }

  #word(): Value {
    const offset = this.pos;
    const word = this.#token('a value');
    if (word === 'null') return null;
    if (word === 'true') return true;
    return word === 'false' ? false : this.unexpected('a value', offset);
  }

  #token(expected: string): string {
    const { bytes, end } = this;
    const start = this.pos;
    let stop = start;
    while (stop < end && endsToken[bytes[stop]!] === 0) stop++;
    if (stop === end) this.needMore(expected);
    this.pos = stop;
    return bytes.toString('latin1', start, stop);
  }
}

/** Creating a reader costs far more than reading a short value, and a table may have a value in every row. */
let cachedReader: JsonReader | undefined;

/** Parses a single JSON value, decoding `":a"` as a keyword. Throws MalformedHistory. */
export function parseJson(text: string): Value {
  cachedReader ??= new JsonReader({});
  return cachedReader.parseValue(text);
}
