/**
 * Clients that guard resources by locks which are lost when their holder is not heard of. Whoever holds a lock writes to a
 * resource that checks sequencers; or, as often, acts on one that checks nothing, where only a lease stands behind
 * it. It goes on until it is told that the lock is lost: so writes of former holders come late, as they do in earnest.
 */
import { exclusionByLease, exclusionBySequencer } from '../checkers/properties/lock-exclusion.ts';
import { each, eachThread } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/resolved-test.ts';
import type { Op } from '../history/op.ts';
import { freshNumbers, stream } from './run-memory.ts';

/** Of a holder's ops one in so many is the release: a lock must be held for longer than a lease. */
const opsPerHold = 20;

/** A lock is for so many clients at least, one on each node. */
const clientsMin = 3;

/** What the one thread in reach does next: with the sequencer with which it holds its lock, if it does. */
function turns(sequencer?: number): Generator {
  return {
    op(context) {
      const [thread] = context.free;
      if (typeof thread !== 'number') return ['pending', this];
      const key = Math.floor(thread / Math.max(context.nodeIds.length, clientsMin));
      return [{ ...draft(context, `${thread}`, sequencer), key }, this];
    },
    update(_context, event) {
      const next = event.type === 'invoke' ? sequencer : afterwards(sequencer, event);
      return next === sequencer ? this : turns(next);
    },
  };
}

/** For about half of all holds, also where sequencers grow in even steps. */
const isFenced = (sequencer: number): boolean => Math.imul(sequencer, 0x9e3779b1) >= 0;

function draft(context: Context, client: string, sequencer: number | undefined): OpDraft {
  if (sequencer === undefined) return { f: 'acquire', value: { client } };
  const isDone = context.stream(stream).chance(1, opsPerHold);
  return { f: isDone ? 'release' : isFenced(sequencer) ? 'store' : 'use', value: { client, sequencer } };
}

function afterwards(sequencer: number | undefined, { f, type, value, error }: Op): number | undefined {
  if (f === 'acquire') return type === 'ok' ? (value as { readonly sequencer: number }).sequencer : undefined;
  // A release that may have happened is as good as one that has: who still holds the lock will be told so.
  if (f === 'release') return type === 'fail' && error !== 'precondition-failed' ? sequencer : undefined;
  return error === 'precondition-failed' ? undefined : sequencer;
}

/** A lock of its own for each try: a crashed one may have taken it. */
const lockOfProbe = freshNumbers();

const probe = (f: string, value: OpDraft['value']): { readonly f: string; readonly generator: Generator } => ({
  f,
  generator: each((context) => ({ f, value, key: `recovery ${lockOfProbe(context)}` })),
});

export const fencingWorkload: Workload = {
  name: 'fencing',
  summary: 'Resources guarded by locks that are lost with their lease: one checks sequencers, the other nothing.',
  service: 'fencing',
  keepsToNode: true,
  judgesAnyOps: true,
  create: () => ({
    generator: eachThread(turns()),
    probes: [probe('acquire', { client: 'probe' }), probe('store', { client: 'probe', sequencer: 0 })],
    checkers: [exclusionBySequencer, exclusionByLease],
  }),
};
