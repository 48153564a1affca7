/** The command line as a person would type it. */
import { shellWord } from '../../harness/diagnostics/shell-word.ts';

/** The words after the program, quoted for a shell where they need it. */
export const commandLine = (args: readonly string[]): string => ['ftest', ...args.map(shellWord)].join(' ');
