/**
 * The journal's record format: the payload's length (4 bytes, little-endian), the payload's CRC-32 (4), the CRC-32 of
 * those eight bytes (4), and the payload as UTF-8 JSON. A crash leaves a prefix of a write, so the last record may be
 * torn. Anything else is damage. The header's checksum distinguishes the two, because it prevents a corrupt length from
 * looking like a torn record.
 */
import { crc32 } from 'node:zlib';
import type { Json } from '../../node-contract/message.ts';

const headerBytes = 12;
/** The part of the header that its checksum covers. */
const checkedBytes = 8;

export function encodeRecord(value: Json): Buffer {
  const text = Buffer.from(JSON.stringify(value));
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32LE(text.length, 0);
  header.writeUInt32LE(crc32(text), 4);
  header.writeUInt32LE(crc32(header.subarray(0, checkedBytes)), checkedBytes);
  return Buffer.concat([header, text]);
}

export interface Decoded {
  readonly records: readonly Json[];
  /** The byte offset after the last valid record. */
  readonly end: number;
  /** The state of the data after `end`. */
  readonly rest: 'nothing' | 'torn' | 'damaged';
}

/** Decodes records up to the first torn or damaged one. */
export function decodeRecords(bytes: Buffer): Decoded {
  const records: Json[] = [];
  let end = 0;
  while (end < bytes.length) {
    const textStart = end + headerBytes;
    if (textStart > bytes.length) return { records, end, rest: 'torn' };
    const checked = bytes.subarray(end, end + checkedBytes);
    if (crc32(checked) !== bytes.readUInt32LE(end + checkedBytes)) return { records, end, rest: 'damaged' };
    const textEnd = textStart + checked.readUInt32LE(0);
    if (textEnd > bytes.length) return { records, end, rest: 'torn' };
    const text = bytes.subarray(textStart, textEnd);
    if (crc32(text) !== checked.readUInt32LE(4)) return { records, end, rest: 'damaged' };
    records.push(JSON.parse(text.toString()) as Json);
    end = textEnd;
  }
  return { records, end, rest: 'nothing' };
}
