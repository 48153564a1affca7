/**
 * The folder that holds the checkpoints of one command. It is a file system in memory, in the private mount namespace of a
 * process that ends with ftest, even after a SIGKILL. Checkpoints hold secrets and old code, so they must not outlive it.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, rmSync } from 'node:fs';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { supervisorExecutable } from '../executable.ts';

/** The size of the file system. Older checkpoints are removed long before it is full. */
const folderSize = '16g';

/** Worker threads inherit the value under this key when they start. */
const environmentKey = 'ftest.imageFolder';

/** The folders of the commands that are running on this thread, the newest last. */
const openFolders = [getEnvironmentData(environmentKey) as string | undefined];

/** Concurrent commands share the newest folder, so that none uses a checkpoint from before its start. */
export const currentImageFolder = (): string | undefined => openFolders.at(-1);

/** Gives `work`, and the workers that it starts, a new folder. There is none if this system cannot run the supervisor. */
export async function withImageFolder<Result>(work: (folder: string | undefined) => Promise<Result>): Promise<Result> {
  const executable = orUndefined(supervisorExecutable);
  if (executable === undefined) return work(undefined);
  const holder = spawn(executable, ['--image-folder', folderSize], { stdio: ['pipe', 'pipe', 'ignore'], env: {} });
  const ended = once(holder, 'close').then(
    () => false,
    () => false,
  );
  const isReady = await Promise.race([once(holder.stdout, 'data').then(() => true), ended]);
  if (!isReady) return work(undefined);
  const folder = `/proc/${holder.pid}/cwd`;
  openFolders.push(folder);
  setEnvironmentData(environmentKey, folder);
  try {
    return await work(folder);
  } finally {
    openFolders.splice(openFolders.indexOf(folder), 1);
    setEnvironmentData(environmentKey, currentImageFolder() as string);
    // Idle launchers keep the file system alive.
    for (const name of orUndefined(() => readdirSync(folder)) ?? [])
      orUndefined(() => rmSync(`${folder}/${name}`, { recursive: true }));
    holder.stdin.end();
    await ended;
  }
}
