/** Cache invariants. Each is checked after every event in O(1). */

import type { Json } from '../../../node-contract/message.ts';
import type { Invariant } from '../../../node-contract/system.ts';
import { monitorNode } from '../../shared/monitor.ts';
import type { CacheDescription } from './cache.ts';
import type { Lease } from './cache-server.ts';
import type { Key } from './messages.ts';

/** The monitor's state for one incarnation of a cache server. */
interface Incarnation {
  readonly node: CacheDescription;
  /** The highest invalidated version of each key. */
  readonly invalidatedVersions: Map<Key, number>;
  filled: CacheDescription['filled'];
}

export const invariants: readonly Invariant<CacheDescription>[] = [
  {
    name: 'nothing-older',
    violationTitle: 'Stale value cached after an invalidation',
    summary: 'A cache server never caches a version older than an invalidation it has received.',
    source: 'Nishtala et al. 2013 (Scaling Memcache at Facebook)',
    monitor(nodeIds) {
      const incarnations: (Incarnation | undefined)[] = nodeIds.map(() => undefined);
      return monitorNode((node, changed) => {
        let incarnation = incarnations[changed];
        if (incarnation?.node !== node) {
          incarnation = { node, invalidatedVersions: new Map(), filled: undefined };
          incarnations[changed] = incarnation;
        }
        const { filled, invalidated } = node;
        if (invalidated !== undefined) {
          const { key, version } = invalidated;
          incarnation.invalidatedVersions.set(key, Math.max(version, incarnation.invalidatedVersions.get(key) ?? 0));
        }
        if (filled === undefined || filled === incarnation.filled) return undefined;
        incarnation.filled = filled;
        const { key, row } = filled;
        const invalidatedVersion = incarnation.invalidatedVersions.get(key) ?? 0;
        if (row.version >= invalidatedVersion) return undefined;
        return `${nodeIds[changed]} cached version ${row.version} of key ${key} after an invalidation for version ${invalidatedVersion}`;
      });
    },
  },
  {
    name: 'only-what-was-stored',
    violationTitle: 'Cached value was never stored',
    summary: 'Every cached version of a key matches the value in the store.',
    source: 'Nishtala et al. 2013 (Scaling Memcache at Facebook)',
    monitor(nodeIds) {
      const stored = new Map<string, Json>();
      const nameOf = (key: Key, version: number): string => `${version} of ${typeof key} ${key}`;
      return {
        observe(changed, descriptions) {
          const { written, filled } = descriptions[changed] ?? {};
          if (written !== undefined) stored.set(nameOf(written.key, written.row.version), written.row.value);
          if (filled === undefined || filled.row.version === 0) return undefined;
          const { key, row } = filled;
          const value = stored.get(nameOf(key, row.version));
          if (JSON.stringify(value) === JSON.stringify(row.value)) return undefined;
          return `${nodeIds[changed]} cached ${JSON.stringify(row.value)} as version ${row.version} of key ${key}, but the store had ${JSON.stringify(value)}`;
        },
      };
    },
  },
  {
    name: 'ages-from-lease',
    violationTitle: 'TTL started too late',
    summary: "A value's TTL starts no later than its lease, because it can be stale from then on.",
    source: 'Nishtala et al. 2013 (Scaling Memcache at Facebook)',
    /** Compares only times from the server's own clock, so clock faults cannot trigger it. */
    monitor(nodeIds) {
      /** The latest lease for each node and key. */
      const leases = nodeIds.map(() => new Map<Key, Lease>());
      const lastFills: CacheDescription['filled'][] = [];
      return {
        observe(changed, descriptions) {
          const { granted, filled } = descriptions[changed] ?? {};
          const nodeLeases = leases[changed]!;
          if (granted !== undefined) nodeLeases.set(granted.key, granted);
          if (filled === undefined || filled === lastFills[changed]) return undefined;
          lastFills[changed] = filled;
          const lease = nodeLeases.get(filled.key);
          if (lease === undefined || lease.number !== filled.lease || filled.sinceMs <= lease.grantedMs)
            return undefined;
          return `${nodeIds[changed]} started the TTL of version ${filled.row.version} of key ${filled.key} ${filled.sinceMs - lease.grantedMs} ms after granting its lease`;
        },
      };
    },
  },
];
