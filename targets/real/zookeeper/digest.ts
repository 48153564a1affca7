/**
 * The number of znodes at the latest zxid, and ZooKeeper's own checksum of its tree. A server records that checksum only at every
 * 128th zxid, and forgets the earlier ones when it loads a snapshot, so the digest has the latest one that all servers know.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { ReplicaDigest } from '../../../checkers/properties/convergence.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { resampled } from '../resampled.ts';
import { areSettled, runCommand, type ServerStatus, statusesOf } from './status.ts';

/** A server changes its tree before its zxid, so the two match only if no transaction is being applied. */
const quietMs = 50;

/** Returns the checksums by zxid, oldest first. Releases before 3.6 have none. */
async function checksumsOf(endpoint: Endpoint, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
  const lines = (await runCommand(endpoint, 'hash', signal)).matchAll(/^([\da-f]+): (-?\d+)\n/gm);
  return new Map([...lines].map(([, zxid, checksum]) => [zxid!, checksum!]));
}

/**
 * Returns the last transaction of each of the settled servers. A new leader does not report its own. It is taken to be that of
 * the followers only if several agree, because a single one may still be applying what it has received.
 */
function positionsOf(all: readonly ServerStatus[]): readonly bigint[] {
  const followers = all.filter(({ role }) => role === 'follower').map(({ zxid }) => zxid);
  const areAgreed = followers.length > 1 && new Set(followers).size === 1;
  return all.map(({ zxid }) => (areAgreed ? followers[0]! : zxid));
}

/** Returns nothing if the servers are not settled, or if one changes meanwhile. */
async function sample(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<readonly ReplicaDigest[]> {
  const before = await statusesOf(endpoints, signal);
  const checksums = await Promise.all(endpoints.map((endpoint) => checksumsOf(endpoint, signal)));
  await sleep(quietMs, undefined, { signal });
  const all = await statusesOf(endpoints, signal);
  if (!areSettled(all) || !isDeepStrictEqual(before, all)) return [];
  const common = [...checksums[0]!.keys()].findLast((zxid) => checksums.every((each) => each.has(zxid)));
  return positionsOf(all).map((zxid, i) => ({
    node: endpoints[i]!.node,
    position: `zxid 0x${zxid.toString(16)}${common === undefined ? '' : ` with the checksum of 0x${common}`}`,
    digest: `${all[i]!.znodeCount} znodes${common === undefined ? '' : ` and ${checksums[i]!.get(common)}`}`,
  }));
}

export const digests = resampled(sample, quietMs);
