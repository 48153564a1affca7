/** Creates the files of the image cache, independently of the umask and of setgid folders above it. */
import { chmodSync, chownSync, existsSync, mkdirSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { writeAtomically } from '../../harness/support/write-atomically.ts';

/** Creates a folder unless it exists, and returns its real path. Files in it get this process's group. */
export function makePrivateFolder(path: string): string {
  if (!existsSync(dirname(path))) makePrivateFolder(dirname(path));
  mkdirSync(path, { recursive: true, mode: 0o700 });
  const { gid, mode } = statSync(path);
  const ownGid = process.getegid?.() ?? gid;
  if (gid !== ownGid) chownSync(path, -1, ownGid);
  if ((mode & 0o7777) !== 0o700) chmodSync(path, 0o700);
  return realpathSync(path);
}

/** Writes a file atomically. */
export function writePrivateFile(path: string, content: string | Buffer): void {
  writeAtomically(path, (partial) => {
    writeFileSync(partial, content);
    chmodSync(partial, 0o600);
  });
}
