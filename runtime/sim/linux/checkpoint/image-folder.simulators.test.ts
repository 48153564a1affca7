import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { hasSupervisor } from '../testing/machines.ts';
import { Checkpoint } from './checkpoint.ts';
import { currentImageFolder, withImageFolder } from './image-folder.ts';

/** Resolves once the command has its folder. */
const startCommand = () =>
  new Promise((started) => {
    const ended = withImageFolder(
      (folder) => new Promise((finish) => started({ folder, end: () => Promise.all([finish(), ended]) })),
    );
  });

test.runIf(hasSupervisor)('a folder of images lasts as long as a concurrent command may use it', async () => {
  const [first, second] = [await startCommand(), await startCommand()];
  await second.end();
  expect(existsSync(second.folder)).toBe(true);
  expect(currentImageFolder()).toBe(first.folder);
  const third = await startCommand();
  await first.end();
  expect(existsSync(second.folder)).toBe(false);
  await third.end();
  expect([first.folder, third.folder].filter(existsSync)).toEqual([]);
});

test.runIf(hasSupervisor)('a checkpoint fails if its folder has gone', async () => {
  const folder = await withImageFolder(async (path) => path);
  await expect(new Checkpoint(folder, 'late').open()).rejects.toMatchObject({ code: 'ENOENT' });
});
