/** The output of a command that prepares data, such as a migration, and the error that quotes it. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { maskOutput } from '../../harness/secrets/secrets.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';

const tailLinesMax = 20;
const earlierLinesMax = 5;

const errorWords = /error\b|exception\b|\b(?:fatal|panic|failed|aborted)\b/i;
/** A blank line, or a stack frame of Node.js, Java, Ruby, or PHP. */
const stackLine = /^\s*$|^\s+(?:at|from) |:in [`'][^']*'$|^#\d+ /;

interface Line {
  readonly text: string;
  readonly isStderr: boolean;
}

export class CommandOutput {
  readonly #logFolder: string;
  readonly #lines: Line[] = [];

  constructor(logFolder: string) {
    this.#logFolder = logFolder;
  }

  add(text: string, isStderr = false): void {
    this.#lines.push({ text, isStderr });
  }

  /** Returns the error for the command. If that cannot quote the whole output, it names a file that has it. */
  failure(command: readonly string[], reason: string): Error {
    const name = command.join(' ');
    const lines = this.#lines.filter(({ text }) => text.trim() !== '');
    const parts = [`${name} ${reason}:`, ...lines.slice(-tailLinesMax).map(({ text }) => text)];
    if (lines.length > tailLinesMax) {
      const earlier = errorsBeforeTail(lines);
      if (earlier.length > 0) parts.push('Earlier, it printed:', ...earlier);
      const path = this.#save(name);
      if (path !== undefined) parts.push(`The whole output is in ${path}`);
    }
    return new RuntimeFailed(parts.join('\n'));
  }

  /** Replaces the file of the command's previous failure. Returns undefined if the folder is not writable. */
  #save(name: string): string | undefined {
    const hash = sha256Of(`${process.cwd()}\0${name}`);
    const path = join(this.#logFolder, `${hash.slice(0, 12)}.log`);
    const text = this.#lines.map((line) => `${maskOutput(line.text)}\n`).join('');
    return orUndefined(() => {
      mkdirSync(this.#logFolder, { recursive: true, mode: 0o700 });
      writeFileSync(path, text, { mode: 0o600 });
      return path;
    });
  }
}

/**
 * Returns the last lines of stderr, and the last lines that name an error, if the tail has none of that kind. An error is often not at
 * the end, because a stack follows it, or because a program flushes its stdout only when it exits.
 */
function errorsBeforeTail(lines: readonly Line[]): readonly string[] {
  const isMessage = ({ text }: Line): boolean => !stackLine.test(text);
  const earlier = lines.slice(0, -tailLinesMax).filter(isMessage);
  const tail = lines.slice(-tailLinesMax).filter(isMessage);
  const lastOf = (isWanted: (line: Line) => boolean): readonly Line[] =>
    tail.some(isWanted) ? [] : earlier.filter(isWanted).slice(-earlierLinesMax);
  const chosen = new Set([...lastOf(({ isStderr }) => isStderr), ...lastOf(({ text }) => errorWords.test(text))]);
  return earlier.filter((line) => chosen.has(line)).map(({ text }) => text);
}
