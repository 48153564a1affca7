/** Collects the digests of a third-party system's replicas at the end of a run. */
import { setTimeout as sleep } from 'node:timers/promises';
import { differingDigests, type ReplicaDigest } from '../../checkers/properties/convergence.ts';
import { withTimeout } from '../with-timeout.ts';

const answerTimeoutMs = 10_000;
const rounds = 3;

/**
 * Returns digests that agree, or that have differed in every round, because background work such as a compaction can
 * disturb a single round. Rejects if `requestDigests` rejects or is too slow.
 */
export async function collectDigests(
  requestDigests: (signal: AbortSignal) => Promise<readonly ReplicaDigest[]>,
  pauseMs = 500,
): Promise<readonly ReplicaDigest[]> {
  for (let round = 1; ; round++) {
    const digests = await withTimeout(answerTimeoutMs, requestDigests);
    if (round === rounds || differingDigests(digests) === undefined) return digests;
    await sleep(pauseMs);
  }
}
