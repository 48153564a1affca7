/**
 * Runs the trials of searches for races on a queue worker. Each search gets its own threads and checkpoints, because both
 * hold the application's code as it was when they started.
 */

import { getOrInsert } from '../../checkers/group-by.ts';
import { builtFile } from '../../engine/built-file.ts';
import type { RunPool } from '../../engine/runs/run-pool.ts';
import type { Results } from '../../harness/results/results.ts';
import { startPool } from '../../harness/run/worker-pool.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { createImageFolder } from '../../runtime/sim/linux/checkpoint/image-folder.ts';

/** The queue does not announce the end of a search, so its pool is closed after this time without a trial. */
export const idleMsMax = 120_000;

export async function startTrialPool(width: number): Promise<RunPool> {
  const folder = await createImageFolder();
  const threads: RunPool = startPool(builtFile('engine/workers/run-worker.js'), width, folder?.threadData);
  return { run: threads.run, close: () => threads.close().finally(() => folder?.remove()) };
}

interface Search {
  readonly pool: Promise<RunPool>;
  running: number;
  idleTimer?: NodeJS.Timeout;
}

export class TrialPools {
  readonly #start: () => Promise<RunPool>;
  /** By the id of their coordinator. */
  readonly #searches = new Map<string, Search>();

  constructor(start: () => Promise<RunPool>) {
    this.#start = start;
  }

  async run(coordinator: string, spec: TestSpec, signal?: AbortSignal): Promise<Results> {
    const search = getOrInsert(this.#searches, coordinator, (): Search => ({ pool: this.#start(), running: 0 }));
    clearTimeout(search.idleTimer);
    search.running++;
    try {
      return await (await search.pool).run(spec, signal);
    } finally {
      if (--search.running === 0) search.idleTimer = setTimeout(() => this.#end(coordinator), idleMsMax).unref();
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#searches.keys()].map((coordinator) => this.#end(coordinator)));
  }

  async #end(coordinator: string): Promise<void> {
    const search = this.#searches.get(coordinator);
    this.#searches.delete(coordinator);
    clearTimeout(search?.idleTimer);
    // If the pool failed to start, its trials have reported that.
    const pool = await search?.pool.catch(() => undefined);
    await pool?.close();
  }
}
