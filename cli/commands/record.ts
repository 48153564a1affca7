import { type GivenOptions, libraryOptions } from '../../engine/options/table.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { displayText, plural } from '../../history/display.ts';
import { record } from '../../races/command/record.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { print, printProgress } from '../terminal/output.ts';
import { inTerminal } from '../terminal/session.ts';

export async function recordCommand(target: string, options: GivenOptions<'record'>): Promise<ExitCode> {
  const onListening = (urls: ReadonlyMap<string, string>): void => {
    for (const [role, url] of urls) print(`${urls.size === 1 ? target : role} is at ${url}\n`);
    if (options.test === undefined) printProgress('use it in a browser, and press Ctrl-C to save the recording');
  };
  const { file, requests, writingRequests, problems, search } = await inTerminal(
    (controls) => record({ ...libraryOptions('record', options), target, onListening, ...controls }),
    'stopping',
    (event) => event.type === 'start' && printProgress(`starting ${target} with fresh databases`),
  );
  for (const problem of problems) printProgress(`warning: ${displayText(problem)}`);
  if (file === undefined) {
    const advice = options.test === undefined ? '' : ' The command must use the address in FTEST_URL.';
    print(`${target} got no request, so nothing was saved.${advice}\n`);
    return exitCodes.unknown;
  }
  print(`Saved ${plural(requests, 'request')} in ${displayText(file)}, of which ${writingRequests} may write.\n`);
  print('The file has the passwords and cookies that were used. To find races in it, run:\n');
  print(`  ${asTyped(search)}\n`);
  return problems.length === 0 ? exitCodes.valid : exitCodes.unknown;
}
