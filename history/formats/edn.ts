/**
 * Reads Jepsen's EDN histories: a sequence, list, or vector of maps, with comments, discards, and tags such as
 * `#jepsen.history.Op`. See value.ts for how values are represented.
 */
import { Atom, emptyHash, FieldAtoms, fieldOfName, nextHash } from '../atoms.ts';
import { digitsMax, OpReader } from '../op-reader.ts';
import { exactInteger, Keyword, Literal, nameOf, Tagged, type Value, ValueSet, valueKey } from '../value.ts';

const newline = 0x0a;
const quote = 0x22;
const hash = 0x23;
const semicolon = 0x3b;
const backslash = 0x5c;
const charCode = (character: string): number => character.charCodeAt(0);

/** 1 for bytes that end a number, keyword, or symbol: whitespace, controls, brackets, `"`, `;`, `,`. */
const endsToken = new Uint8Array(256);
for (let byte = 0; byte <= 0x20; byte++) endsToken[byte] = 1;
for (const character of '",;()[]{}\x7f') endsToken[charCode(character)] = 1;

/** Classifies the filler between forms by its first byte. 0 for any other byte. */
const blank = 1;
const lineFeed = 2;
const comment = 3;
const dispatch = 4;
const fillerKind = new Uint8Array(256);
for (const character of ' ,\t\v\f\r') fillerKind[charCode(character)] = blank;
fillerKind[newline] = lineFeed;
fillerKind[semicolon] = comment;
fillerKind[hash] = dispatch;

/** Characters that cannot start an EDN symbol. */
const invalidSymbolStarts = new Set([..."@`^~%'"].map(charCode));

export const isDigit = (byte: number | undefined): boolean => byte !== undefined && byte >= 0x30 && byte <= 0x39;

export class EdnReader extends OpReader {
  /** The closing bracket of the collection of ops. 0 if there is none, and -1 after it has closed. */
  #closingBracket = 0;
  #hasStarted = false;
  /**
   * Whether the buffer ended inside a comment between ops. Such comments are not buffered, so they may be any length.
   */
  #inComment = false;
  readonly #fieldAtoms = new FieldAtoms();

  protected override formatName(name: string): string {
    return `:${name}`;
  }

  protected override readTop(): boolean {
    if (this.#inComment) {
      this.#skipComment(0);
      this.mark();
    }
    this.#skip(0);
    if (this.pos === this.end) return false;
    this.mark();
    const byte = this.bytes[this.pos]!;
    if (this.#closingBracket < 0) this.unexpected('the end of the file');
    if (this.#closingBracket > 0 && byte === this.#closingBracket) {
      this.pos++;
      this.#closingBracket = -1;
    } else if (!this.#hasStarted && (byte === charCode('[') || byte === charCode('('))) {
      this.pos++;
      this.#closingBracket = byte === charCode('[') ? charCode(']') : charCode(')');
    } else {
      this.#op();
    }
    this.#hasStarted = true;
    return true;
  }

  protected override finishTop(): void {
    if (this.#closingBracket > 0) this.needMore(`an op or ${String.fromCharCode(this.#closingBracket)}`);
  }

  /** Parses a text that contains exactly one value. */
  parseValue(text: string): Value {
    this.load(text);
    this.#skip(0);
    const value = this.#value(1);
    this.#skip(0);
    if (this.pos < this.end) this.unexpected('the end of the value');
    return value;
  }

  /** Returns the first value, or nil if there is none, and the remaining text. */
  parseFirst(text: string): { readonly value: Value; readonly rest: string } {
    this.load(text);
    this.#skip(0);
    const value = this.pos < this.end ? this.#value(1) : null;
    return { value, rest: this.bytes.toString('utf8', this.pos) };
  }

  #op(): void {
    if (this.bytes[this.pos] === hash) {
      this.pos++;
      this.#tag();
      this.#skip(1);
    }
    if (this.bytes[this.pos] !== charCode('{')) this.unexpected('an op: a map { … }');
    this.beginOp();
    this.pos++;
    for (let ordinal = 0; ; ordinal++) {
      this.#skip(1);
      const nameAt = this.pos;
      if (nameAt >= this.end) this.needMore('a field of the op or }');
      const byte = this.bytes[nameAt]!;
      if (byte === 0x7d) break;
      const name = byte === 0x3a ? this.#fieldAtom(ordinal) : this.#fieldName();
      this.#skip(1);
      const offset = this.pos;
      if (this.bytes[offset] === charCode('}')) this.unexpected(`a value for :${name.name}`);
      this.assign(name, this.#value(2), nameAt, offset);
    }
    this.pos++;
    this.endOp();
  }

  #fieldAtom(ordinal: number): Atom {
    const predicted = this.#fieldAtoms.predict(ordinal, this.bytes, this.pos + 1, endsToken);
    if (predicted !== undefined) {
      this.pos += 1 + predicted.length;
      return predicted;
    }
    const atom = this.#keywordAtom();
    this.#fieldAtoms.remember(ordinal, atom);
    return atom;
  }

  /** Reads a field name that is not a keyword. */
  #fieldName(): { name: string; field: number } {
    const key = this.#value(2);
    const name = nameOf(key) ?? valueKey(key);
    return { name, field: fieldOfName(name) };
  }

