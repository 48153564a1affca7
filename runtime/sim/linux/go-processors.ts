/**
 * Applies `--gomaxprocs`. With several processors, a third of a Go program's stops only hand goroutines from one thread to another.
 * Goroutines still interleave with one, because the runtime takes the processor from a thread that waits.
 */

import { delimiter, resolve } from 'node:path';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { taped } from './checkpoint/taped-files.ts';
import type { RootFolder } from './files/root-folder.ts';
import { ElfFile, withOpenFile } from './functions/elf-file.ts';
import { isGo } from './functions/go-functions.ts';
import type { NativeLaunch } from './program.ts';

export interface GoProcessors {
  /** The value of `--gomaxprocs`. */
  count?: number | undefined;
  /** Whether the run has started a program to which that option applies. */
  isAdjustable?: true;
}

export const goProcessorsOf = (): GoProcessors => ({});

const isGoExecutable = taped(function isGoExecutable(place: string): boolean {
  return withOpenFile(place, (fd) => isGo(new ElfFile(fd)));
});

/** Matches the program of a command that is at the start of a text, or that replaces the shell. */
const commandName = /(?:^|\bexec\s+)(?:(?:exec|env|\w+=\S*)\s+)*['"]?([\w./][\w./+-]*)(?![^\s'";])/g;

/**
 * Whether the launch starts a Go executable for x86-64.
 *
 * @param shellTexts The arguments and the script, if the launch starts a shell.
 */
export function startsGo({ file, cwd, env }: NativeLaunch, root: RootFolder, shellTexts: readonly string[]): boolean {
  const names = shellTexts.flatMap((text) => [...text.matchAll(commandName)].map((match) => match[1]!));
  const folders = env.PATH?.split(delimiter) ?? [];
  const paths = names.flatMap((name) => (name.includes('/') ? name : folders.map((folder) => `${folder}/${name}`)));
  return [file, ...paths].some((path) => orUndefined(() => isGoExecutable(root.placeOfProgram(resolve(cwd, path)))));
}
