/** Converts input to UTF-8. Windows editors may save UTF-16 or add a byte order mark. */
import { Buffer } from 'node:buffer';

/** Converts the next chunk to UTF-8, or flushes if given undefined. Throws a TypeError for invalid input. */
export type Decode = (chunk: Uint8Array | undefined) => Uint8Array;

/** The number of bytes needed to detect the encoding. */
export const encodingHeadLength = 4;

/** Returns a decoder for a file that starts with `head`, or the encoding's name if it is unsupported. */
export function decoderOf(head: Uint8Array): Decode | string {
  const [a, b, c, d] = head;
  if (a === 0xff && b === 0xfe && c === 0 && d === 0) return 'UTF-32';
  if (a === 0 && b === 0 && c === 0xfe && d === 0xff) return 'UTF-32';
  if (a === 0xff && b === 0xfe) return utf16('utf-16le');
  if (a === 0xfe && b === 0xff) return utf16('utf-16be');
  // Histories start with ASCII, so alternating zero bytes identify UTF-16 without a byte order mark.
  if (a !== undefined && a > 0 && a < 0x80 && b === 0 && c !== 0) return utf16('utf-16le');
  if (a === 0 && b !== undefined && b > 0 && b < 0x80 && c === 0) return utf16('utf-16be');
  return utf8();
}

const noBytes = new Uint8Array(0);

function utf8(): Decode {
  let hasStarted = false;
  return (chunk = noBytes) => {
    const hasBom = !hasStarted && chunk[0] === 0xef && chunk[1] === 0xbb && chunk[2] === 0xbf;
    hasStarted = true;
    return hasBom ? chunk.subarray(3) : chunk;
  };
}

function utf16(encoding: string): Decode {
  const decoder = new TextDecoder(encoding, { fatal: true });
  return (chunk) => Buffer.from(chunk === undefined ? decoder.decode() : decoder.decode(chunk, { stream: true }));
}

/** Decodes a whole file. Returns undefined unless it is valid UTF-8 or UTF-16. */
export function decodedText(bytes: Uint8Array): string | undefined {
  const decode = decoderOf(bytes);
  if (typeof decode === 'string') return undefined;
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(Buffer.concat([decode(bytes), decode(undefined)]));
  } catch {
    return undefined;
  }
}
