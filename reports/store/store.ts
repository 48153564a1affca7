/**
 * Writes runs to the store, one folder each: `store/<target>-<workload>-<nemesis>/<time>-<seed>/`. Files are written
 * during the run, so everything that was flushed survives a crash of the harness. `store/latest` links to the newest
 * run.
 */

import { createHash } from 'node:crypto';
import {
  appendFileSync,
  closeSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { getOrInsert } from '../../checkers/group-by.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import type { RunInput } from '../../harness/results/execution.ts';
import type { Results } from '../../harness/results/results.ts';
import { withFaultMasked } from '../../harness/results/run-secrets.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import { writeAtomically } from '../../harness/support/write-atomically.ts';
import { encodeOp } from '../../history/jsonl.ts';
import type { Op } from '../../history/op.ts';
import { findHistory, type RecordedRun, type RunOrigin } from './recorded-run.ts';

/** A history larger than this is gzipped when the run is closed. */
export const gzipAboveBytes = 8 * 1024 * 1024;
const bufferChars = 64 * 1024;
const gzipChunkBytes = 4 * 1024 * 1024;

/** Thrown if the store cannot be opened before the run starts. The command line exits with 254. */
export class StoreNotWritable extends Error {
  override readonly name = 'StoreNotWritable';
  readonly code = 'file-access';
}

/**
 * Thrown if a write fails during a run. The lines written so far are intact and can be checked. The exit code is 255.
 */
export class StoreFailed extends Error {
  override readonly name: string = 'StoreFailed';
}

export class DiskFull extends StoreFailed {
  override readonly name = 'DiskFull';
}

/** The signature of `fs.writeSync` for bytes. Tests replace it to simulate a full disk. */
export type WriteBytes = (fd: number, bytes: Uint8Array, offset: number) => number;

const writeBytes: WriteBytes = (fd, bytes, offset) => writeSync(fd, bytes, offset);

const errorCode = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : String(error);

function storeErrorOf(path: string, error: unknown): StoreFailed {
  const code = errorCode(error);
  if (code === 'ENOSPC' || code === 'EDQUOT') {
    return new DiskFull(
      `cannot write ${path}: the disk is full (${code}). The history recorded so far is intact; free some space and run ${asTyped('ftest check')} on it, or choose another --store`,
      { cause: error },
    );
  }
  return new StoreFailed(`cannot write ${path} (${code}); the history recorded so far is intact`, { cause: error });
}

interface HistoryDigest {
  readonly lines: number;
  readonly sha256: string;
}

/** An append-only file of lines. After a partial write, it is truncated to the last complete line. */
class LineFile {
  path: string;
  readonly #fd: number;
  readonly #write: WriteBytes;
  readonly #hash = createHash('sha256');
  #pending = '';
  #pendingLines = 0;
  bytes = 0;
  lines = 0;
  #failed = false;
  #isClosed = false;

  constructor(path: string, write: WriteBytes) {
    this.path = path;
    this.#write = write;
    this.#fd = openSync(path, 'wx');
  }

  /** Buffers `line`, which must end with a newline. A write failure is thrown once, and later lines are discarded. */
  append(line: string): void {
    if (this.#failed) return;
    this.#pending += line;
    this.#pendingLines++;
    if (this.#pending.length >= bufferChars) this.flush();
  }

  flush(): void {
    if (this.#pending === '' || this.#failed) return;
    const bytes = Buffer.from(this.#pending, 'utf8');
    const lines = this.#pendingLines;
    this.#pending = '';
    this.#pendingLines = 0;
    let offset = 0;
    try {
      while (offset < bytes.length) offset += this.#write(this.#fd, bytes, offset);
    } catch (error) {
      this.#failed = true;
      const completeLines = bytes.subarray(0, bytes.subarray(0, offset).lastIndexOf(0x0a) + 1);
      this.#hash.update(completeLines);
      this.bytes += completeLines.length;
      this.lines += completeLines.reduce((sum, byte) => (byte === 0x0a ? sum + 1 : sum), 0);
      ftruncateSync(this.#fd, this.bytes);
      throw storeErrorOf(this.path, error);
    }
    this.#hash.update(bytes);
    this.bytes += bytes.length;
    this.lines += lines;
  }

  /** Describes the lines that have been flushed. */
  get written(): HistoryDigest {
    return { sha256: this.#hash.copy().digest('hex'), lines: this.lines };
  }

  /** Safe to call again, even after it has thrown. */
  close(): void {
    this.flush();
    this.closeWithoutFlush();
  }

  closeWithoutFlush(): void {
    if (!this.#isClosed) closeSync(this.#fd);
    this.#isClosed = true;
  }

  /** Closes the file, and replaces another one with it. */
  closeAs(path: string): void {
    this.close();
    try {
      renameSync(this.path, path);
    } catch (error) {
      throw storeErrorOf(path, error);
    }
    this.path = path;
  }
}

/** Yields the complete lines of a file, which never has to fit in memory. */
function* linesOf(path: string): Generator<string> {
  const [fd, chunk, decoder] = [openSync(path, 'r'), Buffer.allocUnsafe(bufferChars), new TextDecoder()];
  try {
    let rest = '';
    for (let size = readSync(fd, chunk); size > 0; size = readSync(fd, chunk)) {
      const lines = (rest + decoder.decode(chunk.subarray(0, size), { stream: true })).split('\n');
      rest = lines.pop()!;
      yield* lines;
    }
  } finally {
    closeSync(fd);
  }
}

/** Compresses a file as a series of gzip members, so that it never has to fit in memory. Uses level 1 for speed. */
function gzipFile(path: string): void {
  const source = openSync(path, 'r');
  const compress = (partial: string): void => {
    const chunk = Buffer.allocUnsafe(gzipChunkBytes);
    writeFileSync(partial, '');
    for (let size = readSync(source, chunk); size > 0; size = readSync(source, chunk))
      appendFileSync(partial, gzipSync(chunk.subarray(0, size), { level: 1 }));
  };
  try {
    writeAtomically(`${path}.gz`, compress, `${path}.gz.partial`);
    rmSync(path);
  } catch (error) {
    // Compression is optional, and the uncompressed history is still complete.
    if (!(error instanceof Error && 'code' in error)) throw error;
  } finally {
    closeSync(source);
  }
}

export const fileName = (name: string): string => name.replace(/[^A-Za-z0-9._+-]/g, '_').replaceAll('..', '_');

/** Formats seconds since the start of the run to the nanosecond, as in `12.000345000`. */
const logTime = (timeNs: number): string =>
  `${Math.floor(timeNs / 1e9)}.${String(Math.floor(timeNs % 1e9)).padStart(9, '0')}`;

/** The files that are written after a run. messages.json keeps the report's messages, so that it can be regenerated. */
type RunFile =
  | 'test.json'
  | 'results.json'
  | 'inputs.json'
  | 'messages.json'
  | 'index.html'
  | 'junit.xml'
  | 'steps.json'
  | 'excerpts.json'
  | 'trace.txt'
  | 'schedule.yaml';

/** A run that is being written. Its methods throw StoreFailed or DiskFull if a write fails, unless it has `onFailure`. */
export class StoredRun implements Journal {
  /** The run's folder. */
  readonly path: string;
  /** The time from which the runtime should record messages. Set only if a report will show them. */
  messagesFromMs: number | undefined;
  /** If set, it receives the error of the first write that fails, and all later writes are skipped. */
  onFailure: ((error: unknown) => void) | undefined;
  readonly #write: WriteBytes;
  readonly origin: RunOrigin;
  /** Undefined if the folder could not be created. */
  #history: LineFile | undefined;
  readonly #logs = new Map<string, LineFile>();
  #closed: HistoryDigest | undefined;
  #hasFailed: boolean;

  /** @param write undefined for a run without a folder, which skips all writes */
  constructor(path: string, origin: RunOrigin, write: WriteBytes | undefined) {
    this.path = path;
    this.#write = write ?? writeBytes;
    this.origin = origin;
    this.#hasFailed = write === undefined;
    if (write === undefined) return;
    writeFileSync(join(path, 'test.json'), `${JSON.stringify(origin, null, 2)}\n`);
    mkdirSync(join(path, 'nodes'));
    this.#history = new LineFile(join(path, 'history.jsonl'), write);
  }

  /** Whether writes have been skipped. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  record(op: Op): void {
    this.#attempt(() => this.#history!.append(`${encodeOp(withFaultMasked(op))}\n`));
  }

  log(node: string, time: number, text: string): void {
    this.#attempt(() => {
      const log = getOrInsert(this.#logs, node, () => this.#open(join(this.path, 'nodes', `${fileName(node)}.log`)));
      log.append(`${logTime(time)} ${text.replaceAll('\n', '\n    ')}\n`);
    });
  }

  flush(): void {
    this.#attempt(() => {
      this.#history!.flush();
      for (const log of this.#logs.values()) log.flush();
    });
  }

  /** Replaces the recorded history atomically. Call it before `close`. */
  replaceHistory(ops: Iterable<Op>): void {
    this.#attempt(() => {
      const { path } = this.#history!;
      this.#history!.close();
      this.#history = this.#open(`${path}.partial`);
      for (const op of ops) this.record(op);
      if (!this.#hasFailed) this.#history.closeAs(path);
    });
  }

  /** Closes the logs, and applies `edit` to the text of each line. */
  editLogs(edit: (line: string) => string): void {
    this.#attempt(() => {
      for (const log of this.#logs.values()) {
        log.close();
        const edited = this.#open(`${log.path}.partial`);
        for (const line of linesOf(log.path)) {
          const textStart = line.indexOf(' ') + 1;
          edited.append(`${line.slice(0, textStart)}${edit(line.slice(textStart))}\n`);
        }
        edited.closeAs(log.path);
      }
    });
  }

  /** Returns the line count and SHA-256 of the history so far. */
  digest(): HistoryDigest {
    this.#attempt(() => this.#history!.flush());
    return this.#history?.written ?? { sha256: createHash('sha256').digest('hex'), lines: 0 };
  }

  /**
   * Finishes the recording and returns the history's line count and the hex SHA-256 of its uncompressed bytes. A
   * history larger than `gzipAboveBytes` becomes history.jsonl.gz. Safe to call again, even after it has thrown because
   * the disk is full; the result then describes the lines that were written.
   */
  close(): HistoryDigest {
    if (this.#closed !== undefined) return this.#closed;
    this.flush();
    for (const file of [this.#history, ...this.#logs.values()]) file?.closeWithoutFlush();
    this.#attempt(() => this.#history!.bytes > gzipAboveBytes && gzipFile(this.#history!.path));
    const { lines, sha256 } = this.digest();
    this.#closed = { lines, sha256 };
    return this.#closed;
  }

  /** Removes the run's folder. */
  discard(): void {
    this.close();
    rmSync(this.path, { recursive: true, force: true });
  }

  /** The path of history.jsonl, or of history.jsonl.gz if `close` compressed it. */
  get historyPath(): string {
    return findHistory(this.path) ?? join(this.path, 'history.jsonl');
  }

  /** Replaces a file of the run atomically, and returns its path. */
  writeFile(name: RunFile, content: string): string {
    const path = join(this.path, name);
    this.#attempt(() => replaceFile(path, content, this.#write));
    return path;
  }

  readonly inputs = (inputs: readonly RunInput[]): void => {
    this.writeFile('inputs.json', `${JSON.stringify(inputs)}\n`);
  };

  writeResults(results: Results): void {
    this.writeFile('results.json', `${JSON.stringify(results, null, 2)}\n`);
  }

  #attempt(write: () => void): void {
    if (this.#hasFailed) return;
    try {
      write();
    } catch (error) {
      if (this.onFailure === undefined || !(error instanceof StoreFailed)) throw error;
      this.#hasFailed = true;
      this.onFailure(error);
    }
  }

  #open(path: string): LineFile {
    try {
      return new LineFile(path, this.#write);
    } catch (error) {
      throw storeErrorOf(path, error);
    }
  }
}

/** Replaces a file atomically, so that readers never see partial contents. Throws StoreFailed or DiskFull. */
export function replaceFile(path: string, content: string, write: WriteBytes = writeBytes): void {
  const writeContent = (partial: string): void => {
    const fd = openSync(partial, 'w');
    try {
      const bytes = Buffer.from(content, 'utf8');
      for (let offset = 0; offset < bytes.length; ) offset += write(fd, bytes, offset);
    } finally {
      closeSync(fd);
    }
  };
  try {
    writeAtomically(path, writeContent, `${path}.partial`);
  } catch (error) {
    throw storeErrorOf(path, error);
  }
}

/** Formats a timestamp for a folder name, as in `20261121T040243.123Z`. */
const folderTime = (startedAt: string): string => startedAt.replace(/[-:]/g, '');

function makeRunFolder(parent: string, name: string): string {
  for (let attempt = 1; ; attempt++) {
    const folder = attempt === 1 ? name : `${name}-${attempt}`;
    try {
      mkdirSync(join(parent, folder));
      return folder;
    } catch (error) {
      if (errorCode(error) !== 'EEXIST') throw error;
    }
  }
}

/** Replaces the `latest` symlink atomically, so that it stays valid while other processes write to the store. */
function updateLatestLink(storeDir: string, target: string): void {
  const temporary = join(storeDir, `.latest-${process.pid}-${fileName(target)}`);
  rmSync(temporary, { force: true });
  try {
    writeAtomically(join(storeDir, 'latest'), (partial) => symlinkSync(target, partial, 'dir'), temporary);
  } catch (error) {
    // Windows and some file systems do not allow symlinks. The link is only a convenience.
    if (!['EPERM', 'ENOTSUP', 'ENOSYS'].includes(errorCode(error) ?? '')) throw error;
  }
}

/** Makes `store/latest` link to an earlier run of the store. */
export const makeLatest = (storeDir: string, path: string): void =>
  updateLatestLink(storeDir, relative(storeDir, path));

/** Creates a run's folder and test.json, and opens its history. Throws StoreNotWritable. */
export function createRun(storeDir: string, origin: RunOrigin, write: WriteBytes = writeBytes): StoredRun {
  const { spec } = origin;
  const nemesis = [...spec.nemesis, ...(spec.schedule === undefined ? [] : ['schedule'])].join('+') || 'none';
  const name = { series: `${spec.target}-${spec.workload}-${nemesis}`, startedAt: origin.startedAt, seed: spec.seed };
  return createFolder(storeDir, name, (path) => new StoredRun(path, origin, write));
}

/** Creates a folder in the store, fills it with `open`, and then makes it the latest. Throws StoreNotWritable. */
export function createFolder<Opened>(storeDir: string, name: FolderName, open: (path: string) => Opened): Opened {
  try {
    const path = createUnlinkedFolder(storeDir, name);
    const opened = open(path);
    updateLatestLink(storeDir, relative(storeDir, path));
    return opened;
  } catch (error) {
    throw new StoreNotWritable(
      `cannot write to the store ${storeDir} (${errorCode(error)}); choose a writable folder with --store`,
      { cause: error },
    );
  }
}

export interface FolderName {
  readonly series: string;
  readonly startedAt: string;
  readonly seed: number;
}

/** Returns the path of such a folder within its store, unless that name is already taken. */
export const pathInStoreOf = ({ series, startedAt, seed }: FolderName): string =>
  `${fileName(series)}/${folderTime(startedAt)}-${seed}`;

/** Creates a folder without making it the store's `latest`, and returns its path. */
export function createUnlinkedFolder(storeDir: string, { series, startedAt, seed }: FolderName): string {
  const parent = join(storeDir, fileName(series));
  mkdirSync(parent, { recursive: true });
  return join(parent, makeRunFolder(parent, `${folderTime(startedAt)}-${seed}`));
}

/** Replaces a stored run's reports and returns the path of index.html. Throws StoreFailed or DiskFull. */
export function rewriteReports(
  run: Pick<RecordedRun, 'path'>,
  reports: { readonly html: string; readonly junit: string },
): string {
  const path = join(run.path, 'index.html');
  replaceFile(path, reports.html);
  replaceFile(join(run.path, 'junit.xml'), reports.junit);
  return path;
}
