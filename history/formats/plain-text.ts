/**
 * Scans the most common spellings of values directly from bytes. A method that finds anything else returns -1, false, or
 * undefined, and leaves `pos` anywhere. The caller then gives the whole line to its general parser, which also reports
 * all errors. The bytes must end with a line feed, which ends every token.
 */
import { Buffer } from 'node:buffer';
import { type Atom, Atoms, emptyHash, nextHash } from '../atoms.ts';
import type { Value } from '../value.ts';

/** Numbers with more digits may not be exact. */
const digitsMax = 15;
const depthMax = 8;

/** 1 for the bytes that a word may contain. */
const inWord = new Uint8Array(256).fill(1, 0x30, 0x3a).fill(1, 0x41, 0x5b).fill(1, 0x61, 0x7b);
inWord[0x2d] = inWord[0x5f] = 1;

/** The table is bounded, so all files can share it. */
let atoms: Atoms | undefined;

export class PlainText {
  bytes: Buffer = Buffer.alloc(0);
  pos = 0;

  /** Consumes the byte if it comes next. */
  skip(byte: number): boolean {
    if (this.bytes[this.pos] !== byte) return false;
    this.pos++;
    return true;
  }

  /** Consumes LF or CRLF. */
  endLine(): boolean {
    this.skip(0x0d);
    return this.skip(0x0a);
  }

  /** Reads a decimal integer without a sign or leading zeros. */
  integer(): number {
    const { bytes, pos: start } = this;
    let offset = start;
    let number = 0;
    for (let digit = bytes[offset]! - 0x30; digit >= 0 && digit <= 9; digit = bytes[++offset]! - 0x30) {
      number = number * 10 + digit;
    }
    this.pos = offset;
    return offset === start || offset - start > digitsMax || (bytes[start] === 0x30 && offset > start + 1)
      ? -1
      : number;
  }

  /** Reads an integer and the byte that must follow it. */
  integerBefore(byte: number): number {
    const number = this.integer();
    return this.bytes[this.pos++] === byte ? number : -1;
  }

  /** Reads a letter that is followed by letters, digits, hyphens, and underscores. */
  word(): Atom | undefined {
    const { bytes, pos: start } = this;
    if (inWord[bytes[start]!] === 0 || bytes[start]! < 0x41 || bytes[start] === 0x5f) return undefined;
    let offset = start;
    let hash = emptyHash;
    while (inWord[bytes[offset]!] === 1) hash = nextHash(hash, bytes[offset++]!);
    this.pos = offset;
    atoms ??= new Atoms();
    return atoms.find(bytes, start, offset, hash);
  }

  /** Reads an EDN integer, keyword, or nil, or a vector of such values. The caller must check what follows. */
  value(depth = 0): Value | undefined {
    if (this.skip(0x3a)) return this.word()?.keyword;
    if (this.skip(0x5b)) return depth < depthMax ? this.#items(depth) : undefined;
    if (this.bytes[this.pos] === 0x6e) return this.word()?.name === 'nil' ? null : undefined;
    const number = this.integer();
    return number < 0 ? undefined : number;
  }

  #items(depth: number): Value | undefined {
    const items: Value[] = [];
    if (this.skip(0x5d)) return items;
    for (;;) {
      const item = this.value(depth + 1);
      if (item === undefined) return undefined;
      items.push(item);
      // The copy has no spare capacity.
      if (this.skip(0x5d)) return items.slice();
      const hasComma = this.skip(0x2c);
      if (!this.skip(0x20) && !hasComma) return undefined;
    }
  }
}
