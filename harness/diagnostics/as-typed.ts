/** The commands that ftest prints, for people to paste. */
import { basename, delimiter, dirname, relative, resolve } from 'node:path';
import { shellWord } from './shell-word.ts';

/** What tells how a process was started. */
export interface Start {
  /** The program that node runs. */
  readonly script: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly folder: string;
}

/**
 * The words that start ftest again where this process was started: `ftest`, `npx ftest`, or `node dist/cli/main.js`.
 */
export function startedAs({ script = '', environment, folder }: Start): string {
  const { npm_lifecycle_event: event, npm_command: npmCommand, PATH = '' } = environment;
  if (event === 'npx') return 'npx ftest';
  // Without extension: a link that a package manager made.
  if (basename(script) === 'ftest') {
    if (npmCommand !== undefined) return 'npx ftest';
    const isFound = PATH.split(delimiter).some((each) => resolve(folder, each) === dirname(script));
    return isFound ? 'ftest' : shellWord(fromHere(folder, script));
  }
  if (/[\\/]cli[\\/]main\.js$/.test(script)) return `node ${shellWord(fromHere(folder, script))}`;
  // The library, in a program of the caller's, whose project has ftest installed.
  return 'npx ftest';
}

function fromHere(folder: string, path: string): string {
  const short = relative(folder, path);
  return short.startsWith('..') ? path : short;
}

const thisStart = startedAs({ script: process.argv[1], environment: process.env, folder: process.cwd() });

/**
 * `ftest …` in the form in which this process was started. Every command that is printed for people goes through here.
 */
export const asTyped = (command: string): string => command.replace(/^ftest\b/, () => thisStart);
