/** Maelstrom's unique-ids. */
import { uniqueIds } from '../checkers/properties/unique-ids.ts';
import { repeat } from '../harness/generators/combinators.ts';
import type { OpDraft } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/parts/test-parts.ts';

const generate: OpDraft = { f: 'generate', value: null };

export const uniqueIdsWorkload: Workload = {
  name: 'unique-ids',
  summary: 'Generates ids from all clients. Checks that they are unique.',
  service: 'unique-ids',
  checksAnyOps: true,
  create: () => ({
    generator: repeat(generate),
    probes: [{ f: 'generate', generator: repeat(generate) }],
    checkers: [uniqueIds],
  }),
};
