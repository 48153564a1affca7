/** The size of each replica and the timestamp of its last message. NATS reports no checksum of a replica's contents. */
import type { ReplicaDigest } from '../../../checkers/properties/convergence.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { resampled } from '../resampled.ts';
import { streamOf } from './monitoring.ts';

/**
 * Reports only the replicas that know the leader and have the latest message. One that is catching up skips the messages that
 * later ones have replaced, so its state at an earlier sequence number is not comparable.
 */
async function sample(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<readonly ReplicaDigest[]> {
  const all = await Promise.all(
    endpoints.map(async (endpoint) => ({ node: endpoint.node, ...(await streamOf(endpoint, signal)) })),
  );
  const latest = Math.max(...all.map(({ state }) => state.last_seq));
  const current = all.filter(({ state }) => state.last_seq === latest);
  const leader = current.find(({ node, cluster }) => cluster?.leader === node);
  if (leader === undefined) return [];
  return current
    .filter(({ cluster }) => cluster?.leader === leader.node)
    .map(({ node, state: { messages, bytes, last_ts: time } }) => ({
      node,
      position: `sequence ${latest}`,
      digest: messages === 0 ? 'no messages' : `${messages} messages of ${bytes} bytes until ${time}`,
    }));
}

/** A follower may learn of a commit only from the next heartbeat, which comes every second. */
export const digests = resampled(sample, 1100);
