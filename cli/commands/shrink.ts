import { renderFindingScreen } from '../../engine/explore/finding-screen.ts';
import { describeFinding } from '../../engine/explore/finding-text.ts';
import { shrink } from '../../engine/explore/shrink.ts';
import type { GivenOptions } from '../../engine/options/table.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { printJson } from '../terminal/output.ts';
import { obtainPrivileges } from '../terminal/privileges.ts';
import { inTerminal } from '../terminal/session.ts';
import { terminal } from '../terminal/terminal.ts';

export async function shrinkCommand(
  run: string,
  { json, verbose, ...options }: GivenOptions<'shrink'>,
): Promise<ExitCode> {
  const describe = verbose ? describeFinding : renderFindingScreen;
  const results = await inTerminal(
    (controls) => shrink({ run, ...options, ...controls }),
    'stopping and storing the smallest run so far',
    (event) => event.type === 'shrunk' && !json && process.stdout.write(describe(event.shrunk, terminal())),
    obtainPrivileges,
  );
  if (json) printJson(results);
  return exitCodes.invalid;
}
