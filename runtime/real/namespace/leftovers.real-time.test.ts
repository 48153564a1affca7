import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { folderOf, ownerFile, removeRun } from './leftovers.ts';

test.skipIf(process.getuid?.() !== 0)('a folder is removed even if a dying node still writes to it', async () => {
  const run = process.pid.toString(16);
  const files = join(folderOf(run), 'n1/volume1');
  mkdirSync(files, { recursive: true });
  writeFileSync(join(folderOf(run), ownerFile), '{}');
  const writer = spawn('sh', ['-c', 'for i in $(seq 600); do mkdir -p "$0" && : > "$0/$i"; done 2> /dev/null', files]);
  const ended = new Promise((resolve) => writer.on('close', resolve));
  await removeRun(run);
  await ended;
  await removeRun(run);
  expect(existsSync(folderOf(run))).toBe(false);
});

test.skipIf(process.getuid?.() !== 0)("an unprivileged user does not remove other users' folders", async () => {
  const run = `${process.pid.toString(16)}0`;
  mkdirSync(folderOf(run));
  onTestFinished(() => rmSync(folderOf(run), { recursive: true }));
  const getuid = vi.spyOn(process, 'getuid').mockReturnValue(65_534);
  onTestFinished(() => getuid.mockRestore());
  expect(await removeRun(run)).toBe(false);
  expect(existsSync(folderOf(run))).toBe(true);
});
