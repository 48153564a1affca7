/** A pool that runs specs on worker threads, which it starts only if there is enough work. */

import type { Results } from '../../harness/results/results.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { type Pool, startLocalPool, startPool } from '../../harness/run/worker-pool.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { builtFile } from '../built-file.ts';
import { runUnstored } from './unstored-run.ts';

export type RunPool = Pool<TestSpec, Results>;

/** Up to this many ops, the current thread is faster than workers, which must first load and compile all code. */
const localOpsMax = 6000;

/** Estimates the cost of a run in ops. Idle nodes also do work, even after the time limit. */
const costOf = ({ timeLimitMs, rate, nodes }: TestSpec): number =>
  (timeLimitMs / 1000 + 1) * Math.max(rate, 20 * nodes);

/**
 * Runs specs as `runUnstored` does. Code from a config file always runs on a worker, because it may end or block its
 * thread. Parts that were passed by value exist only in this thread, so with their registry every run stays here.
 */
export function startRunPool(size: number, localRegistry?: Registry): RunPool {
  const localPool = startLocalPool((spec: TestSpec) => runUnstored(spec, localRegistry));
  if (localRegistry !== undefined) return localPool;
  let workers: RunPool | undefined;
  let localOps = 0;
  return {
    run(spec, signal) {
      localOps += spec.config === undefined ? costOf(spec) : Number.POSITIVE_INFINITY;
      if (localOps <= localOpsMax) return localPool.run(spec, signal);
      workers ??= startPool(builtFile('engine/workers/run-worker.js'), size);
      return workers.run(spec, signal);
    },
    close: async () => workers?.close(),
  };
}
