/**
 * Clients on different nodes append to a file concurrently while others read it. Each file is used only for a while,
 * because every read returns all of it.
 */
import { prefix } from '../checkers/properties/prefix.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/test-parts.ts';
import { independentObjects } from './independent-objects.ts';
import { freshNumbers, stream } from './run-memory.ts';

const record = freshNumbers();

const append = (context: Context): OpDraft => ({ f: 'append', value: record(context) });
const read: OpDraft = { f: 'read', value: null };

/** A file that only the probes use. */
const probeKey = 'recovery';

export const fileWorkload: Workload = {
  name: 'file',
  summary:
    'Appends to files and reads them. Checks that each read is a prefix of the file and includes all acknowledged appends.',
  service: 'file',
  judgesAnyOps: true,
  create({ spec }) {
    const ops = each((context) => (context.stream(stream).chance(1, 2) ? append(context) : read));
    return {
      ...independentObjects({ spec, ops, read }),
      probes: [
        { f: 'append', generator: each((context) => ({ ...append(context), key: probeKey })) },
        { f: 'read', generator: each(() => ({ ...read, key: probeKey })) },
      ],
      checkers: [prefix],
    };
  },
};
