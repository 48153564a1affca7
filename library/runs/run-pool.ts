/** Worker threads that run specs, started when there is enough to do for them. */
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { type Pool, startPool } from '../../harness/worker-pool.ts';
import { runUnstored } from './unstored-run.ts';

export type RunPool = Pool<TestSpec, Results>;

/** So many ops are done sooner in this thread than by workers, each of which loads and compiles all code first. */
const opsHereMax = 6000;

/** What a run costs, in ops. Nodes that nobody asks are at work too, and so they are after the time limit. */
const costOf = ({ timeLimitMs, rate, nodes }: TestSpec): number =>
  (timeLimitMs / 1000 + 1) * Math.max(rate, 20 * nodes);

/** Runs specs as `runUnstored` does. The user's own code always runs on a worker, which it may end or keep for ever. */
export function startRunPool(size: number): RunPool {
  let workers: RunPool | undefined;
  let opsHere = 0;
  let lastHere: Promise<unknown> = Promise.resolve();
  return {
    run(spec, signal) {
      opsHere += spec.config === undefined ? costOf(spec) : Number.POSITIVE_INFINITY;
      if (opsHere <= opsHereMax) {
        const results = lastHere.then(() => signal?.throwIfAborted()).then(() => runUnstored(spec));
        lastHere = results.catch(() => {});
        return results;
      }
      workers ??= startPool(new URL('./run-worker.js', import.meta.url), size);
      return workers.run(spec, signal);
    },
    close: async () => workers?.close(),
  };
}
