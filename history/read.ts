/** Reads histories, detecting their format, encoding, and compression. */
import { Buffer } from 'node:buffer';
import { closeSync, createReadStream, openSync, readSync, statSync } from 'node:fs';
import { withNumberedClients } from './clients.ts';
import { decompressed } from './compression.ts';
import { type Decode, decoderOf, encodingHeadLength } from './encoding.ts';
import { AwditTestReader } from './formats/awdit-test.ts';
import { CsvReader, isOtherTable } from './formats/csv.ts';
import { DbcopReader } from './formats/dbcop.ts';
import { DbcopTextReader } from './formats/dbcop-text.ts';
import { EdnReader } from './formats/edn.ts';
import { operationFilesIn, reportOf, unreadFilesIn, watchFilesIn } from './formats/etcd/report.ts';
import { withEtcdWatches } from './formats/etcd/watches.ts';
import { type Format, formatOf } from './formats/format-of.ts';
import { JepsenTextReader } from './formats/jepsen-text.ts';
import { JsonReader } from './formats/json.ts';
import { PorcupineReader } from './formats/porcupine.ts';
import { SessionTextReader } from './formats/session-text.ts';
import type { History } from './history.ts';
import { MalformedHistory, NoHistory } from './malformed.ts';
import type { FormatReader, ReadOptions } from './op-reader.ts';
import { describeBinary, signatureLength } from './unreadable.ts';

export type { ReadOptions } from './op-reader.ts';

/** Options for `readHistory`. */
export interface ReadHistoryOptions extends ReadOptions {
  /**
   * Receives the number of input bytes read so far, before decompression. It is called for every decompressed chunk.
   * Throw from it to abort reading.
   */
  readonly onProgress?: (bytes: number) => void;
}

const chunkLength = 256 * 1024;

/** The maximum compression ratio. Typical histories reach 10 to 30, and those with identical ops about 200. */
const expansionMax = 500;
/** The ratio is not enforced below this output size. */
const expandedMin = 256 * 1024 * 1024;

/**
 * Reads a history from a file, an etcd report folder, or a stream of chunks, which must not be modified afterwards.
 * Detects the format, text encoding, and compression. Empty input gives an empty history.
 *
 * Throws `MalformedHistory` with the position of the error, which for a compressed file refers to its content. File
 * system errors are propagated unchanged.
 */
export async function readHistory(
  input: string | AsyncIterable<Uint8Array>,
  options: ReadHistoryOptions = {},
): Promise<History> {
  if (typeof input !== 'string') return readChunks(input, options);
  const clientFiles = statSync(input).isDirectory() ? operationFilesIn(input) : [];
  const chunks = clientFiles.length > 0 ? joined(clientFiles) : chunksOf(input);
  const history = await readChunks(chunks, { file: input, ...options });
  if (clientFiles.length > 0) {
    const watches = watchFilesIn(input);
    return withEtcdWatches(history, watches).withGaps(unreadFilesIn(input, [...clientFiles, ...watches]));
  }
  const report = reportOf(input);
  return report === undefined ? history : history.withGaps(unreadFilesIn(report, [input]));
}

/** Reads a regular file synchronously, because a stream costs more than parsing a short history. A pipe could block. */
async function* chunksOf(path: string): AsyncGenerator<Uint8Array, void, void> {
  const stats = statSync(path);
  if (!stats.isFile()) return yield* createReadStream(path, { highWaterMark: chunkLength }) as AsyncIterable<Buffer>;
  const file = openSync(path, 'r');
  try {
    for (let remaining = stats.size; ; ) {
      // The file may have grown, so only an empty read ends it.
      const chunk = Buffer.allocUnsafe(remaining > 0 ? Math.min(remaining, chunkLength) : 1 << 16);
      const length = readSync(file, chunk);
      if (length === 0) return;
      remaining -= length;
      // Let timers and signal handlers run.
      await new Promise(setImmediate);
      yield chunk.subarray(0, length);
    }
  } finally {
    closeSync(file);
  }
}

/** Concatenates the files, with a newline after each. */
async function* joined(files: readonly string[]): AsyncGenerator<Uint8Array, void, void> {
  for (const file of files) {
    yield* chunksOf(file);
    yield Uint8Array.of(0x0a);
  }
}

async function readChunks(chunks: AsyncIterable<Uint8Array>, options: ReadHistoryOptions): Promise<History> {
  const reader = new HistoryReader(options);
  let [bytes, decompressedBytes, isTruncated] = [0, 0, false];
  async function* counted(): AsyncGenerator<Uint8Array, void, void> {
    for await (const chunk of chunks) {
      bytes += chunk.length;
      yield chunk;
    }
  }
  const onTruncated = (): void => {
    isTruncated = true;
  };
  const refuse = (expected: string, found: string): never => reader.refuse(expected, found);
  for await (const chunk of decompressed(counted(), { onTruncated, refuse })) {
    reader.feed(chunk);
    decompressedBytes += chunk.length;
    if (decompressedBytes > expandedMin && decompressedBytes > bytes * expansionMax) {
      reader.refuse(`compressed data that expands to at most ${expansionMax} times its size`, 'more');
    }
    options.onProgress?.(bytes);
  }
  return reader.finish(isTruncated);
}

