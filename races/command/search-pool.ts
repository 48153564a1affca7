/** Chooses where the trials of a search run. */

import { availableParallelism } from 'node:os';
import type { Session } from '../../engine/progress.ts';
import { discardedBy, performUnwatched } from '../../engine/runs/perform.ts';
import type { RunPool } from '../../engine/runs/run-pool.ts';
import { runUnstored } from '../../engine/runs/unstored-run.ts';
import { undigested } from '../../harness/run/memory-journal.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { startLocalPool } from '../../harness/run/worker-pool.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { PreparedRaces } from './raced-tests.ts';

/** The number of pairs that are in progress at once on the workers of a queue. */
const queueWidth = 32;

/** Each simulation has a thread of its own, so a pool of threads would only load and compile all code once more. */
function startSimulations(width: number, registry: Registry, signal: AbortSignal): RunPool {
  const closed = new AbortController();
  const discardSignal = AbortSignal.any([signal, closed.signal]);
  const perform = async (spec: TestSpec) =>
    (await performUnwatched(spec, registry, undigested, undefined, discardedBy(discardSignal))).results;
  return { ...startLocalPool(perform, width), close: async () => closed.abort() };
}

export class SearchPool {
  readonly runs: RunPool;
  /** The number of runs that may be in progress at once. */
  readonly width: number;

  constructor(runs: RunPool, width: number) {
    this.runs = runs;
    this.width = width;
  }

  static async start(
    { options, registry, isLocal, spec }: PreparedRaces,
    { emit, signal }: Session,
  ): Promise<SearchPool> {
    if (options.queue !== undefined) {
      const { startQueuePool } = await import('../../engine/queue/queue-pool.ts');
      const onWarning = (message: string): void => void emit({ type: 'warning', message });
      const queue = await startQueuePool({ url: options.queue, task: 'runs', perBlock: 1, onWarning });
      return new SearchPool(queue, queueWidth);
    }
    if (isLocal || !capabilitiesOf(spec.runtime).deterministic) {
      const local = startLocalPool((trial: TestSpec) => runUnstored(trial, registry, signal));
      return new SearchPool(local, 1);
    }
    const width = options.workers ?? availableParallelism();
    return new SearchPool(startSimulations(width, registry, signal), width);
  }
}
