import { closeSync, openSync, readSync } from 'node:fs';
import { damaged } from './image-errors.ts';

/** A whole file, or a member of an uncompressed archive. */
export interface FileRange {
  readonly path: string;
  readonly start: number;
  readonly size: number;
}

export const chunkBytes: number = 1 << 20;

/** Reads a range in chunks, and shows each to `observe` first. */
export function* chunksOf({ path, start, size }: FileRange, observe?: (chunk: Buffer) => void): Generator<Buffer> {
  const file = openSync(path, 'r');
  try {
    for (let offset = 0; offset < size; ) {
      const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, size - offset));
      const chunk = buffer.subarray(0, readSync(file, buffer, 0, buffer.length, start + offset));
      if (chunk.length === 0) throw damaged('a file is truncated');
      offset += chunk.length;
      observe?.(chunk);
      yield chunk;
    }
  } finally {
    closeSync(file);
  }
}

export const readRange = (range: FileRange): Buffer => Buffer.concat([...chunksOf(range)]);
