/**
 * Removes what the namespace runtime leaves if the harness is killed: the folder with the nodes' files. The link to the
 * bridge normally disappears with the bridge's namespace, unless another process keeps that alive.
 */
import { existsSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { withRetries } from '../../interruption.ts';
import { isOrphan, type Labels } from '../../os/labels.ts';
import { isRoot, runAsRoot, soleUser } from '../../os/root.ts';

const folderPrefix = 'ftest-nodes-';

/** Returns the folder that holds a run's files. */
export const folderOf = (run: string): string => join(tmpdir(), `${folderPrefix}${run}`);

/** Returns the name of the link from this machine to a run's bridge. Interface names are limited to 15 characters. */
export const linkOf = (run: string): string => `ftest-${run}`;

const removeTries = 50;
const removeRetryMs = 100;

/** The file in a run's folder that holds its labels as JSON. */
export const ownerFile = 'owner.json';

/**
 * Removes a run's link and folder, even if its harness is alive. Returns true if it removed the folder. Only root
 * removes other users' folders.
 */
export async function removeRun(run: string): Promise<boolean> {
  // The id may be user input, and must not escape the temporary folder.
  if (!/^[0-9a-f]+$/.test(run)) return false;
  if (existsSync(`/sys/class/net/${linkOf(run)}`)) {
    // The link may disappear on its own in the meantime.
    await runAsRoot('ip', 'link', 'delete', linkOf(run)).catch(() => {});
  }
  const folder = folderOf(run);
  if (!existsSync(folder) || !(await isOurs(folder))) return false;
  // Remove the owner file last, so that a partly removed folder can still be attributed.
  const files = (await readdir(folder)).filter((name) => name !== ownerFile).map((name) => join(folder, name));
  await removeAll(files);
  await removeAll([folder]);
  return true;
}

/** Whether this process may remove a folder. The machine's root may remove any; other users only their own. */
async function isOurs(folder: string): Promise<boolean> {
  return (isRoot() && soleUser() === undefined) || (await stat(folder)).uid === process.getuid?.();
}

/** Removes paths with retries, because a dying node may still be creating files. */
async function removeAll(paths: readonly string[]): Promise<void> {
  if (paths.length > 0)
    await withRetries(removeTries, removeRetryMs, () => runAsRoot('rm', '-r', '-f', '--', ...paths));
}

/** Lists the runs that have a folder, with their labels. The labels are empty for a run that is just starting. */
export async function listRuns(): Promise<ReadonlyMap<string, Labels>> {
  const names = (await readdir(tmpdir())).filter((name) => name.startsWith(folderPrefix));
  const runs = names.map((name) => name.slice(folderPrefix.length));
  return new Map(await Promise.all(runs.map(async (run) => [run, await labelsOf(run)] as const)));
}

/** Removes the leftovers of runs whose harness has exited, and returns the number of such runs. */
export async function removeOrphans(): Promise<number> {
  let removed = 0;
  for (const [run, labels] of await listRuns()) if (isOrphan(labels) && (await removeRun(run))) removed++;
  return removed;
}

async function labelsOf(run: string): Promise<Labels> {
  const text = await readFile(join(folderOf(run), ownerFile), 'utf8').catch(() => '');
  return orUndefined(() => JSON.parse(text)) ?? {};
}
