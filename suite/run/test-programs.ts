/** Describes the executables of a suite: their names, their frameworks, and where they stay during the search. */
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { cacheFolder } from '../../harness/support/cache-folder.ts';
import { sha1Of } from '../../harness/support/hashes.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { interpretedPartOf, splitWords } from '../../harness/support/shell-syntax.ts';
import { writeAtomically } from '../../harness/support/write-atomically.ts';
import { type Framework, frameworks } from '../model/frameworks.ts';
import type { TestProgram } from '../model/test-run.ts';
import type { RecordedProgram } from './recorder.ts';

/** The copy of an executable is removed when no search has used it for this long. */
const keptMs = 2 * 86_400_000;

const frameworkOf = (executable: Buffer): Framework =>
  (Object.keys(frameworks) as (keyof typeof frameworks)[]).find((name) =>
    executable.includes(frameworks[name].marker),
  ) ?? 'command';

/** Returns the folder in which Cargo builds the project in the working folder. */
export const cargoFolder = (): string => join(cacheFolder('cargo'), sha1Of(process.cwd()).slice(0, 16));

/** A program can see its own path, so the same build must have the same one in every search. */
function keep(copy: string, name: string, digest: string): string {
  const cache = cacheFolder('test-programs');
  const folder = join(cache, digest.slice(0, 16));
  const file = join(folder, name);
  mkdirSync(folder, { recursive: true });
  utimesSync(folder, new Date(), new Date());
  if (existsSync(file)) return file;
  writeAtomically(file, (partial) => copyFileSync(copy, partial));
  for (const other of readdirSync(cache).map((each) => join(cache, each))) {
    const usedAtMs = statSync(other, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (Date.now() - usedAtMs > keptMs) rmSync(other, { recursive: true, force: true });
  }
  return file;
}

/** A Go package is named by its folder, and a target of Cargo by its file without the hash. */
function nameOf({ file, copy, cwd }: RecordedProgram): string {
  const folder = relative(process.cwd(), cwd);
  if (copy !== undefined) return folder === '' ? '.' : `./${folder}`;
  return join(folder, basename(file).replace(/-[\da-f]{16}$/, ''));
}

/** A program that vanished with the overlay of the project is left out. */
export function testProgramsOf(recorded: readonly RecordedProgram[]): readonly TestProgram[] {
  const names: string[] = [];
  return recorded.flatMap((program) => {
    const { copy, args, cwd, variables } = program;
    const path = resolve(cwd, program.file);
    const executable = orUndefined(() => readFileSync(copy ?? path));
    if (executable === undefined) return [];
    const digest = sha1Of(executable);
    const name = nameOf(program);
    const number = names.filter((each) => each === name).length + 1;
    names.push(name);
    return {
      name: number === 1 ? name : `${name} (${number})`,
      framework: frameworkOf(executable),
      file: copy === undefined ? path : keep(copy, basename(path), digest),
      args,
      cwd,
      variables,
      digest,
    };
  });
}

/** A wildcard in an option's value, as in `--gtest_filter=Locks.*`, matches no file, so a shell would leave it unchanged. */
function needsShell(command: string): boolean {
  const interpreted = interpretedPartOf(command).replace(/(?<=\s-[\w.-]+=\S*)[*?]/g, '');
  return /[$`|&;<>()~\n*?]/.test(interpreted) || command.includes('\\\n');
}

/** Returns the program if a command only starts an executable below the working folder, perhaps with variables and arguments. */
export function directProgramOf(command: string): TestProgram | undefined {
  const words = needsShell(command) ? [] : splitWords(command);
  const start = words.findIndex((word) => !/^\w+=/.test(word));
  const [path = '', ...args] = words.slice(start);
  const file = resolve(path);
  const executable = path.includes('/') ? orUndefined(() => readFileSync(file)) : undefined;
  if (executable?.toString('latin1', 0, 4) !== '\x7fELF') return undefined;
  const framework = frameworkOf(executable);
  // An installed program, such as make, may start others.
  if (framework === 'command' && !file.startsWith(`${process.cwd()}/`)) return undefined;
  const variables = Object.fromEntries(words.slice(0, start).map((word) => word.split(/=(.*)/s)));
  return { name: path, framework, file, args, cwd: process.cwd(), variables, digest: sha1Of(executable) };
}

export const shellPath = '/bin/sh';

/** Returns the single test that a whole command is. */
export const shellProgramOf = (command: string): TestProgram => ({
  name: 'the command',
  framework: 'command',
  file: shellPath,
  args: ['-c', command],
  cwd: process.cwd(),
  variables: {},
  digest: sha1Of(command),
});
