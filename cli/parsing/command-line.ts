/** Formats a command line for display. */

import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { maskSecrets, registerCommand } from '../../harness/secrets/secrets.ts';

/** Joins the arguments, masking secrets and quoting the words that a shell would misread. */
export function commandLine(args: readonly string[]): string {
  registerCommand(args);
  return ['ftest', ...args.map(maskSecrets).map(shellWord)].join(' ');
}
