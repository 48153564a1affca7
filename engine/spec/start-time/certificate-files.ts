/** Searches files and folders for certificates. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { statOf } from '../../../runtime/disk/file-tree.ts';
import { isPkcs12, type ValidityPeriod, validityPeriodsIn } from './validity-periods.ts';

export interface FoundCertificate extends ValidityPeriod {
  readonly place: string;
}

/** These limits keep the search of a large project below half a second. */
const limits = { entries: 50_000, readFiles: 3000, fileBytes: 256 * 1024 };

/** These files are read even beyond the limit. */
const likelyFile = /\.(?:pem|crt|cer|cert|der|jks|p12|pfx)$|(?:key|trust)store/i;

/** Installed packages have certificates only for their own tests, and for public hosts. */
const skippedFolders = new Set(['node_modules', 'site-packages', 'dist-packages', '__pycache__', '.git']);

const isStore = (folder: string): boolean =>
  ['test.json', 'race-search.json'].some((name) => existsSync(join(folder, 'latest', name)));

/** Returns the shallowest files first. Links to folders are not followed. */
function filesBelow(root: string, includesLinks: boolean): readonly string[] {
  const [folders, files]: [string[], string[]] = [[root], []];
  for (const folder of folders) {
    if (folders.length + files.length > limits.entries) break;
    const entries = orUndefined(() => readdirSync(folder, { withFileTypes: true })) ?? [];
    if (entries.some(({ name }) => name === 'latest') && isStore(folder)) continue;
    for (const entry of entries.filter(({ name }) => !skippedFolders.has(name))) {
      if (entry.isDirectory()) folders.push(join(folder, entry.name));
      else if (entry.isFile() || includesLinks) files.push(join(folder, entry.name));
    }
  }
  return files;
}

/** The results by path, because a test runner prepares many tests in one process. */
const knownFiles = new Map<string, { readonly stamp: string; readonly periods: readonly ValidityPeriod[] }>();

export function certificatesInFile(path: string): readonly FoundCertificate[] {
  const stats = statOf(path);
  if (!stats?.isFile() || stats.size === 0 || stats.size > limits.fileBytes) return [];
  const stamp = `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
  if (knownFiles.get(path)?.stamp !== stamp) {
    const bytes = orUndefined(() => readFileSync(path)) ?? Buffer.of();
    const periods = validityPeriodsIn(bytes.toString('latin1'));
    // An encrypted certificate is not newer than its file.
    const ofFile = { fromMs: stats.mtimeMs, untilMs: Number.MAX_SAFE_INTEGER };
    knownFiles.set(path, { stamp, periods: periods.length === 0 && isPkcs12(bytes) ? [ofFile] : periods });
  }
  return knownFiles.get(path)!.periods.map((period) => ({ ...period, place: path }));
}

/** @param includesLinks False for the files of a container, whose links do not refer to this machine. */
export function certificatesAt(path: string, includesLinks: boolean): readonly FoundCertificate[] {
  return [path, ...filesBelow(path, includesLinks)]
    .filter((file, index) => index < limits.readFiles || likelyFile.test(file))
    .flatMap(certificatesInFile);
}
