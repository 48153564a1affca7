/**
 * Reads and writes of a few registers that all clients share, so that ops depend on each other across keys and clients.
 * Each value is written once to a key, so every read identifies its write.
 */
import { causal } from '../checkers/properties/causal/causal.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { probeKey } from './independent-objects.ts';
import { integerOption } from './integer-option.ts';

const freshValue = freshNumbers();

const read = (key: number | string): OpDraft => ({ f: 'read', key, value: null });
const write = (key: number | string, context: Context): OpDraft => ({ f: 'write', key, value: freshValue(context) });

export const causalWorkload: Workload = {
  name: 'causal',
  summary: 'Reads and writes shared registers. Checks causal consistency across keys and clients.',
  service: 'register',
  checksAnyOps: true,
  create({ spec }) {
    const keyCount = integerOption(spec, 'keyCount', 5, 1, 1000);
    return {
      generator: each((context) => {
        const random = context.stream(stream);
        const key = random.below(keyCount);
        return random.chance(1, 3) ? write(key, context) : read(key);
      }),
      probes: [
        { f: 'write', generator: each((context) => write(probeKey, context)) },
        { f: 'read', generator: each(() => read(probeKey)) },
      ],
      checkers: [causal({ initial: null })],
    };
  },
};
