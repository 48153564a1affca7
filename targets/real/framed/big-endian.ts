/** The big-endian, length-prefixed encoding that ZooKeeper and Kafka use. */

function encoded(length: number, write: (bytes: Buffer) => void): Buffer {
  const bytes = Buffer.alloc(length);
  write(bytes);
  return bytes;
}

export const short = (value: number): Buffer => encoded(2, (bytes) => bytes.writeInt16BE(value));
export const int = (value: number): Buffer => encoded(4, (bytes) => bytes.writeInt32BE(value));
export const long = (value: bigint): Buffer => encoded(8, (bytes) => bytes.writeBigInt64BE(value));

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
