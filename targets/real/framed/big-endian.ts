/** The big-endian, length-prefixed encoding that ZooKeeper and Kafka use. */

export function short(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

export function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

export function long(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(value);
  return bytes;
}

/** Prefixes bytes with their length as a 32-bit integer. */
export const sized = (value: Buffer): Buffer => Buffer.concat([int(value.length), value]);

/** Decodes a record sequentially. */
export class Reader {
  readonly #record: Buffer;
  #offset = 0;

  constructor(record: Buffer) {
    this.#record = record;
  }

  /** The number of unread bytes. */
  get remaining(): number {
    return this.#record.length - this.#offset;
  }

  byte(): number {
    return this.take(1).readInt8();
  }

  short(): number {
    return this.take(2).readInt16BE();
  }

  int(): number {
    return this.take(4).readInt32BE();
  }

  long(): bigint {
    return this.take(8).readBigInt64BE();
  }

  /** Reads length-prefixed bytes. A negative length means null and yields an empty buffer. */
  sized(): Buffer {
    return this.take(Math.max(0, this.int()));
  }

  take(length: number): Buffer {
    if (length > this.remaining) throw new RangeError(`a record ends ${length - this.remaining} bytes too early`);
    this.#offset += length;
    return this.#record.subarray(this.#offset - length, this.#offset);
  }

  /** Reads a 32-bit count followed by that many items. */
  list<Item>(item: () => Item): readonly Item[] {
    return Array.from({ length: Math.max(0, this.int()) }, item);
  }
}
