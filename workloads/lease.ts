/**
 * Grants, renews, revokes, and abandons leases, and lists their keys. Short leases test expiry. Long ones outlast every fault,
 * so that the loss of one cannot pass for an expiry. Nothing is renewed in the background, so ops may pause for any time.
 */
import { expiryGraceMs, lease } from '../checkers/properties/lease.ts';
import * as gen from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op } from '../history/op.ts';
import type { GrantRequest, HeldLease } from '../node-contract/services/lease.ts';

/** The shortest session that ZooKeeper grants by default. */
const shortTtlMs = 4000;
const longTtlMs = 3_600_000;
const heldMax = 12;
const finalPauseMs = 1000;
const finalListsMax = (shortTtlMs + expiryGraceMs) / finalPauseMs + 3;

const freshLease = freshNumbers();

const memory = runMemory(() => ({
  /** The leases that may get another op. None of them has one in flight. */
  held: new Map<number, HeldLease>(),
  short: new Set<number>(),
}));

const list: OpDraft = { f: 'list', value: null };
const grant = (context: Context, ttlMs: number): OpDraft => ({
  f: 'grant',
  value: { lease: freshLease(context), ttlMs },
});

function observe(context: Context, { type, f, process, value }: Op): void {
  if (process === 'nemesis' || f === 'list') return;
  const { held, short } = memory(context);
  const { lease: id, handle, ttlMs } = value as GrantRequest & HeldLease;
  if (type === 'invoke') {
    held.delete(id);
    if (ttlMs === shortTtlMs) short.add(id);
  } else if (type === 'ok' && f !== 'revoke') {
    const isAbandoned = short.has(id) && context.stream(stream).chance(1, 3);
    if (!isAbandoned) held.set(id, { lease: id, handle });
  }
}

function nextOp(context: Context): OpDraft {
  const random = context.stream(stream);
  const { held } = memory(context);
  if (random.chance(2, 5)) return list;
  if (random.below(heldMax) >= held.size) return grant(context, random.chance(2, 3) ? shortTtlMs : longTtlMs);
  return { f: random.chance(2, 3) ? 'renew' : 'revoke', value: random.pick([...held.values()]) };
}

/** Makes one thread list the keys until those of all short leases are gone. */
const untilExpired: Generator = {
  op(context) {
    return context.free.length === 0 ? ['pending', this] : [list, this];
  },
  update(context, { f, type, value }) {
    if (f !== 'list' || type !== 'ok' || !Array.isArray(value)) return this;
    return value.some((id) => memory(context).short.has(id)) ? this : gen.nothing;
  },
};

export const leaseWorkload: Workload = {
  name: 'lease',
  summary: 'Grants, renews, and revokes leases. Checks that their keys vanish on every node, and never early.',
  service: 'lease',
  create: () => ({
    generator: gen.each(nextOp),
    watch: observe,
    probes: [
      { f: 'list', generator: gen.repeat(list) },
      { f: 'grant', generator: gen.each((context) => grant(context, longTtlMs)) },
    ],
    finalReads: gen.eachThread(gen.limit(finalListsMax, gen.delay(finalPauseMs, untilExpired))),
    checkers: [lease],
  }),
};
