/** Checks output paths before any long work starts. */
import { accessSync, constants, mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';

export function checkWritable(option: string, file: string): void {
  const refuse = (): never => {
    throw BadInput.fileAccess(`${option} expects a file in an existing, writable folder, got ${JSON.stringify(file)}`);
  };
  try {
    accessSync(dirname(file), constants.W_OK);
  } catch {
    refuse();
  }
  if (statSync(file, { throwIfNoEntry: false })?.isDirectory()) refuse();
}

/** Creates the store if necessary. `--runs` first writes to it after a failure, which may be hours later. */
export function checkStore(store: string): void {
  try {
    makeFolder(resolve(store));
    accessSync(store, constants.W_OK);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    throw BadInput.fileAccess(`cannot write to the store ${store} (${code}): choose another folder with --store`);
  }
}

/** Creates a folder and its parents. `mkdirSync` with `recursive` never returns in places such as /proc. */
export function makeFolder(path: string): void {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) return;
  if (dirname(path) !== path) makeFolder(dirname(path));
  try {
    mkdirSync(path);
  } catch (error) {
    // Another process, such as a parallel test, may have created it meanwhile.
    if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw error;
  }
}
