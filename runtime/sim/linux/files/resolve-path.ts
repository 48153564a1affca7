import { join } from 'node:path';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { lstatSync, readlinkSync } from '../checkpoint/taped-files.ts';

const symbolicLinksMax = 40;

/** A path below a device, which no call can use. */
const unresolvable = '/dev/null/loop';

export const isBelow = (path: string, folder: string): boolean => path.startsWith(`${folder}/`);

export const isAtOrBelow = (path: string, folder: string): boolean => isBelow(`${path}/`, folder);

export const lstatOf = (path: string): ReturnType<typeof lstatSync> =>
  orUndefined(() => lstatSync(path, { throwIfNoEntry: false }));

/** This process cannot read /proc/self of a machine. */
const linkTargetOf = (path: string): string => orUndefined(() => readlinkSync(path)) ?? unresolvable;

/**
 * Follows the symbolic links in a path as a program with this root folder would. Only the result may be appended to `root`. A
 * missing part stays as it is.
 */
export function resolveBelow(root: string, path: string, followsLast = true): string {
  const names = path.split('/').filter((name) => name !== '');
  let resolved = '/';
  for (let links = 0; names.length > 0; ) {
    const next = join(resolved, names.shift() as string);
    const isLink = (followsLast || names.length > 0) && lstatOf(root + next)?.isSymbolicLink();
    const target = isLink ? linkTargetOf(root + next) : undefined;
    if (target === undefined) resolved = next;
    else if (++links > symbolicLinksMax) return unresolvable;
    else {
      if (target.startsWith('/')) resolved = '/';
      names.unshift(...target.split('/').filter((name) => name !== ''));
    }
  }
  return resolved;
}

/** A machine finds the real machine's root folder at /.host, to which some of its links lead. */
export const realPathOf = (pathInMachine: string): string => pathInMachine.replace(/^\/\.host(?=\/)/, '');
