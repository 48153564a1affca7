/** Chooses the bind mounts that Docker gets copies of, so that a run never changes the user's files. */
import { accessSync, constants, existsSync, lstatSync, readdirSync, realpathSync, type Stats } from 'node:fs';
import { isAbsolute, join, posix, relative, sep } from 'node:path';
import { type Mount, type Project, unescaped } from './project.ts';

const copiedBytesMax = 1e9;
const copiedFilesMax = 200_000;

export const isWithin = (path: string, folder: string): boolean => {
  const rest = relative(folder, path);
  return rest.split(sep)[0] !== '..' && !isAbsolute(rest);
};

export function sourceOf({ source = '' }: Mount): string {
  const path = unescaped(source);
  return existsSync(path) ? realpathSync(path) : path;
}

/**
 * Returns the files and folders to copy, none of which lies inside another. A read-only mount is copied too if it
 * overlaps a writable one, because it must see the writes, or if Docker would create its source or a mount point in it.
 */
export function rootsToCopy({ services }: Project): readonly string[] {
  const binds = Object.values(services).flatMap(({ volumes = [] }) =>
    volumes
      .filter(({ type }) => type === 'bind')
      .map((mount) => {
        const path = sourceOf(mount);
        const hasMountInside = volumes.some(({ target }) => target.startsWith(`${mount.target.replace(/\/$/, '')}/`));
        return { path, isWritten: !mount.read_only || hasMountInside || !existsSync(path) };
      })
      .filter(({ path }) => !path.startsWith('/dev/')),
  );
  const written = binds.filter(({ isWritten }) => isWritten);
  const paths = new Set(
    binds.map(({ path }) => path).filter((path) => written.some((other) => isWithin(other.path, path))),
  );
  return [...paths].filter((path) => ![...paths].some((other) => other !== path && isWithin(path, other)));
}

/** Returns the path of a bind mount's source within the copy, or undefined if it is not copied. */
export function pathInCopy(mount: Mount, roots: readonly string[]): string | undefined {
  const path = sourceOf(mount);
  const index = roots.findIndex((root) => isWithin(path, root));
  return index < 0 ? undefined : posix.join(String(index), ...relative(roots[index]!, path).split(sep));
}

/** A folder that this user may not read, such as the data of a database that ran as another user, counts as empty. */
function childrenOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') return [];
    throw error;
  }
}

export function* entriesBelow(path: string, name: string): Generator<{ path: string; name: string; stats: Stats }> {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return;
  yield { path, name, stats };
  if (!stats.isDirectory()) return;
  for (const child of childrenOf(path)) yield* entriesBelow(join(path, child), `${name}/${child}`);
}

/** Returns the reason why the roots cannot be copied, if there is one. Stops at the first limit that is exceeded. */
export function obstaclesToCopying(roots: readonly string[]): readonly string[] {
  let [bytes, files] = [0, 0];
  for (const root of roots) {
    try {
      for (const { path, stats } of entriesBelow(root, '')) {
        if (stats.isFile() && stats.size > 0) accessSync(path, constants.R_OK);
        bytes += stats.isFile() ? stats.size : 0;
        if (bytes <= copiedBytesMax && ++files <= copiedFilesMax) continue;
        return [
          `the writable bind mounts exceed 1 GB or 200,000 files at ${root}: make it read-only or a named volume`,
        ];
      }
    } catch (error) {
      const { code, path, message } = error as NodeJS.ErrnoException;
      const reason = code === 'EACCES' ? `you may not read ${path}: use a named volume, or make it readable` : message;
      return [`the writable bind mount ${root} cannot be copied, because ${reason}`];
    }
  }
  return [];
}
