/**
 * Jepsen's `set-full`. Sets are read throughout the run, which shows when each element became visible and whether it
 * ever disappeared. Each set is used only for a while, because every read returns all of it.
 */

import { linearizable } from '../checkers/linearizable/linearizable.ts';
import { set } from '../checkers/models/set.ts';
import { setFull } from '../checkers/properties/set-full.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/test-parts.ts';
import { independentObjects } from './independent-objects.ts';
import { freshNumbers, stream } from './run-memory.ts';

const element = freshNumbers();

const add = (context: Context): OpDraft => ({ f: 'add', value: element(context) });
const read: OpDraft = { f: 'read', value: null };

/** A set that only the probes use. */
const probeKey = 'recovery';

export const setFullWorkload: Workload = {
  name: 'set-full',
  summary:
    'Adds to sets and reads them throughout the run. Checks that no element is lost or missing from a later read.',
  service: 'set',
  judgesAnyOps: true,
  create({ spec }) {
    const ops = each((context) => (context.stream(stream).chance(1, 2) ? add(context) : read));
    return {
      ...independentObjects({ spec, ops, read }),
      probes: [
        { f: 'add', generator: each((context) => ({ ...add(context), key: probeKey })) },
        { f: 'read', generator: each(() => ({ ...read, key: probeKey })) },
      ],
      checkers: [setFull({ linearizable: true }), linearizable({ model: set() })],
    };
  },
};
