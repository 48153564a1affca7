/** A synchronous tar parser. tar-stream cannot seek, buffers extended headers of any size, and ignores PAX owners. */
import { checkLimit, damaged } from './image-errors.ts';
import { limits } from './limits.ts';
import {
  blockBytes,
  isExtension,
  type Overrides,
  parseEntry,
  parseExtension,
  sizeOf,
  type TarEntry,
  typeFlagOf,
  verifyChecksum,
} from './tar-header.ts';

/** The receiver of an entry's content. */
export interface ContentSink {
  write(chunk: Buffer): void;
  end(): void;
}

/** Returns undefined to ignore the entry's content. */
type EntryHandler = (entry: TarEntry) => ContentSink | undefined;

const endMarker: Buffer = Buffer.alloc(blockBytes);

export class TarReader {
  readonly #onEntry: EntryHandler;
  readonly #header: Buffer = Buffer.alloc(blockBytes);
  readonly #overrides: Overrides = new Map();
  #headerLength = 0;
  #contentLeft = 0;
  #paddingLeft = 0;
  #sink: ContentSink | undefined;
  #hasEnded = false;

  constructor(onEntry: EntryHandler) {
    this.#onEntry = onEntry;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  write(chunk: Buffer): void {
    for (let at = 0; at < chunk.length && !this.#hasEnded; ) at += this.#consume(chunk.subarray(at));
  }

  /** Skips ignored content. Returns the number of bytes that the caller must leave out. */
  skip(): number {
    if (this.#sink !== undefined) return 0;
    const length = this.#contentLeft + this.#paddingLeft;
    this.#contentLeft = 0;
    this.#paddingLeft = 0;
    return length;
  }

  /** Throws if an entry is incomplete. Some builders omit the last padding and the end marker. */
  end(): void {
    if (this.#contentLeft + this.#headerLength + this.#overrides.size > 0) throw damaged('a tar archive is truncated');
  }

  #consume(bytes: Buffer): number {
    if (this.#contentLeft > 0) {
      const content = bytes.subarray(0, this.#contentLeft);
      this.#sink?.write(content);
      this.#contentLeft -= content.length;
      if (this.#contentLeft === 0) this.#sink?.end();
      return content.length;
    }
    if (this.#paddingLeft > 0) {
      const length = Math.min(bytes.length, this.#paddingLeft);
      this.#paddingLeft -= length;
      return length;
    }
    const length = bytes.copy(this.#header, this.#headerLength);
    this.#headerLength = (this.#headerLength + length) % blockBytes;
    if (this.#headerLength === 0) this.#readHeader();
    return length;
  }

  #readHeader(): void {
    this.#hasEnded = this.#header.equals(endMarker);
    if (this.#hasEnded) return;
    verifyChecksum(this.#header);
    const flag = typeFlagOf(this.#header);
    if (isExtension(flag)) {
      this.#expectExtension(flag, sizeOf(this.#header));
      return;
    }
    const entry = parseEntry(this.#header, this.#overrides);
    this.#overrides.clear();
    this.#expectContent(entry.size, this.#onEntry(entry));
  }

  #expectExtension(flag: string, size: number): void {
    checkLimit(size, limits.headerBytes, 'bytes in a tar header');
    const chunks: Buffer[] = [];
    this.#expectContent(size, {
      write: (chunk) => chunks.push(chunk),
      end: () => parseExtension(flag, Buffer.concat(chunks), this.#overrides),
    });
  }

  #expectContent(size: number, sink: ContentSink | undefined): void {
    this.#sink = sink;
    this.#contentLeft = size;
    this.#paddingLeft = (blockBytes - (size % blockBytes)) % blockBytes;
    if (size === 0) sink?.end();
  }
}
