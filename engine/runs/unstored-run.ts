/** Performs a run in memory, without the data that only reports need. */

import type { Results } from '../../harness/results/results.ts';
import { undigested } from '../../harness/run/memory-journal.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { packError, unpackError } from '../../harness/run/worker-pool.ts';
import { isDriven, type TestSpec } from '../../harness/spec/spec.ts';
import { cachedRegistryOf } from '../config/config.ts';
import { perform } from './perform.ts';

/** Returns results without `nodeChanges` or a history digest. An error keeps its name and is prefixed with the seed. */
export async function runUnstored(spec: TestSpec, registry?: Registry, signal?: AbortSignal): Promise<Results> {
  try {
    const { results } = await perform(spec, registry ?? (await cachedRegistryOf(spec)), undigested, signal);
    // Only the report needs node changes, and there are many.
    return { ...results, nodeChanges: [] };
  } catch (error) {
    if (isDriven(spec)) throw error;
    const packed = packError(error);
    throw unpackError({ ...packed, message: `seed ${spec.seed}: ${packed.message}` });
  }
}
