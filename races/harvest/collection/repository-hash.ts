/**
 * Decides whether a harvest and its migration are still valid. ftest cannot see which files their commands read, and trials start
 * from their data and generated files, so every file of the repository counts.
 */

import { createHash, randomUUID } from 'node:crypto';
import { fstatSync, lstatSync, readdirSync, type Stats } from 'node:fs';
import { cacheFolder } from '../../../harness/support/cache-folder.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { StoreEntries } from '../../../runtime/disk/store-entries.ts';
import { projectRoot } from '../../../runtime/real/isolation/project-overlay.ts';
import { contentOf } from '../../../runtime/sim/hosting/servers/read-set.ts';

const limits = { files: 500_000, readBytes: 2 ** 30, fileBytes: 16 * 2 ** 20 };

const ignoredName = /^(?:\.git|__pycache__|ftest\.races\.yml|junit.*\.xml|.*\.log)$/;

/** Reading these would take many seconds, and their times differ in each installation. */
const installedPath = /\/(?:node_modules|site-packages|vendor\/bundle)\//;

function* filesBelow(folder: string, isOwn: (path: string) => boolean): Generator<readonly [string, Stats]> {
  for (const name of orUndefined(() => readdirSync(folder).sort()) ?? []) {
    const path = `${folder}/${name}`;
    const stats = ignoredName.test(name) || isOwn(path) ? undefined : orUndefined(() => lstatSync(path));
    if (stats?.isDirectory()) yield* filesBelow(path, isOwn);
    else if (stats !== undefined) yield [path, stats];
  }
}

/** Returns a new text each time if the repository has too many files. */
export function repositoryHash(): string {
  const [root, store, cache, hash] = [projectRoot(), new StoreEntries(), cacheFolder(''), createHash('sha1')];
  const redirectedOutput = [1, 2].map((descriptor) => orUndefined(() => fstatSync(descriptor)));
  let [files, readBytes] = [0, 0];
  for (const [path, stats] of filesBelow(root, (each) => each === cache || store.has(each))) {
    if (++files > limits.files) return randomUUID();
    if (redirectedOutput.some((each) => each?.ino === stats.ino && each.dev === stats.dev)) continue;
    const isInstalled = stats.isFile() && installedPath.test(path.slice(root.length));
    const bytesMax = Math.min(limits.fileBytes, limits.readBytes - readBytes);
    if (!isInstalled && stats.size <= bytesMax) readBytes += stats.size;
    hash.update(`${path}\0${isInstalled ? stats.size : contentOf(path, 'opened', stats, store, bytesMax)}\0`);
  }
  return hash.digest('hex');
}
