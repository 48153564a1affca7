/** The `fs` module of a program. It derives the synchronous, callback, and promise APIs from operations.ts. */
import realFs from 'node:fs';
import { promisify } from 'node:util';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { refuse } from '../../machine/escapes.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import type { Untyped } from '../../machine/running.ts';
import type { Program } from '../programs/program.ts';
import { Dir, FileHandle, type Run } from './file-handle.ts';
import { type Operation, operationsOf, optionsOf, rangeOf, type Steps } from './operations.ts';
import { PolledFiles } from './polled-files.ts';
import { type Path, SystemCalls, textOf } from './system-calls.ts';
import { FSWatcher, watchEvents } from './watchers.ts';

type Callback = (error: unknown, ...results: unknown[]) => void;

/** The callbacks of these also get the buffer, and `util.promisify` names the two results. */
const transfers: Readonly<Record<string, readonly [count: string, buffer: string]>> = {
  read: ['bytesRead', 'buffer'],
  readv: ['bytesRead', 'buffers'],
  write: ['bytesWritten', 'buffer'],
  writev: ['bytesWritten', 'buffers'],
};

function* stepsOf(operation: Operation, args: readonly unknown[]): Steps<unknown> {
  const result: Untyped = operation(...args);
  return result?.[Symbol.toStringTag] === 'Generator' ? yield* result : result;
}

const abortError = ({ reason }: AbortSignal): Error =>
  Object.assign(new Error('The operation was aborted', { cause: reason }), { name: 'AbortError', code: 'ABORT_ERR' });

/** Runs operations for one program. */
class Driver {
  readonly calls: SystemCalls;
  readonly operations: Readonly<Record<string, Operation>>;
  readonly #program: Program;

  constructor(program: Program) {
    this.#program = program;
    this.calls = new SystemCalls(program);
    const operations = operationsOf(this.calls);
    const opendir: Operation = (path, options) =>
      new Dir(textOf(path), operations.readdir?.(path, { ...options, withFileTypes: true }) as []);
    this.operations = { ...operations, opendir };
  }

  /** Only a sync takes time, during which the process handles no events. */
  runSync(name: string, args: readonly unknown[]): unknown {
    const steps = stepsOf(this.operations[name] as Operation, args);
    this.#program.isInSyncCall = true;
    try {
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value;
        if (step.value === 'sync') this.#program.busyUntilNs = this.#program.now + this.#syncNs();
      }
    } finally {
      this.#program.isInSyncCall = false;
    }
  }

  /** Each step is an event of its own. The callback is another, so a kill can come between an effect and its report. */
  start(name: string, args: readonly unknown[], callback: Callback): void {
    const program = this.#program;
    if (name === 'read' && this.calls.isStandardInput(args[0] as number)) {
      this.#readInput(rangeOf(...(args.slice(1) as [unknown]))[0], callback);
      return;
    }
    const steps = stepsOf(this.operations[name] as Operation, args);
    let { signal } = Object(args.at(-1)) as { signal?: AbortSignal | undefined };
    const advance = (input?: unknown): void => this.calls.failpoints.inThreadPool(() => step(input));
    const step = (input: unknown): (() => void) => {
      try {
        const error = signal?.aborted && abortError(signal);
        if (error) signal = undefined;
        const { done, value } = error ? steps.throw(error) : steps.next(input);
        if (done) return () => program.complete(() => callback(null, value));
        if (value instanceof Promise) return () => void value.then(advance, callback);
        return () => program.complete(advance, value === 'sync' ? this.#syncNs() : undefined);
      } catch (error) {
        return () => program.complete(() => callback(error));
      }
    };
    // Node finishes the work in its thread pool before it exits, so a logger such as pino does not lose its last line.
    if (/^writev?$/.test(name) && this.calls.isStandardOutput(args[0] as number)) advance();
    else program.complete(advance);
  }

  readonly run: Run = (name, ...args) =>
    new Promise((resolve, reject) =>
      this.start(name, args, (error, result) => (error ? reject(error) : resolve(result))),
    );

  #syncNs(): number {
    return this.calls.machineDisk.beginSync(this.#program);
  }

  #readInput(target: Buffer, callback: Callback): void {
    const { stdin } = this.#program.process;
    const bytes: Buffer | null = stdin.read(Math.min(target.length, stdin.readableLength) || undefined);
    if (bytes !== null || stdin.readableEnded) this.#program.complete(() => callback(null, bytes?.copy(target) ?? 0));
    else {
      // A pending read keeps the process alive.
      this.#program.refs++;
      stdin.once('readable', () => {
        this.#program.refs--;
        this.#readInput(target, callback);
      });
    }
  }
}

function withCallback(driver: Driver, name: string): unknown {
  const names = transfers[name];
  const call = (...input: Untyped[]): void => {
    const callback: Callback = name === 'close' && input.length === 1 ? () => {} : input.pop();
    if (typeof callback !== 'function') {
      throw Object.assign(new TypeError('The "cb" argument must be of type function.'), {
        code: 'ERR_INVALID_ARG_TYPE',
      });
    }
    const allocates = name === 'read' && !ArrayBuffer.isView(input[1]);
    const args = allocates ? [input[0], input[1]?.buffer ?? Buffer.alloc(16_384), input[1]] : input;
    driver.start(name, args, (error, result) => {
      if (error) callback(error);
      else callback(null, ...(names ? [result, args[1]] : result === undefined ? [] : [result]));
    });
  };
  if (names === undefined) return call;
  const promisified = (...args: unknown[]): Promise<object> =>
    new Promise((resolve, reject) =>
      call(...args, (error: unknown, count: number, buffer: unknown) =>
        error ? reject(error) : resolve({ [names[0]]: count, [names[1]]: buffer }),
      ),
    );
  return Object.assign(call, { [promisify.custom]: promisified });
}

