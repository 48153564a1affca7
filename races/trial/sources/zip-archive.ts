/** Reads the ZIP archives in which Playwright stores a HAR file with its bodies. The offsets are those of PKWARE's APPNOTE, section 4.3. */

import { inflateRawSync } from 'node:zlib';

const endSignature = Buffer.from('PK\x05\x06', 'latin1');
const storedMethod = 0;

export const isZipArchive = (bytes: Buffer): boolean => bytes.toString('latin1', 0, 4) === 'PK\x03\x04';

export interface ZippedFile {
  /** The size after decompression. */
  readonly size: number;
  read(): Buffer;
}

/** Returns the files by their names. Throws if the archive is damaged, and so does `read`. */
export function filesOfZip(bytes: Buffer): ReadonlyMap<string, ZippedFile> {
  const end = bytes.lastIndexOf(endSignature);
  if (end < 0) throw new Error('the archive has no directory');
  const files = new Map<string, ZippedFile>();
  let offset = bytes.readUInt32LE(end + 16);
  for (let left = bytes.readUInt16LE(end + 10); left > 0; left--) {
    const method = bytes.readUInt16LE(offset + 10);
    const packedSize = bytes.readUInt32LE(offset + 20);
    const size = bytes.readUInt32LE(offset + 24);
    const header = bytes.readUInt32LE(offset + 42);
    const nameEnd = offset + 46 + bytes.readUInt16LE(offset + 28);
    const start = header + 30 + bytes.readUInt16LE(header + 26) + bytes.readUInt16LE(header + 28);
    const packed = bytes.subarray(start, start + packedSize);
    const read = (): Buffer =>
      method === storedMethod ? packed : inflateRawSync(packed, { maxOutputLength: size + 1 });
    files.set(bytes.toString('utf8', offset + 46, nameEnd), { size, read });
    offset = nameEnd + bytes.readUInt16LE(offset + 30) + bytes.readUInt16LE(offset + 32);
  }
  return files;
}
