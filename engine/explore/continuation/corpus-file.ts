/** The file in the store that holds a corpus. It is only ever replaced as a whole, so several searches may share it. */

import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sha256Of } from '../../../harness/support/hashes.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { writeAtomically } from '../../../harness/support/write-atomically.ts';
import { displayText } from '../../../history/display.ts';
import { isRecord } from '../../../reports/explain/field-text.ts';
import { makeFolder } from '../../runs/writable.ts';
import { build, version } from '../../version.ts';

const format = 1;

/** Any other build may make other runs from the same spec. */
const writer = build === undefined ? version : `${version} (build ${build})`;

export const corpusMiBMax = 64;
const bytesMax = corpusMiBMax * 2 ** 20;
const setAsideMax = 3;

/** An older partial file belongs to a search that was killed while it wrote. */
const partialAgeMsMax = 3_600_000;

/** Has neither field if there is no file. `problem` is the predicate of a sentence. */
interface Reading<Content> {
  readonly content?: Content;
  readonly problem?: string;
}

function parse<Content>(text: string): Reading<Content> {
  if (text === '') return { problem: 'is damaged (it is empty)' };
  const file: unknown = orUndefined(() => JSON.parse(text));
  if (file === undefined) return { problem: 'is damaged (it is not complete JSON in UTF-8)' };
  if (!isRecord(file) || typeof file.format !== 'number') return { problem: 'is damaged (it has no format number)' };
  if (file.format !== format) return { problem: `is outdated (it has format ${file.format} instead of ${format})` };
  if (file.sha256 !== sha256Of(JSON.stringify(file.content ?? null)))
    return { problem: 'is damaged (its checksum does not match)' };
  if (typeof file.ftest !== 'string') return { problem: 'is damaged (it names no version of ftest)' };
  if (file.ftest !== writer)
    return { problem: displayText(`is outdated (ftest ${file.ftest} wrote it, and this is ${writer})`) };
  return { content: file.content as Content };
}

export class CorpusFile<Content> {
  readonly path: string;
  #lastStamp: string | undefined;

  constructor(store: string, name: string) {
    // With the extension .json, it could count among the project's source files.
    this.path = join(store, 'explore-corpus', `${name}.state`);
  }

  /** Whether another search has written the file since this one last used it. */
  get isReplaced(): boolean {
    return stampOf(this.path) !== this.#lastStamp;
  }

  read(): Reading<Content> {
    this.#lastStamp = stampOf(this.path);
    try {
      const stats = statSync(this.path);
      if (!stats.isFile()) return { problem: 'is not a regular file' };
      if (stats.size > bytesMax) return { problem: `is damaged (it is larger than ${corpusMiBMax} MiB)` };
      return parse(readFileSync(this.path, 'utf8').trim());
    } catch (error) {
      const { code = 'invalid content' } = error as NodeJS.ErrnoException;
      return code === 'ENOENT' ? {} : { problem: `cannot be read (${code})` };
    }
  }

  /** Returns false, and writes nothing, if the content is too large. Throws the errors of the file system. */
  write(content: Content): boolean {
    const json = JSON.stringify(content);
    const text = `{"format":${format},"ftest":"${writer}","sha256":"${sha256Of(json)}","content":${json}}\n`;
    if (Buffer.byteLength(text) > bytesMax) return false;
    makeFolder(dirname(this.path));
    writeAtomically(this.path, (partial) => {
      writeFileSync(partial, text, { flush: true });
      this.#lastStamp = stampOf(partial);
    });
    return true;
  }

  /** Returns the file's new path, or undefined if it could not be renamed, as when another search has just done so. */
  setAside(): string | undefined {
    const pathOf = (age: number): string => `${this.path}.old${age}`;
    for (let age = setAsideMax; age > 1; age--) orUndefined(() => renameSync(pathOf(age - 1), pathOf(age)));
    return orUndefined(() => {
      renameSync(this.path, pathOf(1));
      return pathOf(1);
    });
  }

  removePartialFiles(): void {
    const folder = dirname(this.path);
    for (const name of readdirSync(folder).filter((each) => /\.state\.[\da-f-]{36}$/.test(each))) {
      const path = join(folder, name);
      orUndefined(() => Date.now() - statSync(path).mtimeMs > partialAgeMsMax && rmSync(path));
    }
  }
}

function stampOf(path: string): string | undefined {
  const stats = orUndefined(() => statSync(path));
  return stats && [stats.ino, stats.size, stats.mtimeMs].join();
}
