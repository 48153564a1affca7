import { textAt, wordAt } from '../functions/elf-file.ts';

/** Reads the values of a DWARF section in order. It throws a RangeError at the end of the bytes. */
export class DwarfCursor {
  readonly bytes: Buffer;
  at: number;

  constructor(bytes: Buffer, at = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  unsigned(length: number): number {
    this.at += length;
    return length === 8 ? wordAt(this.bytes, this.at - 8) : this.bytes.readUIntLE(this.at - length, length);
  }

  signed(length: number): number {
    this.at += length;
    return length === 8
      ? Number(this.bytes.readBigInt64LE(this.at - 8))
      : this.bytes.readIntLE(this.at - length, length);
  }

  /** Reads an unsigned LEB128. */
  varying(): number {
    for (let value = 0, unit = 1; ; unit *= 128) {
      const byte = this.bytes.readUInt8(this.at++);
      value += (byte & 127) * unit;
      if (byte < 128) return value;
    }
  }

  /** Reads a signed LEB128. */
  signedVarying(): number {
    const start = this.at;
    const value = this.varying();
    return (this.bytes[this.at - 1]! & 64) === 0 ? value : value - 128 ** (this.at - start);
  }

  text(): string {
    const text = textAt(this.bytes, this.at);
    const end = this.bytes.indexOf(0, this.at);
    if (end === -1) throw new RangeError('a string has no end');
    this.at = end + 1;
    return text;
  }

  skip(length: number): void {
    this.at += length;
  }
}
