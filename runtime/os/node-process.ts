/** One incarnation of a node as an OS process, with its own process group and piped standard streams. */

import { execa, type Result } from 'execa';
import { LineWriter, logLineLengthMax, messageLengthMax, readLines } from '../host/wire.ts';

/** A program and its arguments. */
export type Command = readonly [program: string, ...args: string[]];

/** A process's working folder and environment. Both are inherited by default. */
export interface SpawnOptions {
  readonly cwd?: string | undefined;
  /** Variables to add to ftest's environment. */
  readonly env?: Readonly<Record<string, string>> | undefined;
}

/** How a process ended. */
export interface Ended {
  /** The predicate of a sentence, such as `exited with code 1`. */
  readonly how: string;
  /** The exit code, unless a signal ended the process or it never started. */
  readonly code?: number | undefined;
  /** Whether SIGKILL ended the process. */
  readonly killed: boolean;
}

/** Callbacks for a process's output and exit. `exited` is always the last call. */
export interface NodeProcessEvents {
  line(line: string): void;
  log(line: string): void;
  exited(ended: Ended): void;
}

export class NodeProcess {
  readonly #subprocess;
  /** Resolves when the process has exited and all its output has been read. */
  readonly ended: Promise<Ended>;

  readonly #lines: LineWriter;

  constructor([program, ...args]: Command, events: NodeProcessEvents, { cwd, env }: SpawnOptions = {}) {
    // A separate process group lets our signals reach the children of a wrapper script. It also keeps a terminal's
    // Ctrl-C, which the harness handles, from reaching the node.
    this.#subprocess = execa(program, args, {
      detached: true,
      cleanup: false,
      buffer: false,
      reject: false,
      ...(cwd === undefined ? {} : { cwd }),
      ...(env === undefined ? {} : { env }),
    });
    const { stdin, stdout, stderr } = this.#subprocess;
    this.#lines = new LineWriter(stdin);
    const lines = readLines(stdout, (line) => events.line(line), messageLengthMax);
    const logLines = readLines(stderr, (line) => events.log(line), logLineLengthMax);

    // A message to a process that has just died is lost, as it would be on a network.
    stdin.on('error', () => {});
    this.ended = this.#subprocess.then((result) => {
      lines.end();
      logLines.end();
      const ended = { how: describeExit(result), code: result.exitCode, killed: result.signal === 'SIGKILL' };
      events.exited(ended);
      return ended;
    });
  }

  /** The process group id, or undefined if the program could not be started. */
  get group(): number | undefined {
    return this.#subprocess.pid;
  }

  write(line: string): void {
    this.#lines.write(line);
  }

  /** The number of bytes that the process has not read yet. */
  get waitingLength(): number {
    return this.#subprocess.stdin.writableLength + this.#lines.waitingLength;
  }

  signal(signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    const { pid } = this.#subprocess;
    if (pid === undefined) return;
    try {
      process.kill(-pid, signal);
    } catch (error) {
      // ESRCH means that the process has already exited.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

function describeExit({
  exitCode,
  signal,
  originalMessage,
}: Pick<Result, 'exitCode' | 'signal' | 'originalMessage'>): string {
  if (exitCode !== undefined) return `exited with code ${exitCode}`;
  if (signal !== undefined) return `was terminated by ${signal}`;
  return `could not be started (${originalMessage})`;
}
