/** Lists what a start line needs of this machine, for `doctor` and for the image of the Docker runtime. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { splitWords } from '../../../harness/support/shell-syntax.ts';
import type { ImageSource, MachineProgram } from '../../../harness/systems/server-definition.ts';

const shell: MachineProgram = { name: 'sh', debianPackage: 'dash' };

/** A line that starts with one of these names its program later. */
const shellSyntax = /^(?:cd|export|set|umask|ulimit|source|if|for|while|until|case|\.)$|[^\w./+ -]/;

export function localImageOf(line: string, folder: string, dataFolder: string): ImageSource {
  const words = splitWords(line);
  const paths = words.flatMap((word) => word.split(/[=:]/)).map((part) => resolve(folder, part.replace(/\/\*$/, '')));
  const files = [...new Set(paths)].filter((path) => path.startsWith(`${folder}/`) && existsSync(path));
  const name = words.find((word) => word !== 'exec' && !word.includes('=')) ?? shell.name;
  const isFoundLater =
    shellSyntax.test(name) || name.startsWith(`${dataFolder}/`) || existsSync(`${folder}/node_modules/.bin/${name}`);
  if (isFoundLater || name === shell.name) return { programs: [shell], files };
  const program = name.includes('/')
    ? { name: resolve(folder, name), toHaveIt: 'build it, or correct the start line' }
    : { name, toHaveIt: 'install it, or put its path in the start line' };
  return { programs: [program, shell], files: files.filter((path) => path !== program.name) };
}
