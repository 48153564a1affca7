/**
 * The private files of a local process whose plan has `keepsAllFiles`. Its working folder is a copy, and the folders above that
 * and its home folder consist of links, so that new entries in them are private too. All other paths are this machine's own.
 */

import { constants, cpSync, lstatSync, mkdirSync, readdirSync, rmSync, type Stats, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { outsidePathsOf } from '../../harness/systems/plan-text.ts';
import type { NodePlan } from '../../harness/systems/server-definition.ts';
import { StoreEntries } from '../disk/store-entries.ts';

/** A larger entry of the working folder, such as a compiler's output, is linked instead of copied. */
const copiedEntriesMax = 1000;
const copiedBytesMax = 64 * 2 ** 20;

const namesIn = (folder: string): readonly string[] => orUndefined(() => readdirSync(folder)) ?? [];

/** Returns the shallowest entries at or below a path, and at most one more than can be copied. */
function sampleOf(root: string): readonly Stats[] {
  const paths = [root];
  const sample: Stats[] = [];
  for (const path of paths) {
    if (sample.length > copiedEntriesMax) break;
    const stats = orUndefined(() => lstatSync(path));
    if (stats !== undefined) sample.push(stats);
    for (const name of stats?.isDirectory() ? namesIn(path) : []) paths.push(join(path, name));
  }
  return sample;
}

const isSmall = (sample: readonly Stats[]): boolean =>
  sample.length <= copiedEntriesMax && sample.reduce((sum, { size }) => sum + size, 0) <= copiedBytesMax;

/** Returns a text that changes with the files at or below a path. It is empty if there are none. */
const versionOf = (path: string): string =>
  sampleOf(path)
    .flatMap((stats) => (stats.isFile() ? stats.mtimeMs : []))
    .join();

function linkEntries(from: string, to: string, except?: string): void {
  mkdirSync(to, { recursive: true });
  for (const name of namesIn(from)) if (name !== except) symlinkSync(join(from, name), join(to, name));
}

export class WorkingCopy {
  readonly #folder: string;
  readonly #source: string;
  /** The versions before the run of the real paths that the plan mentions, and of those that were too large to copy. */
  readonly #mentioned = new Map<string, string>();
  readonly #linked = new Map<string, string>();

  /** Returns undefined if the plan needs no copy. The caller removes `runFolder`. */
  static of(id: string, plan: NodePlan, runFolder: string): WorkingCopy | undefined {
    const { keepsAllFiles, workingFolder = '.', volumes = [] } = plan;
    const isPrivate = (path: string): boolean =>
      [runFolder, ...volumes].some((each) => `${path}/`.startsWith(`${each}/`));
    const source = resolve(workingFolder);
    if (!keepsAllFiles || isPrivate(source)) return undefined;
    // ftest itself writes in these folders.
    const isAboveOutput = (path: string): boolean =>
      [runFolder, process.cwd()].some((each) => `${each}/`.startsWith(`${path}/`));
    const mentioned = outsidePathsOf(plan)
      .map((path) => resolve(source, path.replace(/^~/, homedir())))
      .filter((path) => !isPrivate(path) && !isAboveOutput(path));
    return new WorkingCopy(join(runFolder, `${id}-files`), source, mentioned);
  }

  private constructor(folder: string, source: string, mentioned: readonly string[]) {
    this.#folder = folder;
    this.#source = source;
    for (const path of mentioned) this.#mentioned.set(path, versionOf(path));
    this.reset();
  }

  /** Returns a plan that runs in the copy. */
  apply(plan: NodePlan): NodePlan {
    const workingFolder = this.#copyOf(this.#source);
    const folders = { HOME: join(this.#folder, 'home'), TMPDIR: join(this.#folder, 'tmp'), PWD: workingFolder };
    return { ...plan, workingFolder, environment: { ...folders, ...plan.environment } };
  }

  /** Makes the copy again. The node must be down. */
  reset(): void {
    rmSync(this.#folder, { recursive: true, force: true });
    linkEntries(homedir(), join(this.#folder, 'home'));
    mkdirSync(join(this.#folder, 'tmp'));
    mkdirSync(this.#copyOf(this.#source), { recursive: true });
    for (let path = this.#source; path !== dirname(path); path = dirname(path))
      linkEntries(dirname(path), this.#copyOf(dirname(path)), basename(path));
    const store = new StoreEntries();
    for (const name of store.visibleNamesIn(this.#source)) this.#addEntry(join(this.#source, name), store);
  }

  /** Returns warnings about real files that have changed. Throws a RuntimeFailed if the run may have begun with old data. */
  check(): readonly string[] {
    const changed = [...this.#mentioned, ...this.#linked].filter(([path, before]) => versionOf(path) !== before);
    const advice = 'store the data in a new folder below the working folder, or use --runtime sim';
    for (const [path] of changed) {
      if (!this.#mentioned.get(path) || !orUndefined(() => lstatSync(path))?.isDirectory()) continue;
      throw new RuntimeFailed(
        `the files in ${path}, which a node's plan names, existed before the run and have changed, so the run may have begun with old data: ${advice}`,
      );
    }
    return changed.map(
      ([path]) => `${path} changed during the run, and later runs will see that. If it holds a node's data, ${advice}.`,
    );
  }

  #addEntry(path: string, store: StoreEntries): void {
    const isCopied = (each: string): boolean => {
      const stats = lstatSync(each);
      return !store.has(each) && (stats.isFile() || stats.isDirectory() || stats.isSymbolicLink());
    };
    if (isSmall(sampleOf(path)) && !this.#folder.startsWith(`${path}/`)) {
      const options = { recursive: true, verbatimSymlinks: true, preserveTimestamps: true };
      cpSync(path, this.#copyOf(path), { ...options, mode: constants.COPYFILE_FICLONE, filter: isCopied });
      return;
    }
    symlinkSync(path, this.#copyOf(path));
    if (!this.#linked.has(path)) this.#linked.set(path, versionOf(path));
  }

  #copyOf(path: string): string {
    return join(this.#folder, 'root', path);
  }
}
