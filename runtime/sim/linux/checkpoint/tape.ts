/**
 * Everything that passes between the simulator and one machine during its boot: frames, and direct accesses to its files.
 * Playing it back rebuilds the simulator's own state, such as its connections and the clients' closures, without running a
 * program. Playback compares all that the simulator sends, so an image is used only after the same inputs.
 */
import { type BigIntStats, Stats, statSync } from 'node:fs';

/** The pipes to a supervisor. */
export interface Link {
  write(bytes: Buffer): void;
  /** Reads some bytes into the buffer, and returns their number. At least `needed` more are expected. */
  read(buffer: Buffer, offset: number, needed: number): number;
}

interface FileAccess {
  /** The function and its arguments. */
  readonly request: string;
  readonly result?: unknown;
  readonly isStats?: boolean;
  readonly error?: Pick<NodeJS.ErrnoException, 'message' | 'code' | 'errno'>;
}

export interface Recording {
  readonly commands: Buffer;
  readonly events: Buffer;
  readonly accesses: readonly FileAccess[];
}

export interface Tape extends Link {
  access<Result>(request: string, perform: () => Result): Result;
}

export class TapeRecorder implements Tape {
  readonly #link: Link;
  readonly #commands: Buffer[];
  readonly #events: Buffer[];
  readonly #accesses: FileAccess[];

  /** @param earlier The recording to continue, if the machine has been restored from its image. */
  constructor(link: Link, earlier?: Recording) {
    this.#link = link;
    this.#commands = earlier === undefined ? [] : [earlier.commands];
    this.#events = earlier === undefined ? [] : [earlier.events];
    this.#accesses = [...(earlier?.accesses ?? [])];
  }

  get recording(): Recording {
    return { commands: Buffer.concat(this.#commands), events: Buffer.concat(this.#events), accesses: this.#accesses };
  }

  write(bytes: Buffer): void {
    this.#commands.push(Buffer.from(bytes));
    this.#link.write(bytes);
  }

  read(buffer: Buffer, offset: number, needed: number): number {
    const count = this.#link.read(buffer, offset, needed);
    this.#events.push(Buffer.from(buffer.subarray(offset, offset + count)));
    return count;
  }

  access<Result>(request: string, perform: () => Result): Result {
    try {
      const result = perform();
      this.#accesses.push({ request, result: copyOf(result), isStats: isStats(result) });
      return result;
    } catch (error) {
      const { message, code, errno } = error as NodeJS.ErrnoException;
      this.#accesses.push({ request, error: { message, code, errno } });
      throw error;
    }
  }
}

/** Node does not export this class. */
const bigIntStatsPrototype: BigIntStats = Object.getPrototypeOf(statSync('/', { bigint: true }));

const isStats = (value: unknown): value is Stats | BigIntStats =>
  value instanceof Stats || value instanceof bigIntStatsPrototype.constructor;

/** Gives the fields of `stat` their methods again. */
const asStats = (fields: unknown): unknown =>
  Object.setPrototypeOf(fields, typeof (fields as Stats).ino === 'bigint' ? bigIntStatsPrototype : Stats.prototype);

/** The caller may change the result, for example by sorting it. */
function copyOf(result: unknown): unknown {
  if (isStats(result))
    return Object.fromEntries(Object.entries(result).filter(([, value]) => typeof value !== 'object'));
  if (Buffer.isBuffer(result)) return Buffer.from(result);
  return Array.isArray(result) ? [...result] : result;
}

export class TapePlayer implements Tape {
  readonly #recording: Recording;
  readonly #onDifference: () => never;
  #commandBytes = 0;
  #eventBytes = 0;
  #accessCount = 0;

  constructor(recording: Recording, onDifference: () => never) {
    this.#recording = recording;
    this.#onDifference = onDifference;
  }

  write(bytes: Buffer): void {
    const start = this.#commandBytes;
    this.#commandBytes += bytes.length;
    if (!bytes.equals(this.#recording.commands.subarray(start, this.#commandBytes))) this.#onDifference();
  }

  read(buffer: Buffer, offset: number, needed: number): number {
    const start = this.#eventBytes;
    this.#eventBytes += needed;
    if (this.#eventBytes > this.#recording.events.length) this.#onDifference();
    return this.#recording.events.copy(buffer, offset, start, this.#eventBytes);
  }

  access<Result>(request: string): Result {
    const access = this.#recording.accesses[this.#accessCount++];
    if (access?.request !== request) return this.#onDifference();
    if (access.error !== undefined) throw Object.assign(new Error(), access.error);
    return (access.isStats ? asStats(access.result) : access.result) as Result;
  }

  expectEnd(): void {
    const { commands, accesses } = this.#recording;
    if (this.#commandBytes !== commands.length || this.#accessCount !== accesses.length) this.#onDifference();
  }
}
