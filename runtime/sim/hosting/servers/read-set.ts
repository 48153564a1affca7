/** The real files on which a command has depended: those that it read, the folders that it listed, and the paths that it tested. */
import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync, type Stats } from 'node:fs';
import { normalize, relative } from 'node:path';
import type { PathUse } from '../../../../harness/results/execution.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { statOf } from '../../../disk/file-tree.ts';
import { StoreEntries } from '../../../disk/store-entries.ts';

/** The state of a path when the command used it. */
export interface Read {
  readonly path: string;
  readonly use: PathUse;
  /** Metadata that changes whenever the content does. */
  stamp: string;
  readonly content: string;
}

/** A larger file is compared by its size and its time of modification. */
const hashedBytesMax = 16 * 2 ** 20;
/** A migration's files are hashed only after their metadata has changed, as it does in each new checkout. */
const hashedReadBytesMax = 512 * 2 ** 20;

/** Python's bytecode contains the time of its source file, which counts by itself. */
const bytecode = /\.cpython-\d+[^/]*\.pyc$/;

/** Installed packages have thousands of files and rarely change, so they are not checked before every run. */
const installedCheckEveryMs = 10_000;

const isInProject = (path: string): boolean => path.startsWith(`${process.cwd()}/`);

export const isInstalled = (path: string): boolean =>
  /\/(?:node_modules|site-packages|gems)\//.test(path) ||
  (/^\/(?:usr\/(?!src)|lib|bin\/|etc\/)/.test(path) && !isInProject(path));

export const missing = 'missing';

const stampOf = (stats: Stats | undefined): string => `${stats?.ino} ${stats?.size} ${stats?.ctimeMs}`;

/** A file's content counts even if it was not opened, because Python and make decide by a source file's metadata. */
export function contentOf(
  path: string,
  use: PathUse,
  stats: Stats | undefined,
  store: StoreEntries,
  bytesMax = hashedBytesMax,
): string {
  const hashOf = (read: () => string | Buffer): string =>
    orUndefined(() => createHash('sha1').update(read()).digest('base64')) ?? 'unreadable';
  if (stats === undefined) return missing;
  if (stats.isFile())
    return stats.size > bytesMax ? `${stats.size} ${stats.mtimeMs}` : hashOf(() => readFileSync(path));
  // A link may be changed to another folder, whose files the command has then read under their real paths.
  if (use !== 'listed') return orUndefined(() => readlinkSync(path)) ?? 'exists';
  return hashOf(() => store.visibleNamesIn(path).sort().join('/'));
}

/** Collects the reads of a command. Must be used outside the simulation. */
export class ReadRecorder {
  readonly #reads = new Map<string, Read>();
  readonly #store = new StoreEntries();
  readonly #startedMs = Date.now();

  get reads(): readonly Read[] {
    return [...this.#reads.values()];
  }

  add(path: string, use: PathUse): void {
    // An application opens its logs when it loads, and each run of its tests changes them.
    if (path.endsWith('.log') || bytecode.test(path)) return;
    const known = this.#reads.get(path)?.use;
    const isNew = known === undefined || (known !== use && known !== 'listed' && use !== 'tested');
    if (!isNew || this.#store.has(normalize(path))) return;
    const stats = statOf(path);
    // Reports arrive with a delay, so the command may have seen an earlier version of a file that was just saved.
    const isUncertain = stats?.isFile() && stats.ctimeMs > this.#startedMs && stats.ctimeMs <= Date.now();
    const state = isUncertain
      ? { stamp: '', content: '' }
      : { stamp: stampOf(stats), content: contentOf(path, use, stats, this.#store, hashedReadBytesMax) };
    this.#reads.set(path, { path, use, ...state });
  }
}

function hasChanged(read: Read): boolean {
  const stats = statOf(read.path);
  if (stampOf(stats) === read.stamp) return false;
  if (contentOf(read.path, read.use, stats, new StoreEntries(), hashedReadBytesMax) !== read.content) return true;
  read.stamp = stampOf(stats);
  return false;
}

/** Checks recorded reads against the disk. Must be used outside the simulation. */
export class ReadSet {
  /** The files that the command opened, except installed ones, relative to the working directory. */
  readonly openedFiles: readonly string[];
  readonly #own: readonly Read[];
  readonly #installed: readonly Read[];
  #installedCheckedMs = Number.NEGATIVE_INFINITY;

  constructor(reads: readonly Read[]) {
    this.#own = reads.filter(({ path }) => !isInstalled(path));
    this.#installed = reads.filter(({ path }) => isInstalled(path));
    const opened = this.#own.filter(({ path, use }) => use === 'opened' && statOf(path)?.isFile());
    this.openedFiles = [...new Set(opened.map(({ path }) => relative('.', path)))];
  }

  /** Returns a path that has changed, appeared, or disappeared, if there is one. */
  changedPath(): string | undefined {
    let changed = this.#own.find(hasChanged);
    if (changed === undefined && performance.now() - this.#installedCheckedMs >= installedCheckEveryMs) {
      changed = this.#installed.find(hasChanged);
      if (changed === undefined) this.#installedCheckedMs = performance.now();
    }
    return changed && normalize(changed.path);
  }
}
