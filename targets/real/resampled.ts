import { setTimeout as sleep } from 'node:timers/promises';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';

type Digests = NonNullable<ServerDefinition['digests']>;

/**
 * Takes the digests a second time unless all replicas are at one position, because the last write may still be on its way.
 *
 * @param lagMs How long a healthy replica may take to apply a committed write.
 */
export const resampled =
  (sample: Digests, lagMs: number): Digests =>
  async (endpoints, signal) => {
    const first = await sample(endpoints, signal);
    if (first.filter(({ position }) => position === first[0]?.position).length === endpoints.length) return first;
    await sleep(lagMs, undefined, { signal });
    return sample(endpoints, signal);
  };
