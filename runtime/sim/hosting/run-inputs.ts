/** Describes the real files and listings that a stored run has used, so that `replay` can name those that have changed. */
import { isAbsolute, relative, resolve, sep } from 'node:path';
import type { ChangedInput, PathUse, RunInput } from '../../../harness/results/execution.ts';
import { sha1Of } from '../../../harness/support/hashes.ts';
import { statOf } from '../../disk/file-tree.ts';
import { StoreEntries } from '../../disk/store-entries.ts';
import { contentOf, isInstalled, missing } from './servers/read-set.ts';

/** Installed files are compared by their size, because hashing them would take longer than most runs. */
function stateOf(path: string, isListed: boolean, store: StoreEntries): string {
  const stats = statOf(path);
  if (stats === undefined) return missing;
  if (stats.isFile() && isInstalled(path)) return `${stats.size} bytes`;
  const content = contentOf(path, isListed ? 'listed' : 'opened', stats, store);
  return sha1Of(content).slice(0, 8);
}

/** A path in the project is relative, so that another checkout can be compared. */
function portablePathOf(path: string): string {
  const inner = relative('.', path) || '.';
  return inner.split(sep)[0] === '..' ? path : inner;
}

/** Must be used outside the simulation. */
export class InputRecorder {
  /** Whether each path was opened or listed, instead of only being tested. */
  readonly #wasOpened = new Map<string, boolean>();

  add(path: string, use: PathUse): void {
    const normalized = resolve(path);
    if (!this.#wasOpened.get(normalized)) this.#wasOpened.set(normalized, use !== 'tested');
  }

  /** A folder that was opened counts as listed, because a stop at each listing would change a native program's schedule. */
  finish(loadedModules: readonly string[]): readonly RunInput[] {
    for (const path of loadedModules) this.add(path, 'opened');
    const store = new StoreEntries();
    return [...this.#wasOpened].flatMap(([path, wasOpened]) => {
      const leadsToProject = (process.cwd() + sep).startsWith(path + sep);
      if (store.has(path) || (leadsToProject && !wasOpened)) return [];
      const isListed = wasOpened && statOf(path)?.isDirectory() === true;
      return { path: portablePathOf(path), state: stateOf(path, isListed, store), ...(isListed && { isListed }) };
    });
  }
}

/** Compares the inputs with the disk. The project's own paths come first. */
export function changedInputsOf(inputs: readonly RunInput[]): readonly ChangedInput[] {
  const store = new StoreEntries();
  const changes = inputs.flatMap(({ path, state, isListed = false }): readonly ChangedInput[] => {
    const current = store.has(resolve(path)) ? state : stateOf(resolve(path), isListed, store);
    if (current === state) return [];
    if (current === missing) return [{ path, change: 'removed' }];
    if (state === missing) return [{ path, change: 'added' }];
    return [{ path, change: isListed ? 'listing' : 'content' }];
  });
  return changes.sort((first, second) => Number(isAbsolute(first.path)) - Number(isAbsolute(second.path)));
}