  /** Skips whitespace, comments, and discarded forms. */
  #skip(depth: number): void {
    const { bytes, end } = this;
    for (;;) {
      let { pos } = this;
      while (pos < end && fillerKind[bytes[pos]!] === blank) pos++;
      this.pos = pos;
      if (pos === end) return;
      switch (fillerKind[bytes[pos]!]) {
        case lineFeed:
          this.pos++;
          this.beginLine();
          break;
        case comment:
          this.#skipComment(depth);
          break;
        case dispatch:
          if (pos + 1 >= end) this.needMore('a form after #');
          if (bytes[pos + 1] !== charCode('_')) return;
          this.#discard(depth + 1);
          break;
        default:
          return;
      }
    }
  }

  #discard(depth: number): void {
    this.checkDepth(depth);
    this.pos += 2;
    this.#skip(depth);
    this.#value(depth);
  }

  #skipComment(depth: number): void {
    const lineEnd = this.bytes.indexOf(newline, this.pos);
    if (lineEnd < 0 && depth > 0) this.needMore('the end of the form');
    this.#inComment = lineEnd < 0;
    this.pos = lineEnd < 0 ? this.end : lineEnd;
  }

  /** Reads the value at `pos`. Whitespace must already have been skipped. */
  #value(depth: number): Value {
    if (this.pos >= this.end) this.needMore('a value');
    const byte = this.bytes[this.pos]!;
    if (byte >= 0x30 && byte <= 0x39) return this.#number();
    switch (byte) {
      case 0x3a: // :
        return this.#keywordAtom().keyword;
      case quote:
        return this.#string();
      case 0x5b: // [
        return this.#items(0x5d, depth);
      case 0x28: // (
        return this.#items(0x29, depth);
      case 0x7b: // {
        return this.#map(depth, undefined);
      case hash:
        return this.#dispatch(depth);
      case backslash:
        return this.#character();
      case 0x2b: // +
      case 0x2d: // -
        if (this.pos + 1 >= this.end && !this.isFinal) this.needMore('a number or a symbol');
        return isDigit(this.bytes[this.pos + 1]) ? this.#number() : this.#symbol();
      default:
        return this.#symbol();
    }
  }

  #items(closing: number, depth: number): Value[] {
    this.checkDepth(depth);
    this.pos++;
    // Most lists are short, and array literals avoid allocating spare capacity.
    if (this.#closes(closing, depth)) return [];
    const first = this.#value(depth + 1);
    if (this.#closes(closing, depth)) return [first];
    const second = this.#value(depth + 1);
    if (this.#closes(closing, depth)) return [first, second];
    const third = this.#value(depth + 1);
    if (this.#closes(closing, depth)) return [first, second, third];
    const items = [first, second, third];
    do items.push(this.#value(depth + 1));
    while (!this.#closes(closing, depth));
    return items.slice();
  }

  /** Consumes the closing bracket if it comes next. */
  #closes(closing: number, depth: number): boolean {
    this.#skip(depth);
    if (this.pos >= this.end) this.needMore(`a value or ${String.fromCharCode(closing)}`);
    if (this.bytes[this.pos] !== closing) return false;
    this.pos++;
    return true;
  }

  /** Reads a map. `namespace` qualifies bare keywords, so that `#:ns{:a 1}` is `{:ns/a 1}`. */
  #map(depth: number, namespace: string | undefined): Value {
    this.checkDepth(depth);
    const mapAt = this.pos++;
    const entries: [Value, Value][] = [];
    for (;;) {
      this.#skip(depth);
      if (this.pos >= this.end) this.needMore('a key or }');
      if (this.bytes[this.pos] === charCode('}')) break;
      const key = this.#value(depth + 1);
      this.#skip(depth);
      if (this.bytes[this.pos] === charCode('}')) this.unexpected('a value for the preceding key');
      const isUnqualified = namespace !== undefined && key instanceof Keyword && !key.name.includes('/');
      entries.push([isUnqualified ? Keyword.of(`${namespace}/${key.name}`) : key, this.#value(depth + 1)]);
    }
    this.pos++;
    return this.map(entries, mapAt);
  }

  #dispatch(depth: number): Value {
    this.checkDepth(depth);
    const offset = this.pos++;
    if (this.pos >= this.end) this.needMore('a form after #');
    switch (this.bytes[this.pos]) {
      case 0x7b: // {
        return this.#set(depth, offset);
      case hash:
        return this.#symbolicNumber(offset);
      case quote:
        return this.#pattern(offset);
      case 0x27: // '
        this.pos++;
        return new Literal(`#'${this.#token(this.pos)}`);
      case 0x3a: {
        const { name } = this.#keywordAtom();
        if (this.pos >= this.end) this.needMore('a map');
        if (this.bytes[this.pos] !== charCode('{')) this.unexpected('a map');
        return this.#map(depth, name);
      }
      default:
        return this.#tagged(depth);
    }
  }

  #set(depth: number, offset: number): Value {
    const elements = this.#items(charCode('}'), depth);
    this.chargeComparison(offset);
    const set = new ValueSet(elements);
    if (set.elements.length !== elements.length)
      this.malformed(offset, 'a set with unique elements', 'a duplicate element');
    return set;
  }

  /** Reads a regex such as `#"a\\d+"`, which nemesis ops may contain. Its escapes are kept verbatim. */
  #pattern(offset: number): Literal {
    const { bytes, end } = this;
    for (this.pos++; this.pos < end; this.pos++) {
      const byte = bytes[this.pos];
      if (byte === backslash) this.pos++;
      else if (byte === quote) {
        this.pos++;
        return new Literal(this.text(offset, this.pos));
      }
    }
    return this.needMore('the end of the pattern');
  }

  #symbolicNumber(offset: number): number {
    this.pos++;
    switch (this.#token(this.pos)) {
      case 'Inf':
        return Number.POSITIVE_INFINITY;
      case '-Inf':
        return Number.NEGATIVE_INFINITY;
      case 'NaN':
        return Number.NaN;
      default:
        return this.unexpected('##Inf, ##-Inf, or ##NaN', offset);
    }
  }

  #tagged(depth: number): Value {
    const tag = this.#tag();
    this.#skip(depth);
    const offset = this.pos;
    const value = this.#value(depth + 1);
    if (tag !== 'ftest/keyword') return new Tagged(tag, value);
    return typeof value === 'string' ? Keyword.of(value) : this.unexpected('the name of a keyword in quotes', offset);
  }

  #tag(): string {
    if (this.pos >= this.end) this.needMore('a tag');
    const byte = this.bytes[this.pos]!;
    if (!/[A-Za-z]/.test(String.fromCharCode(byte))) this.unexpected('a tag');
    return this.#atom(this.pos, 'the end of the tag').name;
  }

  /** Returns the token at `start` as text and advances past it. */
  #token(start: number): string {
    let stop = start;
    while (stop < this.end && endsToken[this.bytes[stop]!] === 0) stop++;
    if (stop === this.end && !this.isFinal) this.needMore('the end of the form');
    this.pos = stop;
    return this.text(start, stop);
  }

  #keywordAtom(): Atom {
    const next = this.bytes[this.pos + 1];
    if (next !== undefined && (next === 0x3a || endsToken[next] === 1)) this.unexpected('a keyword');
    return this.#atom(this.pos + 1, 'the end of the keyword');
  }

  /** Returns the token at `start` as an atom and advances past it. */
  #atom(start: number, missing: string): Atom {
    const { bytes, end } = this;
    let stop = start;
    let tokenHash = emptyHash;
    let allBits = 0;
    while (stop < end) {
      const byte = bytes[stop]!;
      if (endsToken[byte] === 1) break;
      tokenHash = nextHash(tokenHash, byte);
      allBits |= byte;
      stop++;
    }
    if (stop === start || (stop === end && !this.isFinal)) this.needMore(missing);
    this.pos = stop;
    if (allBits < 0x80) return this.atoms.find(bytes, start, stop, tokenHash);
    return new Atom(this.text(start, stop), tokenHash);
  }

  #string(): string {
    const { bytes, end } = this;
    const start = this.pos + 1;
    let tokenHash = emptyHash;
    for (let stop = start; stop < end; stop++) {
      const byte = bytes[stop]!;
      if (byte === quote) {
        this.pos = stop + 1;
        return stop - start > 32
          ? bytes.toString('latin1', start, stop)
          : this.atoms.find(bytes, start, stop, tokenHash).name;
      }
      if (byte < 0x20 || byte >= 0x80 || byte === backslash) break;
      tokenHash = nextHash(tokenHash, byte);
    }
    return this.#longString();
  }

  /** Reads a string that contains escapes, newlines, or non-ASCII characters. */
  #longString(): string {
    const { bytes, end } = this;
    let from = ++this.pos;
    let text = '';
    while (this.pos < end) {
      const byte = bytes[this.pos]!;
      if (byte === quote) {
        text += this.text(from, this.pos++);
        return text;
      }
      if (byte === backslash) {
        text += this.text(from, this.pos) + this.#escape();
        from = this.pos;
        continue;
      }
      this.pos++;
      if (byte === newline) this.beginLine();
    }
    return this.needMore('the end of the string');
  }

  #escape(): string {
    const offset = this.pos;
    // The longest escape has six characters, and at least the closing quote follows it.
    if (offset + 6 >= this.end && !this.isFinal) this.needMore('the end of the string');
    const match = /^\\(?:([tnrbf"\\])|u([0-9a-fA-F]{4})|o?([0-3]?[0-7]{1,2}))/.exec(
      this.bytes.toString('latin1', offset, offset + 6),
    );
    if (match === null) return this.unexpected('a valid EDN escape', offset);
    this.pos += match[0].length;
    if (match[1] !== undefined) return escapes[match[1]]!;
    return String.fromCharCode(match[2] === undefined ? Number.parseInt(match[3]!, 8) : Number.parseInt(match[2], 16));
  }

  #number(): Value {
    const { bytes, end } = this;
    const start = this.pos;
    const sign = bytes[start]!;
    const first = sign === 0x2d || sign === 0x2b ? start + 1 : start;
    let stop = first;
    let number = 0;
    while (stop < end) {
      const digit = bytes[stop]! - 0x30;
      if (digit < 0 || digit > 9) break;
      number = number * 10 + digit;
      stop++;
    }
    if (stop === end && !this.isFinal) this.needMore('the end of the number');
    const count = stop - first;
    if ((stop < end && endsToken[bytes[stop]!] === 0) || count > 15 || (count > 1 && bytes[first] === 0x30)) {
      return this.#unusualNumber();
    }
    this.pos = stop;
    return sign === 0x2d ? 0 - number : number;
  }

  #unusualNumber(): Value {
    const offset = this.pos;
    const text = this.#token(offset);
    if (text.length > digitsMax) this.malformed(offset, `a number of at most ${digitsMax} characters`, 'a longer one');
    return numberOf(text) ?? this.unexpected('a number', offset);
  }

  #character(): Literal {
    const offset = this.pos++;
    // Any character may follow the backslash, even one that normally ends a token.
    const width = characterWidth(this.bytes[this.pos] ?? 0);
    if (this.pos + width >= this.end && !this.isFinal) this.needMore('a character');
    const text = this.#token(Math.min(this.pos + width, this.end));
    const token = this.text(offset + 1, this.pos);
    const character = text === '' ? token : namedCharacter(token);
    return character === undefined || character === ''
      ? this.unexpected('a character', offset)
      : characterLiteral(character);
  }

  #symbol(): Value {
    const byte = this.bytes[this.pos]!;
    if (endsToken[byte] === 1 || invalidSymbolStarts.has(byte)) this.unexpected('a value');
    const { name } = this.#atom(this.pos, 'the end of the symbol');
    if (name === 'nil') return null;
    if (name === 'true') return true;
    return name === 'false' ? false : new Literal(name);
  }
}

