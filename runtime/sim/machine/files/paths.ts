/** Converts between the paths of a program and those of the simulated disk, which are POSIX paths on every system. */
import path, { type PlatformPath } from 'node:path';

/** On Windows, the drive of ftest's working folder is the root, and another drive is a folder such as `/D:`. */
export function diskPathOf(cwd: string, programPath: string, native: PlatformPath = path, home = homeFolder): string {
  if (native.sep === '/') return native.resolve(cwd, programPath);
  const resolved = native.resolve(home, cwd, programPath).replaceAll('\\', '/');
  const drive = /^[a-z]:/i.exec(resolved)?.[0].toUpperCase();
  if (drive === undefined) return resolved.slice(1);
  return home.toUpperCase().startsWith(drive) ? resolved.slice(2) : `/${drive}${resolved.slice(2)}`;
}

export const nativePathOf = (diskPath: string, native: PlatformPath = path, home = homeFolder): string =>
  native.sep === '/' ? diskPath : native.resolve(home, diskPath.replace(/^\/([A-Z]:)\/?/, '$1/'));

const homeFolder = process.cwd();
