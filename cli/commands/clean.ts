/** `ftest clean`. */

import { type Cleaned, clean } from '../../engine/machine/clean.ts';
import type { Options } from '../../engine/options/table.ts';
import { plural } from '../../history/display.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { printJson } from '../terminal/output.ts';

export async function cleanCommand({ run, json }: Options<'clean'>): Promise<ExitCode> {
  const { removed, isDockerForbidden, error } = await clean(run);
  if (removed !== undefined && json) printJson(removed);
  else if (removed !== undefined) process.stdout.write(`removed ${describe(removed)}\n`);
  if (error !== undefined) throw error;
  if (isDockerForbidden) process.stderr.write('Docker was skipped, because this user has no permission to access it');
  return exitCodes.valid;
}

const describe = ({ clusters, ...others }: Cleaned): string =>
  `${describeRemoved(others)}${clusters === 0 ? '' : `; undid the faults of ${plural(clusters, 'killed run')} in existing clusters`}`;

const describeRemoved = ({ containers, volumes, networks, images, folders }: Omit<Cleaned, 'clusters'>): string =>
  [
    plural(containers, 'container'),
    plural(volumes, 'volume'),
    plural(networks, 'network'),
    plural(images, 'image'),
    `and ${plural(folders, 'node folder')}`,
  ].join(', ');
