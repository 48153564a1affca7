/** Loads a HAR file with the bodies that are stored beside it, or from a ZIP archive. */

import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { type Har, type HarEntry, readHar } from '../../model/har/read-har.ts';
import { filesOfZip, isZipArchive, type ZippedFile } from './zip-archive.ts';

/** Includes attached bodies. Each worker thread keeps the recording in memory. */
export const harBytesMax = 128 * 2 ** 20;

export interface HarFile extends Har {
  /** Identifies the content of the file. */
  readonly digest: string;
}

/** PowerShell writes UTF-16 with a byte order mark. */
function decode(bytes: Buffer): string {
  const encoding = bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
}

function fileAt(path: string): ZippedFile | undefined {
  const stats = orUndefined(() => statSync(path));
  return stats?.isFile() ? { size: stats.size, read: () => readFileSync(path) } : undefined;
}

/** Keeps the order of the file unless every entry has a time. */
function inStartOrder(entries: readonly HarEntry[]): readonly HarEntry[] {
  const startMsOf = ({ startedAt }: HarEntry): number => Date.parse(startedAt);
  return entries.map(startMsOf).some(Number.isNaN) ? entries : entries.toSorted((a, b) => startMsOf(a) - startMsOf(b));
}

/** Reads the parts of one recording, up to the limit. */
class HarReader {
  readonly #path: string;
  #bytesLeft = harBytesMax;

  constructor(path: string) {
    this.#path = path;
  }

  read({ size, read }: ZippedFile): Buffer {
    this.#bytesLeft -= size;
    if (this.#bytesLeft < 0) {
      throw BadInput.invalidValue(
        `${this.#path} is larger than the limit of ${harBytesMax / 2 ** 20} MiB: record a shorter visit, or use ftest record, which leaves out static files`,
      );
    }
    try {
      return read();
    } catch (error) {
      throw BadInput.fileAccess(`cannot read ${this.#path} (${(error as NodeJS.ErrnoException).code})`, error);
    }
  }

  /** Only a plain name counts as an attachment, because the file may come from someone else. */
  parse(bytes: Buffer, find: (name: string) => ZippedFile | undefined): Har {
    const attachments = new Map<string, Buffer>();
    return readHar(decode(bytes), this.#path, (name) => {
      const file = name === basename(name) && /^[\da-f]{40}\b/.test(name) ? find(name) : undefined;
      if (file !== undefined && !attachments.has(name)) attachments.set(name, this.read(file));
      return attachments.get(name);
    });
  }

  parseArchive(bytes: Buffer): Har {
    const files = orUndefined(() => filesOfZip(bytes));
    if (files === undefined) throw BadInput.invalidValue(`${this.#path} is an incomplete or damaged ZIP archive`);
    const [, har] = [...files].find(([name]) => name.endsWith('.har')) ?? [];
    if (har === undefined)
      throw BadInput.invalidValue(`${this.#path} has no .har file: in Playwright, use recordHar instead of a trace`);
    return this.parse(this.read(har), (name) => files.get(name));
  }
}

/**
 * Returns the entries in the order in which they started. Throws a BadInput if the file is missing, too large, or malformed.
 *
 * @param expectedDigest The digest that the file had when the search began.
 */
export function loadHar(path: string, expectedDigest?: string): HarFile {
  const file = fileAt(path);
  if (file === undefined) throw BadInput.fileAccess(`the recording ${path} does not exist, or is not a file`);
  const reader = new HarReader(path);
  const bytes = reader.read(file);
  const digest = createHash('sha256').update(bytes).digest('hex');
  if (digest !== (expectedDigest ?? digest))
    throw BadInput.conflict(`${path} differs from the file with which the search began: start the search again`);
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) throw BadInput.invalidValue(`${path} is compressed: run gunzip on it`);
  const har = isZipArchive(bytes)
    ? reader.parseArchive(bytes)
    : reader.parse(bytes, (name) => fileAt(join(dirname(path), name)));
  return { ...har, entries: inStartOrder(har.entries), digest };
}
