/**
 * What stays of a run without containers when its harness was killed: the folder with the nodes' files. The link to its
 * bridge goes with the namespace of that, unless somebody else is in there.
 */
import { existsSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isOrphan, type Labels } from '../os/labels.ts';
import { isRoot, runAsRoot, soleUser } from '../os/root.ts';

const folderPrefix = 'ftest-nodes-';

/** Of the nodes' files. */
export const folderOf = (run: string): string => join(tmpdir(), `${folderPrefix}${run}`);

/** From this machine to the bridge: a name has 15 characters at most. */
export const linkOf = (run: string): string => `ftest-${run}`;

const removeTries = 50;
const removeAgainMs = 100;

/** In the folder: the labels of the run, as JSON. */
export const ownerFile = 'owner.json';

/**
 * Removes what there is of one run, whatever has become of its harness; true where there was something. What belongs to
 * somebody else stays, unless root asks.
 */
export async function removeRun(run: string): Promise<boolean> {
  // A person may have typed it: it must not lead out of the folder.
  if (!/^[0-9a-f]+$/.test(run)) return false;
  if (existsSync(`/sys/class/net/${linkOf(run)}`)) {
    // It may go by itself meanwhile.
    await runAsRoot('ip', 'link', 'delete', linkOf(run)).catch(() => {});
  }
  const folder = folderOf(run);
  if (!existsSync(folder) || !(await isOurs(folder))) return false;
  // As long as something is left it is known whose it is.
  const files = (await readdir(folder)).filter((name) => name !== ownerFile).map((name) => join(folder, name));
  await removeAll(files);
  await removeAll([folder]);
  return true;
}

/** Root of this machine may remove all; root of a user namespace only what is its own. */
async function isOurs(folder: string): Promise<boolean> {
  return (isRoot() && soleUser() === undefined) || (await stat(folder)).uid === process.getuid?.();
}

/** A node that is dying may write a last file while its folder is removed. */
async function removeAll(paths: readonly string[]): Promise<void> {
  for (let tries = 1; paths.length > 0; tries++) {
    try {
      await runAsRoot('rm', '-r', '-f', '--', ...paths);
      return;
    } catch (error) {
      if (tries === removeTries) throw error;
      await sleep(removeAgainMs);
    }
  }
}

/** The runs that have a folder, each with its labels: none while it is just beginning. */
export async function listRuns(): Promise<ReadonlyMap<string, Labels>> {
  const names = (await readdir(tmpdir())).filter((name) => name.startsWith(folderPrefix));
  const runs = names.map((name) => name.slice(folderPrefix.length));
  return new Map(await Promise.all(runs.map(async (run) => [run, await labelsOf(run)] as const)));
}

/** Removes what runs have left whose harness runs no more; gives of how many there was something. */
export async function removeOrphans(): Promise<number> {
  let removed = 0;
  for (const [run, labels] of await listRuns()) if (isOrphan(labels) && (await removeRun(run))) removed++;
  return removed;
}

async function labelsOf(run: string): Promise<Labels> {
  try {
    return JSON.parse(await readFile(join(folderOf(run), ownerFile), 'utf8')) as Labels;
  } catch {
    return {};
  }
}
