/** One of many runs: in memory, and with what is needed to count it. */
import { unrecorded } from '../../harness/memory-journal.ts';
import type { Journal } from '../../harness/ports.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { registryOf } from '../config/config.ts';
import { perform } from './stored-run.ts';

/** By the file that a target comes from, which is read once. */
const registries = new Map<string | undefined, Promise<Registry>>();

/** Runs that are not stored need no hash of their history. */
const undigested: Journal = { ...unrecorded, digest: () => ({ lines: 0, sha256: '' }) };

/** The results are without `nodeChanges` and without a digest of the history. An error keeps its name, and says the seed. */
export async function runUnstored(spec: TestSpec): Promise<Results> {
  try {
    const registry = registries.get(spec.config) ?? registryOf(spec);
    registries.set(spec.config, registry);
    const { results } = await perform(spec, await registry, undigested);
    // Only the report needs node changes, and there are many.
    return { ...results, nodeChanges: [] };
  } catch (error) {
    const { name, message } = error instanceof Error ? error : new Error(String(error));
    throw Object.assign(new Error(`seed ${spec.seed}: ${message}`), { name });
  }
}
