import type { GivenOptions } from '../../engine/options/table.ts';
import { report } from '../../engine/runs/report.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { printJson } from '../terminal/output.ts';

export async function reportCommand(run: string, { json, source }: GivenOptions<'report'>): Promise<ExitCode> {
  const paths = await report({ run, source });
  if (json) printJson(paths);
  else process.stdout.write(`${paths.report}\n${paths.junit}\n`);
  return exitCodes.valid;
}
