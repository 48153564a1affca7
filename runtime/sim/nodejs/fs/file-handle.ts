/** The objects that `fs/promises` returns for open files and folders. */
import { EventEmitter } from 'node:events';
import type { Dirent } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Untyped } from '../../machine/running.ts';

/** Runs an operation of `fs` asynchronously. */
export type Run = (name: string, ...args: unknown[]) => Promise<Untyped>;

/** The methods that only pass the descriptor to an operation, with that operation's name. */
const forwarded = {
  ...{ sync: 'fsync', datasync: 'fdatasync', truncate: 'ftruncate', stat: 'fstat' },
  ...{ chmod: 'fchmod', chown: 'fchown', utimes: 'futimes', readFile: 'readFile', appendFile: 'appendPieces' },
};

export class FileHandle extends EventEmitter {
  fd: number;
  readonly #run: Run;
  readonly #fs: Untyped;
  readonly #pending = new Set<Promise<unknown>>();

  constructor(fd: number, run: Run, fs: Untyped) {
    super();
    this.fd = fd;
    this.#run = run;
    this.#fs = fs;
    for (const [method, name] of Object.entries(forwarded)) {
      Object.assign(this, { [method]: (...args: unknown[]) => this.#call(name, ...args) });
    }
  }

  #call(name: string, ...args: unknown[]): Promise<Untyped> {
    return this.#track(this.#run(name, this.fd, ...args));
  }

  #track<Result>(result: Promise<Result>): Promise<Result> {
    this.#pending.add(result);
    return result.finally(() => this.#pending.delete(result));
  }

  writeFile(data: unknown, options?: unknown): Promise<void> {
    return this.#track(this.#fs.promises.writeFile({ fd: this.fd }, data, options));
  }

  async read(first?: Untyped, ...rest: unknown[]): Promise<object> {
    const [buffer, ...range] = ArrayBuffer.isView(first)
      ? [first, ...rest]
      : [first?.buffer ?? Buffer.alloc(16_384), first];
    return { bytesRead: await this.#call('read', buffer, ...range), buffer };
  }

  async readv(buffers: unknown, position?: number): Promise<object> {
    return { bytesRead: await this.#call('readv', buffers, position), buffers };
  }

  async write(buffer: unknown, ...range: unknown[]): Promise<object> {
    return { bytesWritten: await this.#call('write', buffer, ...range), buffer };
  }

  async writev(buffers: unknown, position?: number): Promise<object> {
    return { bytesWritten: await this.#call('writev', buffers, position), buffers };
  }

  createReadStream(options?: object): Untyped {
    return this.#fs.createReadStream('', { ...options, fd: this });
  }

  createWriteStream(options?: object): Untyped {
    return this.#fs.createWriteStream('', { ...options, fd: this });
  }

  getAsyncId(): number {
    return this.fd;
  }

  readableWebStream({ type, autoClose }: Untyped = {}): ReadableStream {
    const yieldsArrayBuffers = type !== 'bytes' && process.versions.node.startsWith('20.');
    const pull = async (controller: Untyped): Promise<void> => {
      const buffer = new Uint8Array(16_384);
      const bytes = buffer.slice(0, await this.#call('read', buffer));
      if (bytes.length > 0) return controller.enqueue(yieldsArrayBuffers ? bytes.buffer : bytes);
      controller.close();
      controller.byobRequest?.respond(0);
      if (autoClose) await this.close();
    };
    return new ReadableStream({ pull, ...(!yieldsArrayBuffers && { type: 'bytes' }) } as Untyped, { highWaterMark: 0 });
  }

  readLines(options?: object): unknown {
    return createInterface({ input: this.createReadStream(options), crlfDelay: Number.POSITIVE_INFINITY });
  }

  /** Waits for the pending operations, as Node does. */
  async close(): Promise<void> {
    const { fd } = this;
    if (fd === -1) return;
    this.fd = -1;
    await Promise.allSettled(this.#pending);
    this.emit('close');
    await this.#run('close', fd);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Returns a promise of the result, or passes the result to a callback if there is one. */
function deliver(operation: () => unknown, callback?: Untyped): unknown {
  const result = new Promise((resolve) => resolve(operation()));
  if (callback === undefined) return result;
  return void result.then(
    (value) => process.nextTick(callback, null, value),
    (error) => process.nextTick(callback, error),
  );
}

/** A `Dir` over entries that have already been read. */
export class Dir {
  readonly path: string;
  /** Undefined once the handle is closed. */
  #entries: Dirent[] | undefined;

  constructor(path: string, entries: Dirent[]) {
    this.path = path;
    this.#entries = entries;
  }

  #remaining(): Dirent[] {
    if (this.#entries !== undefined) return this.#entries;
    throw Object.assign(new Error('Directory handle was closed'), { code: 'ERR_DIR_CLOSED' });
  }

  readSync(): Dirent | null {
    return this.#remaining().shift() ?? null;
  }

  closeSync(): void {
    this.#remaining();
    this.#entries = undefined;
  }

  read(callback?: unknown): unknown {
    return deliver(() => this.readSync(), callback);
  }

  close(callback?: unknown): unknown {
    return deliver(() => this.closeSync(), callback);
  }

  async *entries(): AsyncGenerator<Dirent> {
    try {
      for (let entry = this.readSync(); entry !== null; entry = this.readSync()) yield entry;
    } finally {
      this.closeSync();
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<Dirent> {
    return this.entries();
  }

  [Symbol.dispose](): void {
    this.#entries = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#entries = undefined;
  }
}
