/**
 * Lets the migration, the suite, and the server of a harvest compile each Python module only once, if their virtual environment has no
 * bytecode. The commands write theirs to a temporary folder, even if PYTHONDONTWRITEBYTECODE is set, and the harvest keeps it.
 */

import { join } from 'node:path';
import { readTree, type TreeEntry } from '../../../runtime/disk/file-tree.ts';
import type { Isolation } from '../../../runtime/real/isolation/isolation.ts';
import { linkExistingBytecode } from '../../../runtime/sim/linux/python-cache.ts';

export class SuiteBytecode {
  /** Undefined if the environment needs none. */
  readonly #folder: string | undefined;

  /** @param program The path of the server's program. */
  constructor(program: string | undefined, temporaryFolder: string) {
    this.#folder = program && linkExistingBytecode(program, join(temporaryFolder, 'bytecode'));
  }

  /** Returns an isolation whose commands use the folder, unless they have chosen their own. */
  applyTo(isolation: Isolation): Isolation {
    if (this.#folder === undefined) return isolation;
    const own = { PYTHONPYCACHEPREFIX: this.#folder, PYTHONDONTWRITEBYTECODE: '' };
    return {
      ...isolation,
      run: ({ variables, ...command }) =>
        isolation.run({ ...command, variables: variables.PYTHONPYCACHEPREFIX ? variables : { ...variables, ...own } }),
    };
  }

  read(): readonly TreeEntry[] | undefined {
    return this.#folder === undefined ? undefined : readTree(this.#folder);
  }
}
