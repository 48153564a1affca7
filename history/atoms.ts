/** Interns names read from bytes, so that each is converted to a string only once. */
import { Buffer } from 'node:buffer';
import { Keyword } from './value.ts';

/** The fields of an op that ftest knows, one bit each. */
export const fields = {
  index: 1,
  time: 2,
  process: 4,
  type: 8,
  f: 16,
  key: 32,
  value: 64,
  error: 128,
  node: 256,
} as const;

const fieldBits: ReadonlyMap<string, number> = new Map(Object.entries(fields));

/** Returns the bit of a known field, or 0. */
export const fieldOfName = (name: string): number => fieldBits.get(name) ?? 0;

export class Atom {
  readonly name: string;
  readonly hash: number;
  /** The bit in `fields` with this name, or 0. */
  readonly field: number;
  readonly #bytes: Uint8Array;
  #keyword: Keyword | undefined;

  constructor(name: string, hash: number) {
    this.name = name;
    this.hash = hash;
    this.field = fieldOfName(name);
    this.#bytes = Buffer.from(name);
  }

  get keyword(): Keyword {
    this.#keyword ??= Keyword.of(this.name);
    return this.#keyword;
  }

  /** The name's length in UTF-8 bytes. */
  get length(): number {
    return this.#bytes.length;
  }

  /** Returns the end offset if the name occurs at `start`, and otherwise -1. */
  matchEnd(bytes: Uint8Array, start: number): number {
    const nameBytes = this.#bytes;
    const { length } = nameBytes;
    if (start + length > bytes.length) return -1;
    for (let i = 0; i < length; i++) if (bytes[start + i] !== nameBytes[i]) return -1;
    return start + length;
  }
}

/** Predicts an op's field names by position, since they usually match those of the previous op. */
export class FieldAtoms {
  readonly #atoms: Atom[] = [];

  /** Returns the predicted atom if it occurs at `start` and is followed by a byte flagged in `ends`. */
  predict(ordinal: number, bytes: Uint8Array, start: number, ends: Uint8Array): Atom | undefined {
    const atom = this.#atoms[ordinal];
    if (atom === undefined) return undefined;
    const end = atom.matchEnd(bytes, start);
    return end > 0 && end < bytes.length && ends[bytes[end]!] === 1 ? atom : undefined;
  }

  remember(ordinal: number, atom: Atom): void {
    if (ordinal < ordinalMax) this.#atoms[ordinal] = atom;
  }
}

const ordinalMax = 16;
const slotCount = 1 << 14;
/** A name is not interned if it needs more probes than this or if the table is full. */
const probesMax = 16;
const atomsMax = (slotCount / 4) * 3;

export const emptyHash = 0x811c9dc5 | 0;
/** Adds one byte to an FNV-1a hash. */
export const nextHash = (hash: number, byte: number): number => Math.imul(hash ^ byte, 0x01000193);

export class Atoms {
  readonly #slots: (Atom | undefined)[] = new Array<Atom | undefined>(slotCount).fill(undefined);
  #count = 0;

  /** Returns the atom for the ASCII bytes in [start, end), given their hash. */
  find(bytes: Uint8Array, start: number, end: number, hash: number): Atom {
    for (let probe = 0; probe < probesMax; probe++) {
      const slot = (hash + probe) & (slotCount - 1);
      const atom = this.#slots[slot];
      if (atom === undefined) return this.#add(slot, new Atom(asciiText(bytes, start, end), hash));
      if (atom.hash === hash && atom.matchEnd(bytes, start) === end) return atom;
    }
    return new Atom(asciiText(bytes, start, end), hash);
  }

  #add(slot: number, atom: Atom): Atom {
    if (this.#count < atomsMax) {
      this.#slots[slot] = atom;
      this.#count++;
    }
    return atom;
  }
}

function asciiText(bytes: Uint8Array, start: number, end: number): string {
  let text = '';
  for (let i = start; i < end; i++) text += String.fromCharCode(bytes[i]!);
  return text;
}
