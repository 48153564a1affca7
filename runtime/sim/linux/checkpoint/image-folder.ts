/**
 * The folder that holds the checkpoints of one command. It is a file system in memory, in the private mount namespace of a
 * process that ends with ftest, even after a SIGKILL. Checkpoints hold secrets and old code, so they must not outlive it.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readlinkSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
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

/** The commands and runs of this thread that have not ended. Each may use any folder that is open meanwhile. */
const users = new Set<object>();

/** The folders whose own command has ended, with the users that were running at that time. */
const retiredFolders = new Map<ImageFolder, readonly object[]>();

/** Keeps each result of `currentImageFolder` during `work` until that has ended. */
export async function keepingImageFolders<Result>(work: () => Promise<Result>): Promise<Result> {
  const user = {};
  users.add(user);
  try {
    return await work();
  } finally {
    users.delete(user);
    for (const [folder, itsUsers] of retiredFolders) {
      if (itsUsers.some((each) => users.has(each))) continue;
      retiredFolders.delete(folder);
      await folder.remove();
    }
  }
}

/** Gives `work`, and the workers that it starts, a new folder. There is none if this system cannot run the supervisor. */
export function withImageFolder<Result>(work: (folder: string | undefined) => Promise<Result>): Promise<Result> {
  return keepingImageFolders(async () => {
    const folder = await createImageFolder();
    if (folder === undefined) return work(undefined);
    openFolders.push(folder.path);
    setEnvironmentData(environmentKey, folder.path);
    try {
      return await work(folder.path);
    } finally {
      openFolders.splice(openFolders.indexOf(folder.path), 1);
      setEnvironmentData(environmentKey, currentImageFolder() as string);
      retiredFolders.set(folder, [...users]);
    }
  });
}

/** Returns a real folder that lasts as long as the folder of images, unless the machine has no writable temporary folder. */
export const volumeFolderOf = (imageFolder: string): string | undefined =>
  orUndefined(() => readlinkSync(`${imageFolder}/volumes`));

export interface ImageFolder {
  readonly path: string;
  /** The environment data with which a worker thread uses this folder. */
  readonly threadData: Readonly<Record<string, string>>;
  remove(): Promise<void>;
}

/** Returns undefined if this system cannot run the supervisor. */
export async function createImageFolder(): Promise<ImageFolder | undefined> {
  const executable = orUndefined(supervisorExecutable);
  if (executable === undefined) return undefined;
  const template = `${orUndefined(() => realpathSync(tmpdir())) ?? '/tmp'}/ftest-volumes-XXXXXX`;
  const holder = spawn(executable, ['--image-folder', folderSize, template], {
    stdio: ['pipe', 'pipe', 'ignore'],
    env: {},
  });
  const ended = once(holder, 'close').then(
    () => false,
    () => false,
  );
  const isReady = await Promise.race([once(holder.stdout, 'data').then(() => true), ended]);
  if (!isReady) return undefined;
  const path = `/proc/${holder.pid}/cwd`;
  return {
    path,
    threadData: { [environmentKey]: path },
    async remove() {
      // Idle launchers keep the file system alive.
      for (const name of orUndefined(() => readdirSync(path)) ?? [])
        orUndefined(() => rmSync(`${path}/${name}`, { recursive: true }));
      holder.stdin.end();
      await ended;
    },
  };
}
