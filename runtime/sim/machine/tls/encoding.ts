/** The notation of RFC 8446, section 3. */

export function uint(sizeBytes: number, value: number): Buffer {
  const bytes = Buffer.alloc(sizeBytes);
  bytes.writeUIntBE(value, 0, sizeBytes);
  return bytes;
}

/** Puts the length before the content. */
export function vector(lengthBytes: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([uint(lengthBytes, content.length), content]);
}

/** Encodes an extension, a key share, or a signature. */
export const entry = (type: number, ...parts: readonly Buffer[]): Buffer =>
  Buffer.concat([uint(2, type), vector(2, ...parts)]);

/** Throws a RangeError at the end of the bytes. */
export class Reader {
  #rest: Buffer;

  constructor(bytes: Buffer) {
    this.#rest = bytes;
  }

  take(length: number): Buffer {
    const bytes = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return bytes;
  }

  vector(lengthBytes: number): Buffer {
    return this.take(this.take(lengthBytes).readUIntBE(0, lengthBytes));
  }

  /** Reads a list of entries, by their types. */
  entries(): ReadonlyMap<number, Buffer> {
    const [list, entries] = [new Reader(this.vector(2)), new Map<number, Buffer>()];
    while (list.#rest.length > 0) entries.set(list.take(2).readUInt16BE(), list.vector(2));
    return entries;
  }
}