const escapes: Readonly<Record<string, string>> = {
  t: '\t',
  n: '\n',
  r: '\r',
  b: '\b',
  f: '\f',
  '"': '"',
  '\\': '\\',
};

/** Parses an integer in any notation, a float, a decimal, or a ratio. Returns undefined for other text. */
function numberOf(text: string): Value | undefined {
  if (/^[+-]?(?:0|[1-9]\d*)N?$/.test(text)) return exactInteger(BigInt(text.replace(/^\+|N$/g, '')));
  const radixMatch = /^([+-]?)0(?:[xX]([0-9a-fA-F]+)|([0-7]+))N?$/.exec(text);
  if (radixMatch !== null) {
    const magnitude = BigInt(radixMatch[2] === undefined ? `0o${radixMatch[3]}` : `0x${radixMatch[2]}`);
    return exactInteger(radixMatch[1] === '-' ? -magnitude : magnitude);
  }
  const ratio = /^([+-]?\d{1,200})\/(\d{1,200})$/.exec(text);
  if (ratio !== null) return ratioOf(BigInt(ratio[1]!.replace('+', '')), BigInt(ratio[2]!));
  if (/^[+-]?\d+N?$/.test(text) || !/^[+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?M?$/.test(text)) return undefined;
  if (text.endsWith('M')) return new Literal(text.replace(/^\+/, ''));
  const number = Number(text);
  return Number.isInteger(number) ? new Literal(floatText(number)) : number;
}

function floatText(number: number): string {
  const text = String(number === 0 ? 0 : number);
  return text.includes('e') ? text : `${text}.0`;
}

function ratioOf(numerator: bigint, denominator: bigint): Value | undefined {
  if (denominator === 0n) return undefined;
  let [a, b] = [numerator < 0n ? -numerator : numerator, denominator];
  while (b !== 0n) [a, b] = [b, a % b];
  if (denominator === a) return exactInteger(numerator / a);
  return new Literal(`${numerator / a}/${denominator / a}`);
}

function characterWidth(lead: number): number {
  if (lead < 0x80) return 1;
  if (lead < 0xe0) return 2;
  return lead < 0xf0 ? 3 : 4;
}

const characterNames: Readonly<Record<string, string>> = {
  newline: '\n',
  return: '\r',
  space: ' ',
  tab: '\t',
  formfeed: '\f',
  backspace: '\b',
};

function namedCharacter(name: string): string | undefined {
  if (Object.hasOwn(characterNames, name)) return characterNames[name];
  const escaped = /^u([0-9a-fA-F]{4})$|^o([0-3]?[0-7]{1,2})$/.exec(name);
  if (escaped === null) return undefined;
  return String.fromCharCode(
    escaped[1] === undefined ? Number.parseInt(escaped[2]!, 8) : Number.parseInt(escaped[1], 16),
  );
}

function characterLiteral(character: string): Literal {
  const name = Object.keys(characterNames).find((each) => characterNames[each] === character);
  if (name !== undefined) return new Literal(`\\${name}`);
  const unit = character.charCodeAt(0);
  const printable = unit > 0x20 && unit !== 0x7f && !(unit >= 0xd800 && character.length === 1 && unit < 0xe000);
  return new Literal(printable ? `\\${character}` : `\\u${unit.toString(16).padStart(4, '0')}`);
}

/** Creating a reader costs far more than reading a short value, and some formats have a value on every line. */
let cachedReader: EdnReader | undefined;
const sharedReader = (): EdnReader => (cachedReader ??= new EdnReader({}));

/** Parses a single EDN value. Throws MalformedHistory. */
export const parseEdn = (text: string): Value => sharedReader().parseValue(text);

/** Reads the first value of an EDN text, and returns it with the remaining text. Throws MalformedHistory. */
export const parseFirstEdn = (text: string): ReturnType<EdnReader['parseFirst']> => sharedReader().parseFirst(text);
