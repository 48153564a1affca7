/** Small cached results that lead to an image's digest without reading the image. Losing one only costs time. */
import { readdirSync, readFileSync, rmSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../harness/support/cache-folder.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { digestOf } from './digest.ts';
import { makePrivateFolder, writePrivateFile } from './private-files.ts';

const formatVersion = 1;
const unusedMsMax: number = 30 * 24 * 3_600_000;

const memoFolder = (): string => join(cacheFolder('images'), 'memos');

const memoFile = (key: string): string =>
  join(memoFolder(), digestOf(`${formatVersion} ${process.arch} ${key}`).replace(':', '-'));

export function readMemo<Value>(key: string): Value | undefined {
  return orUndefined(() => {
    utimesSync(memoFile(key), new Date(), new Date());
    return JSON.parse(readFileSync(memoFile(key), 'utf8'));
  });
}

/** Writes a memo, and removes those that have long been unused. */
export function writeMemo(key: string, value: unknown): void {
  orUndefined(() => {
    const folder = makePrivateFolder(memoFolder());
    writePrivateFile(memoFile(key), JSON.stringify(value));
    for (const name of readdirSync(folder)) {
      if (Date.now() - statSync(join(folder, name)).mtimeMs > unusedMsMax) rmSync(join(folder, name));
    }
  });
}

export function removeMemos(): void {
  rmSync(memoFolder(), { recursive: true, force: true, maxRetries: 3 });
}
