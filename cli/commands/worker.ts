/** `ftest worker`. */
import { work } from '../../library/fleet/worker.ts';
import type { Options } from '../../library/options/table.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { inTerminal } from '../terminal/session.ts';

export async function workerCommand(url: string, options: Options<'worker'>): Promise<ExitCode> {
  const stopping = 'stopping: ends what it has begun; Ctrl-C again ends at once';
  await inTerminal(({ signal, onProgress }) => work(url, options, { signal, emit: onProgress }), stopping);
  return exitCodes.valid;
}
