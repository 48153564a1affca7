/** Reports recorded trials that another version of the trial runtime produced. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import type { RunnerTestCase } from 'vitest';
import { digestOf, type Recording } from './trial-file.ts';

declare module 'vitest' {
  interface TaskMeta {
    /** CI's summary repeats it, but does not fail. */
    warning?: string;
  }
}

const runtimeFolder = 'races/trial';
const warnedFiles = new WeakSet<object>();
let currentHash: string | undefined;

const isSource = (path: string): boolean => /(?<!\.test)\.ts$/.test(path) && !/(?:^|[\\/])testing[\\/]/.test(path);

/** Removes comments, types, and layout, and everything that changes if a file moves. */
function essenceOf(source: string): string {
  const { code } = transformSync(source, { loader: 'ts', minifyWhitespace: true, legalComments: 'none' });
  return code.replace(/\bimport\b[^"'`;(]*"[^"]*";|"\.\.?\/[^"]*\.ts"/g, '').trim();
}

/** Returns a hash of the code below a folder, except tests. The names of the files do not matter. */
export function runtimeHashOf(folder: string): string {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(isSource);
  const essences = paths.map((path) => essenceOf(readFileSync(join(folder, path), 'utf8')));
  return digestOf(essences.filter(Boolean).sort());
}

export function currentRuntimeHash(): string {
  currentHash ??= runtimeHashOf(join(import.meta.dirname, '../../..', runtimeFolder));
  return currentHash;
}

/** Warns once for each test file. A failure would block every change of the runtime on a machine without its databases. */
export function warnIfStale({ runtimeHash }: Recording, { file, meta }: RunnerTestCase): void {
  if (runtimeHash === currentRuntimeHash() || warnedFiles.has(file)) return;
  warnedFiles.add(file);
  meta.warning = `STALE TRIALS: ${runtimeFolder}/ has changed since they were recorded. Run npm run record-trials -- ${file.name}`;
  console.warn(meta.warning);
}
