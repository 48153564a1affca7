/** Decompresses gzip input, and zstd input if Node supports it. */
import { Buffer } from 'node:buffer';
import type { Transform } from 'node:stream';

const chunkLength = 256 * 1024;

export interface Decompression {
  /** Called if the compressed stream is truncated. */
  onTruncated(): void;
  /** Throws for data that is corrupt or that this version of Node cannot decompress. */
  refuse(expected: string, found: string): never;
}

/** Node supports zstd from version 22.15, which its type declarations may lack. */
type Zlib = Partial<Record<Codec['factory'], (options: { chunkSize: number }) => Transform>>;

interface Codec {
  readonly name: string;
  readonly magic: readonly number[];
  readonly factory: 'createGunzip' | 'createZstdDecompress';
}

const codecs: readonly Codec[] = [
  { name: 'gzip', magic: [0x1f, 0x8b], factory: 'createGunzip' },
  { name: 'zstd', magic: [0x28, 0xb5, 0x2f, 0xfd], factory: 'createZstdDecompress' },
];

const headLength = 4;

/** Decompresses the chunks if they start with a known magic number, and otherwise passes them through. */
export async function* decompressed(
  chunks: AsyncGenerator<Uint8Array, void, void>,
  { onTruncated, refuse }: Decompression,
): AsyncGenerator<Uint8Array, void, void> {
  let head: Uint8Array = new Uint8Array(0);
  while (head.length < headLength) {
    const next = await chunks.next();
    if (next.done === true) break;
    head = head.length === 0 ? next.value : Buffer.concat([head, next.value]);
  }
  const codec = codecs.find(({ magic }) => magic.every((byte, index) => head[index] === byte));
  if (codec === undefined) {
    yield head;
    yield* chunks;
    return;
  }
  const { name, factory } = codec;
  const [zlib, { pipeline, Readable }] = await Promise.all([import('node:zlib'), import('node:stream')]);
  const createDecompressor = (zlib as Zlib)[factory];
  if (createDecompressor === undefined) {
    return refuse('a history', `${name} data, which requires Node 22.15 or later: unpack it first (${name} -d)`);
  }
  const input = Readable.from(startingWith(head, chunks));
  const stream = createDecompressor({ chunkSize: chunkLength });
  pipeline(input, stream, () => {});
  try {
    yield* stream as AsyncIterable<Uint8Array>;
  } catch (error) {
    const { code } = error as { code?: unknown };
    if (code === 'Z_BUF_ERROR') onTruncated();
    else if (typeof code === 'string' && /^Z(?:STD)?_/.test(code)) refuse(`${name} data`, 'corrupt data');
    else throw error;
  }
}

async function* startingWith(
  head: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  yield head;
  yield* rest;
}
