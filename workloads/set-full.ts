/**
 * Jepsen's `set-full`. Sets are read throughout the run, which shows when each element became visible and whether it
 * ever disappeared. Each set is used only for a while, because every read returns all of it.
 */
import { linearizable } from '../checkers/linearizable/linearizable.ts';
import { set } from '../checkers/models/set.ts';
import { setFull } from '../checkers/properties/set-full.ts';
import { freshNumbers } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { updatesAndReads } from './independent-objects.ts';

const freshElement = freshNumbers();

export const setFullWorkload: Workload = {
  name: 'set-full',
  summary:
    'Adds to sets and reads them throughout the run. Checks that no element is lost or missing from a later read.',
  service: 'set',
  checksAnyOps: true,
  create: ({ spec }) => ({
    ...updatesAndReads(spec, 'add', freshElement),
    checkers: [setFull({ linearizable: true }), linearizable({ model: set() })],
  }),
};
