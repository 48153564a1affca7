/** Starts a local program as root, with pipes, in a new session so that a terminal's Ctrl-C does not reach it. */

import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { Duplex } from 'node:stream';
import { readLines } from '../host/wire.ts';
import { asRoot, type Command } from './root.ts';
import type { Attached } from './shell.ts';

export interface Program extends Attached {
  /** Undefined if the program could not be started. */
  readonly pid: number | undefined;
  /** A bidirectional pipe on the program's descriptor 3. */
  readonly control: Duplex;
  /** Resolves with the exit code. As in a shell, that is 128 plus the signal number, or 127 if the start failed. */
  readonly code: Promise<number>;
  /** Closes the program's stdin. */
  end(): void;
}

/** @param onLine Receives each line of stdout and stderr. */
export function startProgram(argv: Command, onLine: (line: string) => void): Program {
  const { command, options } = asRoot(argv);
  const [name, ...args] = command;
  const program = spawn(name as string, args, {
    detached: true,
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
    ...options,
  });
  const [stdin, , , control] = program.stdio;
  const flushLines = followOutput(program, onLine);
  // Input for a program that has just exited is dropped.
  for (const stream of [stdin, control]) stream?.on('error', () => {});
  const code = new Promise<number>((resolve) => {
    program.on('error', (error) => {
      onLine(error.message);
      resolve(127);
    });
    program.on('close', (exitCode, signal) => {
      flushLines();
      resolve(exitCodeOf(exitCode, signal));
    });
  });
  return {
    pid: program.pid,
    control: control as Duplex,
    code,
    ended: code.then(() => {}),
    write: (text) => void stdin?.write(text),
    end: () => void stdin?.end(),
  };
}

/** Passes each line of stdout and stderr to `onLine`. Returns a function that flushes any unterminated last lines. */
export function followOutput({ stdout, stderr }: ChildProcess, onLine: (line: string) => void): () => void {
  const splitters = [stdout, stderr].map((stream) => readLines(stream, onLine));
  return () => {
    for (const lines of splitters) lines.end();
  };
}

/** Returns the exit code, or 128 plus the signal number, as a shell does. */
export const exitCodeOf = (code: number | null, signal: NodeJS.Signals | null): number =>
  code ?? 128 + constants.signals[signal as NodeJS.Signals];