/** Node's own stream, with this program's `fs` for its I/O. */
function streamOf(Real: Untyped, fs: Untyped): Untyped {
  function Stream(this: Untyped, path: unknown, input?: unknown): unknown {
    if (!(this instanceof Stream)) return new (Stream as Untyped)(path, input);
    const options = optionsOf(input);
    const handle = options.fd instanceof FileHandle ? options.fd : undefined;
    const close = (_: number, done: Callback): unknown => handle?.close().then(() => done(null), done);
    Real.call(this, path, { fs, ...options, ...(handle && { fd: handle.fd, fs: { ...fs, close } }) });
    return this;
  }
  Stream.prototype = Real.prototype;
  return Stream;
}

/** Replaces each function of a real module with a refusal. Classes and constants are kept. */
const withRefusals = (program: Program, prefix: string, real: object): Untyped =>
  Object.fromEntries(
    Object.entries(real).map(([name, member]) => [
      name,
      typeof member === 'function' && /^[a-z]/.test(name) ? () => refuse(program, `called ${prefix}${name}`) : member,
    ]),
  );

function addPromises(fs: Untyped, { operations, run }: Driver): void {
  const { promises } = fs;
  for (const name of Object.keys(operations).filter((each) => each in promises)) {
    promises[name] = (...args: unknown[]) => run(name, ...args);
  }
  promises.appendFile = (...args: unknown[]) => run('appendPieces', ...args);
  promises.open = async (...args: unknown[]) => new FileHandle(await run('open', ...args), run, fs);
  promises.writeFile = async (target: Untyped, data: Untyped, options: unknown) => {
    const isStreamed = typeof data === 'object' && data !== null && !ArrayBuffer.isView(data);
    if (!isStreamed || !(data[Symbol.asyncIterator] ?? data[Symbol.iterator]))
      return run('writePieces', target, data, options);
    const { encoding, flag = 'w', mode, flush } = optionsOf(options);
    const fd = target?.fd ?? (await run('open', target, flag, mode));
    for await (const chunk of data) await run('writePieces', fd, chunk, { encoding });
    if (flush) await run('fsync', fd);
    return target?.fd === undefined ? run('close', fd) : undefined;
  };
}

function addWatchers(fs: Untyped, program: Program, { calls }: Driver): void {
  fs.watch = (path: Path, first: Untyped, second: Untyped): FSWatcher => {
    const [options, listener] = typeof first === 'function' ? [undefined, first] : [first, second];
    const watcher = new FSWatcher(program, calls, path, options);
    return listener ? watcher.on('change', listener) : watcher;
  };
  fs.promises.watch = (path: Path, options: unknown) => watchEvents(program, calls, path, options);
  const { watchFile, unwatchFile } = new PolledFiles(program);
  Object.assign(fs, { watchFile, unwatchFile });
}

export function fsOf(incarnation: Incarnation): typeof realFs {
  const program = incarnation as Program;
  const driver = new Driver(program);
  const fs = withRefusals(program, 'fs.', realFs);
  // Node 24 has these deprecated constants too, but not as enumerable properties.
  for (const name of ['F_OK', 'R_OK', 'W_OK', 'X_OK'] as const) if (name in realFs) fs[name] = realFs.constants[name];
  fs.promises = withRefusals(program, 'fs.promises.', realFs.promises);
  for (const name of Object.keys(driver.operations).filter((each) => each in realFs)) {
    fs[name] = withCallback(driver, name);
    fs[`${name}Sync`] = (...args: unknown[]) => driver.runSync(name, args);
  }
  addPromises(fs, driver);
  addWatchers(fs, program, driver);
  fs.Dir = Dir;
  for (const name of ['realpath', 'realpathSync']) fs[name].native = fs[name];
  fs.existsSync = (path: unknown): boolean => {
    return orUndefined(() => fs.accessSync(path) === undefined, 'any') ?? false;
  };
  fs.exists = (path: unknown, callback: (exists: boolean) => void) =>
    fs.access(path, (error: unknown) => callback(!error));
  fs.exists[promisify.custom] = (path: unknown) => new Promise((resolve) => fs.exists(path, resolve));
  for (const direction of ['Read', 'Write']) {
    const Stream = streamOf((realFs as Untyped)[`${direction}Stream`], fs);
    fs[`${direction}Stream`] = fs[`File${direction}Stream`] = Stream;
    fs[`create${direction}Stream`] = (path: unknown, options: unknown) => new Stream(path, options);
  }
  if ('Utf8Stream' in fs)
    fs.Utf8Stream = new Proxy(fs.Utf8Stream, { construct: (Real, [options]) => new Real({ fs, ...options }) });
  return fs;
}
