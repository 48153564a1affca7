/**
 * Registers behind a cache. All clients read a few keys constantly and write them occasionally. Values are unique, so
 * each read reveals how stale it is.
 */
import { boundedStaleness } from '../checkers/linearizable/bounded-staleness.ts';
import { each, phases, sleep } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { staleMsMax } from '../node-contract/services/cache.ts';
import { finalReads } from './final-reads.ts';

const keyCount = 5;
const writePercent = 10;

const freshValue = freshNumbers();

const read = (key: number): OpDraft => ({ f: 'read', key, value: null });
const write = (context: Context, key: number): OpDraft => ({ f: 'write', key, value: freshValue(context) });

export const cacheWorkload: Workload = {
  name: 'cache',
  summary: `Reads and writes registers through a cache. Checks that no read is more than ${staleMsMax / 1000} s stale.`,
  service: 'cache',
  checksAnyOps: true,
  create({ spec }) {
    return {
      generator: each((context) => {
        const random = context.stream(stream);
        const key = random.below(keyCount);
        return random.below(100) < writePercent ? write(context, key) : read(key);
      }),
      // The probes write separate keys, and several of them because keys may be routed differently.
      probes: [
        { f: 'write', generator: each((context) => write(context, keyCount + context.stream(stream).below(keyCount))) },
        { f: 'read', generator: each((context) => read(context.stream(stream).below(keyCount))) },
      ],
      // After this wait, even the last write must be visible.
      finalReads: phases(sleep(staleMsMax + 1), finalReads(spec, { range: () => [0, keyCount], read })),
      checkers: [boundedStaleness({ staleMsMax })],
    };
  },
};
