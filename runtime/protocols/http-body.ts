/** Reads compressed and chunked bodies of HTTP. */

import zlib from 'node:zlib';
import { maskMatchedForms } from '../../harness/secrets/named-values.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { valueText } from './decoder.ts';

/** Only the start of a body is shown. */
export const bodyBytesMax = 4096;
const maxOutputLength = 8 * 2 ** 20;

/** Accepts the start of a stream. Returns undefined for an unknown encoding. */
export function decompress(bytes: Buffer, encoding: string): Buffer | undefined {
  const { BROTLI_OPERATION_FLUSH, Z_SYNC_FLUSH } = zlib.constants;
  if (encoding === 'br')
    return zlib.brotliDecompressSync(bytes, { finishFlush: BROTLI_OPERATION_FLUSH, maxOutputLength });
  return /^(?:gzip|deflate)$/.test(encoding)
    ? zlib.unzipSync(bytes, { finishFlush: Z_SYNC_FLUSH, maxOutputLength })
    : undefined;
}

export function bodyText(bytes: Buffer, encoding = ''): string {
  const plain = orUndefined(() => decompress(bytes.subarray(0, bodyBytesMax), encoding.trim().toLowerCase()));
  return maskMatchedForms(valueText(plain?.length ? plain : bytes));
}

/** Separates the data of a chunked body from its sizes and trailers. */
export class ChunkReader {
  /** The start of the data. */
  start = Buffer.alloc(0);
  hasEnded = false;
  #dataBytesLeft = 0;
  #isInTrailers = false;

  /** Returns the number of bytes that it has consumed, and the data in them. */
  read(bytes: Buffer): readonly [length: number, data: Buffer] {
    if (this.#dataBytesLeft === 0) return [this.#readLine(bytes), Buffer.alloc(0)];
    const data = bytes.subarray(0, this.#dataBytesLeft);
    this.#dataBytesLeft -= data.length;
    if (this.start.length < bodyBytesMax) this.start = Buffer.concat([this.start, data.subarray(0, bodyBytesMax)]);
    return [data.length, data];
  }

  #readLine(bytes: Buffer): number {
    const end = bytes.indexOf('\n') + 1;
    if (end === 0) return 0;
    const line = bytes.toString('latin1', 0, end).trim();
    if (this.#isInTrailers) this.hasEnded = line === '';
    else if (/^[\da-f]/i.test(line)) {
      this.#dataBytesLeft = Number.parseInt(line, 16);
      this.#isInTrailers = this.#dataBytesLeft === 0;
    } else this.hasEnded = line !== '';
    return end;
  }
}
