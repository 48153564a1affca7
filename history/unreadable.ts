/** Recognizes binary files by their signatures, so that errors can name the file type and a remedy. */
import { Buffer } from 'node:buffer';

const signatures: readonly (readonly [bytes: string, what: string, at?: number])[] = [
  ['PK\x03\x04', 'a zip archive: unpack it first'],
  ['PK\x05\x06', 'an empty zip archive'],
  ['\x1f\x8b', 'gzip data: unpack it first'],
  ['\x28\xb5\x2f\xfd', 'zstd data: unpack it first (zstd -d)'],
  ['\xfd7zXZ\x00', 'xz data: unpack it first (xz -d)'],
  ['BZh', 'bzip2 data: unpack it first (bzip2 -d)'],
  ['\x04\x22\x4d\x18', 'lz4 data: unpack it first (lz4 -d)'],
  ['7z\xbc\xaf\x27\x1c', 'a 7z archive: unpack it first'],
  ['Rar!\x1a\x07', 'a rar archive: unpack it first'],
  ['ustar', 'a tar archive: unpack it first', 257],
  ['SQLite format 3', 'an SQLite database: export the ops as CSV or JSON lines'],
  ['PAR1', 'a Parquet file: export the ops as CSV or JSON lines'],
  ['\xd0\xcf\x11\xe0', 'an old Office document: save the table as CSV'],
  ['JEPSEN', 'a Jepsen test.jepsen file: give the path of its history.edn instead'],
  ['%PDF', 'a PDF'],
  ['\x89PNG', 'an image'],
  ['\xff\xd8\xff', 'an image'],
  ['GIF8', 'an image'],
];

/** The number of bytes needed to match every signature. */
export const signatureLength = 262;

/** Describes a binary file, or returns undefined. Spreadsheets are zip archives with characteristic member names. */
export function describeBinary(head: Uint8Array): string | undefined {
  const text = Buffer.from(head.buffer, head.byteOffset, Math.min(head.length, 4096)).toString('latin1');
  for (const [bytes, what, at = 0] of signatures) {
    if (!text.startsWith(bytes, at)) continue;
    const isSheet = bytes.startsWith('PK') && /xl\/|mimetypeapplication\/vnd\.oasis/.test(text);
    return isSheet ? 'a spreadsheet: save the table as CSV' : what;
  }
  return undefined;
}
