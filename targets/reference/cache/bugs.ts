/** Common bugs in look-aside caches. A summary mentions any option that the bug also sets. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { CacheConfig } from './config.ts';

const memcache = 'Nishtala et al. 2013 (Scaling Memcache at Facebook)';

/**
 * By default, expiry bounds staleness and hides invalidation bugs. With no TTL at all, a long partition would cause
 * stale reads even without a bug. With renewal, only a bug causes them.
 */
const renewing = { expired: 'renewed' } as const;

const planted = [
  {
    name: 'fills-without-lease',
    summary: 'The cache accepts fills without a lease, even if an invalidation made them stale. Sets expired=renewed.',
    source: memcache,
    config: { ...renewing },
  },
  {
    name: 'lease-survives',
    summary: 'An invalidation does not revoke the lease, so a stale fill succeeds. Sets expired=renewed.',
    source: memcache,
    config: { ...renewing },
  },
  {
    name: 'invalidates-first',
    summary:
      'The cache is invalidated before the store is written, so it can refill the old value. Sets expired=renewed.',
    source: memcache,
    config: { ...renewing },
  },
  {
    name: 'invalidates-once',
    summary: 'A lost invalidation is never resent. Sets expired=renewed.',
    source: memcache,
    config: { ...renewing },
  },
  {
    name: 'renews-on-hit',
    summary: 'Every hit resets the TTL, so a frequently read value never expires.',
    source: memcache,
  },
  {
    name: 'never-syncs',
    summary: 'The store acknowledges writes before they are durable.',
    source: memcache,
  },
] as const satisfies readonly PlantedBug<CacheConfig>[];

export type BugName = (typeof planted)[number]['name'];

export const bugs = toBugs<CacheConfig>(planted);