/** Parses an uncompressed history from memory, detecting its format and encoding. Throws `MalformedHistory`. */
export function parseHistory(text: string | Uint8Array, options: ReadOptions = {}): History {
  const reader = new HistoryReader(options);
  reader.feed(typeof text === 'string' ? Buffer.from(text) : text);
  return reader.finish();
}

/** A streaming reader that detects the format from the first bytes. */
export class HistoryReader {
  readonly #options: ReadOptions;
  #decode: Decode | undefined;
  /** Input that is buffered until the encoding, and then the format, is known. */
  #head: Buffer = Buffer.alloc(0);
  #reader: FormatReader | undefined;

  constructor(options: ReadOptions = {}) {
    this.#options = options;
  }

  /** Consumes a chunk, which must not be modified afterwards. Throws MalformedHistory. */
  feed(chunk: Uint8Array): void {
    if (this.#decode !== undefined) {
      this.#feedDecoded(this.#decoded(chunk));
      return;
    }
    this.#head = Buffer.concat([this.#head, chunk]);
    if (this.#head.length >= encodingHeadLength) this.#beginDecoding();
  }

  finish(isTruncated = false): History {
    if (this.#decode === undefined) this.#beginDecoding();
    this.#feedDecoded(this.#decoded(undefined));
    this.#reader ??= this.#createReader(true);
    return withNumberedClients(this.#reader!.finish(isTruncated));
  }

  /** Throws MalformedHistory at the current position, for an error that the parser cannot see. */
  refuse(expected: string, found: string): never {
    if (this.#reader === undefined) throw new MalformedHistory(this.#options.file ?? 'history', 1, 1, expected, found);
    return this.#reader.refuse(expected, found);
  }

  #beginDecoding(): void {
    const decode = decoderOf(this.#head);
    if (typeof decode === 'string') this.refuse('text in UTF-8', `${decode}: save it as UTF-8`);
    this.#decode = decode;
    const head = this.#head;
    this.#head = Buffer.alloc(0);
    this.#feedDecoded(this.#decoded(head));
  }

  #decoded(chunk: Uint8Array | undefined): Uint8Array {
    try {
      return this.#decode!(chunk);
    } catch {
      return this.refuse('text in UTF-16', 'invalid bytes: save it as UTF-8');
    }
  }

  #feedDecoded(text: Uint8Array): void {
    if (text.length === 0) return;
    if (this.#reader !== undefined) {
      this.#reader.feed(text);
      return;
    }
    this.#head =
      this.#head.length === 0
        ? Buffer.from(text.buffer, text.byteOffset, text.length)
        : Buffer.concat([this.#head, text]);
    this.#reader = this.#createReader(false);
  }

  /** Creates the format's reader and feeds it the buffered input. Returns undefined if more input is needed. */
  #createReader(isFinal: boolean): FormatReader | undefined {
    const head = this.#head;
    if (head.length < signatureLength && !isFinal) return undefined;
    const binaryKind = describeBinary(head);
    if (binaryKind !== undefined) this.#refuseFile(binaryKind);
    const format = formatOf(head, isFinal, formatOfExtension(this.#options.file ?? ''));
    if (format === undefined) return undefined;
    if (format === 'none') {
      const advice = isOtherTable(head.toString('utf8', 0, 4096))
        ? 'a table of ops needs a header with the columns process, type, f, and value'
        : 'ftest reads JSON lines, EDN, CSV, and the other formats in docs/reference/history-formats.md';
      this.#refuseFile(`${beginningOf(head)}: ${advice}`);
    }
    const reader = new readers[format](this.#options);
    this.#reader = reader;
    reader.feed(head);
    this.#head = Buffer.alloc(0);
    return reader;
  }

  #refuseFile(found: string): never {
    throw new NoHistory(this.#options.file ?? 'history', 1, 1, 'a history', found);
  }
}

const readers: Readonly<Record<Exclude<Format, 'none'>, new (options: ReadOptions) => FormatReader>> = {
  edn: EdnReader,
  json: JsonReader,
  porcupine: PorcupineReader,
  dbcop: DbcopReader,
  'dbcop-text': DbcopTextReader,
  csv: CsvReader,
  'jepsen-text': JepsenTextReader,
  'session-text': SessionTextReader,
  'awdit-test': AwditTestReader,
};

/** Returns the format that the file's extension suggests. */
function formatOfExtension(file: string): 'edn' | 'json' | undefined {
  if (/\.(?:json|jsonl|ndjson)(?:\.(?:gz|zst))?$/i.test(file)) return 'json';
  return /\.edn(?:\.(?:gz|zst))?$/i.test(file) ? 'edn' : undefined;
}

/** Returns the first word of an unrecognized file, for the error message. */
function beginningOf(head: Buffer): string {
  const word = /\S{1,24}/.exec(head.toString('utf8', 0, 4096))?.[0] ?? 'nothing';
  return /[\p{Cc}\ufffd]/u.test(word) ? 'binary data' : word;
}
