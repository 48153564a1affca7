import type { Options } from '../../engine/options/table.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { onInterrupt } from '../terminal/interrupt.ts';
import { printProgress } from '../terminal/output.ts';
import { work } from './queue-worker.ts';

export async function workerCommand(url: string, options: Options<'worker'>): Promise<ExitCode> {
  const { signal, release } = onInterrupt(() =>
    printProgress('stopping after the current jobs; press Ctrl-C again to quit immediately'),
  );
  await work(url, options, signal, options.quiet ? () => {} : printProgress).finally(release);
  return exitCodes.valid;
}
