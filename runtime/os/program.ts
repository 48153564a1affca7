/** A program of this machine, started by root with pipes, in a session of its own: no Ctrl-C at the terminal reaches it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { Duplex } from 'node:stream';
import { LineSplitter } from '../host/wire.ts';
import { asRoot, type Command } from './root.ts';
import type { Attached } from './shell.ts';

export interface Program extends Attached {
  /** Undefined where it could not be started. */
  readonly pid: number | undefined;
  /** Its file 3: both may write. */
  readonly orders: Duplex;
  /** Resolves with its exit code: that of a shell, where a signal has ended it or it could not be started. */
  readonly code: Promise<number>;
  /** Ends its stdin. */
  end(): void;
}

/** @param line is given what it says, of both streams, line by line. */
export function startProgram(words: Command, line: (line: string) => void): Program {
  const { command, options } = asRoot(words);
  const [name, ...args] = command;
  const program = spawn(name as string, args, {
    detached: true,
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
    ...options,
  });
  const [stdin, , , orders] = program.stdio;
  const endLines = followOutput(program, line);
  // What is for a program that has just ended is lost.
  for (const stream of [stdin, orders]) stream?.on('error', () => {});
  const code = new Promise<number>((resolve) => {
    program.on('error', (error) => {
      line(error.message);
      resolve(127);
    });
    program.on('close', (exitCode, signal) => {
      endLines();
      resolve(exitCodeOf(exitCode, signal));
    });
  });
  return {
    pid: program.pid,
    orders: orders as Duplex,
    code,
    ended: code.then(() => {}),
    write: (text) => void stdin?.write(text),
    end: () => void stdin?.end(),
  };
}

/** Gives `line` what a program says, of both streams, line by line. What is returned gives it the rest, at their end. */
export function followOutput({ stdout, stderr }: ChildProcess, line: (line: string) => void): () => void {
  const splitters = [stdout, stderr].map((stream) => {
    const lines = new LineSplitter(line);
    stream?.on('data', (chunk: Buffer) => lines.push(chunk));
    return lines;
  });
  return () => {
    for (const lines of splitters) lines.end();
  };
}

/** As a shell has it where a signal has ended the program. */
export const exitCodeOf = (code: number | null, signal: NodeJS.Signals | null): number =>
  code ?? 128 + constants.signals[signal as NodeJS.Signals];
