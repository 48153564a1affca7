/** The packets of MySQL's protocol (https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_basic_packets.html). */

const headerBytes = 4;
/** A packet of this size is continued by the next one. */
const fullPacketBytes = 0xff_ffff;
/** Only this much of a payload is decoded. */
const keptBytesMax = 2 ** 20;

const protocolVersion = 10;

/** Whether the first bytes of a connection are a server's greeting. In this protocol, the server speaks first. */
export const isMysqlGreeting = (bytes: Buffer): boolean =>
  bytes.length > headerBytes + 1 &&
  bytes.readUInt32LE() === bytes.length - headerBytes &&
  bytes[headerBytes] === protocolVersion &&
  /^\d+\.\d+\.[ -~]+\0/.test(bytes.toString('latin1', headerBytes + 1, 256));

/** Returns the size of all packets of the payload at the start of the bytes, or undefined if they are incomplete. */
export function payloadEndIn(bytes: Buffer): number | undefined {
  for (let at = 0; at + headerBytes <= bytes.length; ) {
    const size = bytes.readUIntLE(at, 3);
    at += headerBytes + size;
    if (size < fullPacketBytes) return at <= bytes.length ? at : undefined;
  }
  return undefined;
}

export interface Payload {
  /** At most the first MiB. */
  readonly bytes: Buffer;
  /** Whether it took several packets. */
  readonly isSplit: boolean;
}

/** Joins the packets of one direction, which may arrive in pieces of any size. */
export class PayloadReader {
  readonly #onPayload: (payload: Payload) => void;
  #header: number[] = [];
  #packetBytes = 0;
  #packetBytesLeft = 0;
  #pieces: Buffer[] = [];
  #sizeBytes = 0;

  constructor(onPayload: (payload: Payload) => void) {
    this.#onPayload = onPayload;
  }

  push(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; ) {
      if (this.#header.length < headerBytes) {
        if (this.#header.push(bytes[at++]!) < headerBytes) continue;
        const [low = 0, middle = 0, high = 0] = this.#header;
        this.#packetBytes = this.#packetBytesLeft = low | (middle << 8) | (high << 16);
      }
      const count = Math.min(this.#packetBytesLeft, bytes.length - at);
      if (this.#sizeBytes < keptBytesMax) this.#pieces.push(bytes.subarray(at, at + count));
      at += count;
      this.#sizeBytes += count;
      this.#packetBytesLeft -= count;
      if (this.#packetBytesLeft === 0) this.#endPacket();
    }
  }

  #endPacket(): void {
    this.#header = [];
    if (this.#packetBytes === fullPacketBytes) return;
    const bytes = Buffer.concat(this.#pieces, Math.min(this.#sizeBytes, keptBytesMax));
    const isSplit = this.#sizeBytes >= fullPacketBytes;
    [this.#pieces, this.#sizeBytes] = [[], 0];
    this.#onPayload({ bytes, isSplit });
  }
}

/** The number of bytes that follow the first one of a length-encoded integer. */
const integerBytes: Readonly<Record<number, number>> = { 252: 2, 253: 3, 254: 8 };
const nullValue = 251;

/** Reads the fields of a payload in order. Reading a number past its end throws a RangeError. */
export class Fields {
  readonly #bytes: Buffer;
  #at: number;

  constructor(bytes: Buffer, at = 0) {
    this.#bytes = bytes;
    this.#at = at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  bytes(count = this.#bytes.length): Buffer {
    this.#at += count;
    return this.#bytes.subarray(this.#at - count, this.#at);
  }

  integer(sizeBytes: number): number {
    return this.bytes(sizeBytes).readUIntLE(0, Math.min(sizeBytes, 6));
  }

  /** Reads a length-encoded integer. */
  count(): number {
    const first = this.integer(1);
    return first in integerBytes ? this.integer(integerBytes[first]!) : first;
  }

  /** Reads a length-encoded string. */
  string(): Buffer {
    return this.bytes(this.count());
  }

  /** Reads a string that ends with a zero byte, or with the payload. */
  terminatedString(): Buffer {
    const end = this.#bytes.indexOf(0, this.#at);
    return end === -1 ? this.bytes() : this.bytes(end + 1 - this.#at).subarray(0, -1);
  }

  /** Reads a value of a row in the text protocol. */
  stringOrNull(): Buffer | null {
    if (this.#bytes[this.#at] !== nullValue) return this.string();
    this.#at++;
    return null;
  }
}
