import { clean, type RemovedCounts } from '../../engine/machine/clean.ts';
import type { Options } from '../../engine/options/table.ts';
import { displayList, plural } from '../../history/display.ts';
import { removeHarvests } from '../../races/harvest/stored-harvest.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { printJson } from '../terminal/output.ts';

export async function cleanCommand({ run, json }: Options<'clean'>): Promise<ExitCode> {
  if (run === undefined) await removeHarvests();
  const { removed, isDockerForbidden, error } = await clean(run);
  if (removed !== undefined && json) printJson(removed);
  else if (removed !== undefined) process.stdout.write(`removed ${describe(removed)}\n`);
  if (error !== undefined) throw error;
  if (isDockerForbidden) process.stderr.write('Docker was skipped, because this user has no permission to access it');
  return exitCodes.valid;
}

function describe({ containers, volumes, networks, images, folders, clusters }: RemovedCounts): string {
  const counts = { container: containers, volume: volumes, network: networks, image: images, 'node folder': folders };
  const removed = displayList(Object.entries(counts).map(([noun, count]) => plural(count, noun)));
  if (clusters === 0) return removed;
  return `${removed}; undid the faults of ${plural(clusters, 'killed run')} in existing clusters`;
}
