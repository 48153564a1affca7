/** What people get wrong who put a cache before a store. The summary says where a parameter is set as well. */
import type { Bug } from '../../protocol/system.ts';
import type { CacheConfig } from './config.ts';

const memcache = 'Nishtala and others 2013 (Scaling Memcache at Facebook)';

/**
 * Where values are dropped, none is old for long, whatever becomes of invalidations. Without any time to live a long
 * partition would make them too old by itself. Where they are renewed, it takes the mistake.
 */
const renewing = { expired: 'renewed' } as const;

export const bugs: readonly Bug<CacheConfig>[] = [
  {
    name: 'fills-without-lease',
    summary:
      'The cache takes a value from whoever brings one, also one that was read before an invalidation; expired=renewed.',
    source: memcache,
    config: { mistake: 'fills-without-lease', ...renewing },
  },
  {
    name: 'lease-survives',
    summary: 'An invalidation removes the value, and leaves the lease to bring an old one; expired=renewed.',
    source: memcache,
    config: { mistake: 'lease-survives', ...renewing },
  },
  {
    name: 'invalidates-first',
    summary:
      'The cache is invalidated before the store has the write, and may get the old value again; expired=renewed.',
    source: memcache,
    config: { mistake: 'invalidates-first', ...renewing },
  },
  {
    name: 'invalidates-once',
    summary: 'An invalidation that is lost is not sent again; expired=renewed.',
    source: memcache,
    config: { mistake: 'invalidates-once', ...renewing },
  },
  {
    name: 'renews-on-hit',
    summary: 'The time to live begins anew with each read: a value that is read often never ends.',
    source: memcache,
    config: { mistake: 'renews-on-hit' },
  },
  {
    name: 'never-syncs',
    summary: 'The store acknowledges writes that are not on disk yet.',
    source: memcache,
    config: { mistake: 'never-syncs' },
  },
];
