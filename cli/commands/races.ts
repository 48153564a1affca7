import { parseArgs } from 'node:util';
import { findConfig } from '../../engine/config/config.ts';
import { type GivenOptions, libraryOptions } from '../../engine/options/table.ts';
import { races } from '../../races/command/races.ts';
import { type ExitCode, exitCodeOf } from '../exit.ts';
import { reportToGithub } from '../terminal/github.ts';
import { obtainPrivileges } from '../terminal/privileges.ts';
import { githubReportOf, RacesOutput } from '../terminal/races-output.ts';
import { inTerminal } from '../terminal/session.ts';
import { remediesOfReplays, rethrowWithRemedies } from './races-remedies.ts';

export async function racesCommand(target: string, options: GivenOptions<'races'>): Promise<ExitCode> {
  const output = new RacesOutput(options);
  const results = await inTerminal(
    (controls) => races({ ...libraryOptions('races', options), target, ...controls }),
    'stopping and reporting the findings so far; press Ctrl-C again to quit immediately',
    (event) => output.onEvent(event),
    obtainPrivileges,
  )
    .finally(() => output.stop())
    .catch(rethrowWithRemedies);
  output.printResults(results, await remediesOfReplays(results));
  const code = exitCodeOf(results.valid);
  await reportToGithub(code, () => githubReportOf(results));
  return code;
}

/**
 * Whether `ftest COMMAND WORDS` is the short form of `ftest test COMMAND WORDS`, as it was before `races` or `record` existed.
 * That requires a target of this name, and no target after the word.
 */
export async function meansTarget([command, ...words]: readonly string[]): Promise<boolean> {
  if (words[0]?.startsWith('-') === false) return false;
  const { values } = parseArgs({ args: [...words], options: { config: { type: 'string' } }, strict: false });
  if (values.help || values.h) return false;
  // The command itself reports a config file that cannot be loaded.
  const config = await findConfig(typeof values.config === 'string' ? values.config : undefined).catch(() => undefined);
  return config?.targets.some(({ name }) => name === command) === true;
}
