/** Streaming decompression. The content decides the format, because `docker save` archives have no media types. */
import { pipeline, Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { chunkBytes, chunksOf, type FileRange, readRange } from './file-range.ts';
import { damaged } from './image-errors.ts';

export function compressionOf(range: FileRange): 'gzip' | 'zstd' | undefined {
  const magic = readRange({ ...range, size: Math.min(range.size, 10) }).toString('hex');
  if (magic.startsWith('1f8b08')) return 'gzip';
  // The second form is a skippable frame.
  if (/^(28b52ffd|5.2a4d18)/.test(magic)) return 'zstd';
  if (/^(fd377a585a00|425a683.314159265359)/.test(magic)) {
    throw new SpecError('it is compressed with xz or bzip2: use gzip, zstd, or no compression');
  }
  return undefined;
}

/** Yields the content of a range in chunks of bounded size. `observe` receives the bytes as they are stored. */
export async function* decompress(range: FileRange, observe: (chunk: Buffer) => void): AsyncGenerator<Buffer> {
  const compression = compressionOf(range);
  const stored = chunksOf(range, observe);
  try {
    for await (const chunk of compression === undefined ? stored : decoders[compression](stored)) {
      // Signals and timers need a turn, and zlib starts on its next chunk while the caller writes this one.
      await setImmediate();
      yield chunk;
    }
  } catch (error) {
    if (error instanceof SpecError || (error as NodeJS.ErrnoException).syscall !== undefined) throw error;
    throw damaged(`invalid ${compression} data: ${(error as Error).message}`);
  } finally {
    stored.return(undefined);
  }
}

const decoders = { gzip: decodeGzip, zstd: decodeZstd };

function decodeGzip(stored: Iterable<Buffer>): AsyncIterable<Buffer> {
  // Errors reach the reader of the returned stream.
  return pipeline(Readable.from(stored, { highWaterMark: 1 }), createGunzip({ chunkSize: chunkBytes }), () => {});
}

async function* decodeZstd(stored: Iterable<Buffer>): AsyncGenerator<Buffer> {
  const { ZSTDDecoder } = await import('zstddec/stream');
  const decoder = new ZSTDDecoder();
  await decoder.init();
  // After an error, zstddec yields empty chunks forever. A valid step without output consumes at least one byte.
  let emptyStepsLeft = 0;
  function* input(): Generator<Buffer> {
    for (const chunk of stored) {
      emptyStepsLeft = chunk.length;
      yield chunk;
    }
  }
  for (const chunk of decoder.decodeStreaming(input())) {
    if (chunk.length > 0) yield Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    else if (emptyStepsLeft-- === 0) throw new Error('a frame is corrupt, or its window exceeds 128 MiB');
  }
}
