import type { NodeSystem } from '../../../node-contract/system.ts';
import { bugs } from './bugs.ts';
import { Cache, type CacheDescription } from './cache.ts';
import { type CacheConfig, correct } from './config.ts';
import { guaranteesWith } from './guarantees.ts';
import { invariants } from './invariants.ts';
import type { CacheBody } from './messages.ts';

export const cache: NodeSystem<Cache, CacheConfig, CacheBody, CacheDescription> = {
  name: 'cache',
  summary: "A look-aside cache with leases, invalidation, and a TTL, modeled on Facebook's memcache.",
  sources: ['Rajesh Nishtala et al.: Scaling Memcache at Facebook (NSDI 2013)'],
  services: ['cache'],
  defaultWorkload: 'cache',
  configure: () => correct,
  create: (boot) => new Cache(boot),
  step: (node, event) => node.step(event),
  describe: (node) => node,
  bugs,
  options: [
    {
      name: 'expired',
      values: ['dropped', 'renewed', 'kept'],
      summary:
        'What happens to a value when its TTL expires. It is dropped, renewed if no invalidation is pending, or kept.',
      field: 'expired',
    },
    {
      name: 'leases',
      values: ['granted', 'none'],
      summary: 'Whether a fill requires a lease that no later write has revoked.',
      field: 'leases',
    },
  ],
  tuningParameters: [
    {
      name: 'ttl-ms',
      summary: 'time to live of a cached value, in milliseconds',
      field: 'ttlMs',
      default: correct.ttlMs,
      min: 1,
      max: correct.ttlMs,
    },
    {
      name: 'entries',
      summary: 'maximum entries per cache server; the oldest is evicted first',
      field: 'entriesMax',
      default: correct.entriesMax,
      min: 1,
      max: 100_000,
    },
  ],
  trustsClocks: true,
  invariants,
  guarantees: guaranteesWith({}),
  guaranteesWith,
  coveragePoints: {
    hit: 'A read hit the cache.',
    expired: 'A read found a value whose TTL had expired.',
    'lease-refused': 'A lease was refused because another node held it.',
    'late-fill': 'A fill arrived without a valid lease.',
    'cache-passed-over': 'A node got no reply from the cache and read from the store instead.',
    unavailable: 'A read failed because neither the cache nor the store replied.',
  },
};
