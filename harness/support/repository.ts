/** Locates a folder in its git repository. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

/** Returns the number of levels between a folder and the top of its repository, or undefined if it is in none. */
export function depthInRepository(folder: string): number | undefined {
  let current = resolve(folder);
  for (let depth = 0; ; depth++) {
    // In a worktree and in a submodule, .git is a file.
    if (existsSync(join(current, '.git'))) return depth;
    if (dirname(current) === current) return undefined;
    current = dirname(current);
  }
}
