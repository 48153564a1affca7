/** One of many runs: in memory, and with what is needed to count it. */
import { unrecorded } from '../../harness/memory-journal.ts';
import type { Journal } from '../../harness/ports.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { registryOf } from '../config/config.ts';
import { perform } from './perform.ts';

/** By the file that a target comes from, which is read once. */
const registries = new Map<string | undefined, Promise<Registry>>();

function cachedRegistryOf(spec: TestSpec): Promise<Registry> {
  if (!registries.has(spec.config)) registries.set(spec.config, registryOf(spec));
  return registries.get(spec.config)!;
}

/** Runs that are not stored need no hash of their history. */
const undigested: Journal = { ...unrecorded, digest: () => ({ lines: 0, sha256: '' }) };

/** The results are without `nodeChanges` and without a digest of the history. An error keeps its name, and says the seed. */
export async function runUnstored(spec: TestSpec, registry?: Registry): Promise<Results> {
  try {
    const { results } = await perform(spec, registry ?? (await cachedRegistryOf(spec)), undigested);
    // Only the report needs node changes, and there are many.
    return { ...results, nodeChanges: [] };
  } catch (error) {
    const { name, message } = error instanceof Error ? error : new Error(String(error));
    throw Object.assign(new Error(`seed ${spec.seed}: ${message}`), { name });
  }
}
