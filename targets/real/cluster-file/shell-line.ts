/** Turns a line from a README into a command. It uses a shell only if the line needs one, so that faults hit the server itself. */
import { basename } from 'node:path';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { interpretedPartOf, splitWords } from '../../../harness/support/shell-syntax.ts';
import { findIn, programIn } from '../../../harness/systems/program-dir.ts';

const assignment = /^[A-Za-z_]\w*=/;

/** Removes a prompt, continuations, and the parts that would put the program into the background. */
export const inForeground = (line: string): string =>
  line
    .replace(/\\\n/g, ' ')
    .trim()
    .replace(/^(?:\$ +)?(?:nohup +)?/, '')
    .replace(/(?<![&\\])&$/, '')
    .trimEnd();

/** Returns a line that replaces the shell with the program, if there is only one. */
export function withExec(line: string): string {
  const isCompound = /[|;(\n]|(?<![<>])&/.test(interpretedPartOf(line));
  if (isCompound || line.startsWith('exec ')) return line;
  return assignment.test(line) ? `exec env ${line}` : `exec ${line}`;
}

export function commandOf(line: string): readonly string[] {
  const needsShell = /[|&;<>()$`*~\n]|^exec /.test(interpretedPartOf(line)) || assignment.test(line);
  return needsShell ? ['sh', '-c', withExec(line)] : splitWords(line);
}

/** Throws a SpecError for a line that would compile the server on every node of every run. */
export function refuseBuild(line: string): void {
  const [, tool] = /^(?:\w+=\S* +)*(go|cargo) +run\b/.exec(line) ?? [];
  if (tool === undefined) return;
  throw SpecError.unsupported(
    `${tool} run would compile at every start: run ${tool} build once, and name the binary here`,
  );
}

/** Takes a program that the line names by its path from `--program-dir`. One without a path is found there through `PATH`. */
export function withProgramFrom(programDir: string | undefined, line: string): string {
  if (programDir === undefined) return line;
  return line.replace(/^((?:\w+=\S* +)*)([\w.{}-]*\/\S+)/, (_, assignments: string, path: string) => {
    return assignments + shellWord(findIn(programDir, path) ?? programIn(programDir, basename(path)));
  });
}
