/**
 * Looks for Adya's G2, as in Jepsen's tests/adya.clj. Two transactions each check that a key has no row in either of
 * two tables, and then insert into different tables. At most one may succeed.
 */

import { writeSkew } from '../checkers/properties/write-skew.ts';
import { each } from '../harness/generators/combinators.ts';
import type { OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Value } from '../history/value.ts';
import { numberedOps } from './numbered-ops.ts';

const insertOp = (key: Value, id: number, table: number): OpDraft => ({
  f: 'insert',
  value: [key, table === 0 ? [id, null] : [null, id]],
});

const idOfProbe = freshNumbers();

export const writeSkewWorkload: Workload = {
  name: 'write-skew',
  summary:
    'Runs pairs of conditional inserts to find write skew (Adya G2). Checks that at most one of each pair succeeds.',
  service: 'rows',
  checksAnyOps: true,
  create: () => ({
    // Each key gets two inserts.
    generator: numberedOps(1, (id) => insertOp(Math.ceil(id / 2), id, id % 2)),
    probes: [
      {
        f: 'insert',
        generator: each((context) => {
          const id = idOfProbe(context);
          return insertOp(`recovery ${id}`, id, 0);
        }),
      },
    ],
    checkers: [writeSkew],
  }),
};
