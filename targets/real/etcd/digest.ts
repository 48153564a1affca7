/**
 * The members' checksums, from HashKV. It covers every revision of every key after the compaction point, and the older
 * revisions that are still current. It does not cover leases or the membership.
 *
 * Healthy members can have different checksums in three cases, which this file avoids:
 *
 * - They have different compaction points. The point is therefore part of the position.
 * - No key exists at the revision. The checksum then includes whatever the compaction has not yet deleted from disk.
 * - The revision is one at which the store was compacted. Since 3.5.5 the answer then comes from a cache, which is wrong
 *   if a restart interrupted that compaction (etcd issue 15919). Revision 0, for the latest, bypasses the cache.
 *
 * @see https://github.com/etcd-io/etcd/blob/v3.4.23/mvcc/kvstore.go for HashByRev
 * @see https://github.com/etcd-io/etcd/blob/v3.5.21/server/mvcc/hash.go
 */
import type { ReplicaDigest } from '../../../checkers/properties/convergence.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { encode, withGateway } from './gateway.ts';
import { hashKv } from './hash-kv.ts';

/**
 * Hashes all members at the lowest of their revisions. A member that has skipped or repeated a write never again has
 * the same revision as the others, so its latest checksum would not be compared. A member that has compacted that revision
 * is hashed at its own.
 */
export async function digests(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<readonly ReplicaDigest[]> {
  const all = await Promise.all(endpoints.map((endpoint) => hashKv(endpoint, 0, signal)));
  const lowest = Math.min(...all.map(({ latest }) => latest));
  const found = endpoints.map(async (endpoint, i) => {
    const current = all[i]!;
    const revision = lowest <= current.compacted ? current.latest : lowest;
    const { hash, compacted } = revision < current.latest ? await hashKv(endpoint, revision, signal) : current;
    const isEmpty = compacted > 0 && !(await hasKeys(endpoint, revision, signal));
    return {
      node: endpoint.node,
      position: `revision ${revision}${compacted > 0 ? `, compacted at ${compacted}` : ''}`,
      digest: isEmpty ? 'no keys' : String(hash),
      latestPosition: `revision ${current.latest}`,
    };
  });
  return Promise.all(found);
}

async function hasKeys(endpoint: Endpoint, revision: number, signal: AbortSignal): Promise<boolean> {
  const allKeys = { key: encode('\0'), range_end: encode('\0'), revision, count_only: true, serializable: true };
  const answer = await withGateway(endpoint, (gateway) => gateway.call('kv/range', allKeys, signal));
  return Number((answer as { readonly count?: string }).count ?? 0) > 0;
}
