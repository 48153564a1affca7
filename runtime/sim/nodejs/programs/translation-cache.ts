/** Keeps the translations of installed ES modules between processes, because a framework takes seconds to translate. */
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { threadId } from 'node:worker_threads';
import { sha256Of } from '../../../../harness/support/hashes.ts';
import { writeAtomically } from '../../../../harness/support/write-atomically.ts';

/** `inputs` must contain everything besides the path that the result depends on. The cache may be read-only. */
export function withCache(file: string, inputs: readonly string[], translate: () => string): string {
  const installed = /.*?[\\/]node_modules(?=[\\/])/.exec(file)?.[0];
  if (installed === undefined) return translate();
  const key = sha256Of([file, ...inputs].join('\0'));
  const entry = join(installed, '.cache', 'ftest', key);
  try {
    return readFileSync(entry, 'utf8');
  } catch {}
  const code = translate();
  try {
    mkdirSync(dirname(entry), { recursive: true });
    // A random name would change a seeded run, depending on the state of the cache.
    writeAtomically(entry, code, `${entry}.${process.pid}.${threadId}`);
  } catch {}
  return code;
}
