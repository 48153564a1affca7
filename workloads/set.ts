/** Jepsen's `set`. Unique elements are added to one set, which clients on every node read at the end. */
import { set } from '../checkers/properties/set.ts';
import { each, eachThread, nothing, once, reserve } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers } from '../harness/generators/run-memory.ts';
import { scannersOf } from '../harness/parts/recovery-phases.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { capabilitiesOf } from '../harness/spec/capabilities.ts';
import { retried } from './final-reads.ts';

const freshElement = freshNumbers();

const add = (context: Context): OpDraft => ({ f: 'add', value: freshElement(context) });
const read: OpDraft = { f: 'read', value: null };

export const setWorkload: Workload = {
  name: 'set',
  summary: 'Adds to a set and reads it at the end. Checks that every acknowledged element is present.',
  service: 'set',
  lastingOp: 'add',
  create({ spec }) {
    return {
      generator: each(add),
      probes: [
        { f: 'add', generator: each(add) },
        { f: 'read', generator: each(() => read), isScan: true },
      ],
      finalReads: capabilitiesOf(spec.runtime).virtualTime
        ? eachThread(once(read))
        : reserve([scannersOf(spec), eachThread(retried(once(read)))], nothing),
      checkers: [set],
    };
  },
};
