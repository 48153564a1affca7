/** Copies the adapters for the commands of a harvest, which would otherwise write their caches into ftest's installation. */

import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { adapterFiles } from '../../harvest/adapter-files.ts';

/** Resolves with the folder of the copy. */
export async function writeAdapters(parent: string): Promise<string> {
  const folder = join(parent, 'adapters');
  for (const [path, text] of adapterFiles()) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text);
  }
  return folder;
}
