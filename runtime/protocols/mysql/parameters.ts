/** Reads the parameters of COM_STMT_EXECUTE, and the attributes that MySQL lets a client send in the same form. */

import type { WireValue } from '../decoder.ts';
import { Fields } from './packets.ts';
import { cutOff, isBitSet, readBinary, stringOf, type ValueType } from './values.ts';

const unsignedFlag = 0x80;

/** Reads the types, if the client has sent them. */
function readTypes(fields: Fields, count: number, haveNames: boolean): readonly ValueType[] | undefined {
  if (fields.integer(1) === 0) return undefined;
  return Array.from({ length: count }, () => {
    const type = { code: fields.integer(1), isUnsigned: (fields.integer(1) & unsignedFlag) !== 0 };
    if (haveNames) fields.string();
    return type;
  });
}

/** Returns the SQL of a COM_QUERY. */
export function queryIn(payload: Buffer, hasAttributes: boolean): string {
  const fields = new Fields(payload, 1);
  const [count = 0] = hasAttributes ? [fields.count(), fields.count()] : [];
  if (count > 0) {
    const nulls = fields.bytes((count + 7) >> 3);
    for (const [i, type] of (readTypes(fields, count, true) ?? []).entries())
      if (!isBitSet(nulls, i)) readBinary(fields, type);
  }
  return fields.bytes().toString();
}

/** The state that the executions of one prepared statement share. */
export class Parameters {
  readonly #count: number;
  /** A client may leave out the types if they are those of the previous execution. */
  #types: readonly ValueType[] = [];
  /** The first piece of each value that was sent ahead with COM_STMT_SEND_LONG_DATA. */
  #longValues = new Map<number, Buffer>();

  constructor(count: number) {
    this.#count = count;
  }

  addLongData(payload: Buffer): void {
    const index = payload.readUInt16LE(5);
    if (!this.#longValues.has(index)) this.#longValues.set(index, payload.subarray(7));
  }

  reset(): void {
    this.#longValues = new Map();
  }

  /** Notes an execution. Returns a function that decodes its values, and must be called at most once. */
  bind(payload: Buffer, hasAttributes: boolean): () => readonly WireValue[] {
    if (this.#count === 0) return () => [];
    const fields = new Fields(payload, 10);
    const count = hasAttributes ? fields.count() : this.#count;
    const nulls = fields.bytes((count + 7) >> 3);
    this.#types = readTypes(fields, count, hasAttributes) ?? this.#types;
    const [types, longValues] = [this.#types.slice(0, this.#count), this.#longValues];
    this.reset();
    return () =>
      types.map((type, i) => {
        if (longValues.has(i)) return stringOf(longValues.get(i)!);
        if (isBitSet(nulls, i)) return null;
        return fields.isAtEnd ? cutOff : readBinary(fields, type);
      });
  }
}
