/** Rewrites printed commands to match how ftest was launched, so that users can paste them. */
import { basename, delimiter, dirname, relative, resolve } from 'node:path';
import { shellWord } from './shell-word.ts';

/** The evidence for how a process was launched. */
export interface Launch {
  /** The script that Node is running. */
  readonly script: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly folder: string;
}

/**
 * Returns the command prefix that launches ftest the same way again, such as `npx ftest` or `node dist/cli/main.js`.
 */
export function launchCommandOf({ script = '', environment, folder }: Launch): string {
  const { npm_lifecycle_event: event, npm_command: npmCommand, PATH = '' } = environment;
  if (event === 'npx') return 'npx ftest';
  // pnpm's bin is a shell script that starts the package's main file.
  const isPnpm = environment.npm_config_user_agent?.startsWith('pnpm/') || /[\\/]\.pnpm[\\/]/.test(script);
  if (isPnpm && script.includes('node_modules')) return 'pnpm ftest';
  // A script without an extension is a package manager's bin link.
  if (basename(script) === 'ftest') {
    if (npmCommand !== undefined) return 'npx ftest';
    const isFound = PATH.split(delimiter).some((each) => resolve(folder, each) === dirname(script));
    return isFound ? 'ftest' : shellWord(relativeIfInside(folder, script));
  }
  if (/[\\/]cli[\\/]main\.c?js$/.test(script)) return `node ${shellWord(relativeIfInside(folder, script))}`;
  // ftest is running as a library, so the caller's project has it installed.
  return 'npx ftest';
}

function relativeIfInside(folder: string, path: string): string {
  const short = relative(folder, path);
  return short.startsWith('..') ? path : short;
}

const launchCommand = launchCommandOf({ script: process.argv[1], environment: process.env, folder: process.cwd() });

/** Replaces the leading `ftest` with this process's launch command. Use it for every command shown to users. */
export const asTyped = (command: string): string => command.replace(/^ftest\b/, () => launchCommand);
