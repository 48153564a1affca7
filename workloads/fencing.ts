/**
 * Guards resources with locks that expire when their holder goes silent. Half of the holders write to a resource that
 * checks sequencers, and half use one that relies only on the lease. A holder continues until it learns that it lost
 * the lock, so former holders send late writes, as they do in production.
 */
import { exclusionByLease, exclusionBySequencer } from '../checkers/properties/lock-exclusion.ts';
import { each, eachThread } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op } from '../history/op.ts';

/** One in this many of a holder's ops is the release, so that a lock is held for longer than a lease. */
const opsPerHold = 20;

/** The minimum number of clients that compete for a lock. Otherwise there is one per node. */
const clientsMin = 3;

/** Generates the ops of one thread. `sequencer` is set while the thread holds its lock. */
function threadOps(sequencer?: number): Generator {
  return {
    op(context) {
      const [thread] = context.free;
      if (typeof thread !== 'number') return ['pending', this];
      const key = Math.floor(thread / Math.max(context.nodeIds.length, clientsMin));
      return [{ ...nextOp(context, `${thread}`, sequencer), key }, this];
    },
    update(_context, event) {
      const next = event.type === 'invoke' ? sequencer : nextSequencer(sequencer, event);
      return next === sequencer ? this : threadOps(next);
    },
  };
}

/** True for about half of all sequencers, even if they grow in regular steps. */
const isFenced = (sequencer: number): boolean => Math.imul(sequencer, 0x9e3779b1) >= 0;

function nextOp(context: Context, client: string, sequencer: number | undefined): OpDraft {
  if (sequencer === undefined) return { f: 'acquire', value: { client } };
  const isDone = context.stream(stream).chance(1, opsPerHold);
  return { f: isDone ? 'release' : isFenced(sequencer) ? 'store' : 'use', value: { client, sequencer } };
}

function nextSequencer(sequencer: number | undefined, { f, type, value, error }: Op): number | undefined {
  if (f === 'acquire') return type === 'ok' ? (value as { readonly sequencer: number }).sequencer : undefined;
  // Treat an indefinite release as successful. If the client still holds the lock, its next acquire will say so.
  if (f === 'release') return type === 'fail' && error !== 'precondition-failed' ? sequencer : undefined;
  return error === 'precondition-failed' ? undefined : sequencer;
}

/** Each probe uses a fresh lock, because a crashed probe may hold an earlier one. */
const lockOfProbe = freshNumbers();

const probe = (f: string, value: OpDraft['value']): { readonly f: string; readonly generator: Generator } => ({
  f,
  generator: each((context) => ({ f, value, key: `recovery ${lockOfProbe(context)}` })),
});

export const fencingWorkload: Workload = {
  name: 'fencing',
  summary:
    'Guards resources with leased locks. Checks mutual exclusion, both with sequencers (fencing tokens) and with leases alone.',
  service: 'fencing',
  keepsToNode: true,
  checksAnyOps: true,
  create: () => ({
    generator: eachThread(threadOps()),
    probes: [probe('acquire', { client: 'probe' }), probe('store', { client: 'probe', sequencer: 0 })],
    checkers: [exclusionBySequencer, exclusionByLease],
  }),
};
