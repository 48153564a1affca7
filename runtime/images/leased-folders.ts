/**
 * The folders of the image cache, which are never removed while a live process has a lease on them.
 *
 * A lease is a symbolic link in the subfolder `leases`, whose target identifies the process. A removal starts with an `rmdir` of
 * that subfolder, which fails if there is a lease, and otherwise makes all later leases fail. Names are never reused. There is
 * no lock, so a killed command blocks nobody.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, readlinkSync, realpathSync, rmdirSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { cacheFolder } from '../../harness/support/cache-folder.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { writeAtomically } from '../../harness/support/write-atomically.ts';
import { isOrphan, newRunLabels } from '../os/labels.ts';
import { hasCode } from './image-errors.ts';
import { makePrivateFolder } from './private-files.ts';

/** The prefix of a folder that may not have its first lease yet. Only its age shows that it was abandoned. */
const newPrefix = 'new.';
const abandonedAfterMs = 3_600_000;

const randomName = (): string => randomBytes(8).toString('hex');

/** The name of this thread's lease on each folder. */
const leases = new Map<string, string>();

/** Returns the real paths of the folders, in alphabetical order. */
export function listFolders(prefix = ''): string[] {
  const cache = orUndefined(() => realpathSync(cacheFolder('images')));
  if (cache === undefined) return [];
  const names = readdirSync(cache).filter((name) => name.startsWith(prefix) && /\.[0-9a-f]{16}$/.test(name));
  return names.sort().map((name) => join(cache, name));
}

export function createLeasedFolder(prefix: string): string {
  const cache = makePrivateFolder(cacheFolder('images'));
  const name = randomName();
  const folder = join(cache, `${prefix}.${name}`);
  const create = (partial: string): void => {
    makePrivateFolder(join(partial, 'leases'));
    writeLease(partial, name);
  };
  writeAtomically(folder, create, join(cache, newPrefix + name));
  trackLease(folder, name);
  return folder;
}

/** Protects a folder until this process ends. Returns false if its removal has begun. */
export function lease(folder: string): boolean {
  const name = leases.get(folder) ?? randomName();
  try {
    writeLease(folder, name);
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return false;
    if (!hasCode(error, 'EEXIST')) throw error;
  }
  trackLease(folder, name);
  return true;
}

function writeLease(folder: string, name: string): void {
  symlinkSync(JSON.stringify(newRunLabels()), join(folder, 'leases', name));
}

function trackLease(folder: string, name: string): void {
  leases.set(folder, name);
  // Other PID namespaces cannot see that this process has ended. A worker's images may outlive the worker.
  if (isMainThread && !process.listeners('exit').includes(releaseAll)) process.on('exit', releaseAll);
}

function release(folder: string): void {
  const name = leases.get(folder);
  leases.delete(folder);
  if (name !== undefined) orUndefined(() => rmSync(join(folder, 'leases', name)));
}

/** Ends all leases of this thread. */
export function releaseAll(): void {
  for (const folder of leases.keys()) release(folder);
}

export async function discard(folder: string): Promise<void> {
  release(folder);
  await removeUnlessLeased(folder);
}

/** Returns whether the folder was removed. */
export async function removeUnlessLeased(folder: string): Promise<boolean> {
  if (basename(folder).startsWith(newPrefix)) {
    const stats = statSync(folder, { throwIfNoEntry: false });
    if (stats === undefined || Date.now() - stats.mtimeMs < abandonedAfterMs) return false;
  }
  if (!closeLeases(join(folder, 'leases'))) return false;
  await rm(folder, { recursive: true, force: true, maxRetries: 3 });
  return true;
}

function closeLeases(path: string): boolean {
  try {
    for (const name of readdirSync(path)) {
      const isExpired = orUndefined(() => isOrphan(JSON.parse(readlinkSync(join(path, name))))) ?? true;
      if (isExpired) orUndefined(() => rmSync(join(path, name)));
    }
    rmdirSync(path);
  } catch (error) {
    // The folder is in use, or it was created under sudo.
    if (hasCode(error, 'ENOTEMPTY', 'EEXIST', 'EACCES')) return false;
    if (!hasCode(error, 'ENOENT')) throw error;
  }
  return true;
}
