import type { Registry } from '../../harness/run/resolved-test.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { translateForSimulators } from './translations.ts';

const isSimulatedServer = (spec: TestSpec, registry: Registry): boolean =>
  spec.runtime === 'sim' && registry.targets.get(spec.target)?.kind === 'server';

/**
 * Lets the runs of a command share their checkpoints, and removes those afterwards. `work` must start its worker threads itself.
 * Its argument says whether checkpoints are available.
 */
export async function withCheckpoints<Result>(
  spec: TestSpec,
  registry: Registry,
  work: (isAvailable: boolean) => Promise<Result>,
): Promise<Result> {
  if (!isSimulatedServer(spec, registry)) return work(false);
  await translateForSimulators();
  const { withImageFolder } = await import('../../runtime/sim/linux/checkpoint/image-folder.ts');
  return withImageFolder((folder) => work(folder !== undefined));
}
