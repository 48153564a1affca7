/** Finds the file of the project that a container's source file is a copy of, so that a finding can quote its lines. */

import { join } from 'node:path';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { ContainerSettings } from '../../../../harness/systems/container-settings.ts';
import { readFileSync } from '../checkpoint/taped-files.ts';
import { isAtOrBelow, resolveBelow } from '../files/resolve-path.ts';

/** Returns a real path, or undefined if no file with a similar path has the same content. */
export function projectFileOf({ image, mounts, buildContext }: ContainerSettings, path: string): string | undefined {
  const [mount] = mounts
    .filter(({ target }) => isAtOrBelow(path, target))
    .sort((a, b) => b.target.length - a.target.length);
  if (mount?.kind === 'bind') return mount.source + path.slice(mount.target.length);

  const content = orUndefined(() => readFileSync(image.root + resolveBelow(image.root, path)));
  const names = path.split('/');
  const candidates = [buildContext ?? [], process.cwd()]
    .flat()
    .flatMap((folder) => names.map((_, i) => join(folder, ...names.slice(i))));
  return content && candidates.find((each) => orUndefined(() => readFileSync(each))?.equals(content));
}
