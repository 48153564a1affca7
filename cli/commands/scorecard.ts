import { type GivenOptions, libraryOptions } from '../../engine/options/table.ts';
import { scorecard } from '../../engine/runs/scorecard.ts';
import { renderScorecard, type Scorecard } from '../../reports/html/scorecard.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { printJson, printProgress } from '../terminal/output.ts';
import { inTerminal } from '../terminal/session.ts';
import { terminal } from '../terminal/terminal.ts';

export async function scorecardCommand(target: string, options: GivenOptions<'scorecard'>): Promise<ExitCode> {
  const input = { target, ...libraryOptions('scorecard', options), loadsDefaultConfig: true };
  const card = await inTerminal(
    (controls) => scorecard({ ...input, ...controls }),
    'stopping and showing the results so far; press Ctrl-C again to quit immediately',
    (event) => {
      if (event.type !== 'row' || options.quiet) return;
      printProgress(`${event.row.nemesis}: ${event.row.strongest.join(', ') || 'no model confirmed'}`);
    },
  );
  if (options.json) printJson(card);
  else process.stdout.write(renderScorecard(card, terminal()));
  return exitCodeOf(card, options.atLeast);
}

/** A violated model fails the command only if `--at-least` requires it. */
function exitCodeOf({ rows, interrupted }: Scorecard, atLeast: string | undefined): ExitCode {
  const cells = rows.flatMap((row) => row.cells).filter(({ model }) => atLeast === undefined || model === atLeast);
  if (atLeast !== undefined && cells.some(({ valid }) => valid === false)) return exitCodes.invalid;
  return interrupted || cells.some(({ valid }) => valid === 'unknown') ? exitCodes.unknown : exitCodes.valid;
}
